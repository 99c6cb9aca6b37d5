# SPDX-License-Identifier: Apache-2.0
"""The verbs of blixard-helper that need no QEMU, and requests of a hostile member."""
import os
import random
import socket
import stat
import unittest

from bench import LOCAL, RUN, SHARED, Bench


class Inspect(Bench):
    def test_reads_the_contract_and_the_command_line(self):
        self.link("current", str(self.runner("full", {
            "share/microvm/tap-interfaces": "vm-a\nvm-b\n", "share/microvm/vsock-cid": "7\n",
            "share/microvm/macvtap-interfaces": "mv-a 02:00:00:00:00:01 eth0 bridge\n"})) + "/")

        answer = self.ask("inspect", disks=LOCAL)

        self.assertEqual(answer.pop("key"), self.ask("inspect")["key"])
        self.assertEqual(len(answer.pop("ids")), 1)
        self.assertIn("lacks_kvm", answer.pop("engine"))  # test_engine.py
        self.assertEqual(answer, {
            "last_run_ms": 0, "stale": False,
            "code": "BLX_OK", "message": "", "hash": "full", "booted": "", "hypervisor": "qemu",
            "shutdown": True, "balloon": True, "console": False, "taps": ["vm-a", "vm-b"],
            "macvtaps": ["mv-a"], "virtiofs": [], "vsock_cid": 7, "cold": "", "missing": "",
            "sizes": "1000,", "cpu": 2000, "memory": 768, "runner_disks": ["var.img"],
            "undeclared": "", "runner_shares": [], "unknown": "", "macs": [], "addresses": False,
            "reads_record": False, "tie": "", "refusal": "", "to_create": []})
        self.assertEqual((self.vm / "blixard-key").stat().st_mode & 0o777, 0o600)

    def test_finds_its_drive_among_the_disks_of_other_machines(self):
        other = self.vm.parent / "other"
        other.mkdir()
        (other / "own.img").write_bytes(b"x")
        (other / "link.img").symlink_to(self.vm / "var.img")
        others = ["../other/own.img", "../other/missing.img", 7]

        self.assertNotIn("taken", self.ask("inspect", disks=LOCAL, others=others))
        self.assertEqual(self.ask("inspect", disks=LOCAL, others=[*others, "../other/link.img"])["taken"], 4)

    @unittest.skipUnless(os.geteuid() == 0, "a device node needs root")
    def test_knows_a_device_by_its_number(self):
        nodes = {"own": 0, "alias": 0, "next": 1}
        for name, minor in nodes.items():  # a major number for local use, which has no driver
            os.mknod(self.vm / name, stat.S_IFBLK | 0o600, os.makedev(60, minor))
        self.link("current", self.runner("device", {"bin/microvm-run": RUN.replace("var.img", "own")}))

        self.assertEqual(self.ask("inspect", others=["next", "var.img", "alias"])["taken"], 3)

    def test_says_why_a_machine_moves_cold(self):
        for i, (why, changes) in enumerate({
                "not QEMU": {"share/microvm/hypervisor": "firecracker\n"},
                "no QMP": {"bin/microvm-run": RUN.replace("-qmp", "-x")},
                "virtiofs": {"share/microvm/virtiofs/store/source": "/nix/store\n"},
                "9p": {"bin/microvm-run": RUN.replace("virtio-balloon", "virtio-9p-pci")},
                "PCI": {"share/microvm/pci-devices": "0000:01:00.0\n"},
                "call": {"bin/microvm-run": RUN.replace("x-blixard-incoming", "x-other")},
                "blixard-incoming": {"bin/blixard-incoming": None}}.items()):
            self.link("current", self.runner(f"r{i}", changes))
            self.assertIn(why, self.ask("inspect", disks=SHARED)["cold"])

    def test_an_undeclared_drive_makes_it_cold(self):
        self.assertIn("var.img is not declared", self.ask("inspect")["cold"])

    def test_names_the_first_undeclared_drive_whatever_else_makes_it_cold(self):
        self.link("current", self.runner("two", {
            "bin/blixard-incoming": None, "bin/microvm-run": RUN.rstrip() + " -drive file=b\n"}))
        for disks, undeclared in [([], "var.img"), (SHARED, "b"),
                                  ([{"path": f"{self.vm}/var.img"}, {"path": "b"}], "")]:
            self.assertEqual(self.ask("inspect", disks=disks)["undeclared"], undeclared)

    def test_an_older_runner_names_qemu_only_in_its_script(self):
        self.link("current", self.runner("old", {"share/microvm/hypervisor": None}))
        self.assertEqual(self.ask("inspect")["hypervisor"], "qemu")

    def test_names_the_first_missing_disk(self):
        self.assertEqual(self.ask("inspect", disks=LOCAL + [{"path": "b"}])["missing"], "b")

    def test_without_a_runner_there_is_only_nothing_to_shut_down(self):
        (self.vm / "current").unlink()
        self.ask("inspect", "BLX_ENOENT")
        self.ask("inspect", "BLX_ENOENT", name="other")
        self.ask("shutdown")
        self.ask("shutdown", name="other")


