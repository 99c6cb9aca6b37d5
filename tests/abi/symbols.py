#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""symbols.py SOURCE_ROOT: docs/symbols-in-versions agrees with the version script and the headers,
and each node of a version script that a release had is as it was in that release."""
import pathlib
import re
import sys
import tarfile

TABLE = "docs/symbols-in-versions"


def listed(root):
    """By function that is not removed: the release that added it, and whether it is deprecated."""
    rows = [line.split() for line in (root / TABLE).read_text().splitlines() if line[:1] != "#"]
    return {row[0]: (row[1], len(row) == 3) for row in rows if len(row) in (2, 3)}


def exported(root):
    """The same, from the library."""
    headers = "".join(path.read_text() for path in root.glob("include/blixard/*.h"))
    deprecated = re.findall(r'BLX_DEPRECATED\("[^"]*"\)[^;(]*\b(blx_\w+)\(', headers)
    scripts = "".join((root / f"lib/{name}.sym").read_text()
                      for name in ("libblixard", "libblixard-ops", "libblixard-sim"))
    nodes = re.findall(r"BLX_(?:OPS_|SIM_)?([\d.]+) \{(.*?)\}", scripts, re.S)
    return {name: (release, name in deprecated)
            for release, body in nodes for name in re.findall(r"\bblx_\w+", body)}


def nodes_of(script):
    return {node: set(re.findall(r"\bblx_\w+", body))
            for node, body in re.findall(r"(BLX_[\w.]+) \{(.*?)\}", script, re.S)}


def released_scripts(root):
    """Yields the path and the text of each version script of each release."""
    for file in root.glob("tests/releases/*/programs.tar.xz"):
        with tarfile.open(file) as archive:
            yield from ((member.name, archive.extractfile(member).read().decode())
                        for member in archive if re.fullmatch(r"lib/.*\.sym", member.name))


def changes_of_released_nodes(root):
    for path, script in released_scripts(root):
        today = nodes_of((root / path).read_text())
        for node, names in nodes_of(script).items():
            now = today.get(node, set())
            yield from (f"{path}: {name} has left the released node {node}" for name in names - now)
            yield from (f"{path}: {name} is new in the released node {node}: add it to a node of the next release"
                        for name in now - names)


def words(found):
    if found is None:
        return "absent"
    return f"added in {found[0]}{' and deprecated' if found[1] else ''}"


def main(root):
    table, library = listed(root), exported(root)
    wrong = [name for name in sorted({*table, *library}) if table.get(name) != library.get(name)]
    for name in wrong:
        print(f"{name}: {words(table.get(name))} in {TABLE}, "
              f"but {words(library.get(name))} in the library")
    sys.exit("\n".join(sorted(set(changes_of_released_nodes(root)))) or bool(wrong) or not library)


main(pathlib.Path(sys.argv[1]))
