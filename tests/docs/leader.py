#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""leader.py ROOT [--write]

Checks that docs/design/leader.md has the enums and the rules of the leader's table of services.
--write updates the page.
"""
import re
import sys
from pathlib import Path

ROOT = Path(sys.argv[1])
TABLE = ROOT / "lib/workload/leader/decide/service/table"
PAGE = ROOT / "docs/design/leader.md"
MARK = "<!-- The rest is generated from service/table.h and service/table.c. -->\n"
COMMENT = r"/\*((?:(?!\*/).)*)\*/"
HEADER = TABLE.with_suffix(".h").read_text()
SOURCE = TABLE.with_suffix(".c").read_text()
# The prefix of each column's enum.
COLUMNS = dict(re.findall(r"ONLY\((\w+), BLX__(\w+)_, __VA_ARGS__\)", SOURCE))
BODY = SOURCE[SOURCE.index("/* clang-format off"):SOURCE.index("/* clang-format on")]
SETS = dict(re.findall(r"^#define (\w+) +(.*)$", BODY, re.M))


def word(name):
    return name.strip().lower().replace("_", "-")


def prose(comment):
    return " ".join(re.sub(r"\n\s*\*", " ", comment).split())


def read_enum(prefix):
    """Returns the comment of the enum, and that of each value."""
    title, body = next(found for found in re.findall(rf"{COMMENT}\nenum \w+ \{{(.*?)\n\}};", HEADER, re.S)
                       if f"BLX__{prefix}_COUNT" in found[1])
    return prose(title), {word(name): prose(text)
                          for name, text in re.findall(rf"BLX__{prefix}_(\w+),\s*{COMMENT}", body, re.S)}


def read_cells(text):
    """Returns the cell of each column that the rule limits."""
    while (expanded := re.sub(r"(?<![(\w])(\w+)\b(?![()\w])(?![^(]*\))", lambda m: SETS[m[1]], text)) != text:
        text = expanded
    cells = {}
    for column, names in re.findall(r"(\w+)\(([^)]*)\)", text):
        values = [word(name) for name in names.split(",")]
        others = [name for name in read_enum(COLUMNS[column])[1] if name not in values]
        is_long = len(values) > max(len(others) + 1, 2)
        cells[column] = "all but " + ", ".join(others) if is_long else ", ".join(values)
    return cells


def read_action(text):
    verb, first, second = re.match(r"\s*(\w+)\((\w+)(?:,\s*(.*))?\)", text, re.S).groups()
    if verb == "WAIT":
        return f"**wait** for *{word(first)}*"
    if verb == "REVOKE":
        return "**revoke**" + ("" if first == "NONE" else f" ({first.title().replace('_', '')})")
    assert verb == "DO" and second is None, text
    return f"**{word(first)}**"


def read_sections():
    """Returns the rules under each heading."""
    sections = {}
    for comment, cells, action in re.findall(rf"{COMMENT}\s*(?:\{{\{{([^}}]*)\}},([^}}]*)\}})?",
                                             BODY[BODY.index("blx__service_rules[]"):], re.S):
        if cells:
            sections[list(sections)[-1]].append((read_cells(cells), read_action(action), prose(comment)))
        else:
            sections[prose(comment).removeprefix("== ")] = []
    return sections


def section(heading, rules):
    """A column in which all rules of the section agree stands above its table."""
    used = [column for column in COLUMNS if any(column in cells for cells, _, _ in rules)]
    common = [column for column in used if len({cells.get(column) for cells, _, _ in rules}) == 1]
    own = [column for column in used if column not in common]
    lines = [f"### {heading}", ""]
    if common:
        lines += ["In each row: " + "; ".join(f"{word(c)} *{rules[0][0][c]}*" for c in common) + ".", ""]
    lines += ["| " + " | ".join([*map(word, own), "action", "why"]) + " |", "|---" * (len(own) + 2) + "|"]
    return lines + ["| " + " | ".join([*(cells.get(c, "") for c in own), action, why]) + " |"
                    for cells, action, why in rules] + [""]


def definition(heading, prefix):
    title, values = read_enum(prefix)
    return [f"| {heading} | {title} |", "|---|---|", *(f"| {name} | {text} |" for name, text in values.items()), ""]


def main():
    lines = ["", "## Rules", ""]
    for heading, rules in read_sections().items():
        lines += section(heading, rules)
    lines += ["## Columns", ""]
    for column, prefix in COLUMNS.items():
        lines += definition(word(column), prefix)
    lines += ["## Actions, waits and upkeep", "", *definition("action", "ACT"), *definition("wait", "AWAIT"),
              *definition("upkeep", "UPKEEP")]
    page = PAGE.read_text()
    wanted = page[:page.index(MARK)] + MARK + "\n".join(lines)
    if "--write" in sys.argv:
        PAGE.write_text(wanted)
    elif page != wanted:
        sys.exit(f"{PAGE} is not that of the table; run tests/docs/leader.py . --write")


main()
