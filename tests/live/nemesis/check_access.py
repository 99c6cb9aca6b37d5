# SPDX-License-Identifier: Apache-2.0
"""Judges what guests have done, which are the clients whose rights change.

A guest has to pass three barriers: its key is enrolled, a rule allows its registers, and no rule
denies them. An operation may succeed only if each barrier may have been open at some time during it.

docs/operate/security.md says from when a barrier is closed. A rule binds the keys of group 0 from its commit
("close"). A rule for other keys, and the removal of a client, hold once the members have applied
them ("spread").
"""
import math
from collections.abc import Iterator

from history import GUEST_REGISTERS, PLAIN, Operation

BARRIERS = ("key", "rule", "denial")


def is_guest(client: str) -> bool:
    return client.startswith("guest")


def may_be_open(changes: list[Operation], closing: str, op: Operation) -> bool:
    """An opening of unknown outcome may take effect after any closing."""
    for opening in changes:
        if opening.kind != "open" or opening.status == "fail" or opening.call > op.end:
            continue
        closed = min((each.end for each in changes if each.kind == closing and each.call > opening.end),
                     default=math.inf)
        if opening.status == "unknown" or op.call < closed:
            return True
    return False


def check(operations: list[Operation]) -> Iterator[str]:
    changes: dict[tuple[str, str | None], list[Operation]] = {}
    for op in operations:
        if op.kind in ("open", "close", "spread"):
            changes.setdefault((op.key, op.value), []).append(op)
    for op in operations:
        # These errors tell something about the value.
        is_answered = op.status == "ok" or op.error in ("BLX_ECONFLICT", "BLX_EEXIST", "BLX_ENOENT")
        if not is_guest(op.client) or not is_answered:
            continue
        for key in op.reads if op.kind == "peek" else [op.key]:
            if key not in GUEST_REGISTERS:
                yield f"forbidden key: {key} in {op}"
            for barrier in BARRIERS:
                is_exact = barrier != "key" and op.kind != "peek" and key.startswith(PLAIN)
                if not may_be_open(changes.get((op.client, barrier), []), "close" if is_exact else "spread", op):
                    yield f"passed a closed barrier: {barrier}, {key} in {op}"
