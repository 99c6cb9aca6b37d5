# SPDX-License-Identifier: Apache-2.0
"""Each excuse follows a section of the documentation that exists: excuses.py SIM-EXCUSES ROOT."""
import pathlib
import re
import subprocess
import sys

table = subprocess.run([sys.argv[1]], check=True, capture_output=True, text=True).stdout
rows = [[cell.strip() for cell in line.split("|")[1:]] for line in table.splitlines()[2:]]
names = [row[0] for row in rows]
faults = [f"{name}: two excuses have this name" for name in set(names) if names.count(name) > 1]
for name, _, _, promise, *_ in rows:
    page, _, anchor = promise.partition("#")
    path = pathlib.Path(sys.argv[2], page)
    titles = re.findall(r"(?m)^#+ (.*)", path.read_text()) if path.is_file() else []
    if anchor not in [re.sub(r"[^\w -]", "", title).lower().replace(" ", "-") for title in titles]:
        faults.append(f"{name}: {promise} does not exist")
print("\n".join(faults) or f"{len(rows)} excuses")
sys.exit(bool(faults) or not rows)
