# SPDX-License-Identifier: Apache-2.0
"""The periods without faults, in which every client must get its share. check_progress.py judges them."""
import functools
import threading
import time

import blixard
from check_progress import PATIENCE_NS, find_starved
from cluster import Member
from history import SHARDED, Operation
from world import World

WRITERS = 12  # of transactions over groups
TIMEOUT_S = 10
CANDIDATES = 12  # for the name of a key


def await_shares(world: World, kind: str, clients: dict[str, str]) -> None:
    """Records a period that ends when each client has had its share, or at the checker's limit."""
    period = Operation("nemesis", kind, reads=clients)
    while (find_starved(list(world.history.operations), period) and not world.failures
           and time.monotonic_ns() < period.call + PATIENCE_NS):
        time.sleep(0.1)
    world.history.add(period)


def find_crossing_keys(world: World) -> list[str]:
    """Returns A < B < C, with A and C in one group and B in another if the shards allow that.

    Transactions on all three and on the last two then each lock a key in the home of the other.
    """
    def group_of(key: str) -> int:
        return int(world.primary.insist("kv", "locate", key)["group"])

    def find(stem: str, is_with_first: bool) -> str:
        keys = [f"{SHARDED}/{stem}{i}" for i in range(CANDIDATES)]
        return next((key for key in keys if not home or (group_of(key) == home) == is_with_first), keys[0])

    first = f"{SHARDED}/rival-a"
    home = group_of(first)
    return [first, find("rival-b", False), find("rival-c", True)]


class Contest:
    """Transactions over groups, a writer of one key and a reader use three keys without a pause."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.ends = threading.Event()

    def step(self, handle: blixard.Client, role: str, keys: list[str]) -> None:
        if role == "reader":
            handle.get_many(keys, consistency=blixard.Consistency.LINEARIZABLE, timeout=TIMEOUT_S)
            return
        txn = blixard.Txn()
        for key in keys:
            txn.get(key)
            txn.put(key, role)
        handle.commit(txn, timeout=TIMEOUT_S)

    def compete(self, name: str, member: Member, role: str, keys: list[str]) -> None:
        with blixard.connect(f"unix:{member.socket}", timeout=TIMEOUT_S) as handle:
            while not self.ends.is_set():
                op = Operation(name, "rival")
                try:
                    self.step(handle, role, keys)
                except blixard.Error as error:
                    op.status, op.error, op.message = "unknown", error.name, error.message
                self.world.history.add(op)
                self.ends.wait(0.1 if op.error else 0.005)

    def run(self) -> list[threading.Thread]:
        """Returns the threads of the rivals, which are about to end."""
        keys, members = find_crossing_keys(self.world), self.world.primary.members
        roles = [("queued", keys[i % 2:]) for i in range(WRITERS)] + [("single", keys[1:2]), ("reader", keys)]
        threads = [self.world.spawn(functools.partial(self.compete, f"rival{i}", members[i // 2 % len(members)], *role))
                   for i, role in enumerate(roles)]
        await_shares(self.world, "contest", {f"rival{i}": role for i, (role, _) in enumerate(roles)})
        self.ends.set()
        return threads
