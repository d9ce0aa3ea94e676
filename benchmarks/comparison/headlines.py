"""The README's figures. Each throughput is the lowest ratio of its loads, in this run and in an independent one if there is any."""
import json
import math
import re
import statistics
from pathlib import Path

from .durability import BOTH_SYNC, NEITHER_SYNCS
from .results import THEIRS, Section, ratio

START, END = "<!-- benchmarks/report replaces these figures. -->", "<!-- End of the figures. -->"
# The section and the start of the keys.
THROUGHPUTS = [("cluster", "produce RF3"), ("equal", BOTH_SYNC), ("equal", NEITHER_SYNCS)]
DURABILITIES = ["defaults: only ActorBroker syncs", BOTH_SYNC, NEITHER_SYNCS]
SECTIONS = ("equal", "cluster", "everyday", "secured", "idle")
MISSING = "not measured"


def _is_throughput(key: str, prefix: str) -> bool:
    return key.startswith(prefix) and key.endswith("MB/s")


def add_cross_check(path: Path, sections: dict[str, Section]) -> None:
    """Reads {system: {measure: [value, …]}} for Kafka and one other system. Raises ValueError for anything else."""
    try:
        systems = json.loads(path.read_text(encoding="utf-8-sig"))
        theirs = systems.pop(THEIRS)
        ours, = systems.values()
        for name, prefix in THROUGHPUTS:
            sections[name].cross_check[prefix] = min(
                statistics.median(ours[key]) / statistics.median(theirs[key]) for key in theirs if _is_throughput(key, prefix))
    except (OSError, LookupError, ValueError, TypeError, AttributeError, ZeroDivisionError) as error:
        raise ValueError(f"Failed to use {path}: {error!r}. Both runs need MB/s of Kafka and ActorBroker for "
                         f"{', '.join(prefix for _, prefix in THROUGHPUTS)}; see benchmarks/README.md.") from error


def _ratios(section: Section, prefix: str) -> list[float]:
    return [value for key, rounds in section.figures.items() if _is_throughput(key, prefix) and (value := ratio(rounds))]


def cross_check_rows(sections: dict[str, Section]) -> list[dict[str, str]]:
    return [{"durability": durability, "this report": f"{min(ratios):.2f}", "second harness": f"{sections[name].cross_check[prefix]:.2f}"}
            for durability, (name, prefix) in zip(DURABILITIES, THROUGHPUTS, strict=True)
            if name in sections and prefix in sections[name].cross_check and (ratios := _ratios(sections[name], prefix))]


def _throughput(section: Section, prefix: str) -> str:
    ratios = _ratios(section, prefix)
    return f"{math.floor(10 * min(*ratios, section.cross_check.get(prefix, math.inf))) / 10} ×" if ratios else MISSING


def _cost(section: Section, key: str) -> str:
    value = ratio(section.figures.get(key, {}))
    return f"{math.ceil(100 * value) / 100:.2f} ×" if value else MISSING


def render(sections: dict[str, Section]) -> list[str]:
    """Returns an introduction and a table. Every figure is rounded in Kafka's favour."""
    everyday, secured = sections["everyday"], sections["secured"]
    is_checked = all(prefix in sections[name].cross_check for name, prefix in THROUGHPUTS)
    rows = [
        ["", *DURABILITIES],
        ["---"] * 4,
        ["Produce throughput of three nodes", *(_throughput(sections[name], prefix) for name, prefix in THROUGHPUTS)],
        ["CPU time of three nodes at 300 records/s", _cost(everyday, "default settings, CPU microseconds a record"), "",
         _cost(everyday, f"{NEITHER_SYNCS}, CPU microseconds a record")],
        ["CPU time at 3,000 records/s with TLS, ACLs and zstd", _cost(secured, "default settings, stream, CPU microseconds a record"), "",
         _cost(secured, f"{NEITHER_SYNCS}, stream, CPU microseconds a record")],
        ["CPU time of three idle nodes", _cost(everyday, "idle cluster, CPU ms/s"), "", ""],
        ["Memory of a new, idle node", _cost(sections["idle"], "idle RSS MiB"), "", ""]]
    introduction = (f"Relative to a warmed-up Apache Kafka {sections['equal'].kafka} on the same small machine. Each throughput is "
                    f"the lowest ratio of three loads{', as measured by two independent harnesses' if is_checked else ''}. "
                    "For CPU time and memory, lower is better.")
    return [introduction, "\n".join(f"| {' | '.join(row)} |" for row in rows)]


def replace(readme: str, blocks: list[str]) -> str:
    text, count = re.subn(f"(?s){re.escape(START)}.*{re.escape(END)}", lambda _: "\n\n".join([START, *blocks, END]), readme)
    if not count:
        raise ValueError(f"README.md needs the lines {START} and {END}")
    return text
