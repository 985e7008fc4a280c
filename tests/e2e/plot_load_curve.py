#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Draws the samples of the test scaling.replicas-follow-the-load.

usage: tests/e2e/plot_load_curve.py docs/images/autoscaling.csv > docs/images/autoscaling.svg
The background is transparent, and every colour is legible on white and on black.
"""

import csv
import math
import sys

WIDTH, LEFT, RIGHT = 720, 44, 12
TITLE, PLOT, GAP, AXIS = 26, 76, 8, 36  # heights
GREY, BLUE, ORANGE, GREEN = "#768390", "#2f81f7", "#d1660f", "#2a9648"


def text(x, y, words, colour=GREY, anchor="start", weight="normal"):
    return f'<text x="{x:.0f}" y="{y:.0f}" fill="{colour}" text-anchor="{anchor}" font-weight="{weight}">{words}</text>'


def ceiling(value):
    """A round number, not below `value`, whose half is round too."""
    unit = 10 ** max(0, math.floor(math.log10(max(value, 1))) - 1)
    return next(step * unit for step in (2, 4, 6, 10, 12, 16, 20, 24, 30, 40, 50, 60, 80, 100) if step * unit >= value)


def panel(top, title, colour, points, x_of):
    """`points`: (seconds, value); a value lasts until the next point."""
    most, bottom = ceiling(max(value for _, value in points)), top + TITLE + PLOT
    yield text(LEFT, top + TITLE - 9, title, colour, weight="bold")
    for share in (0, 0.5, 1):
        y = bottom - share * PLOT
        yield f'<path d="M{LEFT} {y:.0f}H{WIDTH - RIGHT}" stroke="{GREY}" stroke-opacity=".3"/>'
        yield text(LEFT - 6, y + 4, f"{share * most:,.0f}", anchor="end")
    steps = [(f"{x_of(seconds):.0f}", f"{bottom - value / most * PLOT:.0f}") for seconds, value in points]
    changes = "".join(f"H{x}V{y}" for (_, before), (x, y) in zip(steps, steps[1:], strict=False) if y != before)
    line = f"M{' '.join(steps[0])}{changes}H{steps[-1][0]}"
    yield f'<path d="{line}V{bottom}H{steps[0][0]}Z" fill="{colour}" fill-opacity=".15"/>'
    yield f'<path d="{line}" fill="none" stroke="{colour}" stroke-width="2" stroke-linejoin="round"/>'


def draw(rows):
    end, height = rows[-1]["seconds"], 3 * (TITLE + PLOT + GAP) + AXIS

    def x_of(seconds):
        return LEFT + seconds / end * (WIDTH - LEFT - RIGHT)

    pairs = list(zip(rows, rows[1:], strict=False))
    load = [(a["seconds"], (b["sent"] - a["sent"]) / (b["seconds"] - a["seconds"])) for a, b in pairs]
    panels = (
        ("Load, messages per second", BLUE, [*load, (end, load[-1][1])]),
        ("Lag, messages", ORANGE, [(row["seconds"], row["lag"]) for row in rows]),
        ("Replicas", GREEN, [(row["seconds"], row["replicas"]) for row in rows]),
    )
    yield f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}"'
    yield ' role="img" font-family="Helvetica, Arial, sans-serif" font-size="13">'
    yield "<title>Load, lag and replicas of an autoscaled consumer group</title>"
    for index, (title, colour, points) in enumerate(panels):
        yield from panel(index * (TITLE + PLOT + GAP), title, colour, points, x_of)
    last_send = x_of(next(a["seconds"] for a, b in reversed(pairs) if b["sent"] > a["sent"]))
    yield text(min(last_send + 12, WIDTH - RIGHT), TITLE + 22, "one message", anchor="end")
    yield f'<path d="M{last_send:.0f} {TITLE + 28}V{TITLE + PLOT - 6}m-3 -5l3 5l3 -5" fill="none" stroke="{GREY}"/>'
    for minute in range(0, int(end // 60) + 1, 5):
        yield text(x_of(60 * minute), height - AXIS + 10, minute, anchor="middle")
    yield text((LEFT + WIDTH - RIGHT) / 2, height - 8, "minutes", anchor="middle")
    yield "</svg>"


if __name__ == "__main__":
    with open(sys.argv[1]) as file:
        print(*draw([{name: float(value) for name, value in row.items()} for row in csv.DictReader(file)]), sep="\n")
