# SPDX-License-Identifier: Apache-2.0
"""What the threads of a round share."""
import random
import threading
import traceback
from collections.abc import Callable
from functools import partial
from pathlib import Path

from cluster import Cluster, Failure, Member, Refused, command, insist
from history import History, Operation


class World:
    def __init__(self, folder: Path, seed: int) -> None:
        self.folder, self.seed = folder, seed
        self.history = History()
        self.clusters: list[Cluster] = []  # the primary first
        self.failures: list[str] = []
        self.faults_end = threading.Event()  # the nemesis heals what it has broken, and ends
        self.load_ends = threading.Event()
        self.round_ends = threading.Event()

    @property
    def primary(self) -> Cluster:
        return self.clusters[0]

    @property
    def members(self) -> list[Member]:
        return sorted((member for cluster in self.clusters for member in cluster.members), key=lambda each: each.name)

    def random(self, purpose: str) -> random.Random:
        """Each thread has a sequence of its own, so its choices do not depend on the others."""
        return random.Random(f"{self.seed} {purpose}")

    def note(self, name: str, detail: object = "") -> None:
        """Records what the nemesis has done."""
        self.history.add(Operation("nemesis", "nemesis", value=name, message=str(detail)))

    def guarded(self, work: Callable[[], None]) -> None:
        try:
            work()
        except Exception as error:
            self.failures.append(str(error) if isinstance(error, Failure) else traceback.format_exc())
            self.faults_end.set()

    def spawn(self, work: Callable[[], None]) -> threading.Thread:
        thread = threading.Thread(target=self.guarded, args=[work], daemon=True)
        thread.start()
        return thread

    def enroll(self, name: str) -> list[Path]:
        """Makes a client of all clusters, and returns its credentials."""
        def attempt(cluster: Cluster) -> Path:
            path = self.folder / f"{name}-{cluster.name}.cred"
            token = make_token(cluster, name, "client")
            insist(f"enroll {name}", partial(command, "client", "enroll", "--credentials", str(path), "--token", token))
            return path
        return [attempt(cluster) for cluster in self.clusters]


def make_token(cluster: Cluster, name: str, role: str) -> str:
    """An attempt that has timed out may have left a token, whose text nobody has."""
    def attempt() -> str:
        try:
            return str(cluster.run("token", "create", "--name", name, "--role", role, timeout="20s")["token"])
        except Refused as error:
            if error.name == "BLX_EEXIST":
                cluster.run("token", "rm", name)
            raise
    return insist(f"a token for {name}", attempt)
