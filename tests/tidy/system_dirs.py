#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each system directory that the source names has a decision on its right in test_all_rights.c.

usage: system_dirs.py ROOT
"""
import pathlib
import re
import sys

DECISIONS = "tests/unit/cluster/serve/test_all_rights.c"
# A C string that begins with a directory. A colon also follows the name of a field in JSON.
DIRECTORY = re.compile(r'(?<!\\)"/?(:[a-z][a-z-]+)(?=["/\\])')
OTHER_STRINGS = {":true"}

root = pathlib.Path(sys.argv[1])
decided = set(re.findall(r'(?<=[" ]):[a-z-]+', (root / DECISIONS).read_text()))
found = {name: path.relative_to(root)
         for folder in ("lib", "cli", "daemons") for path in (root / folder).rglob("*.[ch]")
         for name in DIRECTORY.findall(path.read_text()) if name not in OTHER_STRINGS}
faults = [f"{path}: decide on the right for /{name} in {DECISIONS}"
          for name, path in found.items() if name not in decided]
faults += [f"{DECISIONS}: the source does not name /{name}" for name in decided - found.keys()]
sys.exit("\n".join(faults) or 0)
