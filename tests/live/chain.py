# SPDX-License-Identifier: Apache-2.0
"""Writes whose history can be judged from any single state of the store.

Each write is one transaction. It requires that /chain/head names its parent, puts its own number
there and into one place of a ring, and empties the opposite place. So the writes form a tree, a
history is a path from its root, and the head alone says what the ring must hold.
"""
import dataclasses
import itertools
import json
import subprocess
import threading

RING = 8
ROOT = 0


@dataclasses.dataclass
class Write:
    parent: int
    depth: int
    region: str
    state: dict  # the values below /chain after it, as numbers of writes
    revision: int = 0  # 0: not acknowledged


class Chain:
    def __init__(self):
        self.writes = {ROOT: Write(ROOT, 0, "", {})}
        self.numbers = itertools.count(1)
        self.shown = {}  # by region: the heads that its members have shown
        self.revisions = set()  # (write, revision), as a member has shown them
        self.steps = self.jumps = 0
        self.faults = []

    def prepare(self, parent, region):
        """Returns the number of a new write, and its text for "kv txn"."""
        number, depth = next(self.numbers), self.writes[parent].depth + 1
        put, removed = str(depth % RING), str((depth + RING // 2) % RING)
        state = {**self.writes[parent].state, "head": number, put: number}
        state.pop(removed, None)
        self.writes[number] = Write(parent, depth, region, state)
        guard = f"if-value /chain/head {parent}" if parent != ROOT else "if-absent /chain/head"
        return number, (f"{guard}\nput /chain/head {number}\nput /chain/{put} {number}\n"
                        f"rm /chain/{removed}\nelse\nget /chain/head\n")

    def history(self, head):
        found = {head}
        while head != ROOT:
            head = self.writes[head].parent
            found.add(head)
        return found

    def acknowledged(self):
        return {number for number, write in list(self.writes.items()) if write.revision}

    def see(self, member, state, before=None):
        """Judges a state of a member. before: its head one revision earlier, if that is known."""
        head = state.get("head", ROOT)
        self.shown.setdefault(member[0], set()).add(head)
        if state != self.writes[head].state:
            self.faults.append(f"{member} shows {state}, not {self.writes[head].state}")
        if before is None:
            return
        if self.writes[head].parent == before:
            self.steps += 1
        elif before in self.history(head):
            self.jumps += 1  # the differences of two images are one transaction
        else:
            self.faults.append(f"{member} goes from write {before} to {head} of another history")

    def check_revisions(self):
        for number, revision in list(self.revisions):
            if self.writes[number].revision not in (0, revision):
                self.faults.append(f"write {number} was acknowledged with revision "
                                   f"{self.writes[number].revision}, and shows {revision}")


class Worker(threading.Thread):
    """Repeats turn() until it is stopped."""

    def __init__(self, chain, region):
        super().__init__(daemon=True)
        self.chain, self.region = chain, region
        self.ending = threading.Event()
        self.start()

    def run(self):
        try:
            while not self.ending.is_set():
                self.ending.wait(self.turn())
        except Exception as fault:
            self.chain.faults.append(f"{self.region.name}: {fault!r}")
            raise

    def stop(self):
        self.ending.set()
        self.join()


class Writer(Worker):
    """Tries to write at a region, whichever role that has."""
    head = ROOT

    def turn(self):
        number, text = self.chain.prepare(self.head, self.region.name)
        done = self.region.run("--timeout", "2s", "kv", "txn", text=text)
        if done.returncode != 0:
            return 0.1
        result = json.loads(done.stdout)
        if result["succeeded"]:
            self.chain.writes[number].revision = result["revision"]
            self.head = number
        else:
            self.head = int(result["results"][0].get("value", ROOT))
        return 0.01


class Reader(Worker):
    """Judges each revision of one member."""

    def __init__(self, chain, region, member):
        self.member, self.watch = member, None
        self.lock = threading.Lock()
        super().__init__(chain, region)

    def turn(self):
        done = self.region.run("--timeout", "1s", "kv", "ls", "--values", "/chain", at=self.member)
        if done.returncode != 0:
            return 0.1
        found = json.loads(done.stdout)
        state = {entry["name"]: int(entry["value"]) for entry in found["entries"]}
        self.chain.revisions.update(
            (int(entry["value"]), entry["revision"]) for entry in found["entries"])
        self.chain.see(self.member, state)
        words = ("watch", "/chain/*", "--from", str(found["revision"] + 1))
        with self.lock:
            if self.ending.is_set():
                return 0
            self.watch = subprocess.Popen(self.region.command(self.member, words), text=True,
                                          stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        with self.watch:
            self.follow(state)
        return 0

    def follow(self, state):
        before = state.get("head", ROOT)
        for event in map(json.loads, self.watch.stdout):
            if event["event"] == "put":
                state[event["path"].rpartition("/")[2]] = int(event["value"])
            elif event["event"] == "delete":
                del state[event["path"].rpartition("/")[2]]
            if event.get("more") is False:
                self.chain.see(self.member, state, before)
                before = state["head"]

    def stop(self):
        with self.lock:
            self.ending.set()
            if self.watch:
                self.watch.kill()
        self.join()
