"""Draws a section's ratios to Kafka as an SVG bar chart."""
import html
import math
from typing import NamedTuple

WIDTH, LEFT, RIGHT, TOP, ROW = 900, 440, 830, 48, 20
BETTER, WORSE = "#2a7ab0", "#c8552b"


class Bar(NamedTuple):
    label: str
    advantage: float  # Above 1, ActorBroker is better.


def draw(bars: list[Bar]) -> str:
    powers = [0, 1, *(math.log2(bar.advantage) for bar in bars)]
    low, high, height = math.floor(min(powers)), math.ceil(max(powers)), TOP + ROW * len(bars) + 8

    def x(value: float) -> int:
        return round(LEFT + (math.log2(value) - low) / (high - low) * (RIGHT - LEFT))

    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="12">',
             f'<rect width="{WIDTH}" height="{height}" fill="#fff"/>',
             '<text x="10" y="18" font-weight="bold">Times better than Kafka (logarithmic scale)</text>']
    for power in range(low, high + 1):
        parts += [f'<rect x="{x(2 ** power)}" y="{TOP - 6}" width="1" height="{height - TOP}" fill="{"#ddd" if power else "#777"}"/>',
                  f'<text x="{x(2 ** power)}" y="{TOP - 10}" text-anchor="middle">{2 ** power:.4g}</text>']
    for row, bar in enumerate(bars):
        y, (start, end) = TOP + ROW * row, sorted((x(1), x(bar.advantage)))
        parts += [f'<text x="{LEFT - 10}" y="{y + 11}" text-anchor="end">{html.escape(bar.label)}</text>',
                  f'<rect x="{start}" y="{y}" width="{max(1, end - start)}" height="14" fill="{BETTER if bar.advantage >= 1 else WORSE}"/>',
                  f'<text x="{RIGHT + 16}" y="{y + 11}">{bar.advantage:.3g}</text>']
    return "\n".join([*parts, "</svg>\n"])
