"""Writes docs/performance.md and its plots from the figures of benchmarks/report."""
import html, json, math, os, re, statistics

import beside_kafka
import report_text

OURS, THEIRS = "ActorBroker", "Kafka"


def load(docs):
    path = os.path.join(docs, "performance", "results.json")
    if not os.path.exists(path):
        return {}
    with open(path) as file:
        return json.load(file)


def median(systems, name):
    return statistics.median(systems[name]) if systems.get(name) else None


def ratio(systems):
    return median(systems, OURS) / median(systems, THEIRS) if median(systems, THEIRS) else None


def more_is_better(key):
    return bool(re.search(r"([MG]B|rec|requests)/s$|of plain text$|^(producing|fetching), ", key))


def verdict(key, systems):
    """-> the goal in words, and whether it is met"""
    for pattern, of, bound in report_text.GOALS:
        if re.search(pattern, key):
            value = ratio(systems) if of == "ratio" else median(systems, OURS)
            goal = "%s %g%s" % ("≥" if more_is_better(key) else "≤", bound, " ×" if of == "ratio" else "")
            return goal, "" if value is None else "yes" if (value >= bound if more_is_better(key) else value <= bound) else "**no**"
    return "", ""


def label(key: str) -> str:
    for wording, replacement in report_text.LABELS.items():
        key = key.replace(wording, replacement)
    return key


def cell(values):
    if not values:
        return ""
    low, middle, high = map(beside_kafka.figure, (min(values), statistics.median(values), max(values)))
    return middle if low == high else "%s (%s to %s)" % (middle, low, high)


def table(figures):
    yield "| measure | Kafka | ActorBroker | ratio | goal | met |\n|---|---|---|---|---|---|"
    for key, systems in figures.items():
        yield "| %s |" % " | ".join([label(key), cell(systems.get(THEIRS)), cell(systems.get(OURS)), "" if ratio(systems) is None else "%.2f" % ratio(systems), *verdict(key, systems)])


def own_table(figures):
    """A table without Kafka, and without the goals that are ratios to it."""
    yield "| measure | ActorBroker | goal | met |\n|---|---|---|---|"
    for key, systems in figures.items():
        goal, met = verdict(key, {OURS: systems[OURS]})
        yield "| %s |" % " | ".join([label(key), cell(systems[OURS]), goal if met else "", met])


def plot(figures):
    """How many times better than Kafka's each figure is, as bars on a logarithmic scale."""
    bars = [(key, ratio(systems) if more_is_better(key) else 1 / ratio(systems)) for key, systems in figures.items() if ratio(systems)]
    axis, step, top = 560, 45, 30
    height = top + 20 * len(bars) + 8
    parts = ['<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 900 %d" width="900" font-family="sans-serif" font-size="12"><rect width="900" height="%d" fill="#fff"/>' % (height, height)]
    parts.append('<text x="10" y="18" font-weight="bold">times better than Kafka</text>')
    for power in range(-2, 7):
        x = axis + power * step
        parts.append('<path d="M%d 24V%d" stroke="%s"/><text x="%d" y="18" text-anchor="middle">%g</text>' % (x, height, "#ddd" if power else "#333", x, 2 ** power))
    for i, (key, better) in enumerate(bars):
        y, length = top + 20 * i, max(-2.2, min(6.2, math.log2(better))) * step
        parts.append('<text x="%d" y="%d" text-anchor="end">%s</text><rect x="%.0f" y="%d" width="%.0f" height="14" fill="%s"/><text x="%.0f" y="%d">%.3g</text>' % (
            axis - 2.4 * step, y + 11, html.escape(label(key)), axis + min(0, length), y, max(1, abs(length)), "#2a7ab0" if length >= 0 else "#c8552b", axis + max(0, length) + 5, y + 11, better))
    return "\n".join(parts) + "\n</svg>\n" if bars else None


def write(docs, results):
    folder = os.path.join(docs, "performance")
    os.makedirs(folder, exist_ok=True)
    files = {os.path.join(folder, "results.json"): re.sub(r"\s*\n {4,}|\s*\n {3}(?=})", " ", json.dumps(results, indent=1)) + "\n"}
    machines = sorted({section["machine"] for section in results.values()})
    page = [report_text.HEAD % ". ".join("Machine %d: %s" % one for one in enumerate(machines, 1))]
    for name, (title, about, remarks) in report_text.SECTIONS.items():
        if section := results.get(name):
            compared = name in report_text.COMPARED
            page += ["## " + title, about, "\n".join((table if compared else own_table)(section["figures"]))]
            if compared and (drawing := plot(section["figures"])):
                files[os.path.join(folder, name + ".svg")] = drawing
                page.append("![%s: the ratios of the table](performance/%s.svg)" % (title, name))
            page.append("Measured on %s on machine %d at commit %s%s." % (
                section["date"], machines.index(section["machine"]) + 1, section["commit"],
                ", against Kafka " + section["kafka"] if compared else ""))
            page += [remarks] if remarks else []
    files[os.path.join(docs, "performance.md")] = "\n\n".join(page) + "\n"
    for path, text in files.items():
        with open(path, "w") as file:
            file.write(text)
