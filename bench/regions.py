# SPDX-License-Identifier: Apache-2.0
"""Two network namespaces, joined by the long link of tests/live/rig/link.c."""
import os
import subprocess
import sys
import time

from cluster import Fault, until
from network import ip

ADDRESSES = {"near": "10.80.1.1", "far": "10.80.2.1"}

RECEIVER = """
import socket
listener = socket.create_server(("", 7000))
print(flush=True)
stream = listener.accept()[0]
while stream.recv(1 << 20):
    pass
"""
SENDER = """
import socket, sys
stream = socket.create_connection((sys.argv[1], 7000))
stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, sys.argv[2].encode())
stream.sendall(bytes(int(sys.argv[3])))
stream.shutdown(socket.SHUT_WR)
stream.recv(1)
"""


class Regions:
    """A network for a Cluster. far: the names of the members behind the link."""

    def __init__(self, bench, far, settings, congestion):
        self.program, self.socket = bench.bin("bench-link"), bench.path("link")
        self.far, self.settings, self.congestion = far, settings, congestion
        self.made = []
        self.link = None

    def __enter__(self):
        try:
            for region in ADDRESSES:
                ip("netns", "add", self.namespace(region))
                self.made.append(self.namespace(region))
            self.link = subprocess.Popen([self.program, "run", self.socket, *self.made,
                                          *self.settings])
            until(lambda: os.path.exists(self.socket), "the link", 10)
            for namespace, address in zip(self.made, ADDRESSES.values()):
                ip("-n", namespace, "link", "set", "lo", "up")
                ip("-n", namespace, "address", "add", address, "dev", "far0")
                ip("-n", namespace, "link", "set", "far0", "txqueuelen", "20000", "up")
                ip("-n", namespace, "route", "add", "default", "dev", "far0", "congctl",
                   self.congestion)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        if self.link:
            self.link.kill()
            self.link.wait()
        if os.path.exists(self.socket):
            os.remove(self.socket)
        for namespace in self.made:
            ip("netns", "delete", namespace)

    @staticmethod
    def namespace(region):
        return f"bench-{os.getpid()}-{region}"

    def region(self, host):
        return "far" if host.rpartition("-")[2] in self.far else "near"

    def add(self, host):
        return ADDRESSES[self.region(host)]

    def inside(self, host):
        return ["ip", "netns", "exec", self.namespace(self.region(host))]

    def set(self, *settings):
        """Changes the link. Returns how many bytes it has carried to the far side."""
        done = subprocess.run([self.program, "set", self.socket, *settings], capture_output=True,
                              text=True, check=False)
        if done.returncode != 0:
            raise Fault(done.stderr.strip())
        return int(done.stdout.split()[1])

    def stream_mb_per_s(self, congestion, size):
        """How fast a new TCP connection carries so many bytes to the far side."""
        near, far = (["ip", "netns", "exec", name, sys.executable, "-Sc"] for name in self.made)
        with subprocess.Popen([*far, RECEIVER], stdout=subprocess.PIPE) as receiver:
            receiver.stdout.readline()
            began = time.monotonic()
            done = subprocess.run([*near, SENDER, ADDRESSES["far"], congestion, str(size)],
                                  capture_output=True, text=True, check=False)
            seconds = time.monotonic() - began
            receiver.kill()
        if done.returncode != 0:
            raise Fault(f"a TCP stream with {congestion}: {done.stderr.strip()}")
        return size / 1e6 / seconds