class Prepare(Bench):
    def test_stores_the_addresses(self):
        self.ask("prepare", vsock_cid=9, networks=[
            {"address": "fd00::5/64", "vlan": 7}, {"mac": "02:00:00:00:00:0a"}])
        self.assertEqual((self.vm / "blixard-addresses").read_text().split(), [
            "vsock_cid=9", "address0=fd00::5/64", "mac0=", "vlan0=7",
            "address1=", "mac1=02:00:00:00:00:0a", "vlan1=0"])

    def test_refuses_what_could_reach_a_command_line(self):
        for network in [{"address": "10.0.0.1/24 init=/bin/sh"}, {"address": "10.0.0.1/\n8"},
                        {"address": "10.0.0.1/33"}, {"address": "10.0.0.1/"}, {"address": 5},
                        {"mac": "02:00:00:00:00:01,x=y"}, {"mac": "02:00"}, {"vlan": 4095},
                        {"vlan": -1}, {"tap": "eth0"}, "text"]:
            self.ask("prepare", "BLX_EINVAL", networks=[network])
        self.ask("prepare", "BLX_EINVAL", networks=[{}] * 17)
        self.assertFalse((self.vm / "blixard-addresses").exists())

    def test_makes_a_missing_image_only_for_a_mirror(self):
        disks = [{"path": "new.img"}]
        self.ask("prepare", "BLX_ENOENT", disks=disks)
        self.ask("prepare", "BLX_ENOENT", disks=[{"path": "new.img", "shared": True}], mirror=True)
        self.ask("prepare", "BLX_EPERM", disks=disks, mirror=True, sizes="2000,")  # no drive of the runner
        self.link("current", self.runner("r", {"bin/microvm-run": RUN.replace(
            "-drive ", "-drive id=new,format=raw,file=new.img,if=none -drive ", 1)}))
        for sizes in ["", "1000", "1000,1000,", "-1,", "f" * 16 + ","]:
            self.ask("prepare", "BLX_EINVAL", disks=disks, mirror=True, sizes=sizes)

        self.ask("prepare", disks=disks, mirror=True, sizes="2000,")

        self.assertEqual([path.stat().st_size for path in self.vm.glob("new*")], [0x2000])

    def test_never_changes_an_image(self):
        self.ask("prepare", "BLX_ECONFLICT", disks=LOCAL, mirror=True, sizes="200,", replace=True)
        self.ask("prepare", disks=LOCAL, mirror=True, sizes="1000,", replace=True)
        self.assertEqual((self.vm / "var.img").read_bytes(), b"data" * 1024)

    def test_reaches_only_its_own_disks(self):
        for path in ["../x", "a/../../x", f"{self.root}/x", f"{self.vm}x/y", f"{self.vm}/../x", "",
                     "current/bin/tap-up", "./current/bin/tap-up", "booted", "flake", "blixard-key"]:
            self.ask("prepare", "BLX_EPERM", disks=[{"path": path}], mirror=True, sizes="1,")
        self.ask("prepare", disks=[{"path": f"{self.vm}/var.img"}])
        self.ask("prepare", "BLX_ENOENT", disks=[{"path": "/nix/store/x-disk"}])


class Links(Bench):
    def setUp(self):
        super().setUp()
        self.other = self.root / "other"
        self.other.mkdir()
        (self.other / "var.img").write_bytes(b"secret")
        (self.vm / "share").mkdir()
        self.link("share/dir", "../../other")
        self.link("share/file", "../../other/var.img")

    def test_lead_to_no_disk_of_another_machine(self):
        for path in "share/dir/var.img", f"{self.vm}/share/dir/var.img", "share/file":
            self.ask("disk-read", "BLX_EPERM", disks=[{"path": path}])
            self.ask("disk-write", "BLX_EPERM", disks=[{"path": path}], size=6)
            self.assertEqual(self.ask("inspect", disks=[{"path": path}])["sizes"], "")
        for path in "share/dir/var.img", "share/dir/new.img":
            fields = {"disks": [{"path": path}], "replace": True}
            self.ask("disk-write", "BLX_EPERM", size=6, **fields)
            self.ask("prepare", "BLX_EPERM", mirror=True, sizes="6,", **fields)
        self.assertEqual(os.listdir(self.other), ["var.img"])

    def test_a_link_that_appears_during_a_copy_is_not_followed(self):
        self.link("current", self.runner("r", {"bin/microvm-run": RUN.replace("=var.img", "=share/new.img")}))
        copy = self.begin("disk-write", disks=[{"path": "share/new.img"}], size=0)
        self.assertEqual(copy.answer()["code"], "BLX_OK")
        (self.vm / "share").rename(self.vm / "moved")
        self.link("share", self.other)

        copy.socket.sendall(b"\4" + bytes(8))  # commit

        self.assertEqual(copy.answer()["code"], "BLX_OK")
        self.assertTrue((self.vm / "moved/new.img").exists())

    def test_only_a_writable_raw_drive_is_written(self):
        base = self.other / "var.img"
        for drive, path in [(f"format=raw,read-only=on,file={base}", str(base)),
                            ("format=qcow2,file=b.img", "b.img"), ("file=b.img", "b.img"),
                            ("format=raw,file=b.img", "bios-microvm.bin")]:
            run = RUN.replace("-qmp", f"-drive {drive} -qmp")
            self.link("current", self.runner("r", {"bin/microvm-run": run}))
            self.ask("disk-write", "BLX_EPERM", disks=[{"path": path}], size=6, replace=True)
            self.ask("prepare", "BLX_EPERM", disks=[{"path": path}], mirror=True, sizes="6,",
                     replace=True)
        self.ask("disk-write", disks=[{"path": f"{self.vm}/b.img"}], size=6)

    def test_a_qcow2_image_is_never_taken_for_a_raw_one(self):
        (self.vm / "var.img").write_bytes(b"QFI\xfb" + bytes(4092))
        for verb in "prepare", "disk-read":
            self.assertIn("a qcow2 image", self.ask(verb, "BLX_ECONFLICT", disks=LOCAL)["message"])

        run = RUN.replace("raw,file=var.img", "qcow2,file=var.img")
        self.link("current", self.runner("r", {"bin/microvm-run": run}))

        self.ask("prepare", disks=LOCAL)
        self.ask("disk-read", "BLX_ECONFLICT", disks=LOCAL)

    def test_only_a_drive_of_the_runner_may_be_a_link_or_a_device(self):
        self.link("var.img", self.other / "var.img")
        self.assertEqual(self.ask("disk-read", disks=LOCAL)["size"], 6)
        os.mkfifo(self.vm / "share/node")
        self.ask("disk-read", "BLX_EPERM", disks=[{"path": "share/node"}])


