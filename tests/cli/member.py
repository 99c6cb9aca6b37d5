# SPDX-License-Identifier: Apache-2.0
"""A cluster of one member, and a terminal, for tests of the command. argv[1] is the command."""
import fcntl
import json
import os
import pathlib
import pty
import select
import signal
import struct
import subprocess
import sys
import tempfile
import termios
import time
import unittest

BLIXARD = os.path.abspath(sys.argv.pop(1))
PATIENCE = 60


class Terminal:
    """A program at a terminal of its own."""

    def __init__(self, argv, env):
        self.seen = b""
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            try:
                fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("HHHH", 50, 200, 0, 0))
                os.chdir(env["HOME"])
                os.execvpe(argv[0], argv, env)
            finally:
                os._exit(127)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.pid:
            os.kill(self.pid, signal.SIGKILL)
            os.waitpid(self.pid, 0)
        os.close(self.fd)

    def read(self):
        if not select.select([self.fd], [], [], PATIENCE)[0]:
            raise TimeoutError(self.seen)
        try:
            more = os.read(self.fd, 65536)
        except OSError:
            more = b""
        self.seen += more
        return more

    def type(self, keys):
        os.write(self.fd, keys.encode())

    def until(self, text):
        """Returns the output before the text, and drops both."""
        while text.encode() not in self.seen:
            if not self.read():
                raise EOFError(self.seen)
        before, _, self.seen = self.seen.partition(text.encode())
        return before.decode(errors="replace")

    def end(self):
        """Returns the exit code and the rest of the output."""
        while self.read():
            pass
        status, self.pid = os.waitpid(self.pid, 0)[1], 0
        return os.waitstatus_to_exitcode(status), self.seen.decode(errors="replace")


class WithMember(unittest.TestCase):
    """The tests of a class share the member."""

    election_timeout_ms = 200

    @classmethod
    def setUpClass(cls):
        scratch = tempfile.TemporaryDirectory(prefix="blx-cli-")
        cls.addClassCleanup(scratch.cleanup)
        cls.dir = pathlib.Path(scratch.name)
        cls.env = {k: v for k, v in os.environ.items()
                   if not k.startswith(("BLIXARD_", "XDG_", "LC_", "NO_COLOR"))}
        cls.env.update(BLIXARD_SOCKET=f"{cls.dir}/sock", HOME=str(cls.dir), TMPDIR=str(cls.dir),
                       TERM="xterm", LANG="C.UTF-8",
                       PATH=f"{os.path.dirname(BLIXARD)}:{os.environ['PATH']}")
        port = subprocess.check_output([pathlib.Path(__file__).parent / "../support/port.py"])
        data = ["--data-dir", cls.dir / "data"]
        cls.blixard("cluster", "init", *data, f"first=127.0.0.1:{int(port)}")
        timeout = ["--election-timeout-ms", str(cls.election_timeout_ms)]
        cls.member = subprocess.Popen([BLIXARD, "node", "run", *data, *timeout],
                                      env=cls.env, stderr=subprocess.DEVNULL)
        cls.addClassCleanup(cls.member.wait)
        cls.addClassCleanup(cls.member.terminate)
        cls.blixard("cluster", "wait", "--timeout", "1m")

    @classmethod
    def blixard(cls, *words, code=0, stdin=""):
        done = subprocess.run([BLIXARD, *words], env=cls.env, capture_output=True, timeout=120,
                              input=stdin.encode() if isinstance(stdin, str) else stdin)
        done.out = done.stdout.decode(errors="replace")
        done.err = done.stderr.decode(errors="replace")
        assert code in (None, done.returncode), (words, done.returncode, done.out, done.err)
        return done

    def json(self, *words, **more):
        return json.loads(self.blixard("-o", "json", *words, **more).out)

    def freeze(self):
        """The member accepts connections, and answers nothing, until the test ends."""
        self.member.send_signal(signal.SIGSTOP)
        self.addCleanup(self.member.send_signal, signal.SIGCONT)
        while pathlib.Path(f"/proc/{self.member.pid}/stat").read_text().split()[2] != "T":
            time.sleep(0.01)
