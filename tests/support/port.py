#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints a port of 127.0.0.1 that nothing listens at now, and that the system does not give to a
connection meanwhile. C tests have port.h."""
import os
import random
import socket

# A port stays free until its member starts. Calls that follow each other have different pids, and so get
# different ports.
port = 20000 + os.getpid() % 12000
while True:
    with socket.socket() as s, socket.socket(socket.AF_UNIX) as name:
        try:
            s.bind(("127.0.0.1", port))
            name.bind(f"\0blixard-test-port-{port}")  # a test has the port if it has the name
        except OSError:
            port = random.randrange(20000, 32000)
            continue
    print(port)
    break
