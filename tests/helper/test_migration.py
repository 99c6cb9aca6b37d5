# SPDX-License-Identifier: Apache-2.0
"""The verbs that change the run state, against a fake QEMU: what may run, and what may not."""
import fcntl
import itertools
import json
import os
import socket
import subprocess
import unittest

from bench import LOCAL, SHARED, Bench, until
from fake_qemu import FakeQemu

KEY = "dGcLR39KisC_GQKQvBohDdHnIH9QZqe_hyRJpTnGIGI"
TARGET = socket.create_server(("127.0.0.1", 0), backlog=1024)
PORT = TARGET.getsockname()[1]
MOVE = {"epoch": 5, "key": KEY, "host": "127.0.0.1", "address": f"127.0.0.1,{PORT},{PORT}",
        "disks": SHARED}
MIRROR = {**MOVE, "disks": LOCAL, "mirror": True, "replace": True}
CAREFUL = {**MIRROR, "replace": False, "sizes": "1000,"}


class WithQemu(Bench):
    def qemu(self, status):
        qemu = FakeQemu(self.vm / "guest.sock", status)
        self.addCleanup(qemu.close)
        return qemu

    def received(self):
        qemu = self.qemu("inmigrate")
        self.ask("receive", **MIRROR)
        qemu.complete("paused")
        return qemu

    def sending(self, fields):
        qemu = self.qemu("running")
        send = self.begin("send", **fields)
        until(lambda: "sending" in qemu.objects.get("blixard-role", {}).get("identity", ""))
        return qemu, send

    def after_each_cut(self, make, verb, fields):
        """Yields a QEMU for each command that changes it; the member has died during that one."""
        for count in itertools.count():
            qemu = make()
            member, changes = [], itertools.count()

            def cut(command):
                until(lambda: member)
                if not command.startswith(("query", "qom-get", "qmp")) and next(changes) == count:
                    member.pop().socket.close()
                    qemu.before = lambda command: None

            qemu.before = cut
            connection = self.begin(verb, **fields)
            member.append(connection)
            connection.helper.wait(60)
            if member:
                self.assertGreater(count, 2)
                return
            yield qemu


class Wake(WithQemu):
    def test_leaves_a_guest_as_the_operator_has_it(self):
        for status in "running", "paused":
            qemu = self.qemu(status)
            self.ask("wake", epoch=5)
            self.assertEqual((qemu.status, qemu.has_ended()), (status, False))

    def test_resumes_the_image_of_its_epoch_once(self):
        qemu = self.received()
        self.assertTrue(self.ask("wake", epoch=5)["resumed"])

        qemu.status = "paused"
        self.ask("wake", epoch=5)
        self.ask("wake", epoch=6)
        self.ask("receive", "BLX_ECONFLICT", **MIRROR)

        self.assertEqual((qemu.commands.count("cont"), qemu.has_ended()), (1, False))

    def test_discards_every_other_image(self):
        def incomplete():
            qemu = self.qemu("inmigrate")
            self.ask("receive", **MOVE)
            return qemu

        for make, epoch in [(self.received, 4), (self.received, 6), (incomplete, 5),
                            (lambda: self.qemu("inmigrate"), 0)]:
            qemu = make()
            self.assertTrue(self.ask("wake", epoch=epoch)["discarded"])
            self.assertTrue(qemu.has_ended() and "cont" not in qemu.commands)

    def test_discards_an_image_whose_disk_another_copy_uses(self):
        def sent():
            qemu, send = self.sending(MOVE)
            qemu.complete("postmigrate")
            send.answer()
            return qemu

        for make in self.received, sent:
            qemu = make()
            qemu.is_disk_locked = True
            self.assertTrue(self.ask("wake", epoch=5)["discarded"] and qemu.has_ended())

    def test_does_not_resume_a_guest_that_was_sent_by_hand(self):
        qemu = self.qemu("postmigrate")
        self.ask("wake", "BLX_ECONFLICT")
        self.assertEqual(qemu.status, "postmigrate")

    def test_of_a_dead_member_resumes_nothing(self):
        qemu = self.received()
        lock = os.open(self.vm, os.O_RDONLY)
        fcntl.flock(lock, fcntl.LOCK_EX)
        self.ask("wake", "BLX_ETIMEOUT", epoch=5, timeout_ms=50)
        late = self.begin("wake", epoch=5)

        late.socket.close()
        os.close(lock)

        late.close()
        self.assertEqual(qemu.status, "paused")

    def test_waits_for_qemu(self):
        self.ask("wake", "BLX_ETIMEOUT", timeout_ms=50)
        wake = self.begin("wake")
        self.qemu("running")
        self.assertEqual(wake.answer()["code"], "BLX_OK")

    def test_can_be_repeated_after_any_command(self):
        for qemu in self.after_each_cut(self.received, "wake", MOVE):
            self.ask("wake", epoch=5)
            self.assertEqual((qemu.status, qemu.has_ended()), ("running", False))


