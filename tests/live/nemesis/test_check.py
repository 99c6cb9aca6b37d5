#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The checker accepts histories that the documents allow, and names the anomaly of each other one."""
import dataclasses
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
import check
import history
from history import GUEST_REGISTERS, REGISTERS, Operation

SHARDED_KEY, PLAIN_KEY = GUEST_REGISTERS


def op(kind: str, call: int, end: int, client: str = "c", **fields: Any) -> Operation:
    return Operation(client, kind, call, end, **fields)


def read(kind: str, call: int, end: int, **lists: str) -> Operation:
    return op(kind, call, end, reads=lists)


def final(x: str = "", y: str = "") -> Operation:
    return read("final", 900, 901, x=x, y=y)


def append(call: int, end: int, reads: dict[str, str], status: str = "ok", **elements: str) -> Operation:
    return op("append", call, end, reads=reads, status=status,
              writes={key: f"{reads[key]} {element}".lstrip() for key, element in elements.items()})


def watch(start: str, *values: str, is_whole: bool = True) -> Operation:
    return op("watch", 0, 950, reads={"x": start, "y": ""}, events=[["x", value] for value in values],
              value="whole" if is_whole else None)


def replica(name: str, digest: str, **values: str) -> Operation:
    return op("replica", 910, 911, name, key="a", value=digest, reads=values)


def barrier(kind: str, name: str, call: int, end: int, status: str = "ok") -> Operation:
    return op(kind, call, end, "nemesis", key="guest1", value=name, status=status)


def guest_put(key: str, call: int, end: int) -> Operation:
    return op("put", call, end, "guest1", key=key, value="v")


def failed(error: str, kind: str = "put") -> Operation:
    return op(kind, 1, 2, key="k", value="v", status="fail", error=error)


EMPTY = {"x": "", "y": ""}
TRANSFER = append(10, 20, EMPTY, x="t:-5", y="t:5")
MOVED = final("t:-5", "t:5")
FIRST_X_THEN_Y = [append(10, 20, {"x": ""}, x="a:0"), append(30, 40, {"y": ""}, y="b:0"), final("a:0", "b:0")]
A, AB, ABC = "a:0", "a:0 b:0", "a:0 b:0 c:0"
THREE = [append(10, 11, {"x": ""}, x="a:0"), append(12, 13, {"x": A}, x="b:0"), append(14, 15, {"x": AB}, x="c:0"),
         final(ABC)]
ADMITTED = [barrier("open", name, 0, 1) for name in ("key", "rule", "denial")] + [final()]


def closed(name: str) -> list[Operation]:
    return [*ADMITTED, barrier("close", name, 10, 20), barrier("spread", name, 10, 40)]


def contest(seconds: int, **successes: int) -> list[Operation]:
    period = op("contest", 100, 100 + seconds * 10**9, "nemesis", reads=dict.fromkeys(successes, "queued"))
    return [period, final(), *(op("rival", 101, 102, client) for client, n in successes.items() for _ in range(n))]


def healed(*calls: int, status: str = "ok") -> list[Operation]:
    puts = [op("put", call, call + 1, key="k", value=str(call), status=status) for call in calls]
    return [op("healed", 100, 200, "nemesis", reads={"c": ""}), *puts, final()]


GOOD = {
    "a client writes after the faults": healed(110, 120, 130),
    "rivals take turns on a slow machine": contest(50, a=8, b=10, c=12),
    "a member of a rival stalls for a moment": contest(3, a=20, b=200, c=200),
    "reads during a transfer see it or not": [
        TRANSFER, read("read", 11, 12, **EMPTY), read("read", 13, 14, **MOVED.reads), MOVED],
    "an unknown write is applied late": [
        dataclasses.replace(TRANSFER, status="unknown"), read("read", 30, 31, **EMPTY), MOVED],
    "an unknown write is never applied": [dataclasses.replace(TRANSFER, status="unknown"), final()],
    "a scan sees half of a concurrent transfer": [TRANSFER, read("scan", 11, 19, x="t:-5", y=""), MOVED],
    "local and past reads are old": [
        TRANSFER, read("local", 30, 31, x="t:-5", y=""), read("past", 32, 33, **EMPTY), MOVED],
    "a cut has only the later of two concurrent writes": [*FIRST_X_THEN_Y, read("cut", 5, 50, x="", y="b:0")],
    "a watch has everything": [*THREE, watch("", A, AB, ABC)],
    "a watch repeats what the read has": [*THREE, watch(AB, AB, ABC)],
    "a watch ends early with an error": [*THREE, watch("", A, is_whole=False)],
    "replicas agree": [*THREE, replica("a1", "1", x=ABC, k="v"), replica("a2", "1", x=ABC, k="v")],
    "a guest writes during the revocation": [*closed("rule"), guest_put(PLAIN_KEY, 15, 50)],
    "a group has not heard of the revocation": [*closed("rule"), guest_put(SHARDED_KEY, 30, 50)],
    "a right is given again": [*closed("rule"), barrier("open", "rule", 50, 60), guest_put(PLAIN_KEY, 45, 55)],
    "a grant of unknown outcome comes late": [
        *closed("rule"), barrier("open", "rule", 2, 3, "unknown"), guest_put(PLAIN_KEY, 50, 60)],
    "faults and changes explain errors": [
        failed("BLX_ENOQUORUM"), failed("BLX_EREMOVED"), op("nemesis", 0, 0, value="remove"), final()],
}

