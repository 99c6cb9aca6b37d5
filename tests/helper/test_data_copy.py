# SPDX-License-Identifier: Apache-2.0
"""Two helpers copy a real directory over loopback. As root, the test has its own mounts."""
import ctypes
import json
import mmap
import os
import pathlib
import signal
import socket
import stat
import struct
import subprocess
import sys
import tempfile
import time
import unittest

HELPER = os.environ["BLIXARD_HELPER"]
PASSES, NAMESAKE, SENT, PARTIAL = 0, 7, 9, 10
MIB = 1 << 20
ACL = "system.posix_acl_access"


class Call:
    """One request on a socket, as systemd passes it."""

    def __init__(self, host, verb, fields):
        self.socket, theirs = socket.socketpair()
        self.socket.settimeout(120)
        with theirs:
            self.process = subprocess.Popen([*host.prefix, HELPER, "data", "--dir", host.etc],
                                            stdin=theirs, stdout=theirs)
        self.socket.sendall(json.dumps({"verb": verb, **host.claim, **fields}).encode() + b"\n")
        self.lines = self.socket.makefile()

    def line(self):
        return json.loads(self.lines.readline())

    def answer(self):
        while "progress" in (line := self.line()):
            pass
        return line

    def close(self):
        self.lines.close()
        self.socket.close()
        self.process.wait(60)


class Host:
    def __init__(self, test, etc, node):
        self.test, self.etc, self.prefix = test, etc, []
        self.dir = etc / "disk" / "db"
        self.dir.parent.mkdir(parents=True)
        (etc / "blixard.units").write_text(f"data {self.dir} copy=yes unit=db.service\n")
        self.claim = {"service": "db", "node": node, "unit": "db.service", "kind": 1,
                      "path": str(self.dir), "migration": "m1", "host": "127.0.0.1"}

    def call(self, verb, **fields):
        call = Call(self, verb, fields)
        self.test.addCleanup(call.close)
        return call

    def ask(self, verb, **fields):
        return self.call(verb, **fields).answer()

    def refusal(self, **stamp):
        return self.ask("survey", stamp={**self.claim["stamp"], **stamp})["refusal"]

    def has_users(self, lines):
        (self.etc / "passwd").write_text("root:x:0:0::/:\n" + "".join(
            f"{name}:x:{uid}:0::/:/bin/false\n" for name, uid in lines.items()))
        self.prefix = ["unshare", "--mount", "sh", "-c",
                       'mount --bind "$0" /etc/passwd && exec "$@"', self.etc / "passwd"]


def describe(root):
    """All that a copy must keep, as Python sees it."""
    found, names = {}, {}
    for path in sorted([root, *root.rglob("*")]):
        if path.parent == root and path.name.startswith(".blixard-data"):
            continue
        s, name = path.lstat(), str(path.relative_to(root))
        found[name] = (s.st_mode, s.st_uid, s.st_gid, s.st_rdev, names.setdefault(s.st_ino, name),
                       s.st_mtime_ns if path != root else 0,
                       path.read_bytes() if stat.S_ISREG(s.st_mode) else
                       os.readlink(path) if path.is_symlink() else None,
                       {key: os.getxattr(path, key, follow_symlinks=False)
                        for key in os.listxattr(path, follow_symlinks=False)})
    return found


def acl(*uids):
    entries = [(1, 6, -1), *((2, 4, uid) for uid in uids), (4, 4, -1), (16, 4, -1), (32, 0, -1)]
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)