class Status(WithQemu):
    def test_tells_one_process_from_the_next(self):
        self.assertEqual(self.ask("status")["process"], "")
        self.qemu("running")
        first = self.ask("status")["process"]
        self.assertEqual(self.ask("status")["process"], first)

        qemu = self.received()
        second = self.ask("await", epoch=5)["process"]
        self.ask("wake", epoch=5)

        self.assertNotIn(second, ("", first))
        self.assertEqual(self.ask("status")["process"], second)
        self.ask("send", "BLX_ECONFLICT", **MOVE, process=first)
        self.assertNotIn("migrate", qemu.commands)

    def test_reports_a_full_disk_and_then_retries_until_there_is_space(self):
        qemu = self.qemu("running")
        waiting = self.begin("status", paused="")
        until(lambda: "object-add" in qemu.commands)
        qemu.status, qemu.is_disk_full = "io-error", True
        cause = waiting.answer()["paused"]
        self.assertEqual(cause, "no space is left for its disk var.img")
        self.assertNotIn("cont", qemu.commands)

        waiting = self.begin("status", paused=cause)
        until(lambda: qemu.commands.count("cont") == 2)
        qemu.is_disk_full = False

        self.assertEqual((waiting.answer()["paused"], qemu.status), ("", "running"))

    def test_resumes_no_other_pause(self):
        qemu = self.qemu("paused")
        self.assertIn("paused", self.ask("status", paused="other")["paused"])
        copy = self.received()
        copy.status = "io-error"
        self.assertEqual(self.ask("status", paused="other")["paused"], "")
        self.assertNotIn("cont", qemu.commands + copy.commands)


class Shutdown(WithQemu):
    def test_presses_the_button_and_has_a_deadline(self):
        qemu = self.qemu("running")
        qemu.is_deaf = True
        self.ask("shutdown", "BLX_ETIMEOUT", timeout_ms=1)
        self.assertIn("send-key", qemu.commands)

        qemu.is_deaf = False
        self.ask("shutdown")

        self.assertTrue(qemu.has_ended() and "quit" not in qemu.commands)
        self.ask("shutdown")

    def test_never_resumes(self):
        for make in self.received, lambda: self.qemu("postmigrate"), lambda: self.qemu("inmigrate"):
            qemu = make()
            self.assertNotIn("sent", self.ask("shutdown"))
            self.assertTrue(qemu.has_ended() and "cont" not in qemu.commands)


