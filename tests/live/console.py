#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""console.py SOCKET COMMAND...: plays the serial port of a guest, and the user of "vm console"."""
import fcntl
import os
import select
import signal
import socket
import subprocess
import sys
import termios

WAIT_S = 20
COMMAND = sys.argv[2:]
listener = socket.socket(socket.AF_UNIX)
os.chdir(os.path.dirname(sys.argv[1]))
listener.bind(os.path.basename(sys.argv[1]))
listener.listen()
listener.settimeout(WAIT_S)
keyboard, terminal = os.openpty()
cooked = termios.tcgetattr(terminal)


def expect(fd, wanted):
    """Returns what it has read up to the end of wanted."""
    got = b""
    while not got.endswith(wanted):
        assert select.select([fd], [], [], WAIT_S)[0], f"no {wanted} in {got}"
        byte = os.read(fd, 1)
        assert byte, f"no {wanted} in {got}, which has ended"
        got += byte
    return got


def attach():
    child = subprocess.Popen(COMMAND, stdin=terminal, stdout=terminal, stderr=terminal)
    port = listener.accept()[0]
    expect(keyboard, b"Ctrl-] leaves.\r\n")
    return child, port


def has_left(child, port):
    assert child.wait(WAIT_S) == 0
    assert termios.tcgetattr(terminal) == cooked, "the terminal was not restored"
    assert port is None or select.select([port], [], [], WAIT_S)[0] and not port.recv(1)


print("-- all keys but one reach the guest, and all bytes the terminal")
command, guest = attach()
keys = bytes(key for key in range(256) if key != 0x1d)
os.write(keyboard, keys)
assert expect(guest.fileno(), b"\xff") == keys
guest.sendall(bytes(range(256)))
assert expect(keyboard, b"\xff") == bytes(range(256))
os.write(keyboard, b"x\x1dy")
assert expect(guest.fileno(), b"x") == b"x"
has_left(command, guest)

print("-- a signal and the end of the guest restore the terminal, too")
command, guest = attach()
command.send_signal(signal.SIGTERM)
has_left(command, guest)
command, guest = attach()
guest.close()
has_left(command, None)
expect(keyboard, b"has stopped or moved")

print("-- a console waits for the former helper, which may be slow to end")
with open("blixard-console", "rb") as lock:
    fcntl.flock(lock, fcntl.LOCK_EX)
    command = subprocess.Popen(COMMAND, stdin=terminal, stdout=terminal, stderr=terminal)
    assert not select.select([listener], [], [], 0.5)[0], "two helpers have the console"
guest = listener.accept()[0]
expect(keyboard, b"Ctrl-] leaves.\r\n")
os.write(keyboard, b"\x1d")
has_left(command, guest)

print("-- a killed command does not keep the console; pipes have no escape key")
command, guest = attach()
command.kill()
command.wait()
command = subprocess.Popen(COMMAND, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
guest = listener.accept()[0]
command.stdin.write(b"a\x1db\n")
command.stdin.flush()
assert expect(guest.fileno(), b"\n") == b"a\x1db\n"
guest.sendall(b"answer\n")
expect(command.stdout.fileno(), b"answer\n")
command.stdin.close()
assert command.wait(WAIT_S) == 0

print("-- an error of the input is not its end")
command = subprocess.run(COMMAND, stdin=os.open(".", os.O_RDONLY), capture_output=True, timeout=WAIT_S, check=False)
assert command.returncode == 1 and b"Is a directory" in command.stderr, command
