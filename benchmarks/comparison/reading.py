"""Consumers that read from the page cache, over TLS, and from disk."""
import multiprocessing
import os
import runpy
import statistics
import time
from argparse import Namespace
from collections.abc import Callable
from pathlib import Path

import wire

from .clusters import LOAD_TOPIC, ComparedCluster
from .producing import LIGHT_RATE
from .results import Figures

READS = runpy.run_path(str(Path(__file__).parents[1] / "broker" / "reads-beside-kafka"))["MEASURES"]
BACKLOG_TOPIC = "backlog"


def _repeat(work: Callable[[], Figures], seconds: float) -> Figures:
    """Repeats the work for the time, at least once, and returns the medians."""
    deadline = time.monotonic() + seconds
    passes = [work()]
    while time.monotonic() < deadline:
        passes.append(work())
    return {key: statistics.median(figures[key] for figures in passes) for key in passes[0]}


def ensure_backlog(cluster: ComparedCluster, options: Namespace) -> int:
    """Fills the backlog topic of a single node unless it exists, and returns its record count."""
    if BACKLOG_TOPIC not in cluster.list_topics():
        wire.produce(cluster.bootstrap, cluster.topic(BACKLOG_TOPIC, 8), 2 * options.data_bytes, 65536, 1024, 1, 8)
        os.sync()
    return sum(wire.end_offsets(cluster.bootstrap, BACKLOG_TOPIC, range(8)).values())


def read_backlog(cluster: ComparedCluster, bootstrap: str, records: int) -> Figures:
    cpu = cluster.cpu()
    read = wire.consume(bootstrap, BACKLOG_TOPIC, until=records)
    if read["records"] != records:
        raise RuntimeError(f"Consumed {read['records']} of {records} records")
    return {"consume MB/s": read["bytes"] / read["seconds"] / 1e6, "consume CPU s/GB": (cluster.cpu() - cpu) / read["bytes"] * 1e9}


def tls_throughput(cluster: ComparedCluster, options: Namespace) -> Figures:
    if not cluster.tls_bootstrap:
        return {}
    records = ensure_backlog(cluster, options)
    return _repeat(lambda: read_backlog(cluster, cluster.tls_bootstrap, records), options.seconds * 0.75)


class CachedReads:
    """The loads of reads-beside-kafka. A cluster's first turn prepares them and warms them up."""

    def __init__(self) -> None:
        self._loads: dict[ComparedCluster, dict[str, Callable[[], Figures]]] = {}

    def measure(self, cluster: ComparedCluster, options: Namespace) -> Figures:
        if cluster not in self._loads:
            sizes = Namespace(gib=options.data_bytes / 2 ** 30, appends=25)
            self._loads[cluster] = {name: prepare(cluster, sizes) for name, prepare in READS.items()}
            os.sync()
            for name, work in self._loads[cluster].items():
                _repeat(work, options.seconds * (5 if name in ("tail", "session") else 1))  # The common warm-up omits these two.
        return {f"{name}, {key}": value for name, work in self._loads[cluster].items()
                for key, value in _repeat(work, options.seconds / 5).items()}


def cold(cluster: ComparedCluster, options: Namespace) -> Figures:
    records, batch = ensure_backlog(cluster, options), wire.batch(10, 1024)
    quiet = wire.latency(cluster.bootstrap, LOAD_TOPIC, LIGHT_RATE, options.seconds / 2, acks=1)
    samples, rates = [], []
    with multiprocessing.get_context("fork").Pool(1) as pool:
        deadline = time.monotonic() + options.seconds / 2
        while time.monotonic() < deadline:
            for path in Path(cluster.data()).glob(f"{BACKLOG_TOPIC}-*/*.log"):
                with path.open("rb") as segment:
                    os.posix_fadvise(segment.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            read = pool.apply_async(read_backlog, (cluster, cluster.bootstrap, records))
            samples += _produce_until(cluster, batch, read.ready)
            rates.append(read.get()["consume MB/s"])
    return {"cold read, MB/s": statistics.median(rates), "producer p99 without the consumer, ms": quiet["p99"],
            "producer p99 with the consumer, ms": wire.percentile_ms(samples, 0.99)}


def _produce_until(cluster: ComparedCluster, batch: bytes, is_done: Callable[[], bool]) -> list[wire.latencies.Sample]:
    return wire.produce_on_schedule(cluster.bootstrap, LOAD_TOPIC, LIGHT_RATE, lambda _: is_done(), batch, 1)
