# SPDX-License-Identifier: Apache-2.0
"""Planned and forced promotions, with kill -9 of a member at each of their phases.

Both regions get writes all the time, and each revision of each member is judged (chain.py):

- A member shows only whole writes, in the order of one history.
- All that a follower has shown stays in the history, also after it is promoted.
- No acknowledged write is lost, except those of an old primary after a forced promotion.
  "region diff" lists what they have left.

One switchover and one failover run with victims in turn. BLX_LONG=1 runs both for each victim.
Arguments: the directory of failover.sh, and the prefix of its namespaces.
"""
import itertools
import json
import os
import random
import re
import signal
import subprocess
import sys
import time

from chain import Chain, Reader, Writer

DIR, NAMESPACES = sys.argv[1:3]
BLIXARD = os.environ["BLIXARD"]
SEED = int(os.environ.get("BLX_SEED", random.randrange(1 << 32)))
VICTIMS = ("source leader", "source follower", "feeding member", "follower leader",
           "follower follower")
# A link this slow leaves time to cut it between two steps of the protocol.
SLOW_MS = 300
BEGAN = time.monotonic()


def until(fact, what):
    end = time.monotonic() + 60
    while not (found := fact()):
        if time.monotonic() > end:
            sys.exit(f"FAILED: not so in time: {what}")
        time.sleep(0.02)
    return found


def require(fact, what):
    if not fact:
        sys.exit(f"FAILED: {what}")


def link(*settings):
    subprocess.run([os.environ["LINK"], "set", f"{DIR}/link.sock", *settings], check=True,
                   stdout=subprocess.DEVNULL)


class Region:
    def __init__(self, name):
        self.name = name
        self.members = [f"{name}{number}" for number in (1, 2, 3)]
        self.processes = {}
        self.sent = dict.fromkeys(self.members, 0)
        self.feeds = self.members[0]
        self.address = None  # for "region follow"

    def start(self, member):
        with open(f"{DIR}/{member}.log", "ab") as log:
            self.processes[member] = subprocess.Popen(
                ["ip", "netns", "exec", NAMESPACES + member, BLIXARD, "node", "run", "--data-dir",
                 f"{DIR}/{member}", "--socket", f"{DIR}/{member}.sock", "--election-timeout-ms",
                 "300"], stdout=log, stderr=log)
        self.sent[member] = 0

    def kill(self, member):
        process = self.processes.pop(member)
        process.kill()
        require(process.wait() == -signal.SIGKILL, f"{member} has ended by itself")

    def revive(self):
        for member in set(self.members) - set(self.processes):
            self.start(member)

    @staticmethod
    def command(member, words):
        return [BLIXARD, "--socket", f"{DIR}/{member}.sock", "-o", "json", *words]

    def run(self, *words, at=None, text=""):
        at = at or random.choice(list(self.processes))
        inside = ["ip", "netns", "exec", NAMESPACES + at] if "follow" in words else []
        return subprocess.run(inside + self.command(at, words), input=text, text=True,
                              capture_output=True, check=False)

    def ask(self, *words, at=None):
        """Repeats the command until it succeeds, and returns its documents."""
        def succeeds():
            done = self.run("--timeout", "5s", *words, at=at)
            require(done.returncode not in (2, 5), f"{words}: {done.stderr}")
            return done.returncode == 0 and done
        return [json.loads(line) for line in until(succeeds, words).stdout.splitlines()]

    def status(self):
        return self.ask("region", "status")[0]

    def reach(self, *states):
        until(lambda: self.status()["state"] in states, f"{self.name} is {states}")

    def head(self):
        return int(self.ask("kv", "get", "--consistent", "/chain/head")[0]["value"])

    def leader(self):
        def known():
            name = self.ask("cluster", "status")[0]["leader"]
            return name in self.processes and name
        return until(known, f"a leader in {self.name}")

    def follower(self):
        return random.choice(sorted(set(self.members) - {self.leader()}))

    def feeder(self):
        """The member that has sent the most to the other region since the last call."""
        grown = {}
        for member in self.processes:
            scrape = subprocess.run([BLIXARD, "--socket", f"{DIR}/{member}.sock", "metrics"],
                                    text=True, capture_output=True, check=False).stdout
            found = re.search(r"^blixard_region_sent_bytes_total (\d+)", scrape, re.M)
            grown[member] = int(found[1]) - self.sent[member] if found else 0
            self.sent[member] += grown[member]
        if max(grown.values()) > 0:
            self.feeds = max(grown, key=grown.get)
        return self.feeds