class OtherHypervisor(Bench):
    def test_has_only_its_own_scripts(self):
        self.link("current", self.runner("other", {
            "share/microvm/hypervisor": "other\n",
            "bin/microvm-balloon": '#!/bin/sh\necho noise; [ "$1" = 64 ]\n'}))
        self.assertTrue(self.ask("wake")["unconfirmed"])
        self.ask("shutdown")
        self.ask("await", "BLX_ENOSYS")
        self.assertEqual(self.ask("balloon", size=64)["size"], 64)
        self.ask("balloon", "BLX_EFAILED", size=65)


class Console(Bench):
    def test_relays_for_one_client(self):
        self.ask("console", "BLX_ENOSYS")
        with socket.socket(socket.AF_UNIX) as server:
            server.bind(str(self.vm / "console.sock"))
            server.listen()
            first = self.send(b'{"verb": "console", "name": "web"}\ntyped early')
            self.assertEqual(first.answer()["code"], "BLX_OK")
            self.ask("console", "BLX_EINUSE")
            with server.accept()[0] as guest:
                self.assertEqual(guest.recv(11, socket.MSG_WAITALL), b"typed early")
                guest.sendall(b"\xff")
            self.assertEqual([first.socket.recv(1), first.socket.recv(1)], [b"\xff", b""])
        self.ask("console", "BLX_ECONNECT")


class Hostile(Bench):
    def test_bad_lines_are_answered(self):
        for line, code in [(b"\n", "BLX_EPROTO"), (b"[]\n", "BLX_EPROTO"),
                           (b'{"name": "a", "name": "b"}\n', "BLX_EPROTO"),
                           (b'{"name": "web\\u0000"}\n', "BLX_EPROTO"),
                           (b"[" * 16000 + b"\n", "BLX_EPROTO"), (b" " * 16384, "BLX_ETOOBIG"),
                           (b"{}\n", "BLX_ENOSYS"), (b'{"verb": "rm"}\n', "BLX_ENOSYS")]:
            self.assertEqual(self.send(line).answer()["code"], code, line[:40])

    def test_bad_names_are_refused(self):
        for name in ["", ".", "..", "../web", "web/", "-x", "a" * 64, "w\u00e9b", 7, None]:
            self.ask("inspect", "BLX_EINVAL", name=name)

    def test_random_fields_end_no_helper(self):
        seed = int(os.environ.get("BLX_SEED", random.getrandbits(32)))
        print("BLX_SEED", seed)
        rng = random.Random(seed)
        values = [None, True, -1, 0, 2**63 - 1, 1.5, "", "%n%s", "\u00e9" * 300, "/", "1,", [], {},
                  "127.0.0.1,1,1", [[]], [{"path": "\u00e9" * 100}], [{"path": 1}], LOCAL * 17,
                  [{"address": "1" * 200}], LOCAL]
        fields = "disks networks vsock_cid mirror sizes epoch key address bandwidth size".split()
        for _ in range(100):
            request = {field: rng.choice(values) for field in rng.sample(fields, 2)}
            verb = rng.choice(["inspect", "prepare", "shutdown", "send", "await", "balloon"])
            self.assertRegex(self.begin(verb, **request).answer()["code"], "^BLX_[A-Z]+$")


unittest.main()