class Receive(WithQemu):
    def test_ends_a_twin_that_has_booted(self):
        qemu = self.qemu("running")
        self.ask("receive", "BLX_EFAILED", **MOVE)
        self.assertTrue(qemu.has_ended())

    def test_ends_the_receiver_of_another_epoch(self):
        qemu = self.received()
        self.ask("await", "BLX_EFAILED", epoch=6)
        self.ask("receive", "BLX_EFAILED", **{**MIRROR, "epoch": 6})
        self.assertTrue(qemu.has_ended())

    def test_can_be_repeated_after_any_command(self):
        for _ in self.after_each_cut(lambda: self.qemu("inmigrate"), "receive", MIRROR):
            address = self.ask("receive", **MIRROR)["address"]
            self.assertRegex(address, r"^127\.0\.0\.1,4444,[1-9]")
            self.assertEqual(self.ask("receive", **MIRROR)["address"], address)

    def test_await_waits_for_the_last_byte(self):
        qemu = self.qemu("inmigrate")
        self.ask("receive", **MOVE)
        self.ask("await", "BLX_ETIMEOUT", epoch=5, timeout_ms=1)
        qemu.complete("paused")
        self.ask("await", epoch=5)
        qemu.end()
        self.ask("await", "BLX_EFAILED", epoch=5)

    def test_each_epoch_has_another_secret(self):
        secrets = set()
        for epoch in 5, 6, 5:
            self.qemu("inmigrate")
            self.ask("receive", **{**MOVE, "epoch": epoch})
            secrets.add((self.vm / "blixard-tls/keys.psk").read_text())
        self.assertEqual(len(secrets), 2)

    def test_gives_dh_parameters_only_to_an_older_qemu(self):
        for major, is_needed in (7, True), (11, False):
            self.qemu("inmigrate").do_query_version = lambda _, n=major: {"qemu": {"major": n}}
            self.ask("receive", **MOVE)
            self.assertEqual((self.vm / "blixard-tls/dh-params.pem").exists(), is_needed)

    def test_refuses_weak_keys_and_wide_addresses(self):
        qemu = self.qemu("inmigrate")
        for change in {"key": "A" * 43}, {"key": ""}, {"host": "0.0.0.0"}, {"host": "[::]"}:
            self.ask("receive", "BLX_EINVAL", **{**MOVE, **change})
        self.assertNotIn("migrate-incoming", qemu.commands)

    def test_listens_only_at_its_ports(self):
        qemu = self.qemu("inmigrate")
        ports = {"first_port": PORT, "last_port": PORT}
        self.assertIn("migration-ports", self.ask("receive", "BLX_EFAILED", **MIRROR, **ports)["message"])
        self.ask("receive", "BLX_EINVAL", **MIRROR, first_port=2, last_port=1)

        address = self.ask("receive", **MIRROR, first_port=PORT, last_port=65535)["address"]

        self.assertGreater(int(address.split(",")[2]), PORT)
        self.assertEqual(qemu.uri, f"tcp:127.0.0.1:{PORT},to=65535")

    def test_offers_its_name_if_it_knows_only_loopback_for_it(self):
        qemu = self.qemu("inmigrate")
        (self.root / "hosts").write_text("127.0.1.1 n2\n")
        request = json.dumps({**MOVE, "verb": "receive", "name": "web", "host": "n2"})

        answer = subprocess.check_output(
            ["unshare", "-rmn", "sh", "-ec", 'mount --bind hosts /etc/hosts; exec "$@"', "-",
             os.path.abspath(os.environ["BLIXARD_HELPER"]), "vm", "--dir", self.root,
             "--request", request], cwd=self.root)

        self.assertEqual(json.loads(answer)["address"], "n2,4444,0")
        self.assertRegex(qemu.uri, r"^tcp:(\[::\]|0\.0\.0\.0):")


class Targets(WithQemu):
    def test_an_existing_image_needs_replace(self):
        qemu = self.qemu("inmigrate")
        for verb in "prepare", "receive":
            self.assertIn("--replace", self.ask(verb, "BLX_EEXIST", **CAREFUL)["message"])
        self.assertFalse(qemu.has_nbd)

    def refusal(self):
        return self.ask("inspect", disks=LOCAL, storage={"node": "n1", "is_home": True})["refusal"]

    def test_a_replaced_image_is_incomplete_until_the_guest_has_arrived(self):
        self.qemu("inmigrate")
        self.ask("receive", **MIRROR)
        self.ask("shutdown")
        self.assertIn("may be incomplete", self.refusal())
        self.ask("prepare", "BLX_EEXIST", **CAREFUL)

        self.received()
        self.ask("wake", epoch=5)

        self.assertEqual(self.refusal(), "")

    def test_the_source_of_a_mirror_is_outdated_until_the_guest_returns(self):
        self.qemu("running")
        send = self.begin("send", **MIRROR)
        until(lambda: self.ask("inspect")["stale"])
        send.close()
        self.assertIn("left it behind", self.refusal())

        self.ask("wake")

        self.assertEqual(self.refusal(), "")

    def test_finishes_an_image_that_a_crash_has_left_empty(self):
        (self.vm / "var.img").write_bytes(b"")
        self.ask("prepare", "BLX_ECONFLICT", **CAREFUL)
        (self.vm / "var.img").chmod(0o1600)

        self.ask("prepare", **CAREFUL)

        self.assertEqual((self.vm / "var.img").stat().st_size, 0x1000)

    def test_a_device_is_never_a_target(self):
        self.link("var.img", "/dev/null")
        self.qemu("inmigrate")
        for verb in "prepare", "receive":
            self.ask(verb, "BLX_ECONFLICT", **MIRROR, sizes="0,")

    def test_a_locked_image_is_refused_unless_the_receiver_runs(self):
        with open(self.vm / "var.img") as image:
            fcntl.lockf(image, fcntl.LOCK_SH, 1, 101)
            self.ask("prepare", "BLX_EINUSE", **MIRROR, sizes="1000,")
            self.qemu("inmigrate")
            self.ask("prepare", **MIRROR, sizes="1000,")

    def test_its_own_image_needs_no_replace_until_a_guest_has_used_it(self):
        def attempt():
            self.ask("prepare", **CAREFUL)
            qemu = self.qemu("inmigrate")
            self.ask("receive", **CAREFUL)
            self.ask("prepare", **CAREFUL)
            (self.vm / "var.img").write_bytes(b"half" * 1024)
            return qemu

        def arrive():
            attempt().complete("paused")
            self.ask("wake", epoch=5)

        def boot_unprepared():
            self.qemu("running")
            self.ask("wake")

        def put_another_there():
            (self.vm / "var.img").unlink()
            (self.vm / "var.img").write_bytes(b"data" * 1024)

        for use in (arrive, lambda: self.ask("prepare", disks=LOCAL), boot_unprepared,
                    put_another_there):
            (self.vm / "var.img").unlink()
            for _ in range(2):
                attempt()
                self.ask("shutdown")

            use()

            self.ask("prepare", "BLX_EEXIST", **CAREFUL)


