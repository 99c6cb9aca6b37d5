# SPDX-License-Identifier: Apache-2.0
"""Gives and takes the rights of guests, and records when: see check_access.py."""
import functools
import threading

from changes import Change
from clients import Guest
from cluster import Cluster, Member, Refused, insist
from history import ROOT, Operation
from world import World

PATTERN, RIGHTS = f"{ROOT}/*/open", "read,list,write"


class Access(Change):
    """One guest at a time has rights. The guest before it goes on trying with its removed key."""

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.guests: list[Guest] = []
        self.threads: list[threading.Thread] = []
        self.closed: str | None = None  # the barrier of the latest guest

    def step(self) -> None:
        if not self.guests or self.closed == "key":
            self.admit()
        elif self.closed:
            self.open(self.guests[-1].name, self.closed)
        else:
            self.close(self.guests[-1].name, self.random.choice(["key", "rule", "denial"]))

    def admit(self) -> None:
        name = f"guest{len(self.guests) + 1}"
        openings = [Operation("nemesis", "open", key=name, value=barrier) for barrier in ("key", "denial")]
        guest = Guest(self.world, name, self.world.enroll(name))
        for opening in openings:
            self.world.history.add(opening)
        self.world.note("enroll", name)
        self.guests.append(guest)
        self.threads.append(self.world.spawn(guest.run))
        for old in self.guests[:-2]:
            old.is_dismissed = True
        self.open(name, "rule")

    def open(self, guest: str, barrier: str) -> None:
        words = (["set", guest, f"client:{guest}", PATTERN, RIGHTS] if barrier == "rule" else ["rm", f"no-{guest}"])

        def attempt() -> None:
            op = Operation("nemesis", "open", key=guest, value=barrier)
            try:
                self.world.primary.run("acl", *words, timeout="20s")
            except Refused as error:
                if error.name != "BLX_ENOENT":
                    op.status = "unknown" if error.may_apply else "fail"
                    raise
            finally:
                self.world.history.add(op)

        insist(f"rights for {guest}", attempt)
        self.closed = None
        self.world.note("grant", guest)

    def close(self, guest: str, barrier: str) -> None:
        closing, spreading = (Operation("nemesis", kind, key=guest, value=barrier) for kind in ("close", "spread"))
        clusters = self.world.clusters if barrier == "key" else [self.world.primary]
        words = {"key": ["client", "rm", guest], "rule": ["acl", "rm", guest],
                 "denial": ["acl", "set", f"no-{guest}", f"client:{guest}", f"{ROOT}/**", RIGHTS, "--deny"]}[barrier]
        for cluster in clusters:
            cluster.insist(*words, done="BLX_ENOENT")
        self.world.history.add(closing)
        self.closed = barrier
        self.world.note("remove client" if barrier == "key" else "revoke", guest)
        for cluster in clusters:
            await_replicas(cluster)
        self.world.history.add(spreading)


def await_replicas(cluster: Cluster) -> None:
    """Waits until all members have applied what group 0 has committed. It writes nothing, so that
    the removal of a right may be the last entry in a log."""
    def has_applied(member: Member, revision: int) -> bool:
        return bool(member.run("cluster", "status")["revision"] >= revision)

    revision = cluster.insist("kv", "ls", "/:config", "--consistent")["revision"]
    for member in cluster.members:
        insist(f"{member.name} has revision {revision}", functools.partial(has_applied, member, revision))
