#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""helper_socket.py PATH COMMAND...: runs the command for each connection, as Accept=yes does.

If the file PATH.limit exists, the next connection removes it, passes only that many bytes to the
command, and then makes the file PATH.stalled.
"""
import os
import pathlib
import signal
import socket
import subprocess
import sys
import threading

path, command = sys.argv[1], sys.argv[2:]
limit = pathlib.Path(path + ".limit")


def stall(connection, left):
    child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=connection, bufsize=0)
    while piece := connection.recv(min(left, 4096) or 4096):
        if left > 0:
            child.stdin.write(piece)
            left -= len(piece)
        if left == 0:
            pathlib.Path(path + ".stalled").touch()
    child.stdin.close()


signal.signal(signal.SIGCHLD, signal.SIG_IGN)
listener = socket.socket(socket.AF_UNIX)
listener.bind(path + ".new")
listener.listen()
os.rename(path + ".new", path)
while True:
    accepted = listener.accept()[0]
    if limit.exists():
        count = int(limit.read_text())
        limit.unlink()
        threading.Thread(target=stall, args=(accepted, count)).start()
    else:
        subprocess.Popen(command, stdin=accepted, stdout=accepted)
        accepted.close()
