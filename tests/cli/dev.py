#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""dev.py BLIXARD: the development member of "node run --dev", and the commands that reach it."""
import json
import os
import shlex
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

BLIXARD = os.path.abspath(sys.argv.pop(1))
WAIT_S = 60


class Dev(unittest.TestCase):
    def setUp(self):
        work = tempfile.TemporaryDirectory(prefix="blx-dev-")
        self.addCleanup(work.cleanup)
        self.tmp = Path(work.name)
        self.home = self.tmp / f"blixard-dev-{os.geteuid()}"
        # What a host with a member of its own may have. None of it may be read or created.
        own = self.tmp / "own"
        self.env = {**os.environ, "TMPDIR": work.name, "BLIXARD_SOCKET": f"{own}.sock", "BLIXARD_SERVICES": "yes",
                    "BLIXARD_DATA_DIR": str(own), "BLIXARD_CONFIG": f"{own}.conf", "BLIXARD_RUN_DIR": f"{own}.run"}

    def run_with(self, *words, code=0, stdin=""):
        done = subprocess.run([BLIXARD, *words], env=self.env, input=stdin, capture_output=True, text=True,
                              timeout=WAIT_S, check=False)
        self.assertEqual(done.returncode, code, f"{words}: {done.stderr}")
        return done.stdout if code == 0 else done.stderr

    def ask(self, *words, **how):
        return self.run_with("--dev", "--timeout", "30s", *words, **how)

    def start(self):
        """Returns the process, and the commands that it suggests."""
        member = subprocess.Popen([BLIXARD, "node", "run", "--dev"], env=self.env, stderr=subprocess.PIPE, text=True,
                                  preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL))
        for step in (member.stderr.close, member.wait, member.kill):
            self.addCleanup(step)
        lines = []
        for line in member.stderr:
            lines.append(line)
            if f"unix:{self.home}/socket" in line:
                return member, [shlex.split(line)[1:] for line in lines if line.startswith(f"  {BLIXARD} ")]
        return self.fail(f"the member has ended: {lines}")

    def test_the_suggested_commands_work_and_only_with_the_option(self):
        _, (put, get, shell) = self.start()
        self.run_with(*put, "--timeout", "30s")
        self.assertEqual(self.run_with(*get), "world")
        self.assertEqual(self.run_with(*shell, stdin="kv get /hello\nkv get /hello --wait-ready\n"), "world\nworld")
        self.assertIn("own.sock", self.run_with("kv", "get", "/hello", code=1))
        (member,) = json.loads(self.ask("cluster", "status", "-o", "json"))["members"]
        self.assertRegex(member["address"], r"^127\.0\.0\.1:\d+$")
        self.assertEqual(json.loads(self.ask("node", "ls", "-o", "json")), {})
        self.assertEqual(list(self.tmp.iterdir()), [self.home])

    def test_a_signal_leaves_nothing_behind(self):
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            member, _ = self.start()
            member.send_signal(number)
            self.assertEqual(member.wait(WAIT_S), 0)
            self.assertEqual(list(self.tmp.iterdir()), [])
        self.assertIn("node run --dev", self.ask("kv", "get", "/a", code=1))

    def test_a_second_member_starts_only_after_the_first_and_is_empty(self):
        member, _ = self.start()
        self.ask("kv", "put", "/a", "1")
        self.assertIn("a development member runs", self.run_with("node", "run", "--dev", code=5))
        self.assertEqual(self.ask("kv", "get", "/a"), "1")
        member.kill()
        member.wait()
        self.start()
        self.ask("kv", "get", "/a", "--consistent", code=4)

    def test_options_that_contradict_it_are_refused(self):
        path = str(self.tmp / "x")
        for option in (["--services"], ["--insecure-transport"], ["--listen", "127.0.0.1:1"],
                       *([f"--{name}", path] for name in ("config", "data-dir", "socket", "run-dir", "unit-dir",
                                                          "tls-dir", "agentd", "vm-socket", "http-key"))):
            self.assertIn(f"--dev excludes {option[0]},", self.run_with("node", "run", "--dev", *option, code=2))
        self.assertIn("--log-level", self.run_with("node", "run", "--dev", "--log-level", "loud", code=2))
        self.assertIn("require --http", self.run_with("node", "run", "--dev", "--http-tokens", path, code=2))
        for option in ("--socket", "--credentials"):
            self.assertIn(f"--dev and {option}", self.ask("kv", "get", "/a", option, path, code=2))
        self.assertIn("does not apply", self.run_with("--dev", "node", "key", code=2))
        self.env["TMPDIR"] += "/" + "x" * 200
        self.assertIn("TMPDIR is too long", self.run_with("node", "run", "--dev", code=2))
        self.assertEqual(list(self.tmp.iterdir()), [])

    def test_a_directory_that_is_not_private_is_left_alone(self):
        other = self.tmp / "other"
        other.mkdir(0o700)
        (other / "data").write_text("kept")
        self.home.symlink_to(other)
        for _ in ("a link", "open to others"):
            self.assertIn("not a private directory", self.run_with("node", "run", "--dev", code=7))
            self.assertIn("not a private directory", self.ask("kv", "get", "/a", code=7))
            self.assertEqual((self.home / "data").read_text(), "kept")
            if self.home.is_symlink():
                self.home.unlink()
                other.rename(self.home)
                self.home.chmod(0o755)


unittest.main()
