# SPDX-License-Identifier: Apache-2.0
"""A PostgreSQL client outside the guests. It writes to each host that lets it, and keeps the acknowledgements."""
import contextlib
import itertools
import socket
import struct
import threading
import time
from dataclasses import dataclass

from machine import Machine, check, wait_for

INTERVAL = 0.25


class Connection:
    """The simple queries of https://www.postgresql.org/docs/15/protocol-flow.html. Each error is an OSError."""

    def __init__(self, host):
        self.peer = socket.create_connection((host.address, 5432), 2)
        self.peer.settimeout(20)
        self.replies = self.peer.makefile("rb")
        self.exchange(b"", struct.pack("!I", 3 << 16) + b"user\0postgres\0\0")

    def close(self):
        self.replies.close()
        self.peer.close()

    def read(self, size):
        if len(data := self.replies.read(size)) < size:
            raise ConnectionError("the server has closed the connection")
        return data

    def exchange(self, kind, body):
        self.peer.sendall(kind + struct.pack("!I", len(body) + 4) + body)
        while True:
            kind, size = struct.unpack("!cI", self.read(5))
            body = self.read(size - 4)
            if kind == b"E":
                raise ConnectionError(body)
            if kind == b"Z":
                return

    def execute(self, statement):
        self.exchange(b"Q", statement.encode() + b"\0")


@dataclass
class Row:
    id: int
    host: Machine
    sent: float  # by time.time(), as QEMU's events
    acknowledged: float


class Client:
    def __init__(self, hosts):
        self.rows = []
        self.ids = itertools.count(1)
        self.closed = threading.Event()
        self.threads = [threading.Thread(target=self.write, args=[host], daemon=True) for host in hosts]
        for thread in self.threads:
            thread.start()

    def close(self):
        self.closed.set()

    def write(self, host):
        while not self.closed.wait(1):
            with contextlib.suppress(OSError), contextlib.closing(Connection(host)) as connection:
                while not self.closed.wait(INTERVAL):
                    number, sent = next(self.ids), time.time()
                    connection.execute(f"INSERT INTO acknowledged VALUES ({number})")
                    self.rows.append(Row(number, host, sent, time.time()))

    def since(self, moment):
        check(all(thread.is_alive() for thread in self.threads), "the client has failed")
        return [row for row in list(self.rows) if row.sent > moment]

    def forget(self, host, moment):
        """Gives up the rows that the host, which is off, has acknowledged since then. Returns their number."""
        kept = [row for row in self.rows if row.host is not host or row.acknowledged < moment]
        count, self.rows = len(self.rows) - len(kept), kept
        return count

    def wait_for_rows(self, host=None, count=8):
        """Waits until that host, or any, has acknowledged further rows. Returns the host."""
        now = time.time()

        def enough():
            rows = [row for row in self.since(now) if host in (None, row.host)]
            return len(rows) >= count and rows[-1].host

        return wait_for(f"PostgreSQL to acknowledge rows on {host or 'any host'}", enough)

    def longest_gap(self, since):
        times = [since, *(row.acknowledged for row in self.since(since))]
        return max(later - earlier for earlier, later in itertools.pairwise(times))
