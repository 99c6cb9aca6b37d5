# SPDX-License-Identifier: Apache-2.0
"""As much of DNS as a client needs to find the IPv4 addresses of a service."""
import socket
import struct


def query_for(service):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in f"{service}.service.blixard.".split("."))
    return struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack("!2H", 1, 1)


def addresses_in(answer, query):
    """Raises ConnectionError for SERVFAIL and REFUSED, after which a resolver asks its next server."""
    if answer[3] & 15 in (2, 5):
        raise ConnectionError("the name server declines")
    addresses, rest = [], answer[len(query):]
    for _ in range(struct.unpack("!H", answer[6:8])[0]):
        end = (2 if rest[0] >= 0xC0 else len(query) - 16) + 14
        addresses.append(socket.inet_ntoa(rest[end - 4:end]))
        rest = rest[end:]
    return addresses
