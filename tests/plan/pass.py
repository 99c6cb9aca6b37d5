#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""pass.py PLAN_PASS: the instructions of a scheduling pass do not follow the number of services."""
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

FEW, MANY = 1000, 8000
HOSTS = 50
# The deeper tree and the moved pointers take 3 to 5. One more loop over all services would exceed this.
MORE_PER_SERVICE_MAX = 8
INSTRUCTIONS_MAX = 570_000
# Valgrind counts an instruction for each byte of a "rep movsb" or "rep stosb".
TUNABLES = {'GLIBC_TUNABLES': ':'.join(f'glibc.cpu.x86_rep_{op}_threshold=100000000' for op in ('movsb', 'stosb'))}


def count(services: int) -> dict[str, int]:
    """Returns the median instructions of a pass, by the change before it."""
    passes: dict[str, list[int]] = {}
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(['valgrind', '-q', '--tool=callgrind', '--instr-atstart=no',
                        f'--callgrind-out-file={folder}/out', sys.argv[1], str(services), str(HOSTS)],
                       check=True, env=os.environ | TUNABLES, stdout=subprocess.DEVNULL)
        for dump in sorted(Path(folder).glob('out.*')):
            text = dump.read_text()
            change = re.findall(r'Client Request: (.*)', text)[0]
            passes.setdefault(change, []).append(int(re.findall(r'totals: (\d+)', text)[0]))
    return {change: statistics.median_low(counts) for change, counts in passes.items()}


def main() -> int:
    if shutil.which('valgrind') is None:
        print('skipped: valgrind is not installed')
        return 77
    few, many = count(FEW), count(MANY)
    has_failed = not few
    for change, before in few.items():
        bound = min(before + MORE_PER_SERVICE_MAX * (MANY - FEW), INSTRUCTIONS_MAX)
        print(f'{change}: {before} instructions with {FEW} services, {many[change]} with {MANY}; at most {bound}')
        has_failed |= not 0 < many[change] <= bound
    return int(has_failed)


if __name__ == '__main__':
    sys.exit(main())
