# SPDX-License-Identifier: Apache-2.0
"""One round: new clusters, clients, the nemesis, and the state after the faults have ended."""
import dataclasses
import functools
import signal
import threading
from pathlib import Path

import blixard
from access import Access
from changes import Change, Leaders, Members, Regions, Shards, add_shard_rule, follow
from clients import Client, ListClient, RegisterClient, read_tree
from cluster import Cluster, Failure, Member, insist
from faults import Faults
from history import LISTS, ROOT, Operation
from progress import Contest, await_shares
from watcher import Watcher
from world import World

HOSTS_PER_CLUSTER = 6  # run.sh makes twice as many
OPTIONS = ["--election-timeout-ms", "400", "--segment-bytes", "262144"]
# With these, members fetch snapshots, and restart from them.
SHORT_LOG = ["--snapshot-entries", "40", "--log-bytes", "200000"]


@dataclasses.dataclass(frozen=True)
class Scenario:
    voters: int  # of each cluster at the start
    changes: tuple[type[Change], ...]  # one that is named twice is twice as frequent
    sharded: float  # the share of the rounds with a shard rule


SCENARIOS = {
    "plain": Scenario(3, (Leaders,), 0),
    "shards": Scenario(5, (Shards, Shards, Shards, Leaders), 1),
    "membership": Scenario(4, (Members, Members, Members, Leaders), 0.6),
    "access": Scenario(4, (Access, Access, Access, Access, Leaders), 0.6),
    "regions": Scenario(3, (Regions, Regions, Leaders), 0.6),
    "mixed": Scenario(4, (Shards, Members, Access, Leaders), 1),
    "everything": Scenario(3, (Shards, Members, Access, Access, Regions, Leaders), 1),
}


class Round:
    def __init__(self, folder: Path, scenario: Scenario, seed: int) -> None:
        self.scenario = scenario
        self.world = World(folder, seed)
        self.random = self.world.random("round")
        self.credentials: list[Path] = []

    def set_up(self) -> None:
        world = self.world
        options = OPTIONS + self.random.choice([[], SHORT_LOG])
        for i, name in enumerate("ab" if Regions in self.scenario.changes else "a"):
            first = 1 + i * HOSTS_PER_CLUSTER
            world.clusters.append(Cluster(world.folder, name, range(first, first + HOSTS_PER_CLUSTER), options))
            world.clusters[-1].bootstrap(self.scenario.voters)
        world.primary.insist("acl", "set", "app", "client:app", "/**", "admin")
        world.primary.insist("acl", "set", "root", "uid:0", "/**", "admin")  # at a learner, root needs a rule
        world.primary.insist("config", "set", "acl.enabled", "1")
        if self.random.random() < self.scenario.sharded:
            world.primary.insist(*add_shard_rule(3), done="BLX_EEXIST")
        if len(world.clusters) > 1:
            follow(world, world.primary.insist("region", "token")["token"])
        self.credentials = world.enroll("app")

    def make_changes(self, changes: dict[type[Change], Change]) -> None:
        while not self.world.faults_end.wait(self.random.uniform(0.1, 0.8)):
            changes[self.random.choice(self.scenario.changes)].step()

    def run_load(self, seconds: float) -> None:
        world, tls = self.world, self.credentials
        clients: list[Client] = [
            ListClient(world, "a"), ListClient(world, "b", tls), ListClient(world, "c", tls if tls[1:] else None),
            RegisterClient(world, "d"), RegisterClient(world, "e", tls)]
        changes = {kind: kind(world) for kind in self.scenario.changes}
        load = [world.spawn(client.run) for client in clients]
        nemesis = [world.spawn(Faults(world).run), world.spawn(lambda: self.make_changes(changes))]
        world.faults_end.wait(seconds)
        world.faults_end.set()
        join(nemesis)
        await_shares(world, "healed", {client.name: "" for client in clients})
        world.load_ends.set()
        join(load + [thread for each in changes.values() if isinstance(each, Access) for thread in each.threads])

    def read_final(self) -> dict[str, str]:
        """An append to all lists comes first. Its guards keep all pending appends from being applied."""
        client = ListClient(self.world, "final", self.credentials)
        client.timeout = 10
        try:
            insist("the last append", lambda: client.append(LISTS, LISTS), blixard.Error)
            return insist("the final read", lambda: client.read("final", LISTS), blixard.Error)
        finally:
            client.disconnect()

    def record_replicas(self, final: dict[str, str]) -> None:
        """Waits until the members agree. If they never do, the checker says how they differ."""
        replicas: list[Operation] = []

        def agree() -> bool:
            replicas[:] = [read_replica(cluster, each) for cluster in self.world.clusters for each in cluster.members]
            return len({(op.key, op.value) for op in replicas}) == len(self.world.clusters) and all(
                op.reads == replicas[0].reads and final.items() <= op.reads.items() for op in replicas)

        try:
            insist(f"all members have the same keys below {ROOT}", agree, blixard.Error)
        finally:
            for op in replicas:
                self.world.history.add(op)

    def play(self, seconds: float) -> None:
        world = self.world
        self.set_up()
        if world.seed % 2 == 0:  # in the other rounds, the faults meet the first moves of slots
            join(Contest(world).run())
        watchers = [Watcher(world, "w"), Watcher(world, "x", self.credentials)]
        watching = [world.spawn(watcher.run) for watcher in watchers]
        self.run_load(seconds)
        for member in world.members:
            member.check_alive()
        if world.failures:
            return
        final = self.read_final()
        for watcher in watchers:
            watcher.final = final
        for cluster in world.clusters:
            insist(f"the shards of {cluster.name} settle", functools.partial(is_settled, cluster))
        join(Contest(world).run())
        self.record_replicas(final)
        join(watching)
        for member in world.members:
            member.stop(signal.SIGTERM)

    def run(self, seconds: float) -> None:
        world = self.world
        world.guarded(lambda: self.play(seconds))
        for event in (world.faults_end, world.load_ends, world.round_ends):
            event.set()
        for cluster in world.clusters:
            for member in cluster.everyone:
                member.retire()


def join(threads: list[threading.Thread]) -> None:
    for thread in threads:
        thread.join(600)
        if thread.is_alive():
            raise Failure("a client or the nemesis hangs")


def is_settled(cluster: Cluster) -> bool:
    """No move is pending, and no transaction has left a lock."""
    status = cluster.run("shard", "status")
    return bool(status["settled"]) and not any(group["locks"] for group in status["groups"])


def read_replica(cluster: Cluster, member: Member) -> Operation:
    with blixard.connect(f"unix:{member.socket}") as handle:
        return Operation(member.name, "replica", key=cluster.name, value=handle.status()["hash"],
                         reads=read_tree(handle, blixard.Consistency.LOCAL, 5))
