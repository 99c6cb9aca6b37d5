# SPDX-License-Identifier: Apache-2.0
"""Without faults, every client gets its share.

The bounds are far below what the documents promise, because other tests may load the machine.
"""
import collections
import statistics
from collections.abc import Iterable, Iterator

from history import Operation

PATIENCE_NS = 60 * 10**9
WRITES = ("append", "put", "cas", "put_if_absent", "delete")
# For each kind of period: the operations that count, and how many of them each client must get done.
SHARES = {"healed": (WRITES, 3), "contest": (("rival",), 8)}
# The oldest transaction goes first, so those that all need one lock take turns. A member may stall
# for a moment, so only a long period shows that they do not.
UNFAIR_FACTOR, UNFAIR_AFTER_NS = 4, 10 * 10**9


def count_successes(operations: Iterable[Operation], period: Operation) -> collections.Counter[str]:
    kinds, _ = SHARES[period.kind]
    counts = collections.Counter(dict.fromkeys(period.reads, 0))
    counts.update(op.client for op in operations
                  if op.client in counts and op.kind in kinds and op.status == "ok"
                  and period.call <= op.call and op.end <= period.call + PATIENCE_NS
                  and (not period.end or op.end <= period.end))
    return counts


def find_starved(operations: Iterable[Operation], period: Operation) -> dict[str, int]:
    _, share = SHARES[period.kind]
    return {client: count for client, count in count_successes(operations, period).items() if count < share}


def find_unfair(operations: list[Operation], period: Operation) -> dict[str, int]:
    counts = {client: count for client, count in count_successes(operations, period).items()
              if period.reads[client] == "queued"}
    if not counts or period.end - period.call < UNFAIR_AFTER_NS:
        return {}
    median = statistics.median(counts.values())
    return {client: count for client, count in counts.items() if count * UNFAIR_FACTOR < median}


def check(operations: list[Operation]) -> Iterator[str]:
    for period in (op for op in operations if op.kind in SHARES):
        _, share = SHARES[period.kind]
        for client, count in find_starved(operations, period).items():
            yield f"starved: {client} has succeeded {count} of {share} times during the {period}"
        for client, count in find_unfair(operations, period).items():
            yield f"unfair: {client} has succeeded {count} times, far less than its rivals, during the {period}"
