#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""By hand: shows why the runner of "vm create" gives an emulated guest 8 KiB more memory.

Uses QEMU alone. A guest counts in 32 pages while it is migrated. Afterwards both processes are
paused, and must have the same pages. With QEMU 7.2 they differ if the memory is a multiple of
256 KiB."""

import json
import os
import socket
import subprocess
import tempfile
import time

START, PAGES, PAGE = 0x200000, 32, 4096
GUEST = f"""
.long 0x1BADB002, 0, -0x1BADB002  # the header of multiboot
.globl _start
_start: mov ${START}, %eax
1:      incl (%eax)
        add ${PAGE}, %eax
        cmp ${START + PAGES * PAGE}, %eax
        jb 1b
        jmp _start
"""


class Qemu:
    def __init__(self, memory, *arguments):
        ours, theirs = socket.socketpair()
        self.process = subprocess.Popen(
            ["qemu-system-x86_64", "-M", "microvm", "-accel", "tcg", "-nodefaults", "-display", "none",
             "-m", memory, "-kernel", "guest", "-chardev", f"socket,id=qmp,fd={theirs.fileno()}",
             "-mon", "qmp,mode=control", *arguments], pass_fds=[theirs.fileno()])
        theirs.close()
        self.qmp = ours.makefile("rw")
        self.qmp.readline()
        self.call("qmp_capabilities")

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.process.kill()
        self.process.wait()

    def call(self, command, **arguments):
        print(json.dumps({"execute": command, "arguments": arguments}), file=self.qmp, flush=True)
        while "event" in (answer := json.loads(self.qmp.readline())):
            pass
        return answer["return"]

    def status(self):
        return self.call("query-status")["status"]

    def pages(self):
        self.call("pmemsave", val=START, size=PAGES * PAGE, filename="pages")
        with open("pages", "rb") as file:
            return [file.read(PAGE) for _ in range(PAGES)]


def lost_pages(memory):
    with Qemu(memory) as source, Qemu(memory, "-S", "-incoming", "unix:migration") as target:
        while not any(source.pages()[0]):
            time.sleep(0.1)  # until the guest counts
        # So slow that the pages are sent several times, and then fast enough to end.
        source.call("migrate-set-parameters", **{"max-bandwidth": 1000000, "downtime-limit": 50})
        source.call("migrate", uri="unix:migration")
        began = time.monotonic()
        while source.status() != "postmigrate" or target.status() == "inmigrate":
            time.sleep(0.1)  # between two looks
            if time.monotonic() - began > 3:
                source.call("migrate-set-parameters", **{"downtime-limit": 2000})
        return sum(a != b for a, b in zip(source.pages(), target.pages()))


with tempfile.TemporaryDirectory() as directory:
    os.chdir(directory)
    subprocess.run(["as", "--32", "-o", "guest.o"], input=GUEST, text=True, check=True)
    subprocess.run(["ld", "-m", "elf_i386", "-N", "-Ttext=0x100000", "--no-warn-rwx-segments",
                    "-o", "guest", "guest.o"], check=True)
    for size in ["32768K", "32776K"] * 4:
        print(f"-m {size}: {lost_pages(size)} of {PAGES} pages differ", flush=True)
