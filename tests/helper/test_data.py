# SPDX-License-Identifier: Apache-2.0
"""The mode "data" on real directories. As root, the test has a mount namespace of its own."""
import fcntl
import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

LOCAL, SHARED, DRBD = 1, 2, 3
PASSES, MISSING, UNMOUNTED, EMPTY, UNSTAMPED, DAMAGED, FOREIGN, NAMESAKE, OLD, SENT = range(10)
NOBODY = 65534
HELPER = os.environ["BLIXARD_HELPER"]


class Data(unittest.TestCase):
    def setUp(self):
        os.umask(0o022)
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.etc = pathlib.Path(temporary.name).resolve()
        self.etc.chmod(0o755)
        self.disk = self.etc / "disk"
        self.dir = self.disk / "db"
        self.file = self.dir / ".blixard-data"
        self.fill()
        (self.etc / "blixard.units").write_text(f"data {self.disk}/* unit=db.service\n")
        self.claim = {"service": "db", "node": "n1", "unit": "db.service", "kind": LOCAL,
                      "path": str(self.dir)}

    def fill(self):
        self.dir.mkdir(parents=True)
        (self.dir / "table").write_text("rows")

    def ask(self, verb, **fields):
        request = json.dumps({"verb": verb, **self.claim, **fields})
        done = subprocess.run([HELPER, "data", "--dir", self.etc, "--request", request],
                              capture_output=True, timeout=60, check=False)
        return json.loads(done.stdout)

    def stamp(self, verb="stamp", **fields):
        answer = self.ask(verb, **fields)
        self.assertIn("stamp", answer)
        self.claim["stamp"] = answer["stamp"]
        return answer["stamp"]

    def refuses(self, refusal, text="", **fields):
        answer = self.ask("stamp", **fields)
        self.assertEqual(answer.get("refusal"), refusal, answer)
        self.assertIn(text, answer["why"])
        self.assertNotIn("stamp", answer)

    def fails(self, text, verb="stamp", **fields):
        answer = self.ask(verb, **fields)
        self.assertNotEqual(answer["code"], "BLX_OK", answer)
        self.assertIn(text, answer["message"])

    def needs_root(self):
        if "BLX_OWN_MOUNTS" not in os.environ:
            self.skipTest("mounts and other owners need root")

    def mount(self, size="1m"):
        self.needs_root()
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size},mode=755", "disk", self.disk],
                       check=True)
        self.addCleanup(subprocess.run, ["umount", "-q", self.disk], check=False)
        self.fill()

    def test_each_stamp_has_the_next_serial_and_a_survey_writes_nothing(self):
        self.assertEqual(self.ask("survey")["refusal"], PASSES)
        self.assertEqual(os.listdir(self.dir), ["table"])
        first = self.stamp()
        self.assertEqual(self.stamp("close")["serial"], 2)
        self.assertEqual(json.loads(self.file.read_text()), {
            "id": first["id"], "serial": 2, "service": "db", "node": "n1", "state": "current",
            "identity": first["identity"]})
        self.assertEqual(sorted(os.listdir(self.dir)), [".blixard-data", "table"])

    def test_an_inspection_has_the_stamp_the_size_and_the_last_change(self):
        (self.dir / "sub").mkdir()
        (self.dir / "sub" / "log").write_text("later rows")
        os.link(self.dir / "sub" / "log", self.dir / "link")
        for name, seconds in ("table", 5), ("sub", 6), ("link", 7):
            os.utime(self.dir / name, (9, seconds))
        self.assertNotIn("stamp", self.ask("inspect"))
        stamp = self.stamp()
        found = self.ask("inspect")
        self.assertEqual([found[key] for key in ("content", "files", "bytes", "changed_ms", "complete")],
                         ["files", 3, 14, 7000, True])
        self.assertEqual(found["stamp"], {
            "state": "current", "id": stamp["id"], "serial": 1, "service": "db", "node": "n1",
            "written_ms": self.file.stat().st_mtime_ns // 10**6})
        self.assertNotIn("bytes", self.ask("inspect", kind=SHARED, has_run=True))
        self.assertEqual(self.ask("inspect", path=str(self.disk / "other"))["content"], "missing")
        self.fails("add the line", "inspect", path=str(self.etc))

    def test_an_inspection_finds_the_locks_of_nfs_3(self):
        for options, lasts in (("vers=3,local_lock=none", True), ("vers=3,local_lock=all", False),
                               ("vers=4.2,local_lock=none", False)):
            (self.etc / "mtab").write_text(f"n3:/ {self.disk} nfs rw,{options} 0 0\nroot / ext4 rw 0 0\n")
            self.assertEqual(self.ask("inspect", kind=SHARED).get("lasting_locks", False), lasts)

    def test_the_host_keeps_the_last_stamp_where_any_user_can_read_it(self):
        os.umask(0o077)
        self.stamp(epoch=7, cluster="ab")
        stamp = self.stamp(epoch=9, cluster="ab", accepted=True)
        (kept,) = (self.etc / "stamps").iterdir()
        self.assertEqual(json.loads(kept.read_text()), {
            "service": "db", "cluster": "ab", "path": str(self.dir), "id": stamp["id"], "epoch": 9})
        self.assertEqual([path.stat().st_mode & 0o777 for path in (kept.parent, kept)],
                         [0o755, 0o644])
        kept.unlink()
        kept.mkdir()
        self.stamp(epoch=10)  # a start does not depend on it

    def test_refuses_a_copy_an_old_stamp_and_what_is_left_of_a_wipe(self):
        self.stamp()
        old = self.file.read_text()
        self.stamp()
        self.dir.rename(self.disk / "real")
        self.refuses(MISSING, "blixard svc data db --accept n1")
        subprocess.run(["cp", "-a", self.disk / "real", self.dir], check=True)
        self.refuses(NAMESAKE)
        self.file.write_text(old)
        self.refuses(OLD, "serial 1, not 2")
        self.assertEqual(self.file.read_text(), old)
        self.file.write_text(old.replace("current", "sent"))
        self.refuses(SENT)
        self.file.write_text(old)
        (self.dir / "table").unlink()
        (self.dir / "lost+found").mkdir()
        self.refuses(EMPTY)

    def test_leaves_a_new_directory_missing_or_empty_for_its_program(self):
        shutil.rmtree(self.dir)
        self.stamp()
        self.assertFalse(self.dir.exists())
        self.fill()
        former = self.stamp("close")
        (self.dir / "table").unlink()
        self.assertNotEqual(self.stamp(accepted=True)["id"], former["id"])
        self.assertEqual(os.listdir(self.dir), [])

    def test_follows_nothing_that_is_planted_in_the_directory(self):
        victim = self.etc / "victim"
        self.stamp()
        self.file.rename(victim)
        before = victim.read_text()
        for plant in lambda path: path.symlink_to(victim), os.mkfifo, pathlib.Path.touch:
            self.file.unlink(missing_ok=True)
            plant(self.file)
            plant(self.dir / ".blixard-data.new")
            self.refuses(DAMAGED)
            self.stamp(accepted=True)
            self.assertEqual(victim.read_text(), before)

    def test_follows_only_the_links_of_root_in_the_path(self):
        self.dir.rename(self.etc / "real")
        self.dir.symlink_to("./../real/")
        self.stamp()
        self.assertTrue((self.etc / "real/.blixard-data").exists())
        self.dir.unlink()
        self.dir.symlink_to(self.dir)
        self.fails("symbolic links")
        self.needs_root()
        os.lchown(self.dir, NOBODY, -1)
        self.fails("does not belong to root")

    def test_follows_no_link_of_root_that_a_user_or_a_copy_may_have_put_there(self):
        self.dir.rename(self.etc / "real")
        self.dir.symlink_to(self.etc / "real")
        (self.disk / ".blixard-data").touch()
        self.fails("does not belong to root")
        (self.disk / ".blixard-data").unlink()
        self.disk.chmod(0o775)
        self.fails("does not belong to root")
        self.disk.chmod(0o755)
        self.needs_root()
        os.chown(self.disk, NOBODY, -1)
        self.fails("does not belong to root")
        self.assertEqual(os.listdir(self.etc / "real"), ["table"])

    def test_obeys_the_list(self):
        self.fails(f'add the line "data {self.etc}"', path=str(self.etc))
        self.fails("does not allow", path=f"{self.disk}/..")
        self.fails("does not allow", path=f"{self.dir}/below")
        self.fails("does not allow", unit="web.service")
        self.fails("drbd=r0", kind=DRBD, drbd="r0")
        (self.etc / "blixard.units").unlink()
        self.fails(f'is missing; it needs the line "data {self.dir}"', "survey")

    def test_names_what_is_wrong_with_a_request(self):
        self.fails("upgrade it", "later")
        self.fails("kind", kind=9)
        for fields in {"service": ""}, {"unit": "../db.service"}, {"stamp": {"id": -1}}, {"stamp": 3}:
            self.fails("read request", **fields)
        self.fails("Not a directory", path=str(self.file_in_disk()))

    def file_in_disk(self):
        (self.disk / "file").touch()
        return self.disk / "file"

    def test_leaves_the_gate_a_request_that_refuses_the_former_stamp(self):
        self.stamp()
        old = self.file.read_text()
        self.stamp(accepted=True)
        request = json.loads((self.etc / "db.service").read_text())
        self.assertEqual(self.ask(**request)["refusal"], PASSES)
        self.file.write_text(old)
        self.assertEqual(self.ask(**request)["refusal"], FOREIGN)

    def test_writes_nothing_for_a_member_that_has_gone(self):
        self.ask("survey")
        with next(self.etc.glob("*.lock")).open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)  # as a helper that hangs
            ours, theirs = socket.socketpair()
            with ours, theirs:
                helper = subprocess.Popen([HELPER, "data", "--dir", self.etc],
                                          stdin=theirs, stdout=theirs)
                ours.sendall(json.dumps({"verb": "stamp", **self.claim}).encode() + b"\n")
            self.assertEqual(helper.wait(60), 0)
        self.assertFalse(self.file.exists())

    def test_a_mount_of_the_host_must_be_up_even_for_an_accepted_directory(self):
        (self.etc / "fstab").write_text(f"/dev/sdb {self.disk}/ ext4 defaults 0 0\n")
        self.refuses(UNMOUNTED, "mount it", accepted=True)
        self.assertFalse(self.ask("survey")["noauto"])
        (self.etc / "fstab").write_text(f"/dev/sdb {self.disk} ext4 noauto 0 0\n"
                                        f"/dev/sdc {self.dir}2 ext4 defaults 0 0\n")
        self.assertTrue(self.ask("survey")["noauto"])
        self.mount()
        self.stamp(kind=SHARED)

    def test_a_mount_unit_counts_like_a_line_of_the_fstab(self):
        name = str(self.disk)[1:].replace("-", r"\x2d").replace("/", "-")
        (self.etc / "systemd/system").mkdir(parents=True)
        (self.etc / f"systemd/system/{name}.mount").touch()
        self.refuses(UNMOUNTED)

    def test_shared_data_is_not_on_the_root_file_system(self):
        (self.etc / "blixard.units").write_text("data /blixard-absent\n")
        self.refuses(UNMOUNTED, "is not mounted", kind=SHARED, path="/blixard-absent")

    def test_nobody_is_told_to_mount_drbd_by_hand(self):
        (self.etc / "blixard.units").write_text("data /blixard-absent drbd=r0\n")
        self.refuses(UNMOUNTED, "/etc/fstab there", kind=DRBD, drbd="r0", path="/blixard-absent")

    def test_writes_as_the_owner_of_the_directory(self):
        self.needs_root()
        for path in self.disk, self.dir:
            os.chown(path, NOBODY, NOBODY)
            path.chmod(0o700)
        # Without these two, root has no more rights than on a server with root_squash.
        request = json.dumps({"verb": "stamp", **self.claim})
        subprocess.run(["setpriv", "--bounding-set=-dac_override,-dac_read_search", HELPER, "data",
                        "--dir", self.etc, "--request", request], check=True, capture_output=True)
        self.assertEqual((self.file.stat().st_uid, self.file.stat().st_gid), (NOBODY, NOBODY))

    def test_the_gate_checks_the_mount_of_a_unit_that_runs_without_a_stamp(self):
        (self.etc / "fstab").write_text(f"/dev/sdb {self.disk} ext4 defaults 0 0\n")
        self.mount()
        subprocess.run(["mount", "-o", "remount,ro", self.disk], check=True)
        self.fails("Read-only file system", verb="close")
        request = (self.etc / "db.service").read_text()
        self.assertEqual(self.ask(**json.loads(request))["refusal"], PASSES)
        subprocess.run(["umount", self.disk], check=True)
        self.assertEqual(self.ask(**json.loads(request))["refusal"], UNMOUNTED)

    def test_stamps_a_full_disk_but_not_one_that_is_read_only(self):
        self.mount("16k")
        self.stamp(node="a-long-name")
        with self.assertRaises(OSError):
            (self.dir / "log").write_bytes(bytes(1 << 20))
        self.stamp()
        self.assertEqual(json.loads(self.file.read_text())["serial"], 2)
        subprocess.run(["mount", "-o", "remount,ro", self.disk], check=True)
        self.fails("Read-only file system; mount it for writing")
        self.assertEqual(self.ask("survey")["refusal"], PASSES)


UNSHARE = ["unshare", "--mount", "--propagation", "private"]
if os.geteuid() == 0 and "BLX_OWN_MOUNTS" not in os.environ and \
        subprocess.run([*UNSHARE, "true"], check=False).returncode == 0:
    os.execvpe(UNSHARE[0], [*UNSHARE, sys.executable, "-B", *sys.argv],
               {**os.environ, "BLX_OWN_MOUNTS": "1"})
unittest.main()
