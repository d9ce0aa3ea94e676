"""Observes the JVM's compiler threads, whose work shows whether Kafka is warm on this machine."""
import contextlib
import os
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from .clusters import ComparedCluster

WARM_SHARE = 0.05
WINDOW_SECONDS = 30
MAX_EXTENSION = 3.5  # The longest warm-up, as a multiple of the requested one.


class CpuTime(NamedTuple):
    compiler: float
    total: float

    @staticmethod
    def of(cluster: ComparedCluster) -> "CpuTime":
        ticks = 0
        for node in cluster.processes:
            for stat in Path(f"/proc/{node['pid']}/task").glob("*/stat"):
                with contextlib.suppress(OSError):  # The thread has ended.
                    name, _, fields = stat.read_text().rpartition(")")
                    if "CompilerThre" in name:
                        ticks += sum(map(int, fields.split()[11:13]))
        return CpuTime(ticks / os.sysconf("SC_CLK_TCK"), cluster.cpu())

    def since(self, earlier: "CpuTime") -> "CpuTime":
        return CpuTime(max(0, self.compiler - earlier.compiler), max(0, self.total - earlier.total))

    @property
    def compiler_share(self) -> float:
        return self.compiler / self.total if self.total else 0


def until_warm(cluster: ComparedCluster, seconds: float) -> Iterator[None]:
    """Yields before each slice of a warm-up: for `seconds`, and then while the compiler is busy. A slow CPU needs much longer."""
    start = window_start = time.monotonic()
    before, is_warm = CpuTime.of(cluster), cluster.is_ours or seconds < WINDOW_SECONDS
    while (now := time.monotonic()) - start < seconds * (1 if is_warm else MAX_EXTENSION):
        yield
        if not cluster.is_ours and now - window_start >= WINDOW_SECONDS:
            after = CpuTime.of(cluster)
            share = after.since(before).compiler_share
            print(f"{'':9}the JIT compiler uses {share:.0%} of Kafka's CPU time", file=sys.stderr, flush=True)
            before, window_start, is_warm = after, now, share <= WARM_SHARE
