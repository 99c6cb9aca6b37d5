# SPDX-License-Identifier: Apache-2.0
"""What a client notices of the hosts of peers/rig.sh, and which hosts have the floating address and a process
of the service. It asks the kernel, and none of the products."""
import contextlib
import ctypes
import itertools
import os
import select
import socket
import threading
import time
from typing import NamedTuple

FLOATING = "10.80.0.50"
HOSTS = (1, 2, 3)
INTERVAL_S = 0.04  # between two requests, and between two samples
PATIENCE_S = 0.9  # of a request; TCP would repeat its SYN after 1 s
CLONE_NEWNET = 0x40000000


class Answer(NamedTuple):
    at: float
    asked_at: float
    host: int


class Sample(NamedTuple):
    at: float
    addresses: tuple[int, ...]  # the hosts that have it
    processes: tuple[tuple[int, str], ...]  # the hosts that run the service, with its pids


def enter(namespace: str) -> None:
    """Moves only the calling thread."""
    with open(f"/run/netns/{namespace}", "rb") as file:
        if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), f"cannot enter the network namespace {namespace}")


def read(path: str) -> str:
    """Hosts and cgroups end at any time."""
    try:
        with open(path, "rb", buffering=0) as file:
            return file.read(4096).decode().strip()
    except OSError:
        return ""


class Witness:
    def __init__(self, directory: str, net: str) -> None:
        self.directory, self.net = directory, net
        self.answers: list[Answer] = []
        self.samples: list[Sample] = []  # only those that differ from the one before
        self.longest_pause_s = 0.0  # between two samples
        self.routes: dict[int, int] = {}  # a descriptor of each host's table
        self.requests: dict[socket.socket, tuple[float, bool]] = {}  # its begin, and whether it is sent
        self.is_over = False
        self.thread = threading.Thread(target=self.watch, daemon=True)

    def __enter__(self) -> "Witness":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.is_over = True
        self.thread.join()

    def watch(self) -> None:
        for host in HOSTS:
            enter(f"{self.net}{host}")
            self.routes[host] = os.open("/proc/thread-self/net/fib_trie", os.O_RDONLY)
        enter(f"{self.net}100")
        before = time.monotonic()
        while not self.is_over:
            now = time.monotonic()
            self.longest_pause_s, before = max(self.longest_pause_s, now - before), now
            self.sample()
            self.ask()
            while (left := now + INTERVAL_S - time.monotonic()) > 0:
                self.serve_requests(left)
            self.serve_requests(0)
        for descriptor in self.routes.values():
            os.close(descriptor)
        for request in self.requests:
            request.close()

    def has_address(self, host: int) -> bool:
        return f" {FLOATING}\n".encode() in os.pread(self.routes[host], 4096, 0)

    def pids(self, host: int) -> str:
        group = read(f"{self.directory}/h{host}/cgroup")
        return group and read(f"{group}/system.slice/web.service/cgroup.procs")

    def sample(self) -> None:
        addresses = [host for host in HOSTS if self.has_address(host)]
        processes = [(host, pids) for host in HOSTS if (pids := self.pids(host))]
        # A host counts only if it still has the thing after the last one was seen with it.
        addresses[:-1] = [host for host in addresses[:-1] if self.has_address(host)]
        processes[:-1] = [(host, pids) for host, pids in processes[:-1] if self.pids(host)]
        sample = Sample(time.monotonic(), tuple(addresses), tuple(processes))
        if not self.samples or self.samples[-1][1:] != sample[1:]:
            self.samples.append(sample)

    def ask(self) -> None:
        request = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        request.connect_ex((FLOATING, 80))
        self.requests[request] = time.monotonic(), False

    def serve_requests(self, seconds: float) -> None:
        readable, writable, _ = select.select([r for r, (_, is_sent) in self.requests.items() if is_sent],
                                              [r for r, (_, is_sent) in self.requests.items() if not is_sent],
                                              [], seconds)
        for request, (asked_at, _) in list(self.requests.items()):
            with contextlib.suppress(OSError):
                if request in writable:
                    request.send(b"GET / HTTP/1.0\r\n\r\n")
                    self.requests[request] = asked_at, True
                    continue
                if request in readable:
                    if host := request.recv(4096).partition(b"\r\n\r\nhost ")[2]:
                        self.answers.append(Answer(time.monotonic(), asked_at, int(host)))
                elif time.monotonic() < asked_at + PATIENCE_S:
                    continue
            del self.requests[request]
            request.close()

    def outage_s(self, began: float, ended: float) -> float:
        """The longest time without an answer. One that began before counts in full."""
        times = [answer.at for answer in self.answers if answer.at <= ended]
        times = [at for at in times if at < began][-1:] + [at for at in times if at >= began] + [ended]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def since(self, began: float) -> list[Sample]:
        return [sample for sample in self.samples if sample.at >= began]
