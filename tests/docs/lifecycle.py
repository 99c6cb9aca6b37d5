#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""lifecycle.py ROOT [--write]

Checks that docs/design/lifecycle.md has the enums, the rows and the diagram of the host's state
machine, and that no file but the machine's writes its state. --write updates the page.
"""
import re
import sys
from pathlib import Path

ROOT = Path(sys.argv[1])
DECIDE = ROOT / "lib/workload/host/decide"
PAGE = ROOT / "docs/design/lifecycle.md"
MARK = "<!-- The rest is generated from lifecycle_table.h and lifecycle_table.c. -->\n"
# The letter of each column in the table's source, its heading, and the prefix of its enum.
COLUMNS = {"G": ("goal", "GOAL"), "M": ("permission", "PERMISSION"), "P": ("phase", "UNIT_IS"),
           "F": ("failure", "UNREPORTED"), "R": ("recorded", "RECORDED"),
           "IF": ("condition", "IF"), "DO": ("action", "DO")}
# The phases that an action leads to, if it changes the phase.
LEADS_TO = {"start": "preparing, starting --> running", "bind": "starting --> running",
            "restart": "starting --> running", "stop": "stopping --> down",
            "report-end": "down", "report-check": "unhealthy"}
COMMENT = r"/\*((?:(?!\*/).)*)\*/"


def word(name):
    return name.lower().replace("_", "-")


def prose(comment):
    return " ".join(re.sub(r"\n\s*\*", " ", comment).split())


def read_enum(prefix):
    """Returns the comment of each value."""
    header = (DECIDE / "lifecycle_table.h").read_text()
    return {word(name): prose(text)
            for name, text in re.findall(rf"BLX__{prefix}_(\w+),\s*{COMMENT}", header, re.S)}


ENUMS = {letter: read_enum(prefix) for letter, (_, prefix) in COLUMNS.items()}
SOURCE = (DECIDE / "lifecycle_table.c").read_text().replace("\\\n", " ")
SETS = dict(re.findall(r"^#define ([A-Z_]+) +\((.*)\)$", SOURCE, re.M))


def values(text, letter):
    """Evaluates a set, and returns its values in the order of the enum."""
    names = list(ENUMS[letter])
    sets = re.compile(rf"(?<![A-Z]\()\b(?:ANY|{'|'.join(SETS)})\b")
    while (expanded := sets.sub(lambda m: f"({SETS.get(m[0], -1)})", text)) != text:
        text = expanded
    text = re.sub(rf"\b{letter}\((\w+)\)", lambda m: str(1 << names.index(word(m[1]))), text)
    assert re.fullmatch(r"[-\d\s|&~()]+", text), text
    bits = eval(f"({text})")
    return [name for i, name in enumerate(names) if bits >> i & 1]


def cell(text, letter):
    """Keeps the names of sets, which the page defines."""
    text = " ".join(text.split())
    text = re.sub(r"\b[A-Z]+\((\w+)\)", lambda m: word(m[1]), text)
    text = text.replace(" | ", ", ").replace(" & ~", " but not ").replace("~", "not ")
    return "" if text in ("ANY", "0") else text.replace(", ", " and ") if letter == "IF" else text


def read_rows():
    """Yields the heading of a group, or the comment and the seven expressions of a row."""
    body = SOURCE[SOURCE.index("blx__transitions[] = {"):SOURCE.index("/* clang-format on")]
    for comment, row in re.findall(rf"{COMMENT}\s*(?:\{{([^}}]*)\}})?", body, re.S):
        yield prose(comment), [part.strip() for part in row.split(",")] if row else None


def diagram():
    lines = []
    for action, target in LEADS_TO.items():
        found = {phase for _, row in read_rows() if row and values(row[5], "DO") == [action]
                 and row[0] not in ("G(CLAIM)", "G(LAUNCH)") for phase in values(row[2], "P")}
        phases = [phase for phase in ENUMS["P"] if phase in found]
        groups = [", ".join(phases[i:i + 4]) for i in range(0, len(phases), 4)]
        lines += [f"{group + ' ':-<46}+" for group in groups]
        lines[-1] += f"{'-- ' + action + ' ':-<18}> {target}"
        lines.append("")
    return ["## Diagram", "", "The host's actions that change the phase of a service that is no job.",
            "systemd can change the phase at any time.", "",
            "```text", *lines[:-1], "```", ""]


def definitions():
    lines = ["## Definitions", ""]
    for letter, (heading, _) in COLUMNS.items():
        lines += [f"| {heading} | meaning |", "|---|---|"]
        lines += [f"| {name} | {text} |" for name, text in ENUMS[letter].items()] + [""]
    lines += ["| set | values |", "|---|---|"]
    for name, text in SETS.items():
        letter = re.search(r"\b([GMP])\(", text)[1]
        lines.append(f"| {name} | {', '.join(values(text, letter))} |")
    return [*lines, ""]


def transitions():
    lines = ["## Transitions", "", "An empty cell covers every value."]
    for comment, row in read_rows():
        if row is None:
            lines += ["", "### " + comment.removeprefix("== "), "",
                      "| goal | permission | phase | failure | recorded | action | as soon as | why |",
                      "|---" * 8 + "|"]
            continue
        cells = [cell(text, letter) for text, letter in zip(row, [*"GMPFR", "DO", "IF"], strict=True)]
        cells[5] = f"**{cells[5]}**"
        lines.append("| " + " | ".join([*cells, comment]) + " |")
    return [*lines, ""]


def foreign_writers():
    write = re.compile(r"entry->state\b[\w.]*\s*(?:[-+|&]?=(?!=)|\+\+|--)|&(?:\w+->)*entry->state\b(?!, event)")
    return [f"{path}: only blx__lifecycle_step() may write entry->state: {match[0]}"
            for folder in ("lib/workload/host", "lib/vm/host", "lib/systemd/member")
            for path in sorted((ROOT / folder).rglob("*.[ch]")) for match in write.finditer(path.read_text())]


def main():
    page = PAGE.read_text()
    wanted = page[:page.index(MARK)] + MARK + "\n" + "\n".join(diagram() + definitions() + transitions())
    faults = foreign_writers()
    if "--write" in sys.argv:
        PAGE.write_text(wanted)
    elif page != wanted:
        faults.append(f"{PAGE} is not that of the table; run tests/docs/lifecycle.py . --write")
    sys.exit("\n".join(faults) or None)


main()
