# SPDX-License-Identifier: Apache-2.0
"""What the tests of the documents share."""
import contextlib
import socket
import sys


def free_addresses(count):
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0)))
                   for _ in range(count)]
        return [f"127.0.0.1:{each.getsockname()[1]}" for each in sockets]


def finish(faults):
    sys.exit("\n".join(sorted(set(faults))) or None)
