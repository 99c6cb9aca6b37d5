# SPDX-License-Identifier: Apache-2.0
"""What an operator changes during the faults: leaders, shards, members and the primary."""
import contextlib
import functools
import signal

from cluster import Cluster, Member, Refused, command, insist
from history import SHARDED
from world import World, make_token

SLOTS = 8
GROUPS_MAX = 4


class Change:
    """A kind of change. One thread runs the steps of all kinds, one after the other."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.random = world.random(type(self).__name__)

    def step(self) -> None:
        raise NotImplementedError

    def attempt(self, name: str, cluster: Cluster, *words: str) -> None:
        """For a change that the round does not depend on. Only a confirmed one is counted."""
        with contextlib.suppress(Refused):
            cluster.run(*words)
            self.world.note(name, " ".join(words))


class Leaders(Change):
    def step(self) -> None:
        cluster = self.random.choice(self.world.clusters)
        self.attempt("transfer", cluster, "cluster", "transfer", self.random.choice(cluster.members).name)


def add_shard_rule(groups: int) -> list[str]:
    return ["shard", "add", "app", SHARDED, "--slots", str(SLOTS), "--groups", str(groups)]


class Shards(Change):
    """No step waits for its moves, so they overlap with the next steps."""

    def step(self) -> None:
        primary, groups = self.world.primary, self.random.randint(1, GROUPS_MAX)
        kind = self.random.choices(["rebalance", "move", "replicas", "rule"], [4, 4, 1, 1])[0]
        if kind == "rebalance":
            self.attempt("rebalance", primary, "shard", "rebalance", "app", "--groups", str(groups))
        elif kind == "move":
            self.attempt("move slot", primary, "shard", "move", "app", str(self.random.randrange(SLOTS)),
                         str(self.random.randint(1, 2)))
        elif kind == "replicas":
            self.attempt("set replicas", primary, "config", "set", "groups.replicas", self.random.choice("2335"))
        else:
            self.attempt("remove shard rule", primary, "shard", "rm", "app")
            self.world.faults_end.wait(self.random.uniform(0, 2))
            primary.insist(*add_shard_rule(groups), done="BLX_EEXIST")


class Members(Change):
    """Keeps at least three voters in each cluster."""

    def step(self) -> None:
        cluster = self.random.choice(self.world.clusters)
        roles = {each["name"]: each["role"] for each in cluster.insist("cluster", "members")["members"]}
        voters = [member for member in cluster.members if roles.get(member.name) == "voter"]
        learners = [member for member in cluster.members if member not in voters]
        spare = learners + (voters if len(voters) > 3 else [])
        wanted = self.random.choice(["join", "remove", "promote", "promote", "demote"])
        if wanted == "promote" and learners:
            self.attempt("promote", cluster, "cluster", "promote", self.random.choice(learners).name)
        elif wanted == "demote" and len(voters) > 3:
            self.attempt("demote", cluster, "cluster", "demote", self.random.choice(voters).name)
        elif spare and (wanted == "remove" or len(cluster.members) == len(cluster.hosts)):
            self.remove(cluster, self.random.choice(spare))
        elif len(cluster.members) < len(cluster.hosts):
            self.join(cluster, self.random.choice(["learner", "voter"]))

    def join(self, cluster: Cluster, role: str) -> None:
        member = cluster.make_member()
        token = make_token(cluster, member.name, role)
        insist(f"{member.name} joins", functools.partial(
            command, "cluster", "join", "--data-dir", str(member.data), "--token", token,
            "--address", member.address))
        member.start()
        cluster.members = [*cluster.members, member]
        self.world.note("join", f"{member.name} as a {role}")

    def remove(self, cluster: Cluster, member: Member) -> None:
        """The member runs for a while afterwards, and clients still use it."""
        self.world.note("remove", member.name)
        cluster.insist("cluster", "remove", member.name, done="BLX_ENOTMEMBER")
        self.world.faults_end.wait(self.random.uniform(0, 1))
        cluster.members = [each for each in cluster.members if each is not member]
        member.stop(signal.SIGTERM)
        member.retire()


def follow(world: World, source: str) -> None:
    world.note("follow", world.clusters[1].name)
    world.clusters[1].insist("region", "follow", source, "--wait", timeout="10s")


class Regions(Change):
    """A planned switchover, which must lose nothing."""

    def step(self) -> None:
        old, new = self.world.clusters
        new.insist("region", "promote", timeout="10s")
        self.world.clusters = [new, old]
        self.world.note("switchover", new.name)
        follow(self.world, "cluster:" + new.insist("region", "status")["cluster"])
        self.world.faults_end.wait(self.random.uniform(0, 2))  # time for writes at the new primary
