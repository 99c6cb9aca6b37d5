#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""seatd.py EXAMPLE_SEATD: three allocators, each one thread, keep their promises through a kill of
the auditor, a graceful stop and a replaced disk."""
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import time

PORT = pathlib.Path(__file__).resolve().parent.parent / "support" / "port.py"
LONG_S = 60
LONG_MS = 10 * LONG_S * 1000


class Daemon:
    def __init__(self, root, name, ports):
        self.dir, self.name, self.port = root / name, name, ports.pop()
        self.command = [sys.argv[1], self.dir, name, f"127.0.0.1:{ports.pop()}", str(self.port)]
        self.log = root / f"{name}.log"
        self.token = []
        self.process = None

    def start(self):
        with self.log.open("a") as log:
            self.process = subprocess.Popen(self.command + self.token, stdout=log)

    def ask(self, line):
        try:
            with socket.create_connection(("127.0.0.1", self.port), LONG_S) as connection:
                connection.sendall(line.encode() + b"\n")
                return connection.makefile().readline().split() or ["closed"]
        except OSError as error:
            return [str(error)]

    def insist(self, line, done="OK"):
        """Returns the first answer that is OK or has the error done, without its first word."""
        return wait_for(f"{line} at {self.name}",
                        lambda: {"OK", done} & set((answer := self.ask(line))[:2]) and answer[1:])

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def printed(self, word):
        return [line.split()[1:] for line in self.log.read_text().splitlines() if line.startswith(word + " ")]


def wait_for(what, probe):
    until = time.monotonic() + LONG_S
    while not (result := probe()):
        if time.monotonic() > until:
            sys.exit(f"timed out: {what}")
        time.sleep(0.05)
    return result


def wait_ready(daemons):
    wait_for("all are ready", lambda: all(one.ask("STATE")[:2] == ["OK", "1"] for one in daemons))


def audits(daemons):
    """The fencing tokens, in the order of the writes."""
    return [fence for _, fence in sorted(tuple(map(int, words)) for one in daemons for words in one.printed("audit"))]


def wait_auditor(daemons):
    """Returns the auditor, after a write that is later than the call."""
    count = len(audits(daemons))
    wait_for("an audit", lambda: len(audits(daemons)) > count + 1)
    return wait_for("an auditor", lambda: next((one for one in daemons if one.ask("STATE")[4:5] == ["1"]), None))


def check_caches(daemons, users):
    def has_users(one):
        answer = one.ask("SEATS")
        return answer[:2] == ["OK", "1"] and sorted(user for user in answer[2:] if user != "-") == users

    wait_for(f"all caches have {users}", lambda: all(map(has_users, daemons)))


def run(daemons):
    first = daemons[0]
    first.start()
    for one in daemons[1:]:
        one.token = first.insist(f"TOKEN {one.name}")
        one.start()
        wait_ready([one])
    leases = {user: one.insist(f"ACQUIRE {user} {LONG_MS}")[1] for user, one in zip("abc", daemons, strict=True)}
    assert first.ask(f"ACQUIRE a {LONG_MS}")[0] == "ERR", "a user has two seats"

    dead = wait_auditor(daemons)
    dead.kill()
    others = [one for one in daemons if one is not dead]
    stopped = wait_auditor(others)
    others[0].insist(f"RELEASE {leases['b']}", "BLX_ENOENT")
    shutil.rmtree(dead.dir)
    others[0].insist(f"REMOVE {dead.name}", "BLX_ENOTMEMBER")
    dead.token = others[1].insist(f"TOKEN {dead.name}")
    dead.start()
    wait_ready(daemons)

    stopped.process.terminate()
    assert stopped.process.wait(LONG_S) == 0
    wait_auditor([one for one in daemons if one is not stopped])
    stopped.start()
    check_caches(daemons, ["a", "c"])
    fences = audits(daemons)
    assert fences == sorted(fences) and len(set(fences)) >= 3, fences
    for one in daemons:  # The library names its threads. A sanitizer may have one too.
        names = [comm.read_text() for comm in pathlib.Path(f"/proc/{one.process.pid}/task").glob("*/comm")]
        assert not any(name.startswith("blixard") for name in names), names


def main():
    ports = set()
    while len(ports) < 6:
        ports.add(int(subprocess.check_output([sys.executable, PORT])))
    with tempfile.TemporaryDirectory(prefix="blx-seatd-") as root:
        daemons = [Daemon(pathlib.Path(root), f"n{i}", ports) for i in (1, 2, 3)]
        try:
            run(daemons)
        finally:
            for one in daemons:
                one.kill()
                print(one.name, one.log.read_text()[-3000:] if one.log.exists() else "")


main()
