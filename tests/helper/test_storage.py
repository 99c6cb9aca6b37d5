# SPDX-License-Identifier: Apache-2.0
"""Whether blixard-helper lets a guest boot on the volumes that this host has."""
import os
import shutil
import subprocess
import unittest

import mock_runners
from bench import LOCAL, SHARED, Bench, until
from mock_runners import Machine, Share, Volume

FIRST = {"may_create": True}


class Storage(Bench):
    def use(self, **fields):
        self.link("current", mock_runners.write(self.root / "store", Machine("web", "qemu", **fields)))

    def recorded(self, disks=LOCAL):
        """What the cluster would send to a second host after a start on n1."""
        return {"node": "n1", "ids": self.ask("inspect", disks=disks, survey=True)["ids"], "may_create": True}

    def refusal(self, disks, storage, **fields):
        return self.ask("inspect", disks=disks, storage=storage, **fields)["refusal"]

    def make_younger(self, path, other):
        until(lambda: os.utime(path) or path.stat().st_ctime_ns > other.stat().st_ctime_ns)


class Identity(Storage):
    def setUp(self):
        super().setUp()
        self.image = self.vm / "var.img"

    def replace(self, data):
        self.image.rename(self.vm / "original")
        self.image.write_bytes(data)

    def test_a_shared_disk_must_be_the_same_file_on_another_host(self):
        history = self.recorded()
        self.image.write_bytes(b"newer" * 1024)
        self.assertEqual(self.refusal(SHARED, history), "")
        self.assertEqual(self.refusal([{"path": str(self.image), "shared": True}], history), "")

        self.replace(b"newer" * 1024)

        self.assertIn("another file than on n1", self.refusal(SHARED, history))
        self.assertEqual(self.refusal(SHARED, history | {"is_last": True}), "")  # a restore

    def test_a_replica_with_the_same_inode_must_not_be_older(self):
        history = self.recorded()
        history["ids"][0] += "0"  # a later time of change
        self.assertIn("outdated", self.refusal(SHARED, history))

    def test_a_copy_that_a_move_has_left_behind_is_outdated(self):
        left = self.vm / "left"
        left.mkdir()
        (left / "var.img").write_bytes(b"old" * 4096)
        self.make_younger(self.image, left / "var.img")
        history = self.recorded() | {"is_home": True}
        self.link("var.img", left / "var.img")

        self.assertIn("outdated", self.refusal(LOCAL, history))
        self.assertIn("outdated", self.refusal(SHARED, history | {"is_last": True}))  # below a mount point
        self.assertEqual(self.refusal(LOCAL, history | {"is_copied": True}), "")
        self.assertEqual(self.refusal(LOCAL, history | {"is_home": False}), "")  # the target of a mirror

    def test_a_change_of_its_mode_does_not_make_it_new(self):
        left = self.vm / "left.img"
        left.write_bytes(b"old" * 4096)
        self.make_younger(self.image, left)
        history = self.recorded() | {"is_home": True}
        left.rename(self.image)
        self.image.chmod(0o600)

        self.assertIn("outdated", self.refusal(LOCAL, history))
        self.assertEqual(self.refusal(LOCAL, history | {"is_last": True}), "")  # a restore

        self.image.write_bytes(b"new" * 4096)

        self.assertEqual(self.refusal(LOCAL, history), "")

    def test_a_share_needs_new_content_to_be_a_copy(self):
        self.use(shares=[Share("data", "9p")])
        disks, share, left = [{"path": "data"}], self.vm / "data", self.vm / "left"
        (left / "dir").mkdir(parents=True)
        (left / "dir/file").write_text("old")
        share.mkdir()
        self.make_younger(share, left / "dir/file")
        history = self.recorded(disks) | {"is_home": True}
        left.rename(share)
        subprocess.run(["chown", "-R", str(os.geteuid()), share], check=True)

        self.assertIn("outdated", self.refusal(disks, history))

        (share / "dir/file").write_text("new")

        self.assertEqual(self.refusal(disks, history), "")

    def test_the_source_of_a_copy_is_outdated_whatever_its_times_and_without_a_record(self):
        history, removed = self.recorded() | {"is_home": True}, FIRST | {"is_home": True}
        source = self.begin("disk-read", disks=LOCAL)
        source.answer()
        self.assertEqual(self.refusal(LOCAL, removed), "")
        source.socket.sendall(bytes([1]) + bytes(8))  # asks for the sums
        source.answer()
        self.image.touch()

        for storage in history, removed:
            self.assertIn("a move has left it behind", self.refusal(LOCAL, storage))
        self.ask("disk-read", "BLX_ECONFLICT", disks=LOCAL, storage=history)
        self.assertTrue(self.ask("inspect")["stale"])
        self.assertEqual(self.refusal(LOCAL, history | {"is_last": True}), "")  # the copy has failed
        self.replace(b"back" * 1024)
        self.assertEqual(self.refusal(LOCAL, history), "")
        (self.vm / "original").rename(self.image)
        self.ask("prepare", disks=LOCAL)
        self.assertEqual(self.refusal(LOCAL, removed), "")

    def test_it_is_outdated_also_before_the_new_home_has_recorded_its_own(self):
        history = self.recorded() | {"is_home": True, "is_last": True, "copied_to": "n2"}

        self.assertIn("outdated there; it was moved to n2", self.refusal(LOCAL, history))
        self.assertEqual(self.refusal(SHARED, history), "")
        self.assertEqual(self.refusal(LOCAL, history | {"copied_to": "n1", "is_copied": True}), "")

    def test_an_operator_may_copy_a_local_disk_but_a_blank_one_is_no_copy(self):
        history = self.recorded() | {"is_home": True}
        self.replace(b"")
        os.truncate(self.image, 1 << 20)
        self.assertIn("is empty there", self.refusal(LOCAL, history))

        shutil.copy2(self.vm / "original", self.image)

        self.assertEqual(self.refusal(LOCAL, history), "")

    def test_what_a_failed_mirror_has_written_is_no_copy(self):
        history = self.recorded() | {"is_home": True}
        self.replace(b"half" * 4096)
        self.image.chmod(0o1600)

        self.assertIn("left from a failed migration", self.refusal(LOCAL, history))
        self.assertEqual(self.refusal(LOCAL, history | {"is_copied": True}), "")
        self.assertEqual(self.refusal(LOCAL, history | {"is_last": True}), "")  # --accept-disks

    def test_a_share_is_not_the_empty_directory_that_each_host_has(self):
        share = self.root / "data"
        self.use(shares=[Share(str(share), "virtiofs")])
        disks = [{"path": str(share), "shared": True}]
        share.mkdir()
        history = self.recorded(disks)
        self.assertEqual(self.refusal(disks, history), "")
        share.rename(self.root / "mounted")
        share.mkdir()

        self.assertIn("another file", self.refusal(disks, history))
        self.assertIn("is empty there", self.refusal(disks, history | {"is_last": True}))

    def test_a_damaged_record_is_none(self):
        key = self.recorded()["ids"][0].split(":")[0]
        self.assertEqual(self.refusal(SHARED, {"node": "n1", "ids": [5, "", key, f"{key}:", f"{key}:f:1"]}), "")


