#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""outside_dns.py ADDRESS: a DNS server that knows outside.example, and denies all other names."""
import socket
import struct
import sys

NAME = b"\7outside\7example\0"
TYPE_A = b"\0\1"
RECORD = b"\xc0\x0c" + struct.pack("!HHIH", 1, 1, 0, 4) + socket.inet_aton("192.0.2.7")
NXDOMAIN = 3

with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
    server.bind((sys.argv[1], 53))
    while True:
        query, client = server.recvfrom(4096)
        end = query.index(b"\0", 12) + 1
        is_known = query[12:end].lower() == NAME
        answer = RECORD if is_known and query[end:end + 2] == TYPE_A else b""
        head = struct.pack("!HHHHH", 0x8180 | (0 if is_known else NXDOMAIN), 1, bool(answer), 0, 0)
        server.sendto(query[:2] + head + query[12:end + 4] + answer, client)
