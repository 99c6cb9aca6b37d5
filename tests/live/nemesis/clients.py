# SPDX-License-Identifier: Apache-2.0
"""The clients of a round. They use the Python binding, and record what it answers."""
import contextlib
import itertools
import time
from collections.abc import Iterable, Iterator
from pathlib import Path

import blixard
from blixard import Consistency, Txn
from cluster import Member
from history import GUEST_REGISTERS, LISTS, REGISTERS, ROOT, Operation
from world import World

# The mean pause between two steps of a client. Without it a round would take all cores.
PAUSE_S = 0.05
QUERY = f"SELECT path, CAST(value AS TEXT) FROM kv WHERE path GLOB '{ROOT}/*'"


def text(value: blixard.Value | None) -> str:
    return value.data.decode() if value else ""


def read_tree(handle: blixard.Client, consistency: Consistency, timeout: float) -> dict[str, str]:
    entries = handle.children(ROOT, tree=True, consistency=consistency, timeout=timeout)
    return {f"{ROOT}/{entry.name}": text(entry.value) for entry in entries if entry.value}


def only_lists(values: dict[str, str]) -> dict[str, str]:
    return {key: values.get(key, "") for key in LISTS}


class Client:
    """With credentials it uses TLS. Otherwise it uses the sockets of one or two members."""

    def __init__(self, world: World, name: str, credentials: list[Path] | None = None) -> None:
        self.world, self.name, self.credentials = world, name, credentials
        self.random = world.random(name)
        self.numbers = itertools.count(1)
        self.timeout = 1.0
        self.is_dismissed = False
        # At a socket, the client may be at a follower cluster, whose reads are of the past.
        self.is_current = bool(credentials) or len(world.clusters) == 1
        self.sockets: list[Member] = []
        self._handle: blixard.Client | None = None

    @property
    def handle(self) -> blixard.Client:
        if self._handle is None and self.credentials:
            first, second = [*self.credentials, None][:2]
            self._handle = blixard.connect(None, credentials=first, other_credentials=second, timeout=self.timeout)
        elif self._handle is None:
            members = self.random.choice(self.world.clusters).members
            self.sockets = self.random.sample(members, self.random.randint(1, 2))
            address = ",".join(f"unix:{member.socket}" for member in self.sockets)
            self._handle = blixard.connect(address, timeout=self.timeout)
        return self._handle

    def disconnect(self) -> None:
        if self._handle:
            self._handle.close()
        self._handle = None

    @contextlib.contextmanager
    def recorded(self, kind: str) -> Iterator[tuple[blixard.Client, Operation]]:
        handle = self.handle
        op = Operation(self.name, kind)
        try:
            yield handle, op
        except blixard.Error as error:
            op.status = "unknown" if error.outcome is blixard.Outcome.UNKNOWN else "fail"
            op.error, op.message = error.name, error.message
            raise
        finally:
            self.world.history.add(op)

    def step(self) -> None:
        raise NotImplementedError

    def run(self) -> None:
        while not self.is_dismissed and not self.world.load_ends.wait(self.random.uniform(0, 2 * PAUSE_S)):
            # A short timeout leaves unknown outcomes, and a long one the library's own retries.
            self.timeout = self.random.choice([0.3, 1, 1, 4])
            try:
                self.step()
            except (blixard.Conflict, blixard.Exists, blixard.NotFound):
                pass
            except blixard.Error:
                if self._handle is None:
                    time.sleep(0.3)  # each attempt to connect costs a handshake
                elif self.random.random() < (0.05 if self.credentials else 0.3):
                    self.disconnect()
        self.disconnect()


