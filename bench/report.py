# SPDX-License-Identifier: Apache-2.0
"""Collects figures, and prints them as a table, as lines of JSON and as pictures of curves."""
import json
import os
import re
import statistics

import curve


def short(number):
    """Three digits that count."""
    if number is None:
        return "-"
    digits = max(0, 2 - len(str(int(abs(number)))) + 1)
    return f"{number:,.{digits}f}"


def many(count, noun):
    return f"{count:,} {noun}{'' if count == 1 else 's'}"


class Row:
    """A figure, measured once a round. The peer's are those of the same rounds."""

    def __init__(self, section, what, unit):
        self.section, self.what, self.unit = section, what, unit
        self.values, self.peer_values = [], []
        self.peer = None
        self.curve = None  # its title, what x is, and x
        self.bar = None  # the title of the picture that has a bar for it, and the bar's name

    def ratio(self):
        """The median of the rounds' ratios: the machine's speed changes between rounds."""
        pairs = [own / peer for own, peer in zip(self.values, self.peer_values) if peer]
        return statistics.median(pairs) if pairs else None

    def spread(self):
        """The lowest and the highest value, if there are several."""
        if len(self.values) < 2:
            return ""
        return f"{short(min(self.values))} .. {short(max(self.values))}"

    def peer_median(self):
        return statistics.median(self.peer_values) if self.peer_values else None

    def document(self):
        return {"section": self.section, "what": self.what, "unit": self.unit,
                "median": statistics.median(self.values), "rounds": self.values,
                "peer": self.peer, "peer_median": self.peer_median(),
                "peer_rounds": self.peer_values, "ratio": self.ratio()}


class Report:
    def __init__(self):
        self.rows = {}

    def add(self, section, what, unit, value, peer=None, curve=None, bar=None):
        """Adds a round's value. peer: the name of what it is compared with, and its value;
        each peer has a row of its own. curve: the title of a picture, the name of its x axis, and x.
        bar: the title of a picture and the name of a bar."""
        row = self.rows.setdefault((section, what, unit, peer and peer[0]), Row(section, what, unit))
        row.values.append(value)
        row.curve, row.bar = curve, bar
        if peer is not None:
            row.peer = peer[0]
            row.peer_values.append(peer[1])

    def table(self):
        spread = "lowest .. highest" if any(row.spread() for row in self.rows.values()) else ""
        lines = [("what", "median", "unit", spread, "ratio", "peer")]
        section = None
        for row in self.rows.values():
            if row.section != section:
                section = row.section
                lines.append((f"-- {section}", "", "", "", "", ""))
            ratio = row.ratio()
            lines.append((row.what, short(statistics.median(row.values)), row.unit,
                          row.spread(), "" if ratio is None else f"{ratio:.2f}",
                          "" if ratio is None else f"of {row.peer}: {short(row.peer_median())}"))
        widths = [max(len(line[i]) for line in lines) for i in range(5)]
        for what, median, unit, spread, ratio, peer in lines:
            yield (f"{what:{widths[0]}}  {median:>{widths[1]}}  {unit:{widths[2]}}  "
                   f"{spread:{widths[3]}}  {ratio:>{widths[4]}}  {peer}").rstrip()

    def curves(self):
        """By title: the name of the x axis, the unit, and for each line its points."""
        found = {}
        for row in self.rows.values():
            if row.curve is None:
                continue
            title, axis, x = row.curve
            lines = found.setdefault(title, (axis, row.unit, {}))[2]
            point = (x, statistics.median(row.values))
            if point not in lines.setdefault("blixard", []):  # the row of each peer has it
                lines["blixard"].append(point)
            if row.peer_values:
                lines.setdefault(row.peer, []).append((x, row.peer_median()))
        return found

    def bars(self):
        """By title: the unit, and the length of each bar by its name."""
        found = {}
        for row in self.rows.values():
            if row.bar is not None:
                title, name = row.bar
                found.setdefault(title, (row.unit, {}))[1][name] = statistics.median(row.values)
        return found

    def pictures(self):
        """By title."""
        for title, (axis, unit, lines) in self.curves().items():
            if max(len(points) for points in lines.values()) >= 2:
                yield title, curve.draw(title, axis, unit, lines)
        for title, (unit, bars) in self.bars().items():
            yield title, curve.draw_bars(title, unit, bars)

    def write(self, folder):
        """Writes figures.jsonl and the pictures; returns their names."""
        names = ["figures.jsonl"]
        os.makedirs(folder, exist_ok=True)
        with open(os.path.join(folder, names[0]), "w", encoding="utf-8") as file:
            for row in self.rows.values():
                file.write(json.dumps(row.document()) + "\n")
        for title, picture in self.pictures():
            names.append(re.sub(r"\W+", "-", title.lower()).strip("-") + ".svg")
            with open(os.path.join(folder, names[-1]), "w", encoding="utf-8") as file:
                file.write(picture)
        return names