class Send(WithQemu):
    def test_reports_progress_and_keeps_no_other_verb_out(self):
        qemu, send = self.sending(MOVE)
        self.assertEqual(self.ask("inspect", disks=SHARED)["cold"], "")
        self.ask("send", "BLX_ECONFLICT", **{**MOVE, "epoch": 6})

        qemu.status, qemu.migration = "postmigrate", {"status": "completed", "ram": {"total": 100}}

        self.assertEqual(send.answer()["code"], "BLX_OK")
        self.assertEqual(send.progress[-1], {"copied": 100, "total": 100})
        self.assertEqual(self.ask("shutdown")["sent"], 5)

    def test_is_never_done_after_a_wake(self):
        qemu, send = self.sending(MIRROR)
        qemu.do_migrate_cancel = lambda _: qemu.complete("postmigrate")  # it comes too late

        self.ask("wake", epoch=4)

        self.assertEqual(send.answer()["code"], "BLX_EFAILED")
        self.assertEqual((qemu.status, qemu.jobs, qemu.nodes), ("running", {}, set()))

    def test_a_mirror_that_fails_at_the_end_keeps_the_guest_here(self):
        qemu, send = self.sending(MIRROR)
        qemu.do_block_job_cancel = lambda args: qemu.do_job_cancel({"id": args["device"]})

        qemu.migration = {"status": "pre-switchover"}

        self.assertEqual(send.answer()["code"], "BLX_EFAILED")
        self.assertNotIn("migrate-continue", qemu.commands)
        self.assertEqual((qemu.migration["status"], qemu.jobs), ("cancelled", {}))

    def test_refuses_to_lose_a_disk_or_to_run_a_command(self):
        qemu = self.qemu("running")
        self.ask("send", "BLX_EINVAL", **{**MOVE, "disks": LOCAL})
        self.ask("send", "BLX_ECONFLICT", **{**MOVE, "disks": []})
        self.ask("send", "BLX_ECONFLICT", **{**MIRROR, "disks": LOCAL + [{"path": "other"}]})
        self.ask("send", "BLX_EINVAL", **{**MOVE, "address": "exec:sh,1,1"})
        self.assertNotIn("migrate", qemu.commands)

    def test_gives_up_a_port_that_does_not_answer(self):
        qemu = self.qemu("running")
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            address = f"127.0.0.1,{closed.getsockname()[1]},{PORT}"
            answer = self.ask("send", "BLX_EUNAVAILABLE", **{**MIRROR, "address": address})

        self.assertIn("migration-ports", answer["message"])
        self.assertEqual((qemu.status, qemu.migration, qemu.jobs), ("running", {}, {}))

    def test_does_not_pass_on_an_image_that_never_ran(self):
        self.received()
        self.ask("send", "BLX_ECONFLICT", **MIRROR)

    def quick(self):
        qemu = self.qemu("running")
        qemu.do_migrate = lambda _: qemu.migration.update(status="pre-switchover")
        return qemu

    def test_can_be_repeated_after_any_command(self):
        for qemu in self.after_each_cut(self.quick, "send", MIRROR):
            self.ask("send", **MIRROR)
            self.assertEqual((qemu.status, qemu.commands.count("migrate")), ("postmigrate", 1))

    def test_can_be_taken_back_after_any_command(self):
        for qemu in self.after_each_cut(self.quick, "send", MIRROR):
            self.ask("wake", epoch=4)
            self.assertEqual((qemu.status, qemu.jobs, qemu.nodes), ("running", {}, set()))

    def test_a_pending_restart_makes_it_cold(self):
        self.link("booted", self.runner("older"))
        self.qemu("running")
        self.assertIn("restart is pending", self.ask("inspect", disks=SHARED)["cold"])


unittest.main()
