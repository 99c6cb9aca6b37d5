# SPDX-License-Identifier: Apache-2.0
"""A client of one member, whose acknowledgements are counted and timed outside."""
import itertools
import json
import socket
import threading
import time

from machine import check, wait_for
from rig import BLIXARD


class Writer:
    """Asks for the keys 1, 2, 3, ... below /written/MACHINE, one in each interval, whether or not the earlier
    ones have been written. The shell writes them in turn, prints one line for each, and ends at a failure."""

    def __init__(self, machine, interval=0):
        self.machine = machine
        self.asked, self.times = [], []  # when each key was asked for, and acknowledged
        self.is_open, self.has_ended = True, False
        self.ending = b""  # the shell's exit status and error output
        self.peer = machine.start(f"{BLIXARD} shell")
        threading.Thread(target=self.ask, args=[interval], daemon=True).start()
        threading.Thread(target=self.count, daemon=True).start()

    @property
    def acknowledged(self):
        return len(self.times)

    def ask(self, interval):
        try:
            for key in itertools.takewhile(lambda _: self.is_open, itertools.count(1)):
                self.asked.append(time.monotonic())
                self.peer.sendall(f"kv put /written/{self.machine}/{key} {key}\n".encode())
                time.sleep(interval)
            self.peer.shutdown(socket.SHUT_WR)
        except OSError:
            pass  # count() sees the end

    def count(self):
        try:
            with self.peer, self.peer.makefile("rb") as lines:
                while (line := lines.readline())[:1] not in (b"", b"\0"):
                    self.times.append(time.monotonic())
                self.ending = line[1:] + lines.read()
        except OSError:
            pass  # the machine has lost its power
        self.has_ended = True

    def close(self):
        self.is_open = False

    def finish(self):
        """Each key that has been asked for must be written."""
        self.close()
        wait_for(f"the last write on {self.machine}", lambda: self.has_ended)
        check(self.ending.split()[:1] == [b"0"], f"the writer on {self.machine} has failed: {self.ending}")

    def longest_gap(self, since):
        """The longest time without an acknowledgement, from that time.monotonic() until now."""
        times = [since, *(at for at in list(self.times) if at > since), time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def durations(self, since):
        """How long each write has taken that was asked for since then, without its wait for the write before."""
        times = list(self.times)
        return [done - max(asked, before)
                for asked, before, done in zip(self.asked, [0, *times], times, strict=False) if asked > since]

    def check_keys(self, machine):
        """The member of that machine has each acknowledged key."""
        rows = machine.run(f"{BLIXARD} kv ls --consistent --values /written/{self.machine} -o json")
        stored = {entry["name"]: entry["value"] for entry in json.loads(rows)["entries"]}
        lost = [key for key in range(1, self.acknowledged + 1) if stored.get(str(key)) != str(key)]
        check(not lost, f"{machine} has lost these keys of the writer on {self.machine}: {lost}")
