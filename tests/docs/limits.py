#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""limits.py SOURCE_ROOT: docs/limits.md has the values of the code, and each public limit once."""
import pathlib
import re
import sys

sys.dont_write_bytecode = True
import common

root = pathlib.Path(sys.argv[1])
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


def faults():
    page = (root / "docs/limits.md").read_text()
    rows = re.findall(r"(?m)^\| .* \| (.*) \| `(\w+)` \|$", page)
    if len(rows) != page.count("\n| ") - page.count("\n| what |"):
        yield "docs/limits.md has a row without a constant"
    for text, name in rows:
        if len(defines.get(name, ())) != 1:
            yield f"docs/limits.md: the code does not define {name} once"
        elif of_code(name) != of_page(text, name):
            yield f"docs/limits.md: {name} is {of_code(name)}, not {text}"
    listed = [name for _, name in rows]
    public = [name for name in defines if re.fullmatch(r"BLX_[A-Z]\w*_MAX(_MS)?", name)]
    yield from (f"docs/limits.md needs one row for {name}" for name in {*public, *listed}
                if listed.count(name) != 1)


common.finish(faults())
