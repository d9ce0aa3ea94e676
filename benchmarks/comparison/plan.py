"""The steps of a full run. A stage's steps share its clusters, and those that restart nodes come last."""
import importlib
from argparse import Namespace
from collections.abc import Callable
from dataclasses import dataclass

import many_partitions

from . import durability, producing, reading, restarts, traffic
from .clusters import LOAD_TOPIC, STREAM_TOPIC, ComparedCluster, failovers, rest_disk
from .end_to_end import EndToEnd
from .results import OURS, THEIRS, Figures

scale = importlib.import_module("scale")  # The module is untyped.


@dataclass(frozen=True)
class Step:
    section: str
    measure: Callable[[ComparedCluster, Namespace], Figures]
    systems: tuple[str, ...] = (THEIRS, OURS)
    once: bool = False  # Runs one round only.
    needs_warm_up: bool = True
    is_warm_up: bool = False
    needs_rested_disk: bool = False
    triggers_retention: bool = False


@dataclass(frozen=True)
class Stage:
    nodes: int
    steps: list[Step]
    for_load: bool = False  # The clusters have TLS listeners and prompt retention, and are warmed up.


def failover(cluster: ComparedCluster, options: Namespace) -> Figures:
    cluster.delete(cluster.list_topics())
    rest_disk(options)
    return dict(failovers.measure(cluster, options))


def partition_throughput(cluster: ComparedCluster, options: Namespace) -> Figures:
    cluster.delete(cluster.list_topics() - {LOAD_TOPIC, STREAM_TOPIC, "few", "many"})
    return many_partitions.measure(cluster, options)


def traffic_steps() -> list[Step]:
    """Kafka's sync of each batch would dominate a transaction, so that load runs only without syncs."""
    messaging, synced, transactions = (traffic.Traffic(load, mode, describes_load=False) for load, mode in (
        (traffic.MESSAGING, durability.NEITHER_SYNCS), (traffic.MESSAGING, durability.BOTH_SYNC),
        (traffic.TRANSACTIONS, durability.NEITHER_SYNCS)))
    return [*(Step("traffic", case.warm_up, once=True, needs_warm_up=False, is_warm_up=True) for case in (transactions, messaging)),
            *(Step("traffic", measure, needs_warm_up=False)
              for case in (messaging, synced, transactions) for measure in (case.maximum, case.latency))]


def stages() -> list[Stage]:
    end_to_end = EndToEnd()
    return [
        Stage(3, for_load=True, steps=[
            Step("equal", producing.equal_durability),
            Step("cluster", producing.throughput, triggers_retention=True),
            Step("requests", producing.light_load, needs_rested_disk=True),
            Step("tls", producing.tls_throughput, triggers_retention=True),
            Step("end-to-end", end_to_end.maximum),
            Step("end-to-end", end_to_end.latency),
            *traffic_steps(),
            Step("failover", failover, (THEIRS,), once=True, needs_warm_up=False),
            Step("catch-up", restarts.catch_up, (OURS,)),
            Step("failover", failover, (OURS,), once=True, needs_warm_up=False)]),
        Stage(1, for_load=True, steps=[
            Step("node", producing.throughput, triggers_retention=True),
            Step("requests", producing.light_load, needs_rested_disk=True),
            Step("tls", producing.tls_throughput, triggers_retention=True),
            Step("tls", reading.tls_throughput),
            Step("cold", reading.cold),
            Step("reading", reading.CachedReads().measure),
            Step("partitions", partition_throughput)]),
        Stage(1, [Step("idle", restarts.start), Step("idle", restarts.idle), Step("recovery", restarts.recovery, once=True)]),
        Stage(1, [Step("connections", scale.connections, (OURS,), once=True)]),
        Stage(3, [Step("partition-costs", scale.lost_leaders, (OURS,), once=True)]),
        Stage(1, [Step("partition-costs", scale.partitions, (OURS,), once=True)]),
    ]
