#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The observer's client, against a server on loopback."""
import json
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path


class Observer(unittest.TestCase):
    def test_a_request_without_an_answer_does_not_delay_the_next(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        server.settimeout(30)
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        service = {"address": "127.0.0.1", "port": server.getsockname()[1], "request": "?", "answer": "(db)"}
        (folder / "site").write_text(json.dumps({"services": {"db": service}, "members": {}}))
        observer = self.enterContext(subprocess.Popen(
            [sys.executable, Path(__file__).with_name("observe.py"), folder / "site", folder / "served"],
            stdout=subprocess.PIPE))
        self.addCleanup(observer.kill)

        self.enterContext(server.accept()[0])  # never gets an answer
        with server.accept()[0] as second:
            second.recv(1)
            second.sendall(b"db")
        self.assertEqual(json.loads(observer.stdout.readline()).get("service"), "db")


unittest.main()
