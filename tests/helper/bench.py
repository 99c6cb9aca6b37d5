# SPDX-License-Identifier: Apache-2.0
"""What the tests of blixard-helper share: a VM with a runner of microvm.nix, and connections."""
import json
import os
import pathlib
import socket
import subprocess
import tempfile
import time
import unittest

# As microvm.nix writes it. The guest's host name is not the name of the VM.
RUN = """#!/nix/store/x-bash/bin/bash
set -eou pipefail
# The guest's volumes
if [ ! -e 'var.img' ]; then touch 'var.img'; fi
runtime_args=$(/nix/store/x-blixard-incoming)

exec -a "microvm@guest" /nix/store/x-qemu/bin/qemu-system-x86_64 -name guest -m 768M '-smp' '2' \
-append 'console=ttyS0 -m 1' -drive 'id=store,format=raw,read-only=on,file=/nix/store/x-disk,if=none' \
-qmp unix:guest.sock,server,nowait -device virtio-balloon,id=balloon0 \
-drive 'id=vda,format=raw,file=var.img,if=none,read-only=off' ${runtime_args:-}
"""
RUNNER = {"bin/microvm-run": RUN, "bin/microvm-shutdown": "", "bin/microvm-balloon": "",
          "bin/blixard-incoming": "", "share/microvm/hypervisor": "qemu\n"}
SHARED = [{"path": "var.img", "shared": True}]
LOCAL = [{"path": "var.img", "shared": False}]


def until(fact):
    deadline = time.monotonic() + 60
    while not fact():
        assert time.monotonic() < deadline, "a fact did not come true"
        time.sleep(0.005)  # between two looks


class Connection:
    def __init__(self, root, line):
        self.socket, theirs = socket.socketpair()
        with theirs:
            self.helper = subprocess.Popen([os.environ["BLIXARD_HELPER"], "vm", "--dir", root],
                                           stdin=theirs, stdout=theirs)
        self.socket.settimeout(60)
        self.socket.sendall(line)
        self.progress = []

    def answer(self):
        with self.socket.makefile("rb", buffering=0) as lines:
            while "progress" in (line := json.loads(lines.readline())):
                self.progress.append(line["progress"])
        assert len(line["message"]) <= 200
        return line

    def close(self):
        self.socket.close()
        assert self.helper.wait(60) == 0


class Bench(unittest.TestCase):
    def setUp(self):
        os.umask(0o022)
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.root = pathlib.Path(temporary.name).resolve()
        self.vm = self.root / "web"
        self.vm.mkdir()
        (self.vm / "var.img").write_bytes(b"data" * 1024)
        self.link("current", self.runner("x-microvm-qemu-guest"))

    def runner(self, name, changes=None):
        """A change to None leaves the file out."""
        for file, text in {**RUNNER, **(changes or {})}.items():
            if text is not None:
                path = self.root / name / file
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text)
                path.chmod(0o755)
        return self.root / name

    def link(self, name, target):
        (self.vm / name).unlink(missing_ok=True)
        (self.vm / name).symlink_to(target)

    def send(self, line):
        connection = Connection(self.root, line)
        self.addCleanup(connection.close)
        return connection

    def begin(self, verb, **fields):
        return self.send(json.dumps({"verb": verb, "name": "web", **fields}).encode() + b"\n")

    def ask(self, verb, code="BLX_OK", **fields):
        answer = self.begin(verb, **fields).answer()
        self.assertEqual(answer["code"], code, (fields, answer))
        return answer