class Creation(Storage):
    def test_a_volume_is_created_only_if_it_has_never_existed(self):
        history = self.recorded()
        (self.vm / "var.img").unlink()

        self.assertEqual(self.ask("inspect", disks=LOCAL, storage=FIRST)["to_create"], ["var.img"])
        self.ask("prepare", disks=LOCAL, storage=FIRST)
        for storage in history, {}:
            self.assertEqual(self.ask("inspect", disks=LOCAL, storage=storage)["missing"], "var.img")
            self.ask("prepare", "BLX_ENOENT", disks=LOCAL, storage=storage)
        self.assertEqual(self.ask("inspect", disks=LOCAL, storage=history, survey=True)["ids"], history["ids"])

    def test_a_volume_that_the_runner_does_not_create_must_exist(self):
        self.use(volumes=[Volume("a.img"), Volume("b.img", auto_create=False)])
        disks = [{"path": "a.img"}, {"path": "b.img"}]
        self.assertEqual(self.ask("inspect", disks=disks, storage=FIRST)["missing"], "b.img")


class Restart(Storage):
    """What the unit checks when systemd restarts it."""

    def objection(self, variable="BLIXARD_EPOCH"):
        done = subprocess.run([os.path.abspath(os.environ["BLIXARD_HELPER"]), "check"], cwd=self.vm, check=False,
                              env=os.environ | {variable: "1"}, capture_output=True, text=True)
        self.assertEqual(done.returncode, done.stderr != "")
        return done.stderr

    def test_a_volume_is_created_only_once(self):
        image = self.vm / "var.img"
        image.unlink()
        self.ask("prepare", disks=LOCAL, storage=FIRST)
        self.assertEqual(self.objection(), "")
        image.touch()
        self.recorded()
        self.assertEqual(self.objection(), "")

        image.unlink()

        self.assertIn("var.img: No such file", self.objection())
        self.assertEqual(self.objection("NOT_OF_A_CLUSTER"), "")
        self.ask("inspect", scratch=["var.img"], survey=True)
        self.assertEqual(self.objection(), "")

    def test_only_a_start_by_the_cluster_accepts_another_file(self):
        self.ask("prepare", disks=LOCAL)
        (self.vm / "var.img").rename(self.vm / "original")
        (self.vm / "var.img").touch()
        for verb in "inspect", "prepare":
            self.ask(verb, disks=LOCAL, survey=True)
            self.assertIn("has been replaced", self.objection())
        self.ask("prepare", disks=LOCAL)
        self.assertEqual(self.objection(), "")

    def test_a_new_runner_brings_no_other_volume(self):
        self.ask("prepare", disks=LOCAL)
        self.use(volumes=[Volume("renamed.img")])
        self.assertIn("renamed.img", self.objection())