BAD = [
    ("lost write", [TRANSFER, final()]),
    ("applied after a failure", [dataclasses.replace(TRANSFER, status="fail"), MOVED]),
    ("half applied", [dataclasses.replace(TRANSFER, status="unknown"), final("t:-5")]),
    ("applied twice", [THREE[0], final("a:0 a:0")]),
    ("never written", [final(A)]),
    ("no prefix", [dataclasses.replace(TRANSFER, status="fail"), read("local", 30, 31, x="t:-5"), final()]),
    ("wrong sum", [TRANSFER, read("cut", 11, 19, x="t:-5", y=""), MOVED]),
    ("wrong sum", [TRANSFER, read("past", 30, 31, x="", y="t:5"), MOVED]),
    ("read before its write", [TRANSFER, read("local", 1, 2, x="t:-5"), MOVED]),
    ("stale read", [TRANSFER, read("scan", 30, 31, x=""), MOVED]),
    ("stale read", [TRANSFER, read("cut", 30, 31, **EMPTY), MOVED]),
    # Write skew: each transaction guards what the other one writes.
    ("not serializable", [append(10, 20, EMPTY, x="a:0"), append(11, 21, EMPTY, y="b:0"), final("a:0", "b:0")]),
    ("not serializable", [*FIRST_X_THEN_Y, read("cut", 5, 50, x="", y="b:0"), read("cut", 6, 51, x="a:0", y="")]),
    ("not strictly serializable", [*FIRST_X_THEN_Y, read("read", 5, 50, x="", y="b:0")]),
    ("not strictly serializable", [TRANSFER, read("scan", 11, 12, x="t:-5"), read("scan", 13, 14, y=""), MOVED]),
    ("not linearizable", [op("put", 1, 2, key="k", value="1"), op("put", 3, 4, key="k", value="2"),
                          op("get", 5, 6, key="k", value="1"), final()]),
    ("not linearizable", [failed("BLX_ENOQUORUM"), op("get", 5, 6, key="k", value="v"), final()]),
    ("events missing", [*THREE, watch("", A, ABC)]),
    ("events missing", [*THREE, watch("", AB, ABC)]),
    ("events missing", [*THREE, watch("", A, A, AB, ABC)]),
    ("events missing", [*THREE, watch("", AB, A, ABC)]),
    ("event of no write", [*THREE, watch("", "z:0")]),
    ("stalled watch", [*THREE, watch("", A, AB)]),
    ("replica differs", [*THREE, replica("a1", "1", x=AB)]),
    ("replica differs", [*THREE, replica("a1", "1", x=ABC, k="v"), replica("a2", "1", x=ABC, k="w")]),
    ("replica differs", [*THREE, replica("a1", "1", x=ABC), replica("a2", "2", x=ABC)]),
    ("forbidden key", [*ADMITTED, guest_put(REGISTERS[0], 5, 6)]),
    ("forbidden key", [*ADMITTED, op("peek", 5, 6, "guest1", reads={PLAIN_KEY: "v", "x": ""})]),
    ("passed a closed barrier: rule", [*closed("rule"), guest_put(PLAIN_KEY, 30, 31)]),
    ("passed a closed barrier: denial", [*closed("denial"), guest_put(SHARDED_KEY, 50, 51)]),
    ("passed a closed barrier: key", [*closed("key"), guest_put(PLAIN_KEY, 50, 51)]),
    ("passed a closed barrier: rule", [
        *closed("rule"), barrier("open", "rule", 45, 46, "fail"), guest_put(PLAIN_KEY, 50, 51)]),
    ("passed a closed barrier: rule", [
        *closed("rule"), op("delete", 50, 51, "guest1", key=PLAIN_KEY, status="fail", error="BLX_ENOENT")]),
    ("unexplained error", [failed("BLX_ECANCELED"), final()]),
    ("unexplained error", [failed("BLX_EREADONLY"), final()]),
    ("unexplained error", [failed("BLX_EPERM"), final()]),
    ("starved: c", healed(90, 120, 130)),
    ("starved: c", healed(110, 120, 130, status="unknown")),
    ("starved: a", contest(60, a=7, b=8, c=8)),
    ("starved: a", contest(60, a=0, b=900)),
    ("unfair: a", contest(20, a=20, b=200, c=200)),
    ("no final read", [TRANSFER]),
]


class CheckerTest(unittest.TestCase):
    def test_good_histories_have_no_anomaly(self) -> None:
        for name, operations in GOOD.items():
            with self.subTest(name):
                self.assertEqual(check.check(operations), [])

    def test_bad_histories_have_their_anomaly(self) -> None:
        for number, (anomaly, operations) in enumerate(BAD):
            with self.subTest(anomaly, number=number):
                found = check.check(operations)
                self.assertTrue(any(each.startswith(anomaly) for each in found), found)

    def test_a_saved_history_is_loaded_unchanged(self) -> None:
        operations = [watch("", A), failed("BLX_EBUSY"), TRANSFER, MOVED]
        with tempfile.TemporaryDirectory() as folder:
            history.save(operations, Path(folder) / "history")
            self.assertEqual(history.load(Path(folder) / "history"), operations)


if __name__ == "__main__":
    unittest.main()
