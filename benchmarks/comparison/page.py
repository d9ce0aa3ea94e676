"""Writes docs/performance.md with its plots, and benchmarks/goals.md."""
import re
import statistics
import textwrap
from collections.abc import Iterator
from pathlib import Path

from beside_kafka import figure

from . import goals, plots, text
from .results import OURS, THEIRS, Rounds, Section, median, ratio

REPOSITORY = Path(__file__).resolve().parents[2]


def anchor(title: str) -> str:
    return re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")


def _label(key: str) -> str:
    for wording, replacement in text.LABELS.items():
        key = key.replace(wording, replacement)
    return key


def _cell(values: list[float] | None) -> str:
    if not values:
        return ""
    low, middle, high = map(figure, (min(values), statistics.median(values), max(values)))
    return middle if low == high else f"{middle} ({low} to {high})"


def _table(rows: list[dict[str, str]]) -> str:
    """Omits the columns that are empty."""
    columns = [column for column in rows[0] if any(row[column] for row in rows)]
    header, *body = (f"| {' | '.join(cells)} |" for cells in [columns, *([row[column] for column in columns] for row in rows)])
    return "\n".join([header, "|" + "---|" * len(columns), *body])


def _row(key: str, rounds: Rounds) -> dict[str, str]:
    value = ratio(rounds)
    return {"measure": _label(key), THEIRS: _cell(rounds.get(THEIRS)), OURS: _cell(rounds.get(OURS)),
            "ratio": "" if value is None else figure(value)}


def _headlines(sections: dict[str, Section]) -> Iterator[dict[str, str]]:
    for name, key, label in text.HEADLINES:
        if name in sections and (value := ratio(sections[name].figures.get(key, {}))):
            yield {"measure": f"[{label}](#{anchor(text.SECTIONS[name][0])})", "ActorBroker relative to Kafka": f"{value:.2g} ×",
                   "better": OURS if (value > 1) == goals.is_higher_better(key) else THEIRS}


def _goal_rows(name: str, section: Section) -> Iterator[dict[str, str]]:
    for key, rounds in section.figures.items():
        if goal := goals.find(name, key):
            value, unit = (ratio(rounds), " ×") if goal.is_relative else (median(rounds, OURS), "")
            verdicts = {True: "yes", False: f"**no** ([profile](../docs/internals/profiles.md#{goal.profile}))", None: "not measured"}
            yield {"measure": _label(key), "result": "" if value is None else figure(value) + unit,
                   "goal": f"{'≥' if goals.is_higher_better(key) else '≤'} {goal.bound:g}{unit}", "met": verdicts[goal.is_met(key, rounds)]}


def _bars(section: Section) -> Iterator[plots.Bar]:
    for key, rounds in section.figures.items():
        if (value := ratio(rounds)) and value > 0:
            yield plots.Bar(_label(key), value if goals.is_higher_better(key) else 1 / value)


def _conditions(sections: dict[str, Section]) -> Iterator[str]:
    """Yields one paragraph for each group of sections that were measured under the same conditions."""
    groups: dict[tuple[str, str, str, str], list[str]] = {}
    for name, section in sections.items():
        groups.setdefault((section.date, section.commit, section.machine, section.method), []).append(name)
    for (date, commit, machine, method), names in groups.items():
        subject = "All figures" if len(groups) == 1 else "The figures of " + ", ".join(f"`{name}`" for name in names)
        versions = " and ".join(sorted({sections[name].kafka for name in names} - {""}))
        against = f"against Kafka {versions}" if versions else "without Kafka"
        stolen = max(sections[name].stolen for name in names)
        yield textwrap.fill(f"{subject} were measured on {date} at commit {commit}, {against}. {machine} CPU steal time was at most "
                            f"{stolen * 100:.1f} % in any step. {method}", 120, break_on_hyphens=False)


def write(docs: Path, sections: dict[str, Section]) -> None:
    sections = {name: sections[name] for name in text.SECTIONS if name in sections}
    blocks = [text.INTRODUCTION]
    if headlines := list(_headlines(sections)):
        blocks.append(_table(headlines))
    blocks += [text.COMMAND, *_conditions(sections), text.METHOD]
    for name, section in sections.items():
        title, description = text.SECTIONS[name]
        blocks += [f"## {title}", description]
        if section.errors:
            blocks.append(f"**Incomplete:** {'; '.join(dict.fromkeys(section.errors))}. Run `benchmarks/report --only {name}`.")
        if section.figures:
            blocks.append(_table([_row(key, rounds) for key, rounds in section.figures.items()]))
        plot = docs / "performance" / f"{name}.svg"
        if bars := list(_bars(section)):
            plot.write_text(plots.draw(bars), encoding="utf-8")
            blocks.append(f"![{title}: ActorBroker relative to Kafka](performance/{name}.svg)")
        else:
            plot.unlink(missing_ok=True)
    (docs / "performance.md").write_text("\n\n".join(blocks) + "\n", encoding="utf-8")
    _write_goals(_goals_path(docs), sections)


def _goals_path(docs: Path) -> Path:
    """A report that is written elsewhere leaves the repository unchanged."""
    return (REPOSITORY / "benchmarks" if docs.resolve() == REPOSITORY / "docs" else docs) / "goals.md"


def _write_goals(path: Path, sections: dict[str, Section]) -> None:
    blocks = [text.GOALS]
    for name, section in sections.items():
        if rows := list(_goal_rows(name, section)):
            blocks += [f"## {text.SECTIONS[name][0]} (`--only {name}`)", _table(rows)]
    path.write_text("\n\n".join(blocks) + "\n", encoding="utf-8")


def missing_profiles(docs: Path, profiles: Path) -> set[str]:
    """Returns the anchors that the missed goals link to and that the profiles do not have."""
    linked = re.findall(r"profiles\.md#([\w-]+)", _goals_path(docs).read_text(encoding="utf-8"))
    return set(linked) - {anchor(title) for title in re.findall(r"(?m)^#+ (.*)", profiles.read_text(encoding="utf-8"))}
