# SPDX-License-Identifier: Apache-2.0
"""What the clients and the nemesis of a round did and saw: all that the checker knows."""
import dataclasses
import json
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Literal

# Keys below SHARDED may be in any group. Keys below PLAIN are always in group 0.
ROOT, SHARDED, PLAIN = "/app", "/app/sharded", "/app/plain"
LISTS = [f"{SHARDED}/list{i}" for i in range(8)] + [f"{PLAIN}/list{i}" for i in range(2)]
# No rule ever gives a guest more than these two registers.
GUEST_REGISTERS = [f"{SHARDED}/open", f"{PLAIN}/open"]
REGISTERS = [f"{SHARDED}/register{i}" for i in range(3)] + [f"{PLAIN}/register0"] + GUEST_REGISTERS
REGISTER_KINDS = ("get", "put", "cas", "put_if_absent", "delete")

# "ok" took effect between its call and its end, and "fail" never does. "unknown" may take effect at
# any time after its call.
Status = Literal["ok", "fail", "unknown"]


@dataclasses.dataclass
class Operation:
    """The value of a list is its elements with blanks between them. An element is "ID:AMOUNT". An
    absent list is "".

    kind      fields           meaning
    append    reads, writes    a transaction that writes if the lists still are as in reads
    read      reads            a linearizable read of lists at one moment
    scan      reads            a linearizable read of each list at a moment of its own
    cut       reads            a state of all lists, with all writes that were acknowledged before
    past      reads            a state of all lists, of any age
    local     reads            a state of each list, of any age
    final     reads            all lists after the last append
    replica   reads, value     all keys at one member in the end, and the member's hash; key: its cluster
    watch     reads, events    a watch, and the lists just after its open; value "whole": it had to reach the end
    get, ...  key, value       REGISTER_KINDS; a cas has expect
    peek      reads            the keys that a guest's list or query has shown
    open      key, value       the barrier value opens for the guest key: see check_access.py
    close     key, value       it closes
    spread    key, value       it has closed, and all members have applied that
    rival                      a transaction or a read of contended keys
    healed    reads            the period after the faults; reads names the clients that must get their shares
    contest   reads            the same for rivals; those that take turns at one lock have the value "queued"
    nemesis   value            a fault or a change of this name
    """

    client: str
    kind: str
    call: int = dataclasses.field(default_factory=time.monotonic_ns)
    end: int = 0
    status: Status = "ok"
    error: str = ""  # such as BLX_ETIMEOUT
    message: str = ""
    key: str = ""
    value: str | None = None
    expect: str | None = None
    reads: dict[str, str] = dataclasses.field(default_factory=dict)
    writes: dict[str, str] = dataclasses.field(default_factory=dict)
    events: list[list[str]] = dataclasses.field(default_factory=list)  # each is [key, value]

    def __str__(self) -> str:
        return f"{self.kind} of {self.client} at {self.call}"


class History:
    """Any thread may add to it."""

    def __init__(self) -> None:
        self.operations: list[Operation] = []

    def add(self, operation: Operation) -> None:
        operation.end = time.monotonic_ns()
        self.operations.append(operation)


def save(operations: Iterable[Operation], path: Path) -> None:
    with path.open("w", encoding="utf-8") as file:
        for operation in sorted(operations, key=lambda each: each.call):
            fields = {name: value for name, value in vars(operation).items() if value not in (None, "", {}, [])}
            print(json.dumps(fields), file=file)


def load(path: Path) -> list[Operation]:
    with path.open(encoding="utf-8") as file:
        return [Operation(**json.loads(line)) for line in file]
