"""The steps of a full run. A stage's steps share its clusters, and those that restart nodes come last."""
import importlib
from argparse import Namespace
from collections.abc import Callable
from dataclasses import dataclass

import many_partitions

from . import durability, everyday, producing, reading, restarts, secured, traffic
from .clusters import LOAD_TOPIC, STREAM_TOPIC, ComparedCluster, failovers, rest_disk
from .end_to_end import EndToEnd
from .results import OURS, PREVIOUS, THEIRS, Figures
from .warm_up import ALL_PATHS, NONE, PRODUCING

scale = importlib.import_module("scale")  # The module is untyped.


@dataclass(frozen=True)
class Step:
    section: str
    measure: Callable[[ComparedCluster, Namespace], Figures]
    systems: tuple[str, ...] = (THEIRS, OURS)
    once: bool = False  # Runs one round, which is never repeated.
    warm_ups: int = ALL_PATHS  # The phases of the common warm-up that the step needs.
    idle_seconds: int = 0  # Extends the time limit of a turn.
    causes_elections: bool = False
    is_warm_up: bool = False
    needs_rested_disk: bool = False
    triggers_retention: bool = False


@dataclass(frozen=True)
class Stage:
    nodes: int
    steps: list[Step]
    for_load: bool = False  # The clusters have TLS listeners and prompt retention, and are warmed up.
    is_secured: bool = False  # They have the settings of production instead.


def failover(cluster: ComparedCluster, options: Namespace) -> Figures:
    cluster.delete(cluster.list_topics())
    rest_disk(options)
    return dict(failovers.measure(cluster, options))


def partition_throughput(cluster: ComparedCluster, options: Namespace) -> Figures:
    cluster.delete(cluster.list_topics() - {LOAD_TOPIC, STREAM_TOPIC, "few", "many"})
    return many_partitions.measure(cluster, options)


def traffic_steps() -> list[Step]:
    """broker/traffic-beside-kafka has all combinations of load, durability and rate."""
    messaging, synced, transactions = (traffic.Traffic(load, mode, percentages=(50, 80), describes_load=False) for load, mode in (
        (traffic.MESSAGING, durability.NEITHER_SYNCS), (traffic.MESSAGING, durability.BOTH_SYNC),
        (traffic.TRANSACTIONS, durability.NEITHER_SYNCS)))
    measures = (messaging.maximum, messaging.latency, transactions.maximum, synced.maximum)
    return [*(warm_up_step("traffic", case.warm_up) for case in (transactions, messaging)),
            *(Step("traffic", measure, warm_ups=NONE) for measure in measures)]


def warm_up_step(section: str, warm_up: Callable[[ComparedCluster, Namespace], Figures]) -> Step:
    return Step(section, warm_up, (OURS, THEIRS), once=True, warm_ups=NONE, is_warm_up=True)


def stages() -> list[Stage]:
    end_to_end = EndToEnd()
    return [
        Stage(3, for_load=True, steps=[
            Step("equal", producing.equal_durability, warm_ups=PRODUCING, triggers_retention=True),
            Step("cluster", producing.throughput, warm_ups=PRODUCING, triggers_retention=True),
            Step("requests", producing.light_load, needs_rested_disk=True),
            Step("tls", producing.tls_throughput, triggers_retention=True),
            Step("end-to-end", end_to_end.maximum),
            Step("end-to-end", end_to_end.latency),
            warm_up_step("everyday", everyday.warm_up),
            Step("everyday", everyday.load, warm_ups=NONE),
            Step("everyday", everyday.system_calls, once=True, warm_ups=NONE),
            Step("everyday", everyday.idle, warm_ups=NONE, needs_rested_disk=True),
            *traffic_steps(),
            Step("failover", failover, (THEIRS,), once=True, warm_ups=NONE),
            Step("catch-up", restarts.catch_up, (OURS,), warm_ups=PRODUCING, causes_elections=True),
            Step("failover", failover, (OURS,), once=True, warm_ups=NONE)]),
        Stage(3, for_load=True, is_secured=True, steps=[
            warm_up_step("secured", secured.warm_up),
            Step("secured", secured.stream, warm_ups=NONE),
            warm_up_step("secured", secured.warm_up_others),
            Step("secured", secured.connect, warm_ups=NONE),
            Step("secured", secured.replay, warm_ups=NONE)]),
        Stage(1, for_load=True, steps=[
            Step("node", producing.throughput, warm_ups=PRODUCING, triggers_retention=True),
            Step("requests", producing.light_load, needs_rested_disk=True),
            Step("tls", producing.tls_throughput, triggers_retention=True),
            Step("tls", reading.tls_throughput),
            Step("cold", reading.cold),
            Step("reading", reading.CachedReads().measure),
            Step("partitions", partition_throughput)]),
        Stage(1, [Step("idle", restarts.start), Step("idle", restarts.idle), Step("recovery", restarts.recovery, once=True)]),
        Stage(1, [Step("connections", scale.connections, (OURS,), once=True)]),
        Stage(3, [Step("partition-costs", scale.lost_leaders, (OURS,), once=True)]),
        Stage(1, [Step("partition-costs", scale.partitions, (OURS,), once=True, idle_seconds=280)]),
        Stage(3, for_load=True, steps=[
            Step("release", producing.equal_durability, (PREVIOUS, OURS), warm_ups=PRODUCING, triggers_retention=True)]),
        Stage(1, [Step("release", measure, (PREVIOUS, OURS)) for measure in (restarts.start, restarts.start, restarts.idle)]),
    ]
