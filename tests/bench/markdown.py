# SPDX-License-Identifier: Apache-2.0
"""Tables and bar charts for the benchmark pages."""

from xml.sax.saxutils import escape

COLOURS = ("#0b6bcb", "#8fb8e3", "#d9822b", "#4d4d4d", "#2e9e6b", "#b5b5b5")


def table(header, rows):
    """The first column is text, the others are numbers."""
    lines = [header, ["---", *["---:"] * (len(header) - 1)], *rows]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def bar_chart(groups, series, unit):
    """An SVG. `groups` maps a title to the values by series. Each group has its own scale."""
    label_width, bar_width, line = 170, 440, 18
    shapes, y = [], 0
    for title, values in groups.items():
        y += line + 8
        shapes.append(f'<text x="8" y="{y}" font-weight="bold">{escape(title)}</text>')
        for name, value in values.items():
            y += line
            width = max(1, round(bar_width * value / max(values.values())))
            colour = COLOURS[series.index(name) % len(COLOURS)]
            shapes.append(f'<text x="{label_width - 6}" y="{y}" text-anchor="end">{escape(name)}</text>')
            shapes.append(f'<rect x="{label_width}" y="{y - 12}" width="{width}" height="14" fill="{colour}"/>')
            shapes.append(f'<text x="{label_width + width + 6}" y="{y}">{value:,.0f} {unit}</text>')
    size = f'width="{label_width + bar_width + 90}" height="{y + line}"'
    head = f'<svg xmlns="http://www.w3.org/2000/svg" {size} font-family="sans-serif" font-size="13">'
    return "\n".join((head, f'<rect {size} fill="white"/>', *shapes, "</svg>\n"))
