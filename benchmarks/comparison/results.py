"""The contents of docs/performance/results.json."""
import json
import re
import statistics
from dataclasses import asdict, dataclass, field
from pathlib import Path

OURS, THEIRS = "ActorBroker", "Kafka"
PREVIOUS = "1.0.0"  # A release in tests/Suites/Upgrade/versions.
# A figure with this prefix is the cost of its measure without a broker. It is stored as that of a third system.
FLOOR, FLOOR_PREFIX = "floor", "floor: "
Figures = dict[str, float]
Rounds = dict[str, list[float]]  # The values of one measure, by system.


@dataclass
class Section:
    date: str
    commit: str
    machine: str
    load: float | None = None  # The load average before the run, if it was recorded.
    stolen: float = 0  # The highest share of CPU time that the hypervisor took during a turn that counts.
    compiling: float = 0  # The highest share of Kafka's CPU time that its JIT compiler took during a step after the warm-up.
    kafka: str = ""
    method: str = ""
    errors: list[str] = field(default_factory=list)
    rounds: int = 0  # Of all steps together, without the discarded ones.
    repeated: list[str] = field(default_factory=list)  # The reason for each discarded round.
    disturbed: list[str] = field(default_factory=list)  # The same for the rounds that count, because no repeat was left.
    cross_check: dict[str, float] = field(default_factory=dict)  # The lowest ratios of an independent run, by headline.
    figures: dict[str, Rounds] = field(default_factory=dict)

    def add(self, system: str, figures: Figures) -> None:
        for key, value in figures.items():
            owner = FLOOR if key.startswith(FLOOR_PREFIX) else system
            self.figures.setdefault(key.removeprefix(FLOOR_PREFIX), {}).setdefault(owner, []).append(float(f"{value:.4g}"))


def median(rounds: Rounds, system: str) -> float | None:
    return statistics.median(rounds[system]) if rounds.get(system) else None


def peer(rounds: Rounds) -> str:
    return next((system for system in rounds if system not in (OURS, FLOOR)), THEIRS)


def ratio(rounds: Rounds) -> float | None:
    ours, theirs = median(rounds, OURS), median(rounds, peer(rounds))
    return ours / theirs if ours is not None and theirs else None


def load(docs: Path) -> dict[str, Section]:
    path = docs / "performance" / "results.json"
    return {name: Section(**fields) for name, fields in json.loads(path.read_text()).items()} if path.exists() else {}


def save(docs: Path, sections: dict[str, Section]) -> None:
    """Writes one line per measure, which keeps diffs readable."""
    text = json.dumps({name: asdict(section) for name, section in sections.items()}, indent=1)
    (docs / "performance").mkdir(parents=True, exist_ok=True)
    (docs / "performance" / "results.json").write_text(re.sub(r"\s*\n {4,}|\s*\n {3}(?=})", " ", text) + "\n")
