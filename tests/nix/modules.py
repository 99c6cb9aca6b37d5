# SPDX-License-Identifier: Apache-2.0
"""The modules for NixOS, evaluated by Nix against stand_in.nix."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
NIX = HERE.parent.parent / "nix"
MAC = "02:00:00:00:00:01"


def evaluate(module, given, *paths):
    with tempfile.TemporaryDirectory() as state:
        return json.loads(subprocess.check_output(
            ["nix-instantiate", "--store", "dummy://", "--eval", "--strict", "--json",
             HERE / "stand_in.nix", "--arg", "module", NIX / module, "--argstr", "given",
             json.dumps(given), "--argstr", "select", json.dumps([p.split("/") for p in paths])],
            env={**os.environ, "NIX_STATE_DIR": state}))


def refusals(assertions):
    return [each["message"] for each in assertions or [] if not each["assertion"]]


class Host(unittest.TestCase):
    def host(self, path, microvm=None, **options):
        return evaluate("module.nix", {
            "services": {"blixard": {"enable": True, "package": "/blixard", **options}},
            "microvm": {"host": {"enable": True}, "stateDir": "/vms", **(microvm or {})},
        }, "defined/" + path)[0]

    def refused(self, microvm=None, **options):
        return " ".join(refusals(self.host("assertions", microvm, **options)))

    def test_services_need_a_list_in_every_spelling(self):
        for value in True, "yes", "on", 1:
            self.assertIn("allow", self.refused(settings={"services": value}))
            self.assertEqual(self.refused(settings={"services": value}, allow=["unit a.service"]), "")
        self.assertEqual(self.refused(settings={"services": "no"}), "")

    def test_only_the_cluster_starts_and_restarts_its_vms(self):
        starts = {"autostart": ["web"]}
        restarts = {"vms": {"web": {"restartIfChanged": True}}}
        for microvm, word in (starts, "autostart"), (restarts, "restartIfChanged"):
            self.assertIn(word, self.refused(microvm, microvms={"enable": True}))
            self.assertIn(word, self.refused(microvm, allow=["unit microvm@w?b.service"]))
            self.assertEqual(self.refused(microvm, microvms={"enable": True, "names": ["web-*"]}), "")
            self.assertEqual(self.refused(microvm), "")

    def test_a_running_guest_has_a_root_for_the_garbage_collector(self):
        self.assertEqual(
            self.host("systemd/tmpfiles/rules", {"vms": {"web": {}}}, microvms={"enable": True}),
            ["L+ /nix/var/nix/gcroots/microvm/booted-web - - - - /vms/web/booted"])

    def test_each_restart_checks_the_disks(self):
        self.assertEqual(self.host("systemd/services/microvm@/serviceConfig/ExecStartPre", microvms={"enable": True}),
                         ["/blixard/sbin/blixard-helper check"])

    def test_the_helper_replaces_the_stop_command_of_microvm_nix(self):
        self.assertEqual(self.host("systemd/services/microvm@/serviceConfig/ExecStop", microvms={"enable": True}),
                         {"forced": "/blixard/sbin/blixard-helper stop"})

    def test_a_guest_that_is_not_ready_is_shut_down_at_the_kill_signal(self):
        service = self.host("systemd/services/microvm@/serviceConfig", microvms={"enable": True})
        self.assertEqual((service["ExecStart"], service["KillSignal"]),
                         ({"forced": "/blixard/sbin/blixard-helper run /vms/%i/current/bin/microvm-run"}, "SIGPWR"))

    def test_the_firewall_lets_migrations_in(self):
        ranges = "networking/firewall/allowedTCPPortRanges"
        both = {"openFirewall": True, "microvms": {"enable": True}}
        self.assertEqual(self.host(ranges, **both), [{"from": 7410, "to": 7469}])
        self.assertEqual(self.host(ranges, settings={"migration-ports": "8000-8009"}, **both),
                         [{"from": 8000, "to": 8009}])
        for option, value in both.items():
            self.assertEqual(self.host(ranges, **{option: value}), [])
        self.assertIn("FIRST-LAST", self.refused(settings={"migration-ports": "many"}))

    def test_auto_ports_are_opened_only_on_request(self):
        source = (NIX.parent / "lib/workload/host/run/agent.h").read_text()
        first, count = (int(re.search(rf"BLX__ASSIGN_{name} (\d+)", source)[1]) for name in ("FIRST", "COUNT"))
        self.assertEqual(self.host("networking/firewall/allowedTCPPortRanges", openAutoPorts=True),
                         [{"from": first, "to": first + count - 1}])

    def test_a_switch_stops_no_instance_of_a_template(self):
        templates = [path.stem for path in (NIX.parent / "data").glob("blixard-*@.service")]
        self.assertIn("blixard-drbd@", templates)
        for name in templates:
            restarts = self.host(f"systemd/services/{name}/restartIfChanged", microvms={"enable": True})
            self.assertIs(restarts, False, name)

    def activation(self, **given):
        given.setdefault("services", {})["blixard"] = {"enable": True, "package": "/blixard"}
        given["systemd"] = {"package": "/systemd"}
        return evaluate("module.nix", given, "defined/system/activationScripts")[0]

    def test_a_switch_keeps_the_users_that_the_host_has_made(self):
        scripts = self.activation(users={"mutableUsers": False})
        self.assertIn("blixard-save-users", scripts["users"]["deps"])
        self.assertIn("users", scripts["blixard-restore-users"]["deps"])
        with tempfile.TemporaryDirectory() as root:
            (etc := pathlib.Path(root, "etc")).mkdir()
            save = scripts["blixard-save-users"]["text"].replace("/etc/", f"{etc}/").replace("/store/gnused/bin/", "")
            restore = scripts["blixard-restore-users"]["text"].replace("/systemd/bin/systemd-sysusers",
                                                                       f"systemd-sysusers --root {root}")
            switch = f"{save}\nrm -f {etc}/*\n{restore}"
            subprocess.run(["bash", "-euc", switch], check=True)  # the first boot has no users yet
            subprocess.run(["systemd-sysusers", "--root", root, "--inline", "u blx-a 1900000001 blixard-service",
                            "u shop 1900000002 blixard-service"], check=True)
            before = [(etc / name).read_text() for name in ("passwd", "group")]
            subprocess.run(["systemd-sysusers", "--root", root, "--inline", "u other 900 another"], check=True)

            subprocess.run(["bash", "-euc", switch], check=True)

            self.assertEqual([(etc / name).read_text() for name in ("passwd", "group")], before)

    def test_other_managers_of_users_get_no_script(self):
        self.assertIsNone(self.activation(users={"mutableUsers": True}))
        self.assertIsNone(self.activation(users={"mutableUsers": False}, services={"userborn": {"enable": True}}))

    def test_the_member_waits_for_its_own_data_directory(self):
        self.assertEqual(self.host("systemd/services/blixard/unitConfig/ConditionPathExists",
                                   settings={"data-dir": "/d"}), "/d/member.json")


class Guest(unittest.TestCase):
    def setUp(self):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.dir = pathlib.Path(temporary.name)

    def guest(self, path, **microvm):
        return evaluate("guest.nix", {"systemd": {"network": {"enable": True}}, "microvm": {
            "guest": {"enable": True}, "hypervisor": "qemu", "vcpu": 2, "mem": 512, "hotplugMem": 0,
            "balloon": False, "socket": "web.sock", "vsock": {"cid": None}, "volumes": [],
            "shares": [], "devices": [], "interfaces": [{"id": "vm-a", "type": "tap", "mac": MAC}],
            "storeDisk": "/store.img", "firecracker": {"extraConfig": {}, "driveIoEngine": "Async"},
            **microvm}}, path)[0]

    def facts(self, **microvm):
        command = self.guest("defined/microvm/declaredRunner/buildCommand", **microvm)
        subprocess.run(["sh", "-ec", command], env={**os.environ, "out": str(self.dir)}, check=True)
        return json.loads((self.dir / "share/blixard/facts.json").read_text())

    def test_the_runner_gets_the_facts_of_the_configuration(self):
        facts = self.facts(hypervisor="cloud-hypervisor", balloon=True, volumes=[
            {"image": "it's.img", "size": 64, "autoCreate": True, "readOnly": False},
            {"image": "/b", "autoCreate": False, "readOnly": True, "imageType": "qcow2"},
        ], shares=[{"tag": tag, "source": source, "proto": "virtiofs", "readOnly": False}
                   for tag, source in [("store", "/nix/store"), ("data", "/srv")]])

        self.assertEqual(facts, {
            "version": 1, "hypervisor": "cloud-hypervisor", "vcpu": 2, "memory_mib": 512,
            "vsock_cid": 0, "complete": True,
            "volumes": [{"image": "it's.img", "size_mib": 64, "auto_create": True,
                         "read_only": False, "format": "raw"},
                        {"image": "/b", "size_mib": 0, "auto_create": False, "read_only": True,
                         "format": "qcow2"}],
            "shares": [{"tag": "store", "source": "/nix/store", "proto": "virtiofs", "read_only": True},
                       {"tag": "data", "source": "/srv", "proto": "virtiofs", "read_only": False}],
            "interfaces": [{"id": "vm-a", "type": "tap", "mac": MAC}],
            "abilities": {"console": False, "live": False, "balloon": True, "addresses": False}})

    def test_extra_arguments_may_hide_state(self):
        self.assertTrue(self.facts()["complete"])
        for microvm in [{"qemu": {"extraArgs": ["-drive", "file=a"]}}, {"extraArgsScript": "/own"},
                        {"hypervisor": "crosvm", "crosvm": {"extraArgs": ["--block", "a"]}},
                        {"hypervisor": "firecracker", "firecracker": {"extraConfig": {"drives": []}}}]:
            self.assertFalse(self.facts(**microvm)["complete"], microvm)

    def test_firecracker_gets_a_keyboard_and_drives_that_flush(self):
        microvm = {"hypervisor": "firecracker", "volumes": [{"image": "a", "autoCreate": False, "readOnly": False}]}
        drives = self.guest("config/microvm/firecracker/extraConfig/drives", **microvm)

        self.assertEqual([(drive["path_on_host"], drive["is_read_only"], drive["cache_type"]) for drive in drives],
                         [("/store.img", True, "Writeback"), ("a", False, "Writeback")])
        self.assertEqual(self.guest("defined/microvm/kernelParams", **microvm), ["i8042.nopnp=0"])
        self.assertTrue(self.facts(**microvm)["complete"])

    def test_cloud_hypervisor_gets_a_virtiofsd_for_each_boot(self):
        path, runs = "config/microvm/virtiofsd/package", self.dir / "runs"
        own = self.dir / "virtiofsd"
        own.write_text(f'#!/bin/sh\necho "$@" >>{runs}\n[ "$(wc -l <{runs})" -lt 3 ] || exit 7\n')
        own.chmod(0o755)
        script = self.guest(path, hypervisor="cloud-hypervisor", virtiofsd={"package": str(own)})["script"]

        self.assertEqual(subprocess.run(["sh", "-c", script, "virtiofsd", "--tag"], check=False).returncode, 7)
        self.assertEqual(runs.read_text(), "--tag\n" * 3)
        self.assertEqual(self.guest(path, virtiofsd={"package": str(own)}), str(own))

    def test_qemu_gets_a_console_migration_and_addresses(self):
        self.assertEqual(self.facts()["abilities"],
                         {"console": True, "live": True, "balloon": False, "addresses": True})
        self.assertEqual(self.guest("config/microvm/extraArgsScript", extraArgsScript="/own"),
                         "{ /own\n} && /store/blixard-incoming && /store/blixard-fw-cfg")
        self.assertIsNone(self.guest("config/microvm/extraArgsScript", hypervisor="crosvm"))
        self.assertEqual(refusals(self.guest("defined/assertions")), [])
        self.assertEqual(len(refusals(self.guest(
            "defined/assertions", qemu={"extraArgs": ["-chardev", "socket,path=console.sock"]}))), 1)

    def test_the_guest_configures_what_the_record_has(self):
        def networks():
            subprocess.run([NIX / "networks.sh", "addresses", "out", "m0", "m1", "m2"],
                           cwd=self.dir, check=True)
            return {str(path.relative_to(self.dir / "out")): path.read_text()
                    for path in self.dir.glob("out/**/*") if path.is_file()}

        self.assertEqual(networks(), {})
        (self.dir / "addresses").write_text(
            f"vsock_cid=0\naddress0=\nmac0=\naddress1=10.0.0.5/24\nmac1=\naddress2=\nmac2={MAC}\n")
        self.assertEqual(networks(), {
            "00-blixard1.network": "[Network]\nDHCP=no\n",
            "00-blixard1.network.d/record.conf":
                "[Match]\nPermanentMACAddress=m1\n[Network]\nAddress=10.0.0.5/24\n",
            "00-blixard2.network": "[Network]\nDHCP=yes\n",
            "00-blixard2.network.d/record.conf":
                f"[Match]\nPermanentMACAddress=m2\n[Link]\nMACAddress={MAC}\n"})


if shutil.which("nix-instantiate") is None:
    print("needs nix-instantiate; run scripts/deps all")
    sys.exit(77)
unittest.main()
