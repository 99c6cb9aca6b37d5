#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""layout.py SOURCE_ROOT CC...: public structs and enums are as layout.txt says, on 64 bit.

A program has these sizes, offsets and values compiled in. docs/compatibility.md says which may change.
LAYOUT=write in the environment writes the file again.
"""
import difflib
import os
import pathlib
import re
import subprocess
import sys
import tempfile

STRUCT = re.compile(r"typedef struct (blx_\w+) \{(.*?)\n\} \1;", re.S)
FIELD = re.compile(r"(\w+)(?:\[\w+\])*\s*[;,]|\(\*(\w+)\)\(")
ENUM = re.compile(r"^enum (blx_\w+) \{(.*?)\};", re.S | re.M)


def headers(include):
    """Yields the text of each header, without comments."""
    for header in sorted(include.glob("blixard/*.h")):
        yield re.sub(r"/\*.*?\*/", "", header.read_text(), flags=re.S)


def enumerators(include):
    """Yields their names. abidiff does not see them, because functions take and return int."""
    for text in headers(include):
        for _, body in ENUM.findall(text):
            yield from re.findall(r"(?:^|,)\s*(BLX_\w+)", body)


def structs(include):
    """Yields the name and the fields of each struct in the headers."""
    for text in headers(include):
        for name, body in STRUCT.findall(text):
            fields = []
            for line in body.split(";"):
                found = FIELD.search(line + ";")
                fields += [found[1] or found[2]] if found and line.strip() else []
            yield name, fields


def layout(root, compiler):
    """Returns a line for each struct, with its size and offsets, and one for each enumerator."""
    lines = [f"#include <blixard/{path.name}>" for path in sorted(root.glob("include/blixard/*.h"))]
    lines += ["#include <stddef.h>", "#include <stdio.h>", "int main(void) {"]
    for name, fields in structs(root / "include"):
        lines.append(f'printf("{name} %zu:", sizeof({name}));')
        lines += [f'printf(" {field} %zu", offsetof({name}, {field}));' for field in fields]
        lines.append('puts("");')
    lines += [f'printf("{name} %d\\n", {name});' for name in enumerators(root / "include")]
    with tempfile.TemporaryDirectory() as work:
        source, program = f"{work}/layout.c", f"{work}/layout"
        pathlib.Path(source).write_text("\n".join(lines + ["return 0; }", ""]))
        subprocess.run([*compiler, "-I", root / "include", source, "-o", program], check=True)
        return subprocess.run([program], check=True, capture_output=True, text=True).stdout


def main():
    root = pathlib.Path(sys.argv[1])
    known = root / "tests/abi/layout.txt"
    now = layout(root, sys.argv[2:])
    if os.environ.get("LAYOUT") == "write":
        known.write_text(now)
    before = known.read_text()
    if now != before:
        sys.stdout.writelines(difflib.unified_diff(
            before.splitlines(True), now.splitlines(True), "layout.txt", "the headers", n=0))
        sys.exit("public structs or enums have changed: see layout.py")


if __name__ == "__main__":
    main()
