# SPDX-License-Identifier: Apache-2.0
"""Members of any release as processes, and what they report as their content."""

import hashlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

LONG_S = 60  # what nothing waits for unless it fails


def enter_own_network():
    """Runs this program again in a network namespace, because fixtures have fixed addresses."""
    if os.environ.get("BLX_OWN_NETWORK") == str(os.getpid()):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        signal.signal(signal.SIGTERM, lambda *_: sys.exit("ended by SIGTERM"))  # so that it cleans up
        return
    os.environ["BLX_OWN_NETWORK"] = str(os.getpid())
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    how = ["--net"] if os.geteuid() == 0 else ["--net", "--map-root-user"]
    os.execvp("unshare", ["unshare", *how, sys.executable, "-B", *sys.argv])


def run(command, *words, stdin=b"", codes=(0,)):
    """Returns what the command prints; its messages if it is expected to fail."""
    done = subprocess.run([command, *map(str, words)], input=stdin, capture_output=True, check=False,
                          timeout=2 * LONG_S)
    if done.returncode not in codes:
        raise AssertionError(f"exit {done.returncode} of {words}: {done.stderr.decode()}{done.stdout[:500]}")
    return (done.stdout if done.returncode == 0 else done.stdout + done.stderr).decode()


def until(what, look):
    """Returns the first true result of look(). Until then it may fail."""
    end = time.monotonic() + LONG_S
    while True:
        try:
            if result := look():
                return result
            why = "not so"
        except AssertionError as error:
            why = error
        if time.monotonic() > end:
            raise AssertionError(f"{what}: not within {LONG_S} s: {why}")
        time.sleep(0.05)  # between two looks


def run_cluster_example(program):
    """Returns the output of examples/cluster.c of a release, whose text cannot be changed.

    It gives up unless a leader is elected within a second of its start. So its data is in memory, and it is
    started again after that one error.
    """
    for _ in range(5):
        with tempfile.TemporaryDirectory(prefix="blx-cluster-", dir="/dev/shm") as data:
            done = subprocess.run([program, data], capture_output=True, text=True, timeout=LONG_S, check=False)
        print(done.stdout, done.stderr, sep="", end="", flush=True)
        if done.stdout or "knows no leader" not in done.stderr:
            break
    assert done.returncode == 0, f"{program}: exit {done.returncode}"
    return done.stdout


class Member:
    """The member whose data directory is home/name."""

    def __init__(self, command, home, name):
        self.command, self.name = command, name
        self.dir = Path(home) / name
        self.socket = Path(home) / f"{name}.sock"
        self.log = Path(home) / f"{name}.log"
        self.process = None

    def start(self, *options):
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [self.command, "node", "run", "--data-dir", self.dir, "--socket", self.socket,
                 *map(str, options)], stdout=log, stderr=log)

    def stop(self):
        self.process.terminate()
        assert self.process.wait(LONG_S) == 0, f"{self.name} did not stop well"

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def __call__(self, *words, **how):
        if self.process.poll() is not None:
            raise RuntimeError(f"{self.name} has ended: {self.log.read_text()[-2000:]}")
        return run(self.command, "--socket", self.socket, "--timeout", "30s", *words, **how)

    def json(self, *words, **how):
        return json.loads(self(*words, "-o", "json", **how))

    def txn(self, *lines, codes=(0,)):
        return self("kv", "txn", "-", stdin="\n".join(lines).encode(), codes=codes)

    def status(self):
        return self.json("cluster", "status")

    def wait_ready(self):
        until(f"{self.name} catches up", lambda: self.status()["caught_up"])

    def wait_for_quorum(self):
        """Each shard group has an election of its own, which wait_ready() does not wait for."""
        until(f"{self.name} reaches all leaders", lambda: self("kv", "ls", "/", "-r", "--consistent"))

    def items(self):
        """Returns the revision, and for each path the value, both revisions and the version."""
        listing = self.json("kv", "ls", "/", "-r", "--values", "--consistent")
        assert not listing["more"]
        items = {}
        for entry in listing["entries"]:
            item = {key: entry[key] for key in ("create_revision", "revision", "version")}
            key = "value" if "value" in entry else "value_base64"
            if len(entry[key]) > 2000:
                item[key + "_sha256"] = hashlib.sha256(entry[key].encode()).hexdigest()
            else:
                item[key] = entry[key]
            items["/" + entry["name"]] = item
        return listing["revision"], items

    def report(self, questions):
        """Returns all items, and the answers to the commands in questions."""
        revision, items = self.items()
        return {"revision": revision, "items": items,
                "answers": {question: self.json(*question.split()) for question in questions}}
