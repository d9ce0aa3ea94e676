"""The rule by which a disturbed round is repeated. It never looks at a result, and treats all systems alike."""
import sys
import time
import traceback
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from . import environment
from .results import Figures, Section

MAX_STEAL = 0.08  # Syncs on a virtual disk cause some steal time themselves. Repeating those rounds would select the lucky ones.
MAX_PER_STEP = 2
MAX_SECONDS = 360  # Once the discarded rounds of a run have taken this long, only errors cause a repeat.

Turns = Mapping[str, Callable[[], Figures]]


class SystemLost(Exception):
    """A node has exited or hangs, so the system cannot take further turns in this step."""


@dataclass
class Attempt:
    figures: dict[str, Figures] = field(default_factory=dict)
    errors: list[str] = field(default_factory=list)
    disturbances: list[str] = field(default_factory=list)
    lost: set[str] = field(default_factory=set)
    stolen: float = 0


class RepeatRule:
    def __init__(self, cpu_ticks: Callable[[], tuple[int, int]] = environment.cpu_ticks) -> None:
        self.round = 0
        self._cpu_ticks = cpu_ticks
        self._discarded_seconds = 0.0

    def run(self, section: Section, turns: Turns, rounds: int, *, elections: Callable[[], list[str]] = list,
            max_repeats: int = MAX_PER_STEP) -> None:
        """Adds the rounds to the section. `elections` returns the systems that have had one since its last call."""
        systems = list(turns)
        self.round = 1
        while self.round <= rounds and systems:
            started = time.monotonic()
            attempt = self._attempt({system: turns[system] for system in (systems if self.round % 2 else reversed(systems))})
            attempt.disturbances += [f"an election in {system}" for system in elections()]
            systems = [system for system in systems if system not in attempt.lost]
            is_due = attempt.errors or (attempt.disturbances and self._discarded_seconds < MAX_SECONDS)
            if is_due and max_repeats and not attempt.lost:
                max_repeats -= 1
                self._discarded_seconds += time.monotonic() - started
                section.repeated.append(" and ".join(attempt.errors + attempt.disturbances))
                print(f"{'':9}repeating the round: {section.repeated[-1]}", file=sys.stderr, flush=True)
            else:
                _keep(attempt, section)
                self.round += 1

    def _attempt(self, turns: Turns) -> Attempt:
        attempt = Attempt()
        for system, turn in turns.items():
            stolen, total = self._cpu_ticks()
            try:
                attempt.figures[system] = turn()
            except Exception as error:  # noqa: BLE001
                traceback.print_exception(error)
                attempt.errors.append(f"{type(error).__name__} in a turn of {system}")
                if isinstance(error, SystemLost):
                    attempt.lost.add(system)
            stolen_after, total_after = self._cpu_ticks()
            share = (stolen_after - stolen) / max(1, total_after - total)
            attempt.stolen = max(attempt.stolen, round(share, 3))
            if share > MAX_STEAL:
                attempt.disturbances.append(f"steal time in a turn of {system}")
        return attempt


def _keep(attempt: Attempt, section: Section) -> None:
    section.errors += attempt.errors
    if any(attempt.figures.values()):  # A warm-up has none.
        section.rounds += 1
        section.stolen = max(section.stolen, attempt.stolen)
        if attempt.disturbances:
            section.disturbed.append(" and ".join(attempt.disturbances))
    for system, figures in attempt.figures.items():
        section.add(system, figures)
