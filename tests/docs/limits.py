#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""limits.py SOURCE_ROOT LIBRARY: docs/reference/limits.md has the values of the code, each public limit once,
and the limit of each list in the library's tables of fields."""
import pathlib
import re
import sys

sys.dont_write_bytecode = True
root = pathlib.Path(sys.argv[1])
sys.path.insert(0, str(root / "docs/tools"))
import apply_schema
import common

defines = {}
for path in [*root.glob("include/blixard/*.h"), *root.glob("lib/**/*.[ch]")]:
    for name, text in re.findall(r"(?m)^#define (\w+) +(.*?)(?: */\*.*)?$", path.read_text()):
        defines.setdefault(name, set()).add(text)


def of_code(name):
    """Limits are sums of products."""
    text, = defines[name]
    terms = re.sub(r"\(\w+_t\)|\(sqlite3_int64\)|[() ]", "", text).split("+")
    total = 0
    for term in terms:
        product = 1
        for factor in term.split("*"):
            product *= int(factor.rstrip("u")) if factor[0].isdigit() else of_code(factor)
        total += product
    return total


def of_page(text, name):
    number, _, unit = text.replace(",", "").partition(" ")
    second = 10**9 if "_NS" in name else 1000
    return int(number) * {"": 1, "bytes": 1, "KiB": 2**10, "MiB": 2**20, "s": second,
                          "h": 3600 * second}[unit]


def counted(fields, prefix=""):
    """Yields each field with items, and its limit. "enforce" has only the names that it knows."""
    for name, row in fields.items():
        if name in ("copies", "history") or ("max" in row and row["type"] != "integer" and name != "enforce"):
            yield prefix + name, row["max"]
        yield from counted(row.get("fields", {}), f"{name}.")


def field_faults(page):
    rows = re.findall(r"(?m)^\| (.*) \| ([\d,]+) \| `\w+` \|$", page)
    listed = {(field, of_page(text, "")) for what, text in rows for field in re.findall(r"`(\S+)`", what)}
    for table in apply_schema.read_tables(sys.argv[2]).values():
        yield from (f"docs/reference/limits.md needs a row for `{field}`, with at most {most}"
                    for field, most in counted(table) if (field, most) not in listed)


def faults():
    page = (root / "docs/reference/limits.md").read_text().split("\n## Spellings of values\n")[0]
    rows = re.findall(r"(?m)^\| .* \| (.*) \| `(\w+)` \|$", page)
    if len(rows) != page.count("\n| ") - page.count("\n| what |"):
        yield "docs/reference/limits.md has a row without a constant"
    for text, name in rows:
        if len(defines.get(name, ())) != 1:
            yield f"docs/reference/limits.md: the code does not define {name} once"
        elif of_code(name) != of_page(text, name):
            yield f"docs/reference/limits.md: {name} is {of_code(name)}, not {text}"
    yield from field_faults(page)
    listed = [name for _, name in rows]
    public = [name for name in defines if re.fullmatch(r"BLX_[A-Z]\w*_MAX(_MS)?", name)]
    yield from (f"docs/reference/limits.md needs one row for {name}" for name in {*public, *listed}
                if listed.count(name) != 1)


common.finish(faults())
