# SPDX-License-Identifier: Apache-2.0
"""Sees from outside where a service answers. It asks each machine over a link that no fault cuts,
and takes all times from its own clock."""
import itertools
import select
import socket
import threading
import time
from dataclasses import dataclass

from machine import Machine, check, wait_for

INTERVAL = 0.05


@dataclass
class Copy:
    """One process of guest/answer.c. It has certainly lived from first to last, however late its answers came."""
    machine: Machine
    first: float  # when its first answer arrived
    last: float  # when the last probe that it answered was sent


class Observer:
    def __init__(self, machines, port):
        self.machines = {machine.address: machine for machine in machines}
        self.port = port
        self.copies = {}
        self.is_open = True
        self.thread = threading.Thread(target=self.observe, daemon=True)
        self.thread.start()

    def close(self):
        self.is_open = False
        self.thread.join()

    def observe(self):
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            while self.is_open:
                sent = time.monotonic()
                for address in self.machines:
                    client.sendto(repr(sent).encode(), (address, self.port))
                while (left := sent + INTERVAL - time.monotonic()) > 0 and select.select([client], [], [], left)[0]:
                    self.note(*client.recvfrom(64))

    def note(self, answer, sender):
        sent, name = answer.split()
        copy = self.copies.setdefault(name, Copy(self.machines[sender[0]], time.monotonic(), float(sent)))
        copy.last = max(copy.last, float(sent))

    def seen(self):
        check(self.thread.is_alive(), "the observer has failed")
        return list(self.copies.values())

    def wait_for_answer(self, but=None):
        """Returns the copy that answers a probe from now on, on any machine but that one."""
        now = time.monotonic()
        return wait_for(f"an answer at port {self.port}" + (f" from another machine than {but}" if but else ""),
                        lambda: next((c for c in self.seen() if c.last > now and c.machine is not but), None))

    def wait_for_silence(self, copy, seconds):
        wait_for(f"{seconds} s of silence on {copy.machine}", lambda: time.monotonic() - copy.last > seconds)

    def overlaps(self):
        """Each two copies that have lived at the same time, and for how many seconds."""
        return [(a, b, min(a.last, b.last) - max(a.first, b.first)) for a, b in itertools.combinations(self.seen(), 2)
                if a.first < b.last and b.first < a.last]

    def excuse(self, copy):
        """Forgets a copy that has ended, and that the scenario expected beside another."""
        self.wait_for_silence(copy, 3)
        del self.copies[next(name for name, known in list(self.copies.items()) if known is copy)]

    def check_never_twice(self):
        check(not self.overlaps(), "; ".join(f"{a.machine} and {b.machine} both answered for {seconds:.2f} s"
                                             for a, b, seconds in self.overlaps()))
