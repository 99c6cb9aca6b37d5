#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The streams and signals of "blixard exec". The arguments are that command up to its "--"."""
import fcntl
import os
import pty
import select
import signal
import socket
import struct
import subprocess
import sys
import termios
import unittest

EXEC = sys.argv[1:]
WAIT_S = 60


def start(script, *options, **streams):
    streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE} | streams
    return subprocess.Popen([*EXEC, *options, "--", "sh", "-c", script], **streams)


class Pipes(unittest.TestCase):
    def test_pass_all_bytes_and_the_end_of_the_input(self):
        data = os.urandom(3_000_000)
        with start("cat; echo done >/dev/stderr; exit 42") as command:
            self.assertEqual(command.communicate(data, WAIT_S), (data, b"done\n"))
        self.assertEqual(command.returncode, 42)

    def test_an_error_of_the_input_is_not_its_end(self):
        ours, theirs = socket.socketpair()
        theirs.sendall(b"unread")  # so the close resets the connection
        ours.sendall(b"part\n")
        with theirs, start("cat && echo committed", stdin=theirs) as command:
            self.assertEqual(command.stdout.readline(), b"part\n")
            ours.close()
            output, errors = command.communicate(timeout=WAIT_S)
        self.assertEqual((command.returncode, output), (1, b""))
        self.assertIn(b"read the input of the command: Connection reset", errors)

    def test_have_no_input_under_nohup(self):
        with open("/dev/null", "wb") as none, start("wc -c", stdin=none) as command:
            self.assertEqual(command.communicate(timeout=WAIT_S), (b"0\n", b""))
        self.assertEqual(command.returncode, 0)

    def test_a_full_disk_ends_the_command(self):
        with open("/dev/full", "wb") as full, start("yes", stdout=full) as command:
            self.assertIn(b"write the output of the command: No space", command.communicate(timeout=WAIT_S)[1])
        self.assertEqual(command.returncode, 1)

    def test_a_signal_passes_input_that_nobody_reads(self):
        with open("/dev/zero", "rb") as zeros, \
                start("trap 'exit 9' TERM; echo up; sleep 600 & wait", stdin=zeros) as command:
            self.assertEqual(command.stdout.readline(), b"up\n")
            command.terminate()
            self.assertEqual(command.wait(WAIT_S), 9)

    def test_a_second_signal_kills_a_command_whose_output_nobody_reads(self):
        with start("trap '' TERM QUIT; yes") as command:
            command.stdout.read(1)
            command.send_signal(signal.SIGQUIT)
            command.terminate()
            self.assertIn(command.wait(WAIT_S), (128 + signal.SIGTERM, 128 + signal.SIGQUIT))

    def test_end_with_their_reader(self):
        with start("yes") as command:
            command.stdout.read(1)
            command.stdout.close()
            self.assertEqual((command.wait(WAIT_S), command.stderr.read()), (128 + signal.SIGPIPE, b""))

    def test_can_have_a_terminal(self):
        with start("test -t 0 && wc -c", "-t") as command:
            self.assertTrue(command.communicate(b"abc", WAIT_S)[0].endswith(b"3\r\n"))


class Terminal(unittest.TestCase):
    def resize(self, rows, columns):
        fcntl.ioctl(self.master, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))

    def see(self, text):
        seen = b""
        while text not in seen:
            self.assertTrue(select.select([self.master], [], [], WAIT_S)[0], f"no {text} in {seen}")
            seen += os.read(self.master, 4096)

    def test_has_the_size_and_the_keys_of_ours(self):
        self.master, own = pty.openpty()
        before = termios.tcgetattr(own)
        self.resize(24, 100)
        script = "trap 'stty size' WINCH; echo $TERM $(stty size); while :; do sleep 600 & wait; done"
        with start(script, stdin=own, stdout=own, env=os.environ | {"TERM": "vt220"}) as command:
            self.see(b"vt220 24 100\r\n")
            self.resize(50, 132)
            command.send_signal(signal.SIGWINCH)
            self.see(b"50 132\r\n")
            os.write(self.master, b"\x03")
            self.assertEqual(command.wait(WAIT_S), 128 + signal.SIGINT)
        self.assertEqual(termios.tcgetattr(own), before)


if __name__ == "__main__":
    for number in signal.SIGINT, signal.SIGQUIT:  # a shell ignores them in the background
        signal.signal(number, signal.SIG_DFL)
    unittest.main(argv=sys.argv[:1])
