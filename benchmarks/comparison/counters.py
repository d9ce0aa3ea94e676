"""Counts the nodes' wake-ups and system calls, which vary less between machines than times do."""
import contextlib
import subprocess
import sys
import time
from pathlib import Path

from .clusters import ComparedCluster

SYSTEM_CALL = "raw_syscalls:sys_enter"


class Usage:
    """The nodes' usage since the object was created."""

    def __init__(self, cluster: ComparedCluster) -> None:
        self._cluster = cluster
        self._runs = self._read_runs()
        self._cpu = cluster.cpu()

    def cpu_seconds(self) -> float:
        return self._cluster.cpu() - self._cpu

    def wake_ups(self) -> int:
        """Returns how often a thread was scheduled. Threads that have exited are missing."""
        return sum(runs - self._runs.get(thread, 0) for thread, runs in self._read_runs().items())

    def _read_runs(self) -> dict[str, int]:
        runs = {}
        for node in self._cluster.processes:
            for thread in Path(f"/proc/{node['pid']}/task").iterdir():
                with contextlib.suppress(OSError):  # The thread has exited.
                    runs[thread.name] = int((thread / "schedstat").read_text().split()[2])
        return runs


def system_call_rate(cluster: ComparedCluster, seconds: float, delay: float = 0) -> float | None:
    """Returns the calls per second, or None if perf cannot count them. Counting slows each call, so measure no time meanwhile."""
    time.sleep(delay)
    pids = ",".join(str(node["pid"]) for node in cluster.processes)
    try:
        command = ["perf", "stat", "-x", ";", "-e", SYSTEM_CALL, "-p", pids, "--", "sleep", str(seconds)]
        lines = subprocess.run(command, capture_output=True, text=True, check=True).stderr.splitlines()
        return next(int(line.split(";")[0]) for line in lines if SYSTEM_CALL in line) / seconds
    except (OSError, subprocess.CalledProcessError, ValueError, StopIteration) as error:
        print(f"System calls are not counted, because that needs perf with access to tracepoints: {error}", file=sys.stderr)
        return None
