"""Writes docs/performance.md and its plots."""
import re
import statistics
import textwrap
from collections.abc import Iterator
from pathlib import Path

from beside_kafka import figure

from . import goals, plots, text
from .results import OURS, THEIRS, Rounds, Section, ratio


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


def _row(name: str, key: str, rounds: Rounds) -> dict[str, str]:
    value = ratio(rounds)
    row = {"measure": _label(key), THEIRS: _cell(rounds.get(THEIRS)), OURS: _cell(rounds.get(OURS)),
           "ratio": "" if value is None else figure(value), "goal": "", "met": ""}
    if goal := goals.find(name, key):
        row["goal"] = f"{'≥' if goals.is_higher_better(key) else '≤'} {goal.bound:g}{' ×' if goal.is_relative else ''}"
        verdicts = {True: "yes", False: f"**no** ([profile](internals/profiles.md#{goal.profile}))", None: "not measured"}
        row["met"] = verdicts[goal.is_met(key, rounds)]
    return row


def _summary_row(name: str, section: Section) -> dict[str, str]:
    title = text.SECTIONS[name][0]
    verdicts = [goal.is_met(key, rounds) for key, rounds in section.figures.items() if (goal := goals.find(name, key))]
    met = f"{verdicts.count(True)} of {len(verdicts)}" if verdicts else ""
    if None in verdicts:
        met += f" ({verdicts.count(None)} not measured)"
    return {"section": f"[{title}](#{anchor(title)})", "`--only`": f"`{name}`", "goals met": "incomplete" if section.errors else met}


def _bars(name: str, section: Section) -> Iterator[plots.Bar]:
    for key, rounds in section.figures.items():
        if (value := ratio(rounds)) and value > 0:
            goal, exponent = goals.find(name, key), 1 if goals.is_higher_better(key) else -1
            yield plots.Bar(_label(key), value ** exponent, goal.bound ** exponent if goal and goal.is_relative else None)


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
    summary = _table([_summary_row(name, section) for name, section in sections.items()])
    blocks = [text.INTRODUCTION, *_conditions(sections), summary, text.METHOD]
    for name, section in sections.items():
        title, description = text.SECTIONS[name]
        blocks += [f"## {title}", description]
        if section.errors:
            blocks.append(f"**Incomplete:** {'; '.join(dict.fromkeys(section.errors))}. Run `benchmarks/report --only {name}`.")
        if section.figures:
            blocks.append(_table([_row(name, key, rounds) for key, rounds in section.figures.items()]))
        plot = docs / "performance" / f"{name}.svg"
        if bars := list(_bars(name, section)):
            plot.write_text(plots.draw(bars), encoding="utf-8")
            blocks.append(f"![{title}: ActorBroker relative to Kafka](performance/{name}.svg)")
        else:
            plot.unlink(missing_ok=True)
    (docs / "performance.md").write_text("\n\n".join(blocks) + "\n", encoding="utf-8")


def missing_profiles(docs: Path, profiles: Path) -> set[str]:
    """Returns the anchors that the page links to and that the profiles do not have."""
    linked = re.findall(r"profiles\.md#([\w-]+)", (docs / "performance.md").read_text(encoding="utf-8"))
    return set(linked) - {anchor(title) for title in re.findall(r"(?m)^#+ (.*)", profiles.read_text(encoding="utf-8"))}
