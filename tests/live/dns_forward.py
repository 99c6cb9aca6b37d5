#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""For dns_forward.sh: mock name servers, and the questions to a member at port 53 of all addresses.

usage: dns_forward.py RESOLV_CONF NETNS_OF_THE_MEMBER NETNS_OF_THE_SERVERS
"""
import contextlib
import ctypes
import pathlib
import socket
import struct
import sys
import threading
import time

MEMBER, OWN_IP, OWN_IP6 = "127.0.0.153", "10.79.0.1", "fd79::1"
FIRST, SECOND, SILENT, CLOSED = "10.79.0.2", "fd79::2", "10.79.0.3", "10.79.0.4"
SERVFAIL, NXDOMAIN, REFUSED = 2, 3, 5
asked = []


def enter(netns):
    with open(netns, "rb") as file:
        assert ctypes.CDLL(None).setns(file.fileno(), 0) == 0


@contextlib.contextmanager
def on_other_host():
    enter(sys.argv[3])
    yield
    enter(sys.argv[2])


def family_of(ip):
    return socket.AF_INET6 if ":" in ip else socket.AF_INET


def query_for(name, number=7):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return struct.pack("!6H", number, 0x100, 1, 0, 0, 0) + labels + b"\0\0\1\0\1"


def answer_of(server, query, protocol):
    """Its end tells who has answered. It is longer than any answer of the member's own."""
    code = NXDOMAIN if b"absent" in query else REFUSED if b"refused" in query else 0
    return (query[:2] + struct.pack("!H", 0x8180 | code) + query[4:]
            + bytes(40000 if protocol == "tcp" else 3000) + f"{server} {protocol}".encode())


def read_message(stream):
    return stream.read(struct.unpack("!H", stream.read(2))[0])


def serve_udp(server, listener):
    while True:
        query, peer = listener.recvfrom(4096)
        asked.append(query)
        if server != SILENT:
            listener.sendto(b"\xff\xff" + answer_of("forged", query, "udp")[2:], peer)
            listener.sendto(answer_of(server, query, "udp"), peer)


def serve_tcp(server, listener):
    while True:
        with listener.accept()[0] as peer:
            asked.append(query := read_message(peer.makefile("rb")))
            answer = answer_of(server, query, "tcp")
            peer.sendall(struct.pack("!H", len(answer)) + answer)


def start_servers():
    for server in FIRST, SECOND, SILENT:
        udp = socket.socket(family_of(server), socket.SOCK_DGRAM)
        udp.bind((server, 53))
        tcp = socket.create_server((server, 53), family=family_of(server))
        threading.Thread(target=serve_udp, args=(server, udp), daemon=True).start()
        if server == SILENT:
            asked.append(tcp)  # keeps it open
        else:
            threading.Thread(target=serve_tcp, args=(server, tcp), daemon=True).start()


def connect(protocol, member=MEMBER):
    client = socket.socket(family_of(member), socket.SOCK_STREAM if protocol == "tcp" else socket.SOCK_DGRAM)
    client.settimeout(20)
    client.connect((member, 53))
    return client


def ask(name, protocol, **where):
    query = query_for(name)
    with connect(protocol, **where) as client:
        client.sendall(struct.pack("!H", len(query)) + query if protocol == "tcp" else query)
        return read_message(client.makefile("rb")) if protocol == "tcp" else client.recv(65535)


def configure(*servers, timeout=30):
    lines = [f"nameserver\t{server} # blixard setup\r" for server in servers]
    resolv_conf.write_text("\n".join([f";nameserver {SILENT}", *lines, f"options ndots:1 timeout:{timeout}"]))


def assert_forwarded(name, server, protocol, **where):
    assert ask(name, protocol, **where) == answer_of(server, query_for(name), protocol), (name, server, protocol)


def assert_own(name, code, protocol, **where):
    count = len(asked)
    answer = ask(name, protocol, **where)
    assert answer[3] & 15 == code and len(answer) < 512 and len(asked) == count, (name, protocol, answer[:40])


def check_protocol(protocol):
    configure(SILENT, MEMBER, OWN_IP, OWN_IP6, "::1", FIRST, SECOND)
    for name in "Outside.Example", "absent.example", "refused.example", "xservice.blixard":
        assert_forwarded(name, FIRST, protocol)
    assert_forwarded("outside.example", FIRST, protocol, member=OWN_IP)
    assert_forwarded("outside.example", FIRST, protocol, member="::1")
    assert_own("absent.SERVICE.blixard", NXDOMAIN, protocol)

    # The member is no open resolver, and forwards only in place of a server of the file.
    with on_other_host():
        assert_own("outside.example", REFUSED, protocol, member=OWN_IP)
        assert_own("outside.example", REFUSED, protocol, member=OWN_IP6)
    assert_own("outside.example", REFUSED, protocol, member="127.0.0.1")
    configure(FIRST, MEMBER)
    assert_own("outside.example", REFUSED, protocol)

    # No spelling of the member's own addresses sends a query in a circle.
    for own in [MEMBER, OWN_IP, MEMBER], ["127.0.0.1", "0.0.0.0", "::ffff:0.0.0.0"], ["::1", "::"]:
        configure(*own, FIRST)
        assert_forwarded("outside.example", FIRST, protocol, member=own[0])

    configure(MEMBER, "nonsense", CLOSED, SECOND)
    assert_forwarded("outside.example", SECOND, protocol)
    configure(MEMBER, CLOSED)
    assert ask("outside.example", protocol)[3] & 15 == SERVFAIL
    configure(MEMBER, SILENT, CLOSED, FIRST, timeout=1)
    began = time.monotonic()
    assert_forwarded("outside.example", FIRST, protocol)
    assert time.monotonic() - began > 0.3, "the first server had no time"


def check_pending():
    """A server that is silent delays no other query."""
    configure(MEMBER, SILENT)
    with connect("udp") as client:
        for number in range(50):
            client.send(query_for("outside.example", number))
        assert ask("absent.service.blixard", "udp")[3] & 15 == NXDOMAIN
        configure(MEMBER, FIRST)
        assert_forwarded("outside.example", FIRST, "udp")


resolv_conf = pathlib.Path(sys.argv[1])
with on_other_host():
    start_servers()
check_protocol("udp")
check_protocol("tcp")
check_pending()
