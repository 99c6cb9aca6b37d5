#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Evidence about a server on the hosts in DIR, which does not depend on what the cluster says.

witness.py sample DIR PROGRAM|ADDRESS [SECONDS]
                                prints "TIME HOSTS GAP" when the hosts that run PROGRAM, or have
                                the IPv4 ADDRESS, change; SECONDS are between two samples
witness.py write DIR UID        writes rows to PostgreSQL on each host; prints "TIME HOST ID" for
                                each that was acknowledged
witness.py check DIR            judges DIR/samples, DIR/acks, DIR/rows and the servers' logs, and
                                prints the outage of each step in DIR/steps ("TIME NAME")
witness.py --selftest           checks the checker

Times are seconds since 1970. All hosts have the clock of this machine.
"""
import datetime
import itertools
import os
import re
import socket
import struct
import sys
import threading
import time
from pathlib import Path

HOSTS = "123"
INTERVAL = 0.05  # between two samples, and between two rows


def say(*words):
    os.write(1, " ".join(map(str, (time.time(), *words))).encode() + b"\n")


def read(path):
    """Hosts, cgroups and processes end at any time."""
    try:
        with open(path) as file:
            return file.read()
    except OSError:
        return ""


def runs(top, host, program):
    group = read(f"{top}/h{host}/cgroup").strip()
    return any(read(f"/proc/{pid}/comm").strip() == program
               for below, _, _ in os.walk(group) for pid in read(f"{below}/cgroup.procs").split())


def has_address(top, host, address):
    """The network of a host outlasts its power, so this asks a process of the host."""
    init = read(f"{top}/h{host}/init").strip()
    return bool(init) and f" {address}\n" in read(f"/proc/{init}/net/fib_trie")


def sample(top, what, interval=INTERVAL):
    """GAP is the longest time between two samples so far. A longer one prints a line, too."""
    has = has_address if what[0].isdigit() else runs
    last, longest, before = None, 0, time.monotonic()
    while True:
        hosts = [host for host in HOSTS if has(top, host, what)]
        # A copy counts only if it is still there after the last one was seen.
        hosts = [host for host in hosts[:-1] if has(top, host, what)] + hosts[-1:]
        now = time.monotonic()
        longest, before = max(longest, now - before), now
        if last != (last := ("".join(hosts) or "-", f"{longest:.2f}")):
            say(*last)
        time.sleep(float(interval))


class Postgres:
    """As much of the protocol as a client needs whom the server knows by its user id."""

    def __init__(self, connection):
        self.connection, self.answers = connection, connection.makefile("rb")
        self.call(b"", struct.pack("!I", 3 << 16) + b"user\0postgres\0\0")

    def call(self, kind, body):
        self.connection.sendall(kind + struct.pack("!I", len(body) + 4) + body)
        while len(head := self.answers.read(5)) == 5:
            body = self.answers.read(struct.unpack("!I", head[1:])[0] - 4)
            if head[:1] == b"E":
                raise ConnectionError(body)
            if head[:1] == b"Z":  # ready for the next query: this one is committed
                return
        raise ConnectionError("the server has closed the connection")

    def query(self, text):
        self.call(b"Q", text.encode() + b"\0")


def write_on(top, host, ids):
    while True:
        try:
            with socket.socket(socket.AF_UNIX) as connection:
                connection.connect(f"{top}/h{host}/run/postgresql/.s.PGSQL.5432")
                server = Postgres(connection)
                server.query("CREATE TABLE IF NOT EXISTS writes (id int PRIMARY KEY, host int, "
                             "at timestamptz DEFAULT clock_timestamp())")
                for row in ids:
                    server.query(f"INSERT INTO writes VALUES ({row}, {host})")
                    say(host, row)
                    time.sleep(INTERVAL)
        except OSError:
            time.sleep(INTERVAL)


def write(top, uid):
    """The client reaches each host, also one that is cut off. So it would write to a second copy."""
    os.setuid(int(uid))
    ids = itertools.count(1)
    for host in HOSTS:
        threading.Thread(target=write_on, args=(top, host, ids)).start()


def lives_of(host, log, row_times):
    """A server lives from its first line in the log to its last line or row."""
    events = [(at, False) for at in row_times]
    for stamp, text in re.findall(r"^(\S+ \S+) UTC \[\d+\] (.*)", log, re.MULTILINE):
        at = datetime.datetime.fromisoformat(stamp + "+00:00").timestamp()
        events.append((at, "starting PostgreSQL" in text))
    lives = []
    # The next lines of a server often have the same millisecond as its first.
    for at, is_start in sorted(events, key=lambda event: (event[0], not event[1])):
        if is_start or not lives:
            lives.append([at, at, host])
        lives[-1][1] = at
    return lives


def faults(samples, lives, acks, rows):
    if not (samples and lives and acks):
        yield "evidence: the samples, the logs or the acknowledgements are empty"
    for hosts in sorted({hosts for _, hosts, _ in samples if len(hosts) > 1}):
        yield f"processes: hosts {' and '.join(hosts)} ran the server at the same time"
    for first, second in itertools.combinations(sorted(lives), 2):
        if second[0] < first[1]:
            yield (f"records: the server of host {second[2]} started {first[1] - second[0]:.1f} s "
                   f"before the last record of the server of host {first[2]}")
    if lost := {row for _, _, row in acks} - {row for _, _, row in rows}:
        yield f"rows: {len(lost)} acknowledged rows are lost, such as {min(lost)}"


def outages(steps, acks):
    """Yields the name, the longest time without a write, and the time to a write on another host."""
    for (began, name), (ended, _) in itertools.pairwise(steps):
        during = [ack for ack in acks if ack[0] < began][-1:]
        during += [ack for ack in acks if began <= ack[0] < ended]
        moved = next(at for at, host, _ in during if host != during[0][1])
        yield name, max(b[0] - a[0] for a, b in itertools.pairwise(during)), moved - began


def table(path, fields):
    """The last line may still be incomplete."""
    lines = [line.split(maxsplit=fields - 1) for line in path.read_text().split("\n")[:-1]]
    return sorted((float(at), *rest) for at, *rest in lines)


def check(top):
    samples, acks, rows = (table(Path(top, name), 3) for name in ("samples", "acks", "rows"))
    lives = []
    for host in HOSTS:
        logs = Path(top, f"h{host}/disk/var/log/postgresql").glob("*.log")
        lives += lives_of(host, "".join(log.read_text() for log in logs),
                          [at for at, writer, _ in rows if writer == host])
    # Before the first sample, each host ran a server of its own, as its package does.
    lives = [life for life in lives if samples and life[1] >= samples[0][0]]
    if found := list(faults(samples, lives, acks, rows)):
        return "\n".join(found)
    print(f"{'step':16}{'outage':>8}{'moved after':>14}")
    for name, outage, moved in outages(table(Path(top, "steps"), 2), acks):
        print(f"{name:16}{outage:6.1f} s{moved:12.1f} s")
    print(f"processes: never on two hosts, in samples at most {samples[-1][2]} s apart")
    print(f"records: each of {len(lives)} servers started after the last record of the one before")
    print(f"rows: all {len(acks)} acknowledged rows are in the table")
    return 0


def selftest():
    log = "".join(f"1970-01-01 00:00:0{at}.000 UTC [7] LOG:  {text}\n" for at, text in [
        (1, "starting PostgreSQL 15"), (2, "ready"),
        (7, "starting PostgreSQL 15"), (7, "listening"), (9, "down")])
    lives = lives_of("1", log, [3, 8])
    assert lives == [[1, 3, "1"], [7, 9, "1"]], lives
    acks = [(3, "1", "1"), (3.5, "1", "2"), (5, "2", "3")]
    good = {"samples": [(1, "1", "0"), (4, "-", "0")], "lives": [*lives, [4, 6, "2"]],
            "acks": acks, "rows": [*acks, (6, "2", "4")]}
    assert not list(faults(**good))
    for kind, bad in [("processes", {"samples": [(1, "12", "0")]}), ("rows", {"rows": acks[1:]}),
                      ("records", {"lives": [*lives, [2.5, 6, "2"]]}), ("evidence", {"acks": []})]:
        assert [fault.split(":")[0] for fault in faults(**{**good, **bad})] == [kind], bad
    assert list(outages([(3.25, "cut"), (6, "end")], acks)) == [("cut", 1.5, 1.75)]


VERBS = {"sample": sample, "write": write, "check": check, "--selftest": selftest}
if len(sys.argv) < 2 or sys.argv[1] not in VERBS:
    sys.exit(__doc__)
sys.exit(VERBS[sys.argv[1]](*sys.argv[2:]))
