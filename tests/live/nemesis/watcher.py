# SPDX-License-Identifier: Apache-2.0
"""A client that watches the lists from the start of a round to its end."""
import time

import blixard
from clients import Client, only_lists, read_tree
from cluster import PATIENCE_S, insist
from history import LISTS, ROOT, Operation


class Watcher(Client):
    """Resumes from its position at other members. One operation lasts until changes are discarded."""

    final: dict[str, str] | None = None  # the round sets this

    def run(self) -> None:
        while not self.world.round_ends.is_set():
            op = Operation(self.name, "watch")
            try:
                self.follow(op)
                op.value = None if self.world.round_ends.is_set() else "whole"
                return
            except blixard.Error as error:
                if op.reads:
                    op.error, op.message = error.name, error.message
                time.sleep(0.3)  # each attempt to connect costs a handshake
            finally:
                self.disconnect()
                self.world.history.add(op)

    def follow(self, op: Operation) -> None:
        """Opens the watch and then reads, as docs/embed/shards.md says."""
        watch = self.handle.watch(f"{ROOT}/**", timeout=self.timeout)
        op.reads = only_lists(read_tree(self.handle, blixard.Consistency.LINEARIZABLE, self.timeout))
        latest = dict(op.reads)
        deadline = None
        while latest != self.final and not self.world.round_ends.is_set():
            if self.final and deadline is None:
                deadline = time.monotonic() + PATIENCE_S
            if deadline and time.monotonic() > deadline:
                return
            try:
                event = watch.next(0.5)
            except blixard.Timeout:
                if not self.is_at_member():
                    if not self.may_resume:
                        raise
                    watch = self.resume(watch.position)
                continue
            if event.path in LISTS:
                value = (event.data or b"").decode()
                op.events.append([event.path, value])
                latest[event.path] = max(latest[event.path], value, key=len)
            # A position within a transaction would repeat that transaction.
            if self.may_resume and not event.more and self.random.random() < 0.02:
                watch = self.resume(watch.position)

    @property
    def may_resume(self) -> bool:
        """A position is that of one cluster."""
        return len(self.world.clusters) == 1

    def is_at_member(self) -> bool:
        """False if the client waits for the sockets of members that are gone for good."""
        return not self.sockets or any(member in self.world.members for member in self.sockets)

    def resume(self, position: str) -> blixard.Watch:
        def attempt() -> blixard.Watch:
            self.disconnect()
            return self.handle.watch(f"{ROOT}/**", start=position, timeout=self.timeout)
        return insist(f"{self.name} resumes", attempt, blixard.Error)
