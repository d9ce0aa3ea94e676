"""Draws ratios to another broker as an SVG bar chart."""
import html
import math
from typing import NamedTuple

WIDTH, LEFT, RIGHT, TOP, ROW = 960, 440, 760, 42, 16
COLOURS = {"better": "#2a7ab0", "equal": "#777", "worse": "#c8552b"}


class Bar(NamedTuple):
    label: str
    advantage: float  # Above 1, ActorBroker is better.
    values: str  # Both results.


def describe(advantage: float) -> str:
    factor = max(advantage, 1 / advantage)
    return f"{factor:.{1 if factor < 10 else 0}f} × {'better' if advantage >= 1 else 'worse'}" if factor >= 1.05 else "equal"


def draw(bars: list[Bar], peer: str) -> str:
    powers = [0, 1, *(math.log2(bar.advantage) for bar in bars)]
    low, high, height = math.floor(min(powers)), math.ceil(max(powers)), TOP + ROW * len(bars) + 6

    def x(value: float) -> int:
        return round(LEFT + (math.log2(value) - low) / (high - low) * (RIGHT - LEFT))

    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="12">',
             f'<rect width="{WIDTH}" height="{height}" fill="#fff"/>',
             f'<text x="{(LEFT + RIGHT) // 2}" y="14" text-anchor="middle" font-weight="bold">Times better (logarithmic)</text>',
             f'<text x="{WIDTH - 6}" y="14" text-anchor="end" font-weight="bold">ActorBroker / {html.escape(peer)}</text>']
    for power in range(low, high + 1):
        parts += [f'<rect x="{x(2 ** power)}" y="{TOP - 6}" width="1" height="{height - TOP}" fill="{"#ddd" if power else "#777"}"/>',
                  f'<text x="{x(2 ** power)}" y="{TOP - 10}" text-anchor="middle">{2 ** power:.4g}</text>']
    for row, bar in enumerate(bars):
        y, (start, end), colour = TOP + ROW * row, sorted((x(1), x(bar.advantage))), COLOURS[describe(bar.advantage).split()[-1]]
        parts += [f'<text x="{LEFT - 10}" y="{y + 10}" text-anchor="end">{html.escape(bar.label)}</text>',
                  f'<rect x="{start}" y="{y}" width="{max(1, end - start)}" height="12" fill="{colour}"/>',
                  f'<text x="{RIGHT + 10}" y="{y + 10}" fill="{colour}">{describe(bar.advantage)}</text>',
                  f'<text x="{WIDTH - 6}" y="{y + 10}" text-anchor="end">{html.escape(bar.values)}</text>']
    return "\n".join([*parts, "</svg>\n"])
