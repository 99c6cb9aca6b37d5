# SPDX-License-Identifier: Apache-2.0
"""The copy of a share from one blixard-helper to another."""
import io
import os
import subprocess
import tarfile
import unittest

import mock_runners
from bench import Bench
from mock_runners import Machine, Share

DATA = [{"path": "data"}]
GET, PUT, COMMIT = (bytes([command]) + bytes(8) for command in (2, 3, 4))


class Shares(Bench):
    def setUp(self):
        super().setUp()
        shares = [Share("data/", "9p"), Share("fixed", "9p", "a", read_only=True), Share(str(self.root), "9p", "b")]
        self.link("current", mock_runners.write(self.root / "store", Machine("web", "qemu", shares=shares)))
        self.data = self.vm / "data"
        self.data.mkdir()

    def read(self):
        source = self.begin("disk-read", disks=DATA)
        size = source.answer()["size"]
        source.socket.sendall(GET)
        source.answer()
        with source.socket.makefile("rb") as stream:
            return stream.read(size)

    def write(self, archive, **fields):
        target = self.begin("disk-write", disks=DATA, size=len(archive), **fields)
        self.assertEqual(target.answer()["code"], "BLX_OK")
        target.socket.sendall(PUT + archive + COMMIT)
        answer = target.answer()
        target.close()
        return answer["code"]

    def listing(self):
        return sorted(subprocess.check_output(["find", self.data, "-printf", r"%P %y %m %n %l %T@\n"]).splitlines())

    def test_keeps_modes_links_times_and_holes(self):
        (self.data / "dir").mkdir()
        (self.data / "dir/file").write_text("text")
        (self.data / "dir").chmod(0o750)
        os.link(self.data / "dir/file", self.data / "hard")
        (self.data / "soft").symlink_to("/nowhere")
        with open(self.data / "sparse", "wb") as file:
            file.truncate(1 << 30)
        before, archive = self.listing(), self.read()
        self.data.rename(self.root / "source")
        self.data.mkdir()

        self.assertEqual(self.write(archive), "BLX_OK")

        self.assertEqual(self.listing(), before)
        self.assertEqual(((self.data / "hard").read_text(), (self.data / "sparse").stat().st_size), ("text", 1 << 30))
        self.assertEqual([path.name for path in self.vm.glob("data*")], ["data"])

    def test_replaces_files_only_if_that_is_asked_for(self):
        (self.data / "kept").touch()
        archive = self.read()
        (self.data / "later").touch()

        self.ask("disk-write", "BLX_EEXIST", disks=DATA, size=len(archive))
        self.assertEqual(self.write(b"no archive" * 100, replace=True), "BLX_EFAILED")
        self.assertEqual(sorted(os.listdir(self.data)), ["kept", "later"])
        self.assertEqual(self.write(archive, replace=True), "BLX_OK")
        self.assertEqual(os.listdir(self.data), ["kept"])

    def test_writes_nothing_outside_the_share(self):
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode="w") as tar:
            link = tarfile.TarInfo("up")
            link.type, link.linkname = tarfile.SYMTYPE, ".."
            for member in link, tarfile.TarInfo("up/out"), tarfile.TarInfo("../out"):
                tar.addfile(member)

        self.assertEqual(self.write(archive.getvalue()), "BLX_EFAILED")

        self.assertFalse((self.vm / "out").exists())
        for path in "fixed", str(self.root):
            self.ask("disk-write", "BLX_EPERM", disks=[{"path": path}], size=1, replace=True)
        self.ask("disk-read", "BLX_EPERM", disks=[{"path": str(self.root)}])


unittest.main()
