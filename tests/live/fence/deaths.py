#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Waits for processes to die, and prints when the first and the last did, by CLOCK_MONOTONIC in ns.

usage: deaths.py PID...   prints "watching" first
"""
import contextlib
import ctypes
import os
import resource
import select
import sys
import time


def pidfd_open(pid):
    """Not every build of Python has os.pidfd_open()."""
    fd = ctypes.CDLL(None, use_errno=True).pidfd_open(pid, 0)
    if fd < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return fd


def main():
    # A busy machine must not delay the measurement.
    with contextlib.suppress(PermissionError):
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    poll = select.epoll()
    pids = sys.argv[1:]
    deaths = []
    for pid in pids:
        poll.register(pidfd_open(int(pid)), select.EPOLLIN)
    print("watching", flush=True)
    while len(deaths) < len(pids):
        for fd, _ in poll.poll():
            deaths.append(time.monotonic_ns())
            os.close(fd)
    print(deaths[0], deaths[-1])


if __name__ == "__main__":
    main()