class Story:
    def __init__(self):
        self.source, self.follower = Region("a"), Region("b")
        self.chain = Chain()
        self.workers = []
        self.victims = None
        self.dropped = set()  # writes that forced promotions may lose
        self.kills = 0

    def begin(self):
        regions = (self.source, self.follower)
        for region in regions:
            region.revive()
        for region in regions:
            region.address = "cluster:" + region.status()["cluster"]
        token = self.source.ask("region", "token")[0]["token"]
        self.follower.ask("region", "follow", token, "--wait")
        for region in regions:
            self.workers.append(Writer(self.chain, region))
            self.workers += [Reader(self.chain, region, member) for member in region.members]

    def end(self):
        for worker in self.workers:
            worker.stop()
        for region in (self.source, self.follower):
            for process in region.processes.values():
                process.kill()
                process.wait()

    def strike(self, phase):
        """Kills the next victim. It stays down until the next one is due."""
        victim = next(self.victims)
        region = self.follower if victim.startswith("follower") else self.source
        self.source.revive()
        self.follower.revive()
        member = {"leader": region.leader, "follower": region.follower,
                  "member": region.feeder}[victim.split()[1]]()
        region.kill(member)
        self.kills += 1
        print(f"{time.monotonic() - BEGAN:6.1f} s  {phase}: killed the {victim}, {member}",
              flush=True)

    def write_on(self, region):
        """Waits until the region has acknowledged some more writes."""
        before = self.chain.acknowledged()
        until(lambda: sum(self.chain.writes[number].region == region.name
                          for number in self.chain.acknowledged() - before) >= 3,
              f"writes at {region.name}")

    def swap(self):
        self.source, self.follower = self.follower, self.source

    def judge(self):
        """Call while the follower is attached to its source."""
        acknowledged = self.chain.acknowledged()
        shown = {name: set(heads) for name, heads in self.chain.shown.items()}
        self.follower.ask("region", "status", "--wait")
        require(acknowledged - self.dropped <= self.chain.history(self.follower.head()),
                "the follower is current, and lacks acknowledged writes")
        history = self.chain.history(self.source.head())
        lost = acknowledged - history - self.dropped
        require(not lost, f"acknowledged writes are lost: {sorted(lost)}")
        for name, heads in shown.items():
            strange = {head for head in heads - history
                       if head not in self.dropped or self.chain.writes[head].region != name}
            require(not strange, f"{name} has shown writes of no history: {sorted(strange)}")
        self.chain.check_revisions()
        require(not self.chain.faults, "\n".join(self.chain.faults[:10]))

    def switch_over(self):
        self.write_on(self.source)
        self.strike("streaming")
        link("cut=3")
        until(lambda: self.follower.run("--timeout", "300ms", "region", "promote") and
              self.follower.status()["state"] == "promoting", "a switchover")
        self.strike("switchover ordered")
        link(f"rtt={SLOW_MS}", "cut=0")
        self.source.reach("read-only")
        link("rtt=80", "cut=3")
        self.strike(f"source fenced, follower {self.follower.status()['state']}")
        link("cut=0")
        self.follower.reach("writable")
        self.swap()
        self.strike("taken over")
        self.follower.ask("region", "follow", self.source.address)
        self.strike("old primary follows")
        self.judge()

    def force(self):
        self.write_on(self.source)
        link("cut=3")
        self.write_on(self.source)
        self.strike("link lost")
        self.follower.ask("region", "promote", "--force")
        self.strike("forced")
        self.write_on(self.follower)
        self.write_on(self.source)
        link("cut=0")
        self.strike("link back")
        self.source.reach("read-only")
        self.follower.reach("writable")
        self.swap()

    def fail_back(self):
        old = self.follower
        head = old.head()
        own = self.chain.history(head) - self.chain.history(self.source.head())
        require(own and all(self.chain.writes[number].region == old.name for number in own),
                f"the old primary has these writes alone: {sorted(own)}")
        old.ask("region", "follow", self.source.address)
        self.strike("old primary follows")
        old.reach("diverged")
        self.strike("diverged")
        listed = {entry["path"]: int(entry["value"]) for entry in old.ask("region", "diff")
                  if entry["path"].startswith("/chain/") and "value" in entry}
        left = {f"/chain/{name}": number for name, number in self.chain.writes[head].state.items()
                if number in own}
        require(listed == left, f"the diff has {listed}, not {left}")
        self.dropped |= own
        until(lambda: old.run("region", "accept") and old.status()["state"] != "diverged", "accept")
        self.strike("accepted")
        self.judge()


def main():
    print(f"BLX_SEED={SEED}", flush=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    turns = [random.Random(SEED).sample(VICTIMS, len(VICTIMS))]
    if os.environ.get("BLX_LONG"):
        turns += [[victim] for victim in VICTIMS]
    story = Story()
    try:
        story.begin()
        for victims in turns:
            story.victims = itertools.cycle(victims)
            story.force()
            story.fail_back()
            story.switch_over()
    finally:
        story.end()
    chain = story.chain
    require(not chain.faults, "\n".join(chain.faults[:10]))
    require(chain.steps > len(chain.acknowledged()), "the readers have seen too little")
    print(f"ok: {story.kills} kills, {len(chain.acknowledged())} acknowledged writes, "
          f"{len(story.dropped)} dropped by force, {chain.steps} revisions judged, "
          f"{chain.jumps} jumps")


main()