def rewrite(path, content):
    """Changes a file so that its size and mtime do not show it."""
    before = path.stat()
    path.write_bytes(content)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def children(pid):
    return [int(word) for word in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


class Hosts(unittest.TestCase):
    def setUp(self):
        os.umask(0o022)
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.root = pathlib.Path(temporary.name).resolve()
        self.root.chmod(0o755)
        self.prepare_disk()
        self.a, self.b = Host(self, self.root / "a", "n1"), Host(self, self.root / "b", "n2")
        self.a.dir.mkdir()
        self.table = self.a.dir / "table"
        self.table.write_bytes(b"rows")
        self.a.claim["stamp"] = self.b.claim["stamp"] = self.a.ask("stamp")["stamp"]
        self.receiver = None

    def prepare_disk(self):
        """Each pass syncs the file system, which other tests may keep busy."""
        if "BLX_OWN_MOUNTS" in os.environ:
            self.mount(self.root)

    def needs_root(self):
        if "BLX_OWN_MOUNTS" not in os.environ:
            self.skipTest("mounts and other owners need root")

    def mount(self, path, size="256m", kind="tmpfs"):
        self.needs_root()
        subprocess.run(["mount", "-t", kind, "-o", f"size={size},mode=755", "disk", path], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", path], check=True)

    def listen(self, **fields):
        self.b.claim["key"] = self.a.ask("can-send")["key"]
        self.a.claim["key"] = self.b.ask("can-receive", **fields)["key"]
        self.receiver = self.b.call("receive", **fields)
        self.a.claim["address"] = self.receiver.line()["progress"]["address"]

    def send(self, **fields):
        answer = self.a.ask("send", **fields)
        self.assertEqual(answer["code"], "BLX_OK", answer)
        return answer

    def finish(self):
        answer = self.send(last=True)
        self.assertEqual(self.receiver.answer()["code"], "BLX_OK")
        return answer

    def copy(self, **fields):
        self.listen(**fields)
        self.send()
        self.finish()

    def is_copied(self):
        self.assertEqual(describe(self.b.dir), describe(self.a.dir))

    def fails(self, answer, text):
        self.assertNotEqual(answer["code"], "BLX_OK", answer)
        self.assertIn(text, answer["message"])


class Content(Hosts):
    def test_keeps_each_attribute(self):
        top = self.a.dir
        top.chmod(0o750)
        (top / "sub dir").mkdir()
        (top / "sub dir").chmod(0o2770)
        (top / "sub dir" / ".blixard-data").write_text("only the stamp at the top is special")
        (top / os.fsdecode(b"-\xff\n*")).write_text("a strange name")
        os.link(self.table, top / "sub dir" / "link")
        (top / "away").symlink_to("/etc/passwd")
        os.mkfifo(top / "fifo")
        os.setxattr(self.table, ACL, acl(12345))
        os.setxattr(top / "sub dir", "system.posix_acl_default", acl(12345))
        with (top / "sparse").open("wb") as file:
            file.seek(16 * MIB)
            file.write(b"x")
            file.truncate(32 * MIB)
        if "BLX_OWN_MOUNTS" in os.environ:
            os.chown(top, 23456, 34567)
            os.chown(top / "sparse", 23456, 34567)
            os.mknod(top / "null", stat.S_IFCHR | 0o600, os.makedev(1, 3))
            os.setxattr(self.table, "security.capability", struct.pack("<5I", 2 << 24, 1, 0, 0, 0))
        (top / "sparse").chmod(0o4711)
        self.copy()
        self.is_copied()
        self.assertLess((self.b.dir / "sparse").stat().st_blocks * 512, MIB)

    def test_takes_each_change_between_the_passes(self):
        top = self.a.dir
        for name in "gone", "moved", "mode", "linked":
            (top / name).write_text(name)
        os.link(top / "linked", top / "unlinked")
        for name in "x", "y":
            (top / name).mkdir()
            (top / name / "file").write_text(name)
            os.utime(top / name / "file", (1, 1))
        self.listen()
        self.send()
        rewrite(self.table, b"ROWS")
        (top / "gone").unlink()
        (top / "moved").rename(top / "new")
        (top / "mode").chmod(0o600)
        subprocess.run(["cp", "-p", "--remove-destination", top / "linked", top / "t"], check=True)
        for old, new in ("t", "unlinked"), ("x", "t"), ("y", "x"), ("t", "y"):
            (top / old).rename(top / new)
        self.finish()
        self.is_copied()

    def test_repairs_a_copy_that_was_damaged_on_the_target(self):
        self.listen()
        self.send()
        rewrite(self.b.dir / "table", b"junk")
        self.finish()
        self.is_copied()

    def test_maps_owners_by_name(self):
        self.needs_root()
        self.a.has_users({"db": 1001, "web": 1002})
        self.b.has_users({"db": 2002, "web": 2001})
        os.chown(self.table, 1001, 0)
        os.setxattr(self.table, ACL, acl(1001, 1002))
        self.copy()
        self.assertEqual((self.b.dir / "table").stat().st_uid, 2002)
        self.assertEqual(os.getxattr(self.b.dir / "table", ACL), acl(2001, 2002))

    def renumber(self, name, uid=899):
        self.needs_root()
        self.a.has_users({name: uid})
        self.b.has_users({name: 897})
        os.chown(self.table, uid, 0)

    def has_unit(self, name, text):
        path = self.a.etc / "systemd" / "system" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def test_maps_an_account_by_name_unless_the_unit_has_a_fixed_number(self):
        self.renumber("shop")
        self.has_unit("db.service", "[Unit]\nDescription=Not in docker yet\nAfter=docker.service\n"
                                    "[Service]\n# podman run db\nExecStart=db --user 1shop --port 899\n")
        for user in "root", "shop":
            self.a.claim["user"] = user
            self.listen()
            self.send()
            self.assertEqual((self.b.dir / "table").stat().st_uid, 897)

    def test_does_not_renumber_the_files_of_a_container(self):
        self.renumber("alice", 1000)
        script = self.has_unit("run", "#!/bin/sh\ndocker compose up\n")
        (self.a.etc / "blixard.units").write_text(f"data {self.a.dir} copy=yes\n")
        self.a.claim["unit"] = "db@1.service"
        for name, command in (("db@.service", "/usr/bin/podman run db"),
                              ("db@1.service", "setpriv \\\n  --reuid=1000 db"),
                              ("db@1.service.d/own.conf", f"\nExecStart={script}")):
            with self.subTest(name):
                path = self.has_unit(name, f"[Service]\nExecStart={command}\n")
                self.listen()
                self.fails(self.a.ask("send"), "alice is 1000 on the source and 897 here")
                path.unlink()

    def test_renumbers_another_account_only_as_a_list_says(self):
        self.renumber("unrelated")
        self.a.claim["user"] = "899"
        self.listen()
        self.fails(self.a.ask("send"), "unrelated is 899 on the source and 897 here; add owners=numbers")
        self.assertEqual(os.listdir(self.b.dir), [])
        for host, word, uid in (self.a, "numbers", 899), (self.b, "names", 897):
            units = host.etc / "blixard.units"
            before = units.read_text()
            units.write_text(f"{before}data {host.dir} copy=yes owners={word}\n")
            self.listen()
            self.send()
            self.assertEqual((self.b.dir / "table").stat().st_uid, uid)
            units.write_text(before)
        units.write_text(f"data {self.b.dir} copy=yes owners=numbers\n")
        self.copy()
        self.is_copied()

    def test_keeps_the_number_of_a_dynamic_user(self):
        self.renumber("dyn", 61234)
        self.b.has_users({})
        self.copy()
        self.is_copied()

    def test_follows_no_link_on_the_target(self):
        (self.a.dir / "sub").mkdir()
        (self.a.dir / "sub" / "file").write_text("data")
        (self.root / "outside").mkdir()
        self.b.dir.mkdir()
        (self.b.dir / "sub").symlink_to(self.root / "outside")
        self.copy(replace=True)
        self.is_copied()
        self.assertEqual(list((self.root / "outside").iterdir()), [])

    def test_leaves_an_empty_directory_empty(self):
        self.table.unlink()
        self.a.claim["stamp"] = self.b.claim["stamp"] = self.a.ask("stamp", accepted=True)["stamp"]
        self.copy()
        self.assertEqual([*self.a.dir.iterdir(), *self.b.dir.iterdir()], [])


class Confinement(Hosts):
    def setUp(self):
        if ctypes.CDLL(None).syscall(444, None, 0, 1) < 2:  # the version of Landlock
            self.skipTest("the kernel confines nothing")
        super().setUp()

    def replace_rsync(self, host):
        """Replaces rsync by a script that tells what it can open."""
        (self.root / "other").write_text("x")
        (self.root / "bin").mkdir()
        (self.root / "bin" / "rsync").write_text(f"""#!/bin/sh
            can=
            true 2>&- <table && can="$can read"
            true 2>&- >>table && can="$can write"
            true 2>&- <{self.root}/other && can="$can read-outside"
            true 2>&- >>{self.root}/other && can="$can write-outside"
            echo "[$can ]" >&2
            exit 1""")
        (self.root / "bin" / "rsync").chmod(0o755)
        self.b.dir.mkdir()
        (self.b.dir / "table").write_text("x")
        host.prefix = ["env", f"PATH={self.root}/bin"]
        self.listen(replace=True)

    def test_the_sender_only_reads_its_directory(self):
        self.replace_rsync(self.a)
        self.fails(self.a.ask("send"), "[ read ]")

    def test_the_receiver_has_only_its_directory(self):
        self.replace_rsync(self.b)
        self.fails(self.a.ask("send"), "[ read write ]")


class OnDisk(Hosts):
    def prepare_disk(self):
        if subprocess.check_output(["stat", "-fc%T", self.root]).strip() == b"tmpfs":
            self.skipTest("the temporary directory is in memory")

    def test_reads_only_what_has_changed_in_the_last_pass(self):
        (self.a.dir / "large").write_bytes(os.urandom(4 * MIB))
        (self.a.dir / "mapped").write_bytes(b"0000")
        os.setxattr(self.table, "user.colour", b"red")
        with (self.a.dir / "mapped").open("r+b") as file, mmap.mmap(file.fileno(), 0) as page:
            page[:] = b"1111"
            time.sleep(3.1)  # until the times of these files can be trusted
            self.listen()
            self.send()
            page[:] = b"2222"
        rewrite(self.table, b"ROWS")
        os.setxattr(self.table, "user.colour", b"blue")
        self.assertLess(self.finish()["read"], MIB)
        self.is_copied()


class Stamps(Hosts):
    def test_only_the_copy_that_the_record_names_passes(self):
        self.listen()
        self.send()
        self.assertEqual([self.a.refusal(), self.b.refusal()], [PASSES, PARTIAL])
        self.assertEqual(self.b.refusal(node="n2", identity="moved"), PARTIAL)
        self.finish()
        self.assertEqual([self.a.refusal(), self.b.refusal()], [SENT, SENT])
        for node, due in ("n1", [PASSES, SENT]), ("n2", [SENT, PASSES]):
            self.assertEqual([host.refusal(node=node, identity="moved") for host in (self.a, self.b)], due)

    def swap(self, host):
        """Puts a copy in place of the directory."""
        subprocess.run(["cp", "-a", host.dir.rename(host.etc / "true"), host.dir], check=True)

    def forget_identity(self, host):
        """Makes the stamp one of release 0.4."""
        file = host.dir / ".blixard-data"
        stamp = json.loads(file.read_text())
        stamp.pop("identity", None)
        file.write_text(json.dumps(stamp))

    def mark_as_moved(self):
        self.a.claim["stamp"] = {**self.a.claim["stamp"], "identity": "moved"}

    def test_a_swapped_directory_is_not_sent(self):
        self.listen()
        self.send()
        self.swap(self.a)
        self.mark_as_moved()
        self.fails(self.a.ask("send", last=True), "is a copy")
        self.assertEqual([self.a.refusal(), self.b.refusal()], [NAMESAKE, PARTIAL])

    def test_a_swapped_directory_does_not_pass_after_a_copy(self):
        self.copy()
        for host, node in (self.a, "n1"), (self.b, "n2"):
            self.swap(host)
            self.assertEqual(host.refusal(node=node, identity="moved"), NAMESAKE)

    def test_a_stamp_without_an_identity_gets_one_before_the_move(self):
        self.forget_identity(self.a)
        self.assertEqual([self.a.refusal(), self.a.refusal(identity="moved")], [PASSES, NAMESAKE])
        self.listen()
        self.send()
        self.mark_as_moved()
        self.finish()
        self.is_copied()

    def test_a_copy_that_was_received_without_an_identity_passes(self):
        self.copy()
        self.forget_identity(self.b)
        self.assertEqual(self.b.refusal(node="n2", identity="moved"), PASSES)

    def test_a_start_during_the_last_pass_keeps_its_stamp(self):
        self.listen()
        (self.a.dir / "large").write_bytes(os.urandom(MIB // 2))
        sender = self.a.call("send", last=True, bandwidth=MIB // 2)
        deadline = time.monotonic() + 60
        while not children(sender.process.pid):
            self.assertLess(time.monotonic(), deadline, "the sender has started no rsync")
            time.sleep(0.01)  # between two polls
        self.assertIn("stamp", self.a.ask("stamp"))
        self.fails(sender.answer(), "was stamped or replaced during the copy")
        self.assertEqual([self.a.refusal(), self.b.refusal()], [PASSES, PARTIAL])

    def test_a_copy_goes_on_after_the_death_of_any_process(self):
        for victim in "sender", "receiver", "sending rsync", "receiving rsync", "member":
            with self.subTest(victim):
                (self.a.dir / "large").write_bytes(os.urandom(2 * MIB))
                self.listen()
                sender = self.a.call("send", bandwidth=MIB // 4)
                while sender.line()["progress"]["copied"] < 1000:
                    pass
                pid = (sender if victim.startswith("send") else self.receiver).process.pid
                if victim == "member":
                    sender.close()
                else:
                    os.kill(children(pid)[0] if "rsync" in victim else pid, signal.SIGKILL)
                if victim not in ("sender", "member"):
                    self.fails(sender.answer(), "")
                self.receiver.close()
                self.assertEqual([self.a.refusal(), self.b.refusal()], [PASSES, PARTIAL])
        self.copy()
        self.is_copied()


class Refusals(Hosts):
    def refuses(self, text, **fields):
        self.listen(**fields)
        self.fails(self.a.ask("send"), text)
        self.assertEqual(self.a.refusal(), PASSES)

    def test_each_side_needs_copy_in_its_list(self):
        self.listen()
        self.receiver.close()
        stamp = (self.a.dir / ".blixard-data").read_bytes()
        for host, verbs in (self.a, ["can-send", "send"]), (self.b, ["can-receive", "receive"]):
            (host.etc / "blixard.units").write_text(f"data {host.dir.parent}/* unit=db*\n")
            line = f"data {host.dir} copy=yes unit=db*"
            for verb in verbs:
                self.fails(host.ask(verb, last=True, replace=True), f'add the line "{line}"')
            with (host.etc / "blixard.units").open("a") as file:
                print(line, file=file)
        self.assertEqual((self.a.dir / ".blixard-data").read_bytes(), stamp)
        self.assertFalse(self.b.dir.exists())
        self.copy()
        self.is_copied()

    def test_other_files_need_replace(self):
        self.b.dir.mkdir()
        (self.b.dir / "precious").write_text("x")
        self.fails(self.b.ask("can-receive"), "--replace")
        self.copy(replace=True)
        self.is_copied()
        self.assertEqual(self.b.ask("can-receive")["code"], "BLX_OK")
        self.fails(self.b.ask("can-receive", stamp={"id": 7}), "--replace")

    def test_files_that_come_after_the_answer_are_kept(self):
        self.listen()
        self.b.dir.mkdir()
        (self.b.dir / "precious").write_text("x")
        self.fails(self.a.ask("send"), "--replace")
        self.assertEqual(os.listdir(self.b.dir), ["precious"])

    def test_the_same_directory(self):
        self.b.dir.symlink_to(self.a.dir)
        self.refuses("the same directory on both hosts", replace=True)
        self.assertEqual(sorted(os.listdir(self.a.dir)), [".blixard-data", "table"])

    def test_a_source_that_a_start_would_refuse(self):
        self.fails(self.a.ask("can-send", stamp={**self.a.claim["stamp"], "serial": 9}), "old copy")

    def test_no_rsync(self):
        self.b.prefix = ["env", f"PATH={self.root}"]
        self.fails(self.b.ask("can-receive"), "rsync is not installed")

    def test_no_parent(self):
        self.b.dir.parent.rmdir()
        self.refuses("disk does not exist; create it")

    def test_no_space(self):
        self.mount(self.b.dir.parent, "1m")
        self.table.write_bytes(b"x" * 2 * MIB)
        self.refuses("has space for 1 MiB")

    def test_no_space_for_the_rest(self):
        self.mount(self.b.dir.parent, "1m")
        self.listen()
        self.send()
        self.table.write_bytes(b"x" * 2 * MIB)
        self.fails(self.a.ask("send", last=True), "No space left")
        self.assertEqual([self.a.refusal(), self.b.refusal()], [PASSES, PARTIAL])

    def test_a_file_system_without_acls(self):
        self.mount(self.b.dir.parent, kind="ramfs")
        os.setxattr(self.table, ACL, acl(12345))
        self.refuses("not supported")

    def test_attributes_that_the_target_may_not_set(self):
        self.needs_root()
        os.setxattr(self.table, "security.NTACL", b"x")
        self.b.prefix = ["setpriv", "--bounding-set", "-sys_admin"]
        self.refuses("CapabilityBoundingSet=CAP_SYS_ADMIN")
        self.b.prefix = []
        self.copy()
        self.is_copied()

    def test_an_unknown_owner(self):
        self.needs_root()
        self.a.has_users({"only-here": 1001})
        os.chown(self.table, 1001, 0)
        self.refuses("n2: the user only-here has files")

    def test_a_mount_inside(self):
        for host in self.b, self.a:
            (host.dir / "wal").mkdir(parents=True)
            self.mount(host.dir / "wal")
            self.refuses(f"{host.dir}/wal is a mount", replace=True)

    def test_a_port_that_cannot_be_reached(self):
        self.listen()
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            self.fails(self.a.ask("send", address=f"127.0.0.1,0,{closed.getsockname()[1]}"),
                       "a firewall must admit")
        self.assertFalse(self.b.dir.exists())

    def test_the_sender_of_another_migration(self):
        self.listen()
        self.fails(self.a.ask("send", migration="m2"), "handshake")
        self.assertFalse(self.b.dir.exists())
        self.finish()
        self.is_copied()


UNSHARE = ["unshare", "--mount", "--propagation", "private"]
if __name__ == "__main__":
    if os.geteuid() == 0 and "BLX_OWN_MOUNTS" not in os.environ and \
            subprocess.run([*UNSHARE, "true"], check=False).returncode == 0:
        os.execvpe(UNSHARE[0], [*UNSHARE, sys.executable, "-B", *sys.argv],
                   {**os.environ, "BLX_OWN_MOUNTS": "1"})
    unittest.main()
