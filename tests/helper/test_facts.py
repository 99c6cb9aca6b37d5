# SPDX-License-Identifier: Apache-2.0
"""What blixard-helper reads from the runners of each hypervisor, and when it says that it cannot."""
import itertools
import json
import unittest

import mock_runners
from bench import RUN, Bench
from mock_runners import LINUX, PROTOCOLS, Machine, Share, Volume

MACS = ["02:00:00:00:00:01", "02:00:00:00:00:02"]


class Facts(Bench):
    versions = itertools.count()

    def inspect(self, hypervisor, **fields):
        machine = Machine("web", hypervisor, **fields)
        self.link("current", mock_runners.write(self.root / "store", machine, f"v{next(self.versions)}"))
        return self.ask("inspect")

    def inspect_files(self, changes):
        self.link("current", self.runner(f"r{next(self.versions)}", changes))
        return self.ask("inspect")

    def test_each_hypervisor_tells_the_same_with_and_without_the_file(self):
        volumes = [Volume("var.img"), Volume("/srv/base.img", read_only=True), Volume("/srv/it's a.img")]
        for hypervisor, facts in itertools.product(LINUX, [False, True]):
            shares = [Share(f"/srv/{proto}", proto, proto) for proto in PROTOCOLS[hypervisor]]
            stores = [Share("/nix/store", proto, f"store-{proto}") for proto in PROTOCOLS[hypervisor]]
            with self.subTest(hypervisor, facts=facts):
                answer = self.inspect(hypervisor, volumes=volumes, shares=stores + shares, macs=MACS, vcpu=3,
                                      memory=640, facts=facts)

                self.assertEqual([answer[key] for key in ("hypervisor", "cpu", "memory", "macs", "unknown")],
                                 [hypervisor, 3000, 640, MACS, ""])
                self.assertEqual(answer["runner_disks"], ["var.img", "/srv/it's a.img"])
                self.assertEqual(answer["runner_shares"], [share.source for share in shares])

    def test_a_read_only_share_is_no_state(self):
        for proto, facts in itertools.product(["9p", "virtiofs"], [False, True]):
            shares = [Share("/a", proto, "a", read_only=True), Share("/b", proto, "b"),
                      Share("/nix/store2", proto, "c"), Share("/b", proto, "d", read_only=True)]
            self.assertEqual(self.inspect("qemu", shares=shares, facts=facts)["runner_shares"], ["/b", "/nix/store2"])

    def test_an_argument_that_may_attach_storage_is_named(self):
        for hypervisor, *args in [
                ("qemu", "-hda", "x"), ("qemu", "-blockdev", "x"), ("qemu", "-tpmdev", "x"),
                ("qemu", "-device", "vhost-user-blk-pci,chardev=x"), ("qemu", "-drive", "file=nbd:x:1"),
                ("qemu", "-drive", "file=a,,b"), ("qemu", "-drive", "file=$HOME/a"),
                ("qemu", "-device", "vhost-user-fs-pci,chardev=x"),
                ("qemu", "-object", "memory-backend-file,mem-path=x"), ("cloud-hypervisor", "--pmem", "file=x"),
                ("cloud-hypervisor", "--disk", "vhost_user=on,socket=x"), ("firecracker", "--metadata", "x"),
                ("crosvm", "--pmem", "x"), ("crosvm", "--vhost-user", "block,socket=x"), ("crosvm", "x"),
                ("kvmtool", "--flash", "x"), ("stratovirt", "-x"), ("alioth", "--vfio-cdev", "x"), ("vfkit",)]:
            with self.subTest(hypervisor, args=args):
                self.assertNotEqual(self.inspect(hypervisor, extra_args=args)["unknown"], "")
        self.assertIn("-hda", self.inspect("qemu", extra_args=["-hda", "x"])["unknown"])

    def test_other_spellings_of_a_disk_are_read(self):
        for hypervisor, *args in [("cloud-hypervisor", "--disk=path=x"), ("crosvm", "--block", "path=x"),
                                  ("crosvm", "--rwdisk", "x"), ("qemu", "--drive", "readonly=on,file=x,readonly=off")]:
            answer = self.inspect(hypervisor, extra_args=args)
            self.assertEqual((answer["runner_disks"], answer["unknown"]), (["x"], ""), args)

    def test_a_script_that_hides_its_arguments_is_not_understood(self):
        for run in ["exec /bin/wrapper\n", "qemu-system-x86_64 -m 1\n", 'exec qemu -m 1 "$@"\n', "cd /srv\n" + RUN,
                    "if true; then\n exec qemu -drive file=a\nfi\n" + RUN, RUN.replace("blixard-incoming", "more")]:
            self.assertNotEqual(self.inspect_files({"bin/microvm-run": run})["unknown"], "", run)
        self.assertIn("devices", self.inspect_files({"share/microvm/pci-devices": "0000:01:00.0\n"})["unknown"])

    def test_a_macvtap_hides_nothing(self):
        run = ("exec 3<>/dev/tap$(< /sys/class/net/a/ifindex)\n"
               "exec lkvm run -m 64 -n mode=tap,tapif=/dev/tap$(< /sys/class/net/a/ifindex),guest_mac=02:00 -d a\n")
        answer = self.inspect_files({"bin/microvm-run": run, "share/microvm/hypervisor": "kvmtool\n"})
        self.assertEqual([answer[key] for key in ("unknown", "macs", "runner_disks")], ["", ["02:00"], ["a"]])

    def test_the_file_comes_before_the_command_line_only_if_it_is_complete(self):
        facts = mock_runners.facts(Machine("web", "qemu", [Volume("b.img")]))
        for complete, disks in (True, ["b.img"]), (False, ["b.img", "var.img"]):
            answer = self.inspect_files({"share/blixard/facts.json": json.dumps(facts | {"complete": complete}),
                                         "bin/microvm-run": RUN.rstrip() + " -x\n"})
            self.assertEqual((answer["runner_disks"], answer["memory"], not answer["unknown"]), (disks, 128, complete))

    def test_an_invalid_file_says_what_is_wrong(self):
        facts = mock_runners.facts(Machine("web", "qemu"))
        for key, value in [("version", 2), ("vcpu", "1"), ("hypervisor", "QEMU"), ("volumes", None), ("shares", [{}]),
                           ("volumes", [{"image": "a", "read_only": "yes"}]), ("abilities", []), ("complete", "no")]:
            answer = self.inspect_files({"share/blixard/facts.json": json.dumps(facts | {key: value})})
            self.assertIn(key, answer["unknown"])
        answer = self.inspect_files({"share/blixard/facts.json": "{\n\n,"})
        self.assertEqual((answer["unknown"][:18], answer["runner_disks"]), ("facts.json: line 3", ["var.img"]))


unittest.main()