class Ties(Storage):
    def check_stays(self, why, path):
        self.assertIn(why, self.ask("inspect")["tie"])
        self.assertEqual(self.refusal([], {"node": "n1", "is_last": True}), "")
        self.assertIn("on n1", self.refusal([], {"node": "n1", "may_create": True}))
        self.assertNotEqual(self.refusal([], {}), "")
        for fields in {"scratch": [path]}, {"disks": [{"path": path}]}:
            answer = self.ask("inspect", storage={"node": "n1"}, **fields)
            self.assertEqual((answer["tie"], answer["refusal"]), ("", ""))

    def test_an_undeclared_disk_stays_where_it_was_used(self):
        self.check_stays("disk var.img is not declared", "var.img")
        self.assertIn("lacks the disk", self.refusal([], FIRST))

    def test_an_undeclared_share_stays_where_it_was_first_used(self):
        self.use(shares=[Share("data", "9p")])
        (self.vm / "data").mkdir()
        self.check_stays("share data is not declared", "data")
        self.assertEqual(self.refusal([], FIRST), "")

    def test_a_runner_that_is_not_understood_stays_where_it_first_ran(self):
        self.use(extra_args=["-hda", "/srv/a.img"])
        self.check_stays("-hda", ".")
        self.assertEqual(self.refusal([], FIRST), "")
        self.ask("inspect", disks=[{"path": "/srv/a.img", "shared": True}])
        self.ask("prepare", "BLX_EPERM", disks=[{"path": "/srv/a.img"}])
        found = self.ask("inspect", disks=[{"path": "/srv/a.img"}])
        self.assertIn("has no disk /srv/a.img", found["refusal"])
        self.assertEqual((found["missing"], found["sizes"]), ("", ""))


unittest.main()
