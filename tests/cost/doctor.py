#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""doctor.py BLIXARD: bounds the instructions and the heap that "status" takes for each service."""
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

FEW, MANY = 100, 2100  # three pages of the list
BOUNDS = {'instructions': (10000, 70000), 'bytes of heap': (50, 700)}


def blixard(*words, tool=()):
    return subprocess.run([*tool, sys.argv[1], '--dev', '--timeout', '60s', *words],
                          capture_output=True, text=True, check=True)


def measure(folder, count):
    services = {f's{i:05}': {'command': ['/bin/sleep', str(i)], 'memory': '16MiB'} for i in range(count)}
    services[f's{count - 2:05}']['secrets'] = {'password': 'absent'}
    (folder / 'site.json').write_text(json.dumps({'services': services}))
    blixard('apply', '-f', folder / 'site.json')

    status = json.loads(blixard('status', '-o', 'json').stdout)
    assert status['services']['defined'] == count, status
    found = [finding['text'].split()[2] for finding in status['findings'] if 'no secret absent' in finding['text']]
    assert found == [f's{count - 2:05}'], status

    counted = blixard('status', tool=['valgrind', '--tool=cachegrind', '--cache-sim=no',
                                      '--cachegrind-out-file=/dev/null'])
    assert f'{count} defined' in counted.stdout, counted.stdout
    blixard('status', tool=['valgrind', '--tool=massif', '--depth=1', f'--massif-out-file={folder}/heap'])
    return (int(re.search(r'I\s+refs:\s+([\d,]+)', counted.stderr)[1].replace(',', '')),
            max(map(int, re.findall(r'mem_heap_B=(\d+)', (folder / 'heap').read_text()))))


def main():
    os.environ.pop('MALLOC_PERTURB_', None)  # filling memory would be counted
    # Valgrind counts each byte of a "rep stosb", which only some CPUs use.
    os.environ['GLIBC_TUNABLES'] = 'glibc.cpu.x86_rep_stosb_threshold=1000000'
    with tempfile.TemporaryDirectory(prefix='blixard-cost.') as folder:
        os.environ.update(TMPDIR=folder)  # for the member's socket
        with subprocess.Popen([sys.argv[1], 'node', 'run', '--dev'], stdout=subprocess.DEVNULL) as member:
            try:
                blixard('kv', 'put', '/ready', '1', '--wait-ready')
                few, many = measure(Path(folder), FEW), measure(Path(folder), MANY)
            finally:
                member.terminate()
    failed = False
    for (what, (least, most)), low, high in zip(BOUNDS.items(), few, many):
        cost = (high - low) / (MANY - FEW)
        failed |= not least <= cost <= most
        print(f'{cost:.0f} {what} for each service; from {least} to {most}')
    sys.exit(failed)


main()
