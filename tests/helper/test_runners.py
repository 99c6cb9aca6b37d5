# SPDX-License-Identifier: Apache-2.0
"""The verbs vm create and vm import-runner. A script in place of QEMU prints its arguments."""
import itertools
import os
import shutil
import signal
import subprocess
import unittest
from unittest import mock

from bench import Bench


class Runners(Bench):
    def setUp(self):
        super().setUp()
        for name in "kernel", "initrd":
            (self.root / name).write_text(name)

    def vm_verb(self, *words, code=0):
        done = subprocess.run([os.environ["BLIXARD"], "vm", words[0], "--dir", self.root, *words[1:]],
                              cwd=self.root, capture_output=True, text=True)
        self.assertEqual(done.returncode, code, (words, done.stderr))
        return done.stdout.strip() or done.stderr

    def create(self, *words, name="web", code=0):
        return self.vm_verb("create", name, "--kernel", "kernel", "--initrd", "initrd", *words,
                            code=code)

    def script(self, name, **variables):
        fakes = self.runner("fakes", {f"bin/{program}": f'#!/bin/sh\necho {program} "$@"\n'
                                      for program in ("qemu-system-x86_64", "ip")})
        return subprocess.run([f"current/bin/{name}"], cwd=self.vm, capture_output=True, text=True,
                              env={"PATH": f"{fakes}/bin:{os.environ['PATH']}", **variables})

    def test_the_hash_follows_the_configuration_only(self):
        first = self.create()
        self.assertEqual([self.create(), self.create("--dir", "elsewhere")], [first, first])

        others = [self.create(*words) for words in [
            ["--memory", "64"], ["--cpu", "1001"], ["--append", "x"], ["--image", "a"], ["--notify"],
            ["--net", "user"], ["--net", "tap"], ["--net", "tap:br0"], ["--kernel", "initrd"],
            ["--initrd", "kernel"]]]

        self.assertEqual(len({first, *others}), 11)
        self.assertEqual(len(list(self.vm.glob("runner-*"))), 11)
        self.assertEqual(os.readlink(self.vm / "current"), others[-1])

    def test_a_create_that_is_killed_at_any_call_leaves_no_half_runner(self):
        whole = self.create("--dir", "whole")
        words = "web", "--kernel", "kernel", "--initrd", "initrd", "--dir"

        def files(top):
            return {(path.relative_to(top), path.stat().st_mode, path.is_file() and path.read_bytes())
                    for path in [top, top / "web", *(top / "web/current").resolve().rglob("*")]}

        for call in "mkdir", "fchown", "fchmod", "write", "fsync", "rename", "symlink":
            for count in itertools.count(1):
                top = self.root / f"{call}{count}"
                calls = f"/^{call}(at2?)?$"
                done = subprocess.run(
                    ["strace", "-o", "/dev/null", "-e", f"inject={calls}:signal=KILL:when={count}",
                     os.environ["BLIXARD"], "vm", "create", *words, top], cwd=self.root,
                    env={**os.environ, "ASAN_OPTIONS": "detect_leaks=0"}, stdout=subprocess.DEVNULL)
                if done.returncode == 0:
                    self.assertGreater(count, 1, call)
                    break
                self.assertEqual(done.returncode, -signal.SIGKILL)
                if not (top / "web/current").is_symlink():
                    self.assertEqual(self.create("--dir", top), whole)
                self.assertEqual(files(top), files(self.root / "whole"), top)

    def test_the_helper_reads_a_generated_runner(self):
        made = self.create("--memory", "64", "--cpu", "1500", "--image", "/srv/a.img", "--net", "tap")

        answer = self.ask("inspect", disks=[{"path": "/srv/a.img", "shared": True}])

        self.assertEqual([answer[field] for field in "hash cold cpu memory runner_disks".split()],
                         [made, "", 2000, 64, ["/srv/a.img"]])
        self.assertTrue(answer["console"] and answer["balloon"] and answer["shutdown"])
        self.assertRegex(answer["taps"][0], "^vm-[0-9a-f]{10}-0$")

    def test_qemu_gets_what_the_cluster_stored(self):
        self.create("--net", "user", "--net", "user", "--append", "$(false) 'x")
        self.ask("prepare", networks=[{}, {"address": "10.0.0.5/24", "mac": "02:00:00:00:00:0a"}])

        line = self.script("microvm-run", BLIXARD_EPOCH="7").stdout

        for part in "net1,mac=02:00:00:00:00:0a", "blixard.address1=10.0.0.5/24 $(false) 'x", \
                "blixard.epoch=7":
            self.assertIn(part, line)
        self.assertNotIn("-incoming", line)
        self.assertIn("-incoming defer -S", self.script("microvm-run", BLIXARD_INCOMING="1").stdout)

    def test_an_emulated_guest_has_no_round_size_of_memory(self):
        self.create("--memory", "64")
        line = self.script("microvm-run").stdout
        self.assertEqual(line.split(" -m ")[-1].strip(), "65544K" if "tcg" in line else "64M")

    def test_root_takes_nothing_but_a_number_from_the_addresses(self):
        self.create("--net", "tap:nosuch")
        addresses = self.vm / "blixard-addresses"

        addresses.write_text("vlan0=7 self; touch x\nvlan0=$(touch x)\n")
        self.assertEqual(self.script("tap-up").returncode, 0)
        addresses.write_text("vlan0=7\n")
        self.assertIn("vlan_filtering", self.script("tap-up").stderr)
        self.link("blixard-addresses", self.root / "kernel")
        self.assertEqual(self.script("tap-up").stdout, "")

    def test_a_runner_that_is_kept_elsewhere_finds_the_vlan(self):
        moved = (self.vm / self.create("--net", "tap:nosuch")).rename(self.root / "moved")
        self.vm_verb("import-runner", moved, "--name", "web")
        (self.vm / "blixard-addresses").write_text("vlan0=7\n")

        self.assertIn("vlan_filtering", self.script("tap-up").stderr)
        self.assertIn("vlan_filtering", subprocess.run(
            [self.vm / "current/bin/tap-up"], cwd="/", capture_output=True, text=True).stderr)

    def test_bad_options_leave_the_runner_as_it_is(self):
        for words in [["--image", "a,readonly=on"], ["--image", "a b"], ["--net", "tap:"],
                      ["--net", "tap:a;b"], ["--net", "none"], ["--memory", "1"], ["--cpu", "0"],
                      ["--append", "x" * 1025], ["--image", "a"] * 9, ["--net", "user"] * 9]:
            self.create(*words, code=2)
        self.create(name="../x", code=2)
        self.create("--kernel", "nosuch", code=4)
        self.create("--kernel", "web", code=1)
        self.assertEqual(sorted(os.listdir(self.vm)), ["current", "var.img"])

    def test_a_directory_that_others_control_gets_no_runner(self):
        (self.root / "link").symlink_to("web")
        self.assertIn("another user", self.create(name="link", code=7))
        for path in self.vm, self.root:
            path.chmod(0o775)
            self.create(code=7)
            self.vm_verb("import-runner", self.runner("r"), "--name", "web", code=7)
            path.chmod(0o1775)
        self.assertEqual(self.ask("inspect")["hash"], "x-microvm-qemu-guest")

    @unittest.skipUnless(os.geteuid() == 0, "another owner needs root")
    def test_only_the_layout_of_microvm_nix_may_belong_to_another_user(self):
        words = "import-runner", self.runner("r"), "--name", "web"
        os.chown(self.vm, 65534, -1)
        self.vm_verb(*words, code=7)

        os.chown(self.root, 65534, -1)
        self.assertEqual(self.vm_verb(*words), "r")
        self.create(code=7)

    def test_import_takes_the_name_from_the_runner(self):
        runner = self.runner("x-microvm-cloud-hypervisor-my-db")
        self.assertEqual(self.vm_verb("import-runner", runner), runner.name)
        self.assertEqual((self.root / "my-db/current").resolve(), runner)
        self.assertIn("--name", self.vm_verb("import-runner", self.runner("plain"), code=2))

    def test_import_protects_a_runner_of_nix_until_its_machine_is_removed(self):
        roots = self.root / "state/gcroots/blixard"
        runner = self.runner("store/x-microvm-qemu-db")

        def import_as(name, path=runner):
            with mock.patch.dict(os.environ, NIX_STORE_DIR=str(runner.parent),
                                 NIX_STATE_DIR=str(self.root / "state")):
                self.vm_verb("import-runner", path, "--name", name)
            return sorted(os.readlink(root) for root in roots.glob("*"))

        def links(name):
            return [f"{self.root}/{name}/booted", f"{self.root}/{name}/current"]

        self.assertEqual(import_as("db"), [])  # Nix is not installed
        roots.parent.mkdir(parents=True)
        self.assertEqual(import_as("db", self.runner("store-not")), [])
        self.assertEqual([import_as("db"), import_as("db")], [links("db")] * 2)
        self.assertEqual(import_as("web"), links("db") + links("web"))
        shutil.rmtree(self.root / "db")
        self.assertEqual(import_as("web"), links("web"))

    def test_import_checks_the_contract(self):
        for i, (missing, changes) in enumerate({
                "microvm-run": {"bin/microvm-run": None},
                "tap-up": {"share/microvm/tap-interfaces": "a\n"},
                "tap-down": {"bin/tap-up": ""}}.items()):
            self.assertIn(missing, self.vm_verb(
                "import-runner", self.runner(f"r{i}", changes), "--name", "web", code=2))
        self.assertEqual(self.ask("inspect")["hash"], "x-microvm-qemu-guest")


unittest.main()
