#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""deploy.py serve VERSION: a server for deploy.sh, which tells systemd when it listens.
deploy.py poll LOG STATUS_COMMAND...: its client. Asks a ready copy 20 times a second, and reads
which are ready 4 times a second. Logs "ready N", "answer VERSION" and "failed NODE".
"""
import itertools
import json
import os
import socket
import subprocess
import sys
import time

PORT = 8080


def serve(version):
    server = socket.create_server(("", PORT))
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.sendto(b"READY=1", os.environ["NOTIFY_SOCKET"])
    while True:
        with server.accept()[0] as client:
            client.sendall(version.encode())


def ask(node):
    try:
        with socket.create_connection((f"10.79.0.{node[1:]}", PORT), timeout=10) as server:
            version = server.recv(64).decode()
    except OSError:
        version = ""
    return f"answer {version}" if version else f"failed {node}"


def poll(path, command):
    with open(path, "a", buffering=1) as log:
        for turn in itertools.count():
            if turn % 5 == 0:
                status = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout)
                nodes = [copy["node"] for copy in status["copies"] if copy["ready"]]
                print("ready", len(nodes), file=log)
            print(ask(nodes[turn % len(nodes)]) if nodes else "failed everywhere", file=log)
            time.sleep(0.05)  # the client asks at most 20 times a second


if sys.argv[1] == "serve":
    serve(sys.argv[2])
poll(sys.argv[2], sys.argv[3:])
