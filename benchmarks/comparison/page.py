"""Writes docs/performance.md with its plots, docs/performance/results.md and benchmarks/goals.md."""
import re
import statistics
import textwrap
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from beside_kafka import figure

from . import goals, headlines, plots, text
from .results import FLOOR, OURS, Rounds, Section, median, peer, ratio

REPOSITORY = Path(__file__).resolve().parents[2]
LOSS = 1 / 1.05  # A smaller difference is noise.
MAX_ADDED_LOSSES = 3
MAX_LABEL_LENGTH = 68
MAX_COMPILING = 0.1  # A higher share of Kafka's CPU time gets a warning.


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


def _advantage(key: str, rounds: Rounds) -> float | None:
    """Returns how many times better ActorBroker is, or None if the systems cannot be compared."""
    value = ratio(rounds)
    return None if not value or value < 0 else value if goals.is_higher_better(key) else 1 / value


def _row(key: str, rounds: Rounds, other: str) -> dict[str, str]:
    value, advantage = ratio(rounds), _advantage(key, rounds)
    return {"measure": _label(key), other: _cell(rounds.get(other)), OURS: _cell(rounds.get(OURS)), FLOOR: _cell(rounds.get(FLOOR)),
            "ratio": "" if value is None else f"**{figure(value)}, worse**" if advantage and advantage < LOSS else figure(value)}


def _goal_rows(name: str, section: Section) -> Iterator[dict[str, str]]:
    for key, rounds in section.figures.items():
        if goal := goals.find(name, key):
            value, unit = (ratio(rounds), " ×") if goal.is_relative else (median(rounds, OURS), "")
            verdicts = {True: "yes", False: f"**no** ([profile]({goal.link}))", None: "not measured"}
            multiple = goals.multiple_of_floor(rounds)
            yield {"measure": _label(key), "result": "" if value is None else figure(value) + unit,
                   "times its floor": "" if multiple is None else figure(multiple) + (", **at its limit**" * (multiple <= goals.AT_LIMIT)),
                   "goal": f"{'≥' if goals.is_higher_better(key) else '≤'} {goal.bound:g}{unit}", "met": verdicts[goal.is_met(key, rounds)]}


def _bars(sections: dict[str, Section]) -> dict[tuple[str, str], plots.Bar]:
    return {(name, key): plots.Bar(_label(key), advantage, " / ".join(figure(median(rounds, one) or 0) for one in (OURS, peer(rounds))))
            for name, section in sections.items() for key, rounds in section.figures.items() if (advantage := _advantage(key, rounds))}


def _loss_label(name: str, key: str) -> str:
    """Names the section too, if the plot has room for it."""
    label = f"{text.SECTIONS[name][0]}: {_label(key)}"
    return label if len(label) <= MAX_LABEL_LENGTH else _label(key)


def _summary(docs: Path, group: text.Group, sections: dict[str, Section]) -> Iterator[str]:
    """Plots the group's headlines, and also its largest losses, so that the choice of headlines cannot hide them."""
    bars = _bars({name: section for name, section in sections.items() if name in group.sections})
    plot = docs / "performance" / f"{anchor(group.title)}.svg"
    if not bars:
        plot.unlink(missing_ok=True)
        return
    losses = sorted((measure for measure, bar in bars.items() if bar.advantage < LOSS), key=lambda measure: bars[measure].advantage)
    shown = [bars[name, key]._replace(label=label) for name, key, label in group.headlines if (name, key) in bars]
    shown += [bars[name, key]._replace(label=_loss_label(name, key))
              for name, key in losses[:MAX_ADDED_LOSSES] if not any(headline[:2] == (name, key) for headline in group.headlines)]
    plot.write_text(plots.draw(shown, group.peer), encoding="utf-8")
    wins = sum(bar.advantage > 1 / LOSS for bar in bars.values())
    details = f"performance/results.md#{anchor(group.title)}"
    yield f"## {group.title}"
    yield _fill(f"{group.description} Of {len(bars)} [measures]({details}), ActorBroker is better in {wins} and worse in {len(losses)}.")
    yield f"![{group.title}: ActorBroker relative to {group.peer}](performance/{plot.name})"


