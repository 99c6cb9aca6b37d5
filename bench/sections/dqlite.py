# SPDX-License-Identifier: Apache-2.0
"""puts and reads by socket beside three nodes of dqlite, if the bench was built with libdqlite"""
import os
import socket
import struct
import sys
from typing import Any

from cluster import Cluster, Fault, free_port, until  # type: ignore
from sections.sockets import CPU, MEDIAN, SPEED  # type: ignore

# From dqlite's src/protocol.h. dqlite_wire.c describes the messages.
VERSION = 1
LEADER, ADD, ASSIGN = 0, 12, 13
FAILURE = 0
VOTER = 0
# SQLite skips the write of an unchanged value, and takes one writer at a time.
PUTS = {"stamp": True, "connections": 1}


class Dqlite(Cluster):  # type: ignore
    title = "dqlite"
    load_flags = ("--dqlite-batched",)

    def __init__(self, where: str, program: str) -> None:
        super().__init__(where)
        self.program = program
        self.ids = {name: number for number, name in enumerate(self.names, 1)}
        self.ports = {name: free_port() for name in self.names}
        for name in self.names:
            os.mkdir(self.path(name))

    def address(self, name: str) -> str:
        return f"{self.hosts[name]}:{self.ports[name]}"

    def command(self, name: str) -> list[str]:
        return [self.program, str(self.ids[name]), self.address(name), self.path(name)]

    def ask(self, name: str, request: int, body: bytes) -> int:
        """The first word of the response."""
        with socket.create_connection((self.hosts[name], self.ports[name]), 30) as connection, \
                connection.makefile("rb") as stream:
            connection.sendall(struct.pack("<QII", VERSION, len(body) // 8, request) + body)
            words, kind = struct.unpack("<IB3x", stream.read(8).ljust(8, b"\0"))
            response = stream.read(8 * words)
        if kind == FAILURE:
            raise Fault(f"request {request} to node {name} of dqlite: {response[8:]!r}")
        return int.from_bytes(response[:8], "little")

    def leader_id(self, name: str) -> int:
        """0 unless the node is a voter that knows a leader; -1 if it does not listen."""
        try:
            return self.ask(name, LEADER, bytes(8))
        except OSError:
            return -1

    def leads(self, name: str) -> bool:
        return self.leader_id(name) == self.ids[name]

    def add_voter(self, name: str) -> None:
        until(lambda: self.leader_id(name) >= 0, f"node {name} of dqlite")
        self.ask(self.leader(), ADD, struct.pack("<Q16s", self.ids[name], self.address(name).encode()))
        self.ask(self.leader(), ASSIGN, struct.pack("<QQ", self.ids[name], VOTER))
        until(lambda: self.leader_id(name) > 0, f"node {name} of dqlite as a voter")


def run(bench: Any) -> None:
    program = bench.bin("bench-dqlite")
    if not os.path.exists(program):
        print("bench: no comparison with dqlite: built without libdqlite", file=sys.stderr)
        return
    with bench.cluster() as own, Dqlite(bench.path("dqlite"), program) as peer:
        for name in peer.followers():
            peer.add_voter(name)
        clusters = [own, peer]
        for cluster in clusters:
            bench.load(cluster, fill=True, **PUTS)
        bench.compare(clusters, "local read at the leader, 64 readers", [SPEED], reads=100, local=True)
        bench.compare(clusters, "put 256 B, 1 writer", [SPEED, MEDIAN, CPU], writers=1, **PUTS)
        peer.load_flags = ("--dqlite",)
        bench.compare(clusters, "put 256 B, 64 writers, not batched", [SPEED], writers=64, **PUTS)
        peer.load_flags = Dqlite.load_flags
        for writers in (64, 512):
            bench.compare(clusters, f"put 256 B, {writers} writers, batched", [SPEED, MEDIAN, CPU],
                          writers=writers, **PUTS)
