# SPDX-License-Identifier: Apache-2.0
"""The helper for logs that stays and forks. A script stands for journalctl."""
import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import unittest

from bench import until

JOURNALCTL = """#!/bin/sh
case $* in *--unit=*) echo "$*"; exec cat ;; esac
"""


class Listener(unittest.TestCase):
    def setUp(self):
        os.umask(0o022)
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.root = pathlib.Path(temporary.name).resolve()
        (self.root / "journalctl").write_text(JOURNALCTL)
        (self.root / "journalctl").chmod(0o755)
        self.allow("web.service")
        self.install()
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(str(self.root / "socket"))
            listener.listen()
            self.helper = subprocess.Popen([self.root / "helper", "logs", "--dir", self.root], stdin=listener,
                                           env={**os.environ, "PATH": f"{self.root}:{os.environ['PATH']}"})
        self.addCleanup(self.helper.wait)
        self.addCleanup(self.helper.kill)

    def install(self):
        shutil.copy(os.environ["BLIXARD_HELPER"], self.root / "new")
        (self.root / "new").rename(self.root / "helper")

    def allow(self, unit):
        (self.root / "blixard.units").write_text(f"unit {unit}\n")

    def ask(self, unit):
        """Returns the connection, and the arguments of journalctl or else the refusal."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(60)
            connection.connect(str(self.root / "socket"))
            stream = connection.makefile("rwb", buffering=0)
        self.addCleanup(stream.close)
        stream.write(json.dumps({"verb": "logs", "name": "web", "unit": unit, "manager": ""}).encode() + b"\n")
        return stream, json.loads(stream.readline())["message"] or stream.readline().decode()

    def children(self):
        """Zombies count."""
        return subprocess.run(["pgrep", "-P", str(self.helper.pid)], capture_output=True).stdout.split()

    def test_reads_the_list_for_each_request(self):
        self.assertIn("--unit=web.service", self.ask("web.service")[1])
        self.allow("db.service")
        self.assertIn("does not allow", self.ask("web.service")[1])
        self.assertIn("--unit=db.service", self.ask("db.service")[1])

    def test_becomes_the_new_program_and_keeps_its_readers(self):
        old, _ = self.ask("web.service")
        self.install()
        new, arguments = self.ask("web.service")
        self.assertIn("--unit=web.service", arguments)
        self.assertEqual(os.readlink(f"/proc/{self.helper.pid}/exe"), str(self.root / "helper"))
        old.write(b"still here\n")
        self.assertEqual(old.readline(), b"still here\n")
        new.close()
        until(lambda: len(self.children()) == 1)
        old.close()
        until(lambda: not self.children())


if __name__ == "__main__":
    unittest.main()