def _details(group: text.Group, sections: dict[str, Section]) -> Iterator[str]:
    if names := [name for name in group.sections if name in sections]:
        yield f"## {group.title}"
    for name in names:
        section, (title, description) = sections[name], text.SECTIONS[name]
        yield from (f"### {title}", description)
        if section.errors:
            yield f"**Incomplete:** {'; '.join(dict.fromkeys(section.errors))}. Run `benchmarks/report --only {name}`."
        for heading, reasons in (("Repeated rounds", section.repeated), ("Disturbed rounds that count", section.disturbed)):
            if reasons:
                yield _fill(f"{heading}: {'; '.join(f'{count} with {reason}' for reason, count in Counter(reasons).items())}.")
        if section.compiling > MAX_COMPILING:
            yield _fill(f"Kafka's JIT compiler took up to {section.compiling * 100:.0f} % of its CPU time during these rounds and the "
                        "pauses between them, so some ratios may favour ActorBroker.")
        if section.figures:
            other = peer(max(section.figures.values(), key=len))
            yield _table([_row(key, rounds, other) for key, rounds in section.figures.items()])


def _fill(paragraph: str) -> str:
    return textwrap.fill(paragraph, 120, break_long_words=False, break_on_hyphens=False)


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
        yield _fill(f"{subject} were measured on {date} at commit {commit}, {against}. {machine} CPU steal time was at most "
                    f"{stolen * 100:.1f} % in any turn that counts. {method}")


def _repeats(sections: dict[str, Section]) -> Iterator[str]:
    if rounds := sum(section.rounds for section in sections.values()):
        repeated = sum(len(section.repeated) for section in sections.values())
        disturbed = sum(len(section.disturbed) for section in sections.values())
        reasons = " [The results](performance/results.md) give each reason." if repeated or disturbed else ""
        yield _fill(f"The figures come from {rounds} rounds. **Repeats: {repeated}.** Disturbed rounds that count, because no repeat was "
                    f"left: {disturbed}.{reasons}")


def _write_headlines(docs: Path, sections: dict[str, Section]) -> None:
    """Leaves the README unchanged until all of its sections are complete."""
    if all(name in sections and sections[name].kafka and not sections[name].errors for name in headlines.SECTIONS):
        introduction, table = headlines.render(sections)
        blocks = [_fill(introduction), table]
        if (compiling := max(sections[name].compiling for name in headlines.SECTIONS)) > MAX_COMPILING:
            blocks.append(f"Kafka's JIT compiler still took up to {compiling * 100:.0f} % of its CPU time, which favours ActorBroker.")
        readme = headlines.replace((REPOSITORY / "README.md").read_text(encoding="utf-8"), blocks)
        (REPOSITORY / "README.md" if docs.resolve() == REPOSITORY / "docs" else docs / "headlines.md").write_text(readme, encoding="utf-8")


def write(docs: Path, sections: dict[str, Section]) -> None:
    sections = {name: sections[name] for name in text.SECTIONS if name in sections}
    blocks = [text.INTRODUCTION, *(block for group in text.GROUPS for block in _summary(docs, group, sections))]
    if incomplete := [name for name, section in sections.items() if section.errors]:
        blocks.append(f"**Incomplete sections:** {', '.join(incomplete)}.")
    if cross_check := headlines.cross_check_rows(sections):
        blocks += [text.CROSS_CHECK, _table(cross_check)]
    _write(docs / "performance.md", [*blocks, text.COMMAND, *_conditions(sections), *_repeats(sections), text.METHOD])
    _write(docs / "performance" / "results.md", [text.RESULTS, *(block for group in text.GROUPS for block in _details(group, sections))])
    _write_goals(_goals_path(docs), sections)
    _write_headlines(docs, sections)


def _goals_path(docs: Path) -> Path:
    """A report that is written elsewhere leaves the repository unchanged."""
    return (REPOSITORY / "benchmarks" if docs.resolve() == REPOSITORY / "docs" else docs) / "goals.md"


def _write_goals(path: Path, sections: dict[str, Section]) -> None:
    blocks = [text.GOALS]
    for name, section in sections.items():
        if rows := list(_goal_rows(name, section)):
            blocks += [f"## {text.SECTIONS[name][0]} (`--only {name}`)", _table(rows)]
    _write(path, blocks)


def _write(path: Path, blocks: list[str]) -> None:
    path.write_text("\n\n".join(blocks) + "\n", encoding="utf-8")


def missing_profiles(docs: Path) -> set[str]:
    """Returns the links of missed goals whose sections do not exist."""
    def anchors(path: str) -> set[str]:
        titles = re.findall(r"(?m)^#+ (.*)", (REPOSITORY / "benchmarks" / path).read_text(encoding="utf-8"))
        return {anchor(title) for title in titles}

    links = re.findall(r"\[profile\]\((.*?)#(.*?)\)", _goals_path(docs).read_text(encoding="utf-8"))
    return {f"{path}#{section}" for path, section in links if section not in anchors(path)}
