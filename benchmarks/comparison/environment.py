"""Describes the machine and the software of a run."""
import os
import platform
import re
import subprocess
import tempfile
import time
from argparse import Namespace
from pathlib import Path

from .results import Section


def _output(*command: str) -> str:
    try:
        done = subprocess.run(command, cwd=Path(__file__).parent, capture_output=True, text=True, check=True)
    except (OSError, subprocess.CalledProcessError):
        return "unknown"
    return (done.stdout or done.stderr).strip()


def _find(pattern: str, text: str) -> str:
    return found[1] if (found := re.search(pattern, text)) else "unknown"


def _machine() -> str:
    cores = len(os.sched_getaffinity(0))
    shared = {1: "one core", 2: "two cores"}.get(cores, f"{cores} cores")
    model = _find(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    gib = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2 ** 30
    file_system = _output("findmnt", "-fno", "FSTYPE", "-T", os.environ.get("BENCHMARK_DIR", tempfile.gettempdir()))
    java = _find(r'version "(.*?)"', _output("java", "-version"))
    congestion_control = Path("/proc/sys/net/ipv4/tcp_congestion_control").read_text().strip()
    return (f"**All nodes and clients shared {shared}** ({model}), {gib:.0f} GiB of memory and one {file_system} file system. "
            f"They ran on Linux {platform.release().split('-')[0]} with .NET SDK {_output('dotnet', '--version')} and Java {java}, "
            f"and communicated over loopback with the OS's default congestion control, `{congestion_control}`.")


def empty_section(options: Namespace) -> Section:
    method = (f"Rounds: {options.rounds}. Warm-up per node: at least {options.warm:g} s for Kafka, "
              f"and {options.warm_ours:g} s for ActorBroker. "
              f"Failovers of each kind: {max(1, options.failovers // 10)} for Kafka and {options.failovers} for ActorBroker.")
    if options.quick:
        method += " **This was a smoke test (`--quick`), whose figures are not meaningful.**"
    commit = _output("git", "rev-parse", "--short", "HEAD")
    return Section(time.strftime("%Y-%m-%d"), commit, _machine(), round(os.getloadavg()[0], 1), method=method)


def kafka_version(pid: int) -> str:
    """Reads the version from the jars that a node has open, which works with any launcher."""
    open_files = subprocess.run(["ls", "-l", f"/proc/{pid}/fd"], capture_output=True, text=True, check=False).stdout
    return _find(r"kafka-clients-(\S+)\.jar", open_files)


def cpu_ticks() -> tuple[int, int]:
    """Returns the ticks that the hypervisor took, and all ticks."""
    ticks = [int(field) for field in Path("/proc/stat").read_text().split()[1:9]]
    return ticks[7], sum(ticks)
