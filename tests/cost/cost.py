#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What a put costs, by counts that do not depend on the machine's speed.

    cost.py PUTS_PROGRAM

Each count is the difference between two runs of different length, so what starting and stopping
cost does not matter. Fails if one is above its bound. Lower the bound when a change makes it
smaller; raise it only for something that is worth it, and say so in the commit. Also fails if a
count is far too low, because the tool has then missed what it should count.
"""
import concurrent.futures
import os
import re
import subprocess
import sys
import tempfile

SHORT, LONG = 500, 2500
LONGER = 20500  # an election or opening the watches costs some hundred puts more or less in each run

LARGE = 16384  # bytes of a large value

# What is counted with how many members, writers and idle watches, the size of a value, whether the
# writers use a socket, and the least and the most that a put may cost.
BOUNDS = [
    ('instructions', 3, 64, 0, 256, False, 13000, 23300),
    ('instructions', 1, 64, 0, 256, False, 5000, 7500),
    ('instructions', 1, 64, 5000, 256, False, 5000, 8900),
    ('instructions', 1, 64, 0, 256, True, 7000, 11900),
    ('instructions', 1, 8, 0, LARGE, False, 30000, 110000),
    ('allocations', 1, 64, 0, 256, False, 0.05, 0.6),
    ('allocations', 1, 64, 0, 256, True, 0.05, 1),
    ('system calls', 1, 64, 0, 256, False, 0.05, 0.5),
    ('disk writes', 1, 64, 0, 256, False, 0.01, 0.05),
    ('syncs', 1, 64, 0, 256, False, 0.01, 0.03),
    ('bytes written', 1, 64, 0, 256, False, 256, 360),
]


# Meson has the C library fill memory, which would be counted.
ENVIRONMENT = {name: value for name, value in os.environ.items() if name != 'MALLOC_PERTURB_'}


def run(tool, program, members, writers, watches, size, socket, puts):
    with tempfile.TemporaryDirectory(dir='/var/tmp', prefix='blixard-cost.') as directory:
        command = [*tool, program, directory, str(members), str(writers), str(puts), str(watches),
                   str(size), str(int(socket))]
        result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                env=ENVIRONMENT)
    if result.returncode != 0:
        sys.exit(f'{" ".join(command)}: exit {result.returncode}: {result.stderr[-2000:]}')
    return result.stderr


def count_at_disk(what, *how):
    """Each write to the log is a sync, too. Zeros do not count: they prepare the next segment, as
    far as the time of the run allows."""
    text = run(['strace', '-f', '-z', '-e', 'trace=pwrite64,fsync,fdatasync'], *how)
    writes = [int(size) for data, size in re.findall(r'pwrite64\(\d+, "(.*)"\.*, (\d+),', text)
              if data.replace(r'\0', '')]
    return len(writes) + text.count('sync(') if what == 'syncs' else sum(writes)


def count(what, *how):
    if what in ('syncs', 'bytes written'):
        return count_at_disk(what, *how)
    if what == 'instructions':
        text = run(['valgrind', '--tool=cachegrind', '--cache-sim=no', '--cachegrind-out-file=/dev/null'], *how)
        return int(re.search(r'I\s+refs:\s+([\d,]+)', text).group(1).replace(',', ''))
    if what == 'allocations':
        text = run(['valgrind', '--leak-check=no', '--undef-value-errors=no', '--read-inline-info=no'], *how)
        return int(re.search(r'total heap usage: ([\d,]+) allocs', text).group(1).replace(',', ''))
    text = run(['strace', '-f', '-c', '-U', 'calls,name'], *how)
    calls = {name: int(number) for number, name in re.findall(r'^\s*(\d+)\s+(\w+)$', text, re.M)}
    if what == 'system calls':  # without futex: threads wake each other more or less often
        return calls['total'] - calls.get('futex', 0)
    return calls.get('pwrite64', 0) + calls.get('pwritev', 0)


def cost_of(row):
    what, members, writers, watches, size, socket = row[:6]
    many = LONG if members == 1 and watches == 0 else LONGER
    few, many = (100, 900) if size == LARGE else (SHORT, many)  # too few for a snapshot
    short, long = (count(what, sys.argv[1], members, writers, watches, size, socket, puts)
                   for puts in (few, many))
    return (long - short) / (many - few)


def main():
    failed = False
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        costs = list(pool.map(cost_of, BOUNDS))
    for cost, (what, members, writers, watches, size, socket, least, most) in zip(costs, BOUNDS):
        verdict = ': TOO MANY' if cost > most else ': TOO FEW' if cost < least else ''
        failed |= verdict != ''
        print(f'{cost:.3f} {what} a put of {size} bytes{" by socket" if socket else ""} with '
              f'{members} members, {writers} writers and {watches} idle watches; from {least} to {most}{verdict}')
    sys.exit(failed)


main()
