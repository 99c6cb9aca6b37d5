# SPDX-License-Identifier: Apache-2.0
"""Judges appends to lists, by the method of Elle (Kingsbury and Alvaro 2020).

Each append has an element of its own, so the final lists give the order of the writes to each key.
That order gives the dependencies between transactions. A history is strictly serializable if they
form no cycle with each other and with real time.
"""
import bisect
import graphlib
import itertools
from collections.abc import Iterator

from history import Operation

READERS = ("append", "read", "scan", "cut", "past", "local", "final")
Graph = graphlib.TopologicalSorter[str]


class Lists:
    def __init__(self, operations: list[Operation], final: Operation) -> None:
        self.final = {key: value.split() for key, value in final.reads.items()}
        self.appends = [op for op in operations if op.kind == "append"]
        self.author = {(key, value.split()[-1]): op for op in self.appends for key, value in op.writes.items()}
        self.applied = [op for op in self.appends if any(self.has(key, op) for key in op.writes)]
        self.readers = self.applied + [
            op for op in operations if op.kind in READERS and op.kind != "append" and op.status == "ok"]

    def has(self, key: str, append: Operation) -> bool:
        return append.writes[key].split()[-1] in self.final[key]

    def writer(self, key: str, index: int) -> Operation | None:
        return self.author[key, self.final[key][index]] if 0 <= index < len(self.final[key]) else None

    def check_writes(self) -> Iterator[str]:
        for key, elements in self.final.items():
            if len(set(elements)) != len(elements):
                yield f"applied twice: an element of {key}"
            yield from (f"never written: {each} in {key}" for each in elements if (key, each) not in self.author)
        for op in self.appends:
            present = [self.has(key, op) for key in op.writes]
            if op.status == "ok" and not all(present):
                yield f"lost write: {op}"
            elif op.status == "fail" and any(present):
                yield f"applied after a failure: {op}, {op.error}"
            elif any(present) and not all(present):
                yield f"half applied: {op}"

    def check_values(self) -> Iterator[str]:
        for op in self.readers:
            for key, value in op.reads.items():
                seen = value.split()
                if seen != self.final[key][:len(seen)]:
                    yield f"no prefix of the final list: {key} in {op}"

    def check_sums(self) -> Iterator[str]:
        """The amounts of each append add up to 0."""
        for op in self.readers:
            if op.kind in ("read", "cut", "past", "final") and op.reads.keys() == self.final.keys():
                total = sum(int(each.split(":")[1]) for value in op.reads.values() for each in value.split())
                if total != 0:
                    yield f"wrong sum: {total} in {op}"

    def check_times(self) -> Iterator[str]:
        for op in self.readers:
            for key, value in op.reads.items():
                count = len(value.split())
                last, missed = self.writer(key, count - 1), self.writer(key, count)
                if last and op.status == "ok" and last.call > op.end:
                    yield f"read before its write: {key} in {op}"
                if op.kind not in ("past", "local") and missed and missed.status == "ok" and missed.end < op.call:
                    yield f"stale read: {key} in {op} lacks the {missed}"

    def add_dependencies(self, graph: Graph, name: str, op: Operation, reads: dict[str, str]) -> None:
        """An append reads what it writes, so this has the order of the writes, too."""
        for key, value in reads.items():
            count = len(value.split())
            if last := self.writer(key, count - 1):
                graph.add(name, str(last))
            if (missed := self.writer(key, count)) and missed is not op:
                graph.add(str(missed), name)

    def check_serializable(self) -> Iterator[str]:
        """A cut may lack the first of two writes to different groups, so real time does not count."""
        graph: Graph = graphlib.TopologicalSorter()
        for op in self.readers:
            if op.kind in ("append", "read", "cut"):
                self.add_dependencies(graph, str(op), op, op.reads)
        yield from find_cycle(graph, "not serializable")

    def check_strict(self) -> Iterator[str]:
        graph: Graph = graphlib.TopologicalSorter()
        nodes = {}
        for op in self.readers:
            if op.kind in ("append", "read", "final"):
                nodes[str(op)] = op
                self.add_dependencies(graph, str(op), op, op.reads)
            elif op.kind == "scan":
                for key, value in op.reads.items():
                    nodes[f"{key} in {op}"] = op
                    self.add_dependencies(graph, f"{key} in {op}", op, {key: value})
        add_real_time(graph, nodes)
        yield from find_cycle(graph, "not strictly serializable")


def add_real_time(graph: Graph, nodes: dict[str, Operation]) -> None:
    """Orders operations through a chain of instants, which takes three edges for each."""
    ends = sorted({op.end for op in nodes.values() if op.status == "ok"})
    for earlier, later in itertools.pairwise(ends):
        graph.add(f"@{later}", f"@{earlier}")
    for name, op in nodes.items():
        if op.status == "ok":
            graph.add(f"@{op.end}", name)
        if before := bisect.bisect_left(ends, op.call):
            graph.add(name, f"@{ends[before - 1]}")


def find_cycle(graph: Graph, anomaly: str) -> Iterator[str]:
    try:
        graph.prepare()
    except graphlib.CycleError as error:
        yield f"{anomaly}: " + " -> ".join(name for name in error.args[1] if not name.startswith("@"))


def check(operations: list[Operation], final: Operation) -> list[str]:
    lists = Lists(operations, final)
    # The other checks rely on one order of the elements, and on an author for each.
    return [*lists.check_writes(), *lists.check_values()] or [
        *lists.check_sums(), *lists.check_times(), *lists.check_serializable(), *lists.check_strict()]
