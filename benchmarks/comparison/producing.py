"""Produce throughput, and the latency of acknowledgements."""
import math
import os
from argparse import Namespace
from typing import NamedTuple

import wire
from beside_kafka import warm_memory

from . import durability
from .clusters import LOAD_TOPIC, ComparedCluster
from .results import Figures

CONNECTIONS_PER_LEADER = 2
LIGHT_RATE = 500
WARM_BYTES_PER_SECOND = 1 << 30
LEAD_IN_SHARE = 0.6


class Shape(NamedTuple):
    name: str
    batch_bytes: int
    record_bytes: int
    batches_per_request: int


LARGE, SMALL = Shape("64K batches x8", 65536, 1024, 8), Shape("16K batches", 16384, 1024, 1)
SHAPES = (LARGE, SMALL, Shape("100 B records", 16384, 100, 4))


def run_slice(cluster: ComparedCluster, bootstrap: str, shape: Shape, seconds: float, topic: str = LOAD_TOPIC) -> Figures:
    cpu_at_start: list[float] = []
    sent = wire.produce(bootstrap, topic, math.inf, shape.batch_bytes, shape.record_bytes, cluster.acks, shape.batches_per_request,
                        CONNECTIONS_PER_LEADER, seconds=seconds, on_start=lambda: cpu_at_start.append(cluster.cpu()))
    cpu = cluster.cpu() - cpu_at_start[0]
    name = f"produce {'acks=1' if cluster.nodes == 1 else 'RF3 acks=all'} {shape.name}"
    return {f"{name} MB/s": sent["bytes"] / sent["seconds"] / 1e6, f"{name} CPU s/GB": cpu / sent["bytes"] * 1e9}


def _free_memory() -> int:
    return os.sysconf("SC_AVPHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")


def touch_memory(seconds: float) -> None:
    warm_memory(min(int(WARM_BYTES_PER_SECOND * seconds * (1 + LEAD_IN_SHARE)), _free_memory() // 2))


def run_slices(cluster: ComparedCluster, bootstrap: str, shapes: tuple[Shape, ...], seconds: float, topic: str = LOAD_TOPIC) -> Figures:
    if cluster.nodes == 1:  # It can stall a virtual machine, and a cluster would then elect a new controller.
        touch_memory(seconds)
    figures: Figures = {}
    for shape in shapes:
        # The first lead-in is longer, because it also restarts retention and writeback after the pause.
        run_slice(cluster, bootstrap, shape, seconds * LEAD_IN_SHARE / (3 if figures else 1), topic)
        figures |= run_slice(cluster, bootstrap, shape, seconds, topic)
    return figures


def throughput(cluster: ComparedCluster, options: Namespace) -> Figures:
    figures = run_slices(cluster, cluster.bootstrap, SHAPES, options.seconds)
    return figures | {"RSS per node after load MiB": cluster.resident() / cluster.nodes}


def equal_durability(cluster: ComparedCluster, options: Namespace) -> Figures:
    figures: Figures = {}
    for mode in (durability.BOTH_SYNC, durability.NEITHER_SYNCS):
        measured = run_slices(cluster, cluster.bootstrap, SHAPES, 1.5 * options.seconds, durability.load_topic(cluster, mode))
        figures |= {key.replace("produce RF3 acks=all", f"{mode},"): value for key, value in measured.items()}
    return figures


def tls_throughput(cluster: ComparedCluster, options: Namespace) -> Figures:
    return run_slices(cluster, cluster.tls_bootstrap, (LARGE,), options.seconds) if cluster.tls_bootstrap else {}


def light_load(cluster: ComparedCluster, options: Namespace) -> Figures:
    wire.latency(cluster.bootstrap, LOAD_TOPIC, LIGHT_RATE, options.seconds / 4, acks=cluster.acks)
    cpu = cluster.cpu()
    times = wire.latency(cluster.bootstrap, LOAD_TOPIC, LIGHT_RATE, options.seconds * 1.5, acks=cluster.acks)
    name = f"{'one node' if cluster.nodes == 1 else 'RF3 acks=all'}, {LIGHT_RATE} requests/s"
    return {f"{name}, p50 ms": times["p50"], f"{name}, p99 ms": times["p99"],
            f"{name}, CPU microseconds a request": (cluster.cpu() - cpu) / times["requests"] * 1e6}