class ListClient(Client):
    """Moves amounts between lists, which are in any groups, and reads the lists in all ways."""

    def step(self) -> None:
        kind = self.random.choices(["append", "read", "read all", "tree", "query"], [12, 3, 2, 2, 1])[0]
        keys = self.random.sample(LISTS, self.random.randint(1, 3))
        if kind == "append":
            # The other keys are only guarded, which shows write skew.
            self.append(keys, keys[:self.random.randint(1, len(keys))])
        elif kind == "tree":
            consistency = self.random.choice([Consistency.LOCAL, Consistency.LINEARIZABLE])
            with self.recorded(self.scan_kind(consistency)) as (handle, op):
                op.reads = only_lists(read_tree(handle, consistency, self.timeout))
        elif kind == "query":
            with self.recorded("cut" if self.is_current else "past") as (handle, op):
                op.reads = only_lists({str(key): str(value) for key, value in
                                       handle.sql(QUERY, timeout=self.timeout).rows})
        else:
            self.read("read" if self.is_current else "past", keys if kind == "read" else LISTS)

    def scan_kind(self, consistency: Consistency) -> str:
        return "scan" if self.is_current and consistency is Consistency.LINEARIZABLE else "local"

    def read(self, kind: str, keys: list[str]) -> dict[str, str]:
        txn = Txn()
        for key in keys:
            txn.get(key)
        with self.recorded(kind) as (handle, op):
            results = handle.commit(txn, timeout=self.timeout).results
            op.reads = {key: text(result.value) for key, result in zip(keys, results, strict=True)}
        return op.reads

    def append(self, keys: list[str], targets: list[str]) -> None:
        consistency = self.random.choice([Consistency.LOCAL, Consistency.LINEARIZABLE])
        with self.recorded(self.scan_kind(consistency)) as (handle, op):
            entries = handle.get_many(keys, consistency=consistency, timeout=self.timeout)
            values = {key: entry.value for key, entry in zip(keys, entries, strict=True)}
            reads = op.reads = {key: text(value) for key, value in values.items()}
        txn = Txn()
        for key, value in values.items():
            if value and self.random.random() < 0.3:
                txn.if_value(key, value.data)
            else:
                txn.if_revision(key, value.revision if value else 0)
        writes = {key: f"{reads[key]} {element}".lstrip() for key, element in self.make_elements(targets)}
        for key, new in writes.items():
            txn.put(key, new)
        with self.recorded("append") as (handle, op):
            op.reads, op.writes = reads, writes
            handle.commit(txn, timeout=self.timeout)

    def make_elements(self, keys: list[str]) -> Iterable[tuple[str, str]]:
        number = next(self.numbers)
        amounts = [self.random.randint(1, 99) for _ in keys[1:]]
        return zip(keys, (f"{self.name}.{number}:{amount}" for amount in [-sum(amounts), *amounts]), strict=True)


class RegisterClient(Client):
    """Writes without a guard, too, which shows a write that is applied twice."""

    def __init__(self, world: World, name: str, credentials: list[Path] | None = None) -> None:
        super().__init__(world, name, credentials)
        self.last: dict[str, str | None] = {}

    def step(self) -> None:
        self.use(self.random.choice(REGISTERS))

    def use(self, key: str) -> None:
        kinds = {"put": 3, "delete": 1}
        if self.is_current:
            kinds |= {"get": 6, "cas": 2, "put_if_absent": 1}
        kind = self.random.choices(list(kinds), list(kinds.values()))[0]
        new = f"{self.name}.{next(self.numbers)}"
        with self.recorded(kind) as (handle, op):
            op.key = key
            if kind == "get":
                with contextlib.suppress(blixard.NotFound):
                    op.value = text(handle.get(key, timeout=self.timeout))
            elif kind == "delete":
                handle.delete(key, timeout=self.timeout)
            elif kind == "cas":
                op.value, op.expect = new, self.last.get(key) or "never written"
                handle.cas(key, op.expect, new, timeout=self.timeout)
            else:
                op.value = new
                (handle.put if kind == "put" else handle.put_if_absent)(key, new, timeout=self.timeout)
            self.last[key] = op.value


class Guest(RegisterClient):
    """A client whose rights change. It also asks for keys that no rule gives it."""

    def step(self) -> None:
        kind = self.random.choices(["own", "any", "tree", "query"], [14, 3, 2, 1])[0]
        if kind in ("own", "any"):
            self.use(self.random.choice(GUEST_REGISTERS if kind == "own" else REGISTERS))
            return
        with self.recorded("peek") as (handle, op):
            if kind == "query":
                op.reads = {str(key): str(value) for key, value in handle.sql(QUERY, timeout=self.timeout).rows}
            else:
                with contextlib.suppress(blixard.NotFound):
                    op.reads = read_tree(handle, Consistency.LOCAL, self.timeout)
