# SPDX-License-Identifier: Apache-2.0
"""The faults of the nemesis: members are killed, stopped, paused and cut off."""
import contextlib
import itertools
import signal
import subprocess
from collections.abc import Callable, Iterator

from cluster import Member
from world import World

# Packets for this address reach no host, and their sender gets no error.
NOWHERE = "02:00:00:00:00:00"


def set_links(links: list[tuple[Member, Member]], is_up: bool) -> None:
    for sender in {sender for sender, _ in links}:
        lines = [f"neigh replace {to.ip} lladdr {NOWHERE} dev eth0 nud permanent\n" +
                 (f"neigh del {to.ip} dev eth0\n" if is_up else "") for each, to in links if each is sender]
        subprocess.run(["ip", "-n", sender.namespace, "-batch", "-"], input="".join(lines), text=True, check=True)


class Faults:
    def __init__(self, world: World) -> None:
        self.world = world
        self.random = world.random("faults")

    def choose_victims(self) -> list[Member]:
        """Mostly one member, and often the leader. Sometimes a majority, or all."""
        cluster = self.random.choice(self.world.clusters)
        members = self.random.sample(cluster.members, len(cluster.members))
        if self.random.random() < 0.4:
            leader = cluster.leader()
            members.sort(key=lambda member: member is not leader)
        return members[:self.random.choice([1, 1, 1, 1, 1, 2, 2, 3, len(members)])]

    @contextlib.contextmanager
    def down(self, victims: list[Member], how: signal.Signals) -> Iterator[None]:
        for member in victims:
            member.stop(how)
        yield
        for member in victims:
            member.start()

    @contextlib.contextmanager
    def paused(self, victims: list[Member]) -> Iterator[None]:
        for member in victims:
            member.pause(True)
        yield
        for member in victims:
            member.pause(False)

    @contextlib.contextmanager
    def cut(self, victims: list[Member], is_partial: bool) -> Iterator[None]:
        """Clients still reach both sides. A partial cut leaves some links, or one direction of them."""
        others = [member for member in self.world.members if member not in victims]
        links = [*itertools.product(victims, others), *itertools.product(others, victims)]
        if is_partial:
            links = self.random.sample(links, len(links) // 2)
        set_links(links, False)
        yield
        set_links(links, True)

    def strike(self, may_nest: bool = True) -> None:
        victims = self.choose_victims()
        faults: dict[str, Callable[[], contextlib.AbstractContextManager[None]]] = {
            "kill": lambda: self.down(victims, signal.SIGKILL),
            "stop": lambda: self.down(victims, signal.SIGTERM),
            "pause": lambda: self.paused(victims),
            "partition": lambda: self.cut(victims, False),
            "partial partition": lambda: self.cut(victims, True),
        }
        name = self.random.choice(list(faults))
        if "partition" in name and len(victims) == len(self.world.members):
            victims.pop()
        self.world.note(name, " ".join(member.name for member in victims))
        with faults[name]():
            if not self.world.faults_end.wait(self.random.uniform(0.1, 2)) and may_nest and self.random.random() < 0.25:
                self.strike(may_nest=False)

    def run(self) -> None:
        while not self.world.faults_end.wait(self.random.uniform(0.5, 3)):
            self.strike()
