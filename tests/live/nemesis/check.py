#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""check.py HISTORY: prints the anomalies of a round, and exits with 1 if it has any.

The checker reads only the history. It uses no code of the library, its bindings or its simulator.
"""
import sys
from collections.abc import Iterator
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
import check_access
import check_lists
import check_progress
import history
import linear
from history import REGISTER_KINDS, Operation

# What a fault explains, by docs/embed/store.md.
TEMPORARY = {"BLX_ENOQUORUM", "BLX_ETIMEOUT", "BLX_ENOTLEADER", "BLX_EBUSY", "BLX_ESESSION", "BLX_EUNAVAILABLE",
             "BLX_ECONNECT", "BLX_ECHANGING"}
# What a change of the nemesis explains.
EXPLAINED_BY = {"BLX_EREMOVED": "remove", "BLX_EREADONLY": "follow", "BLX_ECLUSTER": "follow"}
VERDICTS = {("append", "BLX_ECONFLICT"), ("watch", "BLX_ECOMPACTED"), *linear.VERDICTS}


def check_registers(operations: list[Operation]) -> Iterator[str]:
    lines = [{"client": op.client, "op": op.kind, "key": op.key, "call": op.call, "return": op.end,
              "status": "info" if op.status == "unknown" else op.status, "expect": op.expect,
              "value": None if op.kind == "get" else op.value, "result": op.error or op.value}
             for op in operations if op.kind in REGISTER_KINDS]
    faults, _ = linear.check(lines)  # type: ignore[no-untyped-call]
    for key, why in faults.items():
        yield f"not linearizable: {key}: {why}"


def check_watch(watch: Operation, final: Operation) -> Iterator[str]:
    """Each event adds one element to its list. The first one may repeat what the read after the open has."""
    for key, whole in final.reads.items():
        elements = whole.split()
        known = len(watch.reads[key].split())
        seen = [value.split() for path, value in watch.events if path == key]
        counts = [len(value) for value in seen]
        first = min(counts[:1] + [known + 1])
        if any(not value or value != elements[:len(value)] for value in seen):
            yield f"event of no write: {key} in {watch}"
        elif counts != list(range(first, first + len(counts))):
            yield f"events missing, repeated or out of order: {key} in {watch} has the lengths {counts} after {known}"
        elif watch.value == "whole" and max(counts[-1:] + [known]) != len(elements):
            yield f"stalled watch: {key} in {watch}"


def check_replicas(operations: list[Operation], final: Operation) -> Iterator[str]:
    replicas = [op for op in operations if op.kind == "replica"]
    for op in replicas:
        if any(op.reads.get(key, "") != value for key, value in final.reads.items()):
            yield f"replica differs: {op.client} has other lists than the final read"
        elif op.reads != replicas[0].reads:
            yield f"replica differs: {op.client} has other values than {replicas[0].client}"
        elif op.value != next(each.value for each in replicas if each.key == op.key):
            yield f"replica differs: {op.client} has another hash than its cluster"


def check_errors(operations: list[Operation]) -> Iterator[str]:
    changes = {op.value for op in operations if op.kind == "nemesis"}
    for op in operations:
        if not op.error or op.error in TEMPORARY or (op.kind, op.error) in VERDICTS:
            continue
        if EXPLAINED_BY.get(op.error) in changes or (op.error == "BLX_EPERM" and check_access.is_guest(op.client)):
            continue
        yield f"unexplained error: {op}: {op.message} ({op.error})"


def check(operations: list[Operation]) -> list[str]:
    anomalies = [*check_errors(operations), *check_registers(operations), *check_access.check(operations),
                 *check_progress.check(operations)]
    final = next((op for op in operations if op.kind == "final" and op.status == "ok"), None)
    if final is None:
        return anomalies + ["no final read: lists, watches and replicas cannot be judged"]
    anomalies += check_lists.check(operations, final)
    for op in operations:
        if op.kind == "watch" and op.reads:
            anomalies += check_watch(op, final)
    return anomalies + list(check_replicas(operations, final))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    found = check(history.load(Path(sys.argv[1])))
    print("\n".join(found) or "no anomaly")
    sys.exit(1 if found else 0)
