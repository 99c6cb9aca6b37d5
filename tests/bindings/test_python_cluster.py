#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""test_python_cluster.py WHEEL LIBRARY [TEST...]: workloads, VMs, placement, members, views, triggers, the log."""
import asyncio
import contextlib
import http.client
import json
import os
import pathlib
import queue
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[2]
WHEEL, LIBRARY = map(os.path.abspath, sys.argv[1:3])
os.environ.update(BLIXARD_LIBRARY=LIBRARY)
sys.path.insert(0, WHEEL)
import blixard
from blixard import Constraint, Demand, EventKind, State, Txn, aio

WAIT_S = 30
stack = contextlib.ExitStack()
work = stack.enter_context(tempfile.TemporaryDirectory(prefix="blixard-python."))
ADDRESS = f"unix:{work}/socket"
runs = queue.Queue()  # (member, workload) of each start


def address():
    return "127.0.0.1:" + subprocess.check_output([sys.executable, ROOT / "tests/support/port.py"], text=True).strip()


def founded(name):
    blixard.found(f"{work}/{name}", name, address())
    return f"{work}/{name}"


def until(is_so):
    deadline = time.monotonic() + WAIT_S
    while not is_so():
        assert time.monotonic() < deadline
        time.sleep(0.01)  # between two polls, which the deadline bounds


class Picky(blixard.Driver):
    """It has no observe(). The arguments of a workload choose its faults at n2."""

    def __init__(self, member):
        self.member = member

    def can_accept(self, workload):
        if self.member == "n2" and workload.args == ("refuse",):
            raise ValueError("no room for ü")

    def start(self, workload):
        if workload.args == ("broken",) or (self.member == "n2" and workload.args == ("fail",)):
            raise OSError("no disk")

    def stop(self, workload):
        pass


def drivers(member):
    def run(workload):
        runs.put((member, workload))
        if workload.args == ("crash",):
            raise KeyError("planted")
        workload.wait_stop()

    return {"thread": run, "picky": Picky(member)}


def setUpModule():
    """n2 is a learner, so a slow machine holds no elections."""
    global client
    unittest.addModuleCleanup(stack.close)
    client = stack.enter_context(blixard.Node(
        founded("n1"), socket=f"{work}/socket", election_timeout="200ms", drivers=drivers("n1"))).client
    client.wait_ready(timeout=WAIT_S)
    blixard.join(f"{work}/n2", client.members.create_token("n2", "learner"), address(), timeout=WAIT_S)
    stack.enter_context(blixard.Node(f"{work}/n2", drivers=drivers("n2")))
    until(lambda: [bool(node.drivers) for node in client.nodes.list().values()] == [True, True])


class Workloads(unittest.TestCase):
    def define(self, name, *arguments, **fields):
        client.services.define_workload(name, *arguments, **fields)
        self.addCleanup(client.services.remove, name)
        self.addCleanup(client.services.stop, name, wait=True, timeout=WAIT_S)

    def test_a_workload_migrates_and_its_old_run_is_fenced(self):
        self.define("acme", "thread", ["a", "b"], cpu=0.01, memory="1MiB", stop_timeout=timedelta(seconds=20))
        client.services.start("acme", node="n1", wait=True, timeout=WAIT_S)
        member, old = runs.get(timeout=WAIT_S)
        self.assertEqual((member, old.name, old.args, old.stop_timeout), ("n1", "acme", ("a", "b"), 20))
        self.assertFalse(old.wait_stop(0))
        client.commit(Txn().if_owner(old).put("/acme", "old"))
        self.assertEqual([(m.name, m.target) for m in client.placement.what_if("n1")], [("acme", "n2")])
        self.assertTrue(client.services.can_run("acme", "n2"))

        client.migrations.wait(client.services.migrate("acme", "n2"), timeout=WAIT_S)

        member, new = runs.get(timeout=WAIT_S)
        service = client.services.get("acme")
        self.assertEqual((member, old.left, old.stopping), ("n2", 0, True))
        self.assertEqual((service.state, service.node, service.driver, service.epoch, service.cpu),
                         (State.RUNNING, "n2", "thread", new.token, 10))
        self.assertRaises(blixard.Conflict, client.commit, Txn().if_owner(old).put("/acme", "old"))

        client.nodes.drain("n2", wait=True, timeout=WAIT_S)
        self.assertEqual(client.nodes.get("n2").status, "Draining")
        self.assertFalse(client.services.can_run("acme", "n2"))
        client.nodes.undrain("n2")
        self.assertEqual(runs.get(timeout=WAIT_S)[0], "n1")

    def test_copies_of_a_workload_roll_out_and_a_version_that_fails_is_reverted(self):
        deployments = client.deployments
        rollout = blixard.Rollout(healthy_for=0, shutdown_delay="10ms", canaries=1)
        version = deployments.define("pair", ["v1"], copies=2, manager="driver:picky", cpu=0.01, failures_max=1,
                                     rollout=rollout)
        deployments.wait("pair", version, timeout=WAIT_S)
        self.assertEqual(sorted(copy.node for copy in deployments.get("pair").copies), ["n1", "n2"])

        deployments.wait("pair", deployments.update("pair", command=["v2"]), timeout=WAIT_S)
        self.assertEqual(deployments.get("pair").rollout, "AwaitingPromotion")
        deployments.promote("pair")
        deployments.wait("pair", timeout=WAIT_S)

        version = deployments.update("pair", command=["broken"], rollout=blixard.Rollout(canaries=0))
        with self.assertRaisesRegex(blixard.Failed, "on n2, .*another node: .*no disk.*; reverted to version 2"):
            deployments.wait("pair", version, timeout=WAIT_S)
        self.assertEqual([client.services.get(copy.name).command for copy in deployments.list()["pair"].copies],
                         [("v2",), ("v2",)])
        deployments.wait("pair", deployments.update("pair", command=["fail"]), timeout=WAIT_S)
        self.assertEqual([copy.node for copy in deployments.get("pair").copies if copy.ready], ["n1", "n1"])
        self.assertRaises(blixard.Conflict, deployments.remove, "pair")
        deployments.wait("pair", deployments.stop("pair"), timeout=WAIT_S)
        until(lambda: not deployments.get("pair").copies)
        deployments.remove("pair")

    def test_a_job_that_fits_on_no_node_times_out_and_is_removed(self):
        jobs = client.jobs
        jobs.define("sum", ["/bin/true"], calendar="2199-01-01", run_timeout="1ms", memory="1024GiB")
        jobs.suspend("sum")
        hint = '; see "blixard job status sum"'
        self.assertRaisesRegex(blixard.NotFound, "no run has been on a node" + hint, jobs.logs, "sum")
        with self.assertRaisesRegex(blixard.Failed, "run 1 is TimedOut"):
            jobs.wait("sum", jobs.run("sum"), timeout=WAIT_S)
        self.assertRaisesRegex(blixard.Error, "takes no arguments", jobs.run, "sum", ["a"])
        job = jobs.list()["sum"]
        self.assertEqual((job.suspended, job.runs[0].state, job.runs[0].exit_status), (True, "TimedOut", None))
        self.assertRaisesRegex(blixard.NotFound, "run 1 has been on no node" + hint, jobs.logs, "sum", 1)
        self.assertRaisesRegex(blixard.NotFound, "no run 7 in its history" + hint, jobs.logs, "sum", 7)
        jobs.resume("sum")
        jobs.stop("sum")
        self.assertEqual(jobs.get("sum").fields["next_at"], "2199-01-01T00:00:00.000Z")
        jobs.remove("sum")
        self.assertRaises(blixard.NotFound, jobs.get, "sum")

    def test_the_exceptions_of_a_driver_reach_the_caller(self):
        for fault, cause in ("refuse", r"ValueError: no room for \?"), ("fail", "OSError: no disk"):
            self.define(fault, "picky", [fault])
            client.services.start(fault, node="n1", wait=True, timeout=WAIT_S)
            with self.assertRaisesRegex(blixard.MigrationFailed, cause):
                client.services.migrate(fault, "n2", wait=True, timeout=WAIT_S)
            self.assertEqual(client.services.get(fault).node, "n1")

    def test_a_function_that_raises_is_logged_and_started_again(self):
        with self.assertLogs("blixard.workloads", "ERROR") as log:
            client.services.define_workload("crash", "thread", ["crash"])
            client.services.start("crash")
            runs.get(timeout=WAIT_S)
            runs.get(timeout=WAIT_S)
        client.services.stop("crash", wait=True, timeout=WAIT_S)
        client.services.remove("crash")
        while not runs.empty():
            runs.get()
        self.assertIn("KeyError: 'planted'", log.output[0])

    def test_a_member_that_closes_lets_its_workloads_use_its_client(self):
        def run(workload):
            workload.wait_stop()
            revisions.append(node.client.put("/goodbye", workload.name))

        revisions = []
        with self.assertLogs("blixard", "INFO") as log, blixard.Node(
                founded("alone"), election_timeout=0.2, drivers={"d": run}) as node:
            node.client.wait_ready(timeout=WAIT_S)
            node.client.services.define_workload("w", "d", stop_timeout="30s")
            node.client.services.start("w", wait=True, timeout=WAIT_S)

        self.assertEqual(len(revisions), 1)
        self.assertIn("alone", [record.fields.get("BLX_MEMBER") for record in log.records])

    def test_a_workload_starts_as_soon_as_a_new_cluster_is_ready(self):
        """The cluster version allows drivers only when all initial members have connected."""
        def ready(name):
            blixard.found_from(f"{work}/{name}", bundles[name])
            own = members.enter_context(blixard.Node(f"{work}/{name}", drivers={"d": Picky(name)})).client
            if name != "new1":
                with own.pointer() as pointer:  # as in C: wait_ready() would also wait for the node's record
                    blixard.errors.checked(blixard.ffi.lib.blx_ready_wait, pointer, WAIT_S * 1000)
            return own.services

        bundles = blixard.make_bundles(f"{work}/keys", {name: address() for name in ("new1", "new2", "new3")})
        with contextlib.ExitStack() as members:
            ready("new1")
            services = ready("new2")
            began = time.monotonic()
            with self.assertRaisesRegex(blixard.Error, "new3 counts as too old until it connects"):
                services.define_workload("w", "d", timeout=WAIT_S)
            self.assertGreater(time.monotonic() - began, 1)  # the leader has waited for new3

            services = ready("new3")
            services.define_workload("w", "d", timeout=WAIT_S)
            services.start("w", node="new3", wait=True, timeout=WAIT_S)
            self.assertEqual(services.get("w").node, "new3")

    def test_a_wrong_driver_is_refused(self):
        async def run(workload):
            pass

        for wrong in run, Picky, "text":
            self.assertRaises(TypeError, blixard.Node, f"{work}/none", drivers={"d": wrong})


class Definitions(unittest.TestCase):
    def test_an_update_keeps_the_other_fields(self):
        self.addCleanup(client.services.remove, "web")
        client.services.define("web", ["/bin/sleep", "9"], cpu="500m", memory="1.5GiB", stop_timeout="1m30s",
                               constraints=["disk in (ssd, nvme)", Constraint.not_on("n2")])

        changes = client.services.update("web", cpu=2.0, remove_constraints=Constraint.not_on("n2"))

        web = client.services.list()["web"]
        self.assertEqual(changes["cpu"], (500, 2000))
        self.assertEqual((web.command, web.memory, web.stop_timeout, web.state, web.node, web.reason),
                         (("/bin/sleep", "9"), 1536, timedelta(seconds=90), State.STOPPED, None, None))
        self.assertEqual(web.constraints, (Constraint("label-in", "disk", ("ssd", "nvme")),))

    def test_a_service_names_a_secret_that_only_its_key_decrypts(self):
        key = blixard.create_secret_key(f"{work}/key")
        self.assertEqual(client.secrets.use_key(f"{work}/key"), 0)
        self.assertEqual([client.secrets.put("app/db", value) for value in ("hunter2", b"\0")], [1, 2])
        self.assertEqual([(s.name, s.version, s.key) for s in client.secrets.list().values()], [("app/db", 2, key)])
        self.addCleanup(client.services.remove, "app")
        client.services.define("app", env={"A": "1", "B": "2"}, secrets={"password": "app/db"}, memory=64,
                               enforce=["memory"])

        changes = client.services.update("app", env={"A": None}, files={"conf": "/:files/conf"})

        self.assertEqual(changes, {"env": ({"A": "1", "B": "2"}, {"B": "2"}), "files": ({}, {"conf": "/:files/conf"})})
        self.assertRaises(blixard.Invalid, client.services.define, "app", env={"A B": ""})
        client.secrets.remove("app/db")
        self.assertEqual(client.secrets.list(), {})

    def test_a_transaction_changes_all_of_its_secrets_or_none(self):
        async def commit_in_a_loop(txn):
            async with aio.connect(ADDRESS) as own:
                await own.commit(txn)

        def pair():
            return Txn().put_secret("tls/cert", "c").put_secret("tls/key", b"\0").put("/tls/serial", "1")

        blixard.create_secret_key(f"{work}/key")
        client.secrets.use_key(f"{work}/key")
        txn = pair()
        client.commit(txn)
        for name in "tls/cert", "tls/key":
            self.addCleanup(client.secrets.remove, name)
        asyncio.run(commit_in_a_loop(txn))
        self.assertRaises(blixard.Conflict, client.commit, pair().if_absent("/tls/serial"))
        with self.assertRaises(blixard.Invalid) as refused:
            client.commit(pair().put_secret("", "x"))

        self.assertEqual(refused.exception.outcome, blixard.Outcome.NOT_APPLIED)
        self.assertEqual({name: secret.version for name, secret in client.secrets.list().items()},
                         {"tls/cert": 2, "tls/key": 2})

    def test_a_client_opens_before_its_member_listens(self):
        with blixard.connect(f"unix:{work}/later", wait=False) as early:
            self.assertRaisesRegex(blixard.Error, "later", early.status, timeout=0.5)
            os.symlink(ADDRESS.removeprefix("unix:"), f"{work}/later")
            early.put("/early", "1")

    def test_bad_values_name_their_cause(self):
        for fields, kind, cause in (
                ({"cpu": "lots"}, ValueError, 'cpu "lots"'), ({"memory": -1}, ValueError, 'memory "-1"'),
                ({"stop_timeout": "30"}, ValueError, 'duration "30"'), ({"command": "/bin/true"}, TypeError, "not one"),
                ({"constraints": Constraint.apart_from()}, blixard.Invalid, "apart-from")):
            with self.subTest(fields), self.assertRaisesRegex(kind, cause):
                client.services.define("bad", **fields)
        self.assertRaises(blixard.NotFound, client.services.get, "bad")
        with self.assertWarnsRegex(UserWarning, "cpu 2 .*thousandths") as caught:
            blixard.Model().add_node("n", cpu=2, memory="1GiB")
        self.assertEqual(caught.filename, __file__)

    def test_a_definition_has_ports_a_check_an_order_and_an_address(self):
        check = blixard.Check(http="/healthz", every="2s", ready_only=True)
        client.services.define("shop", ports={"http": 80}, check=check, after=["db"], address="10.0.0.50/24")
        shop = client.services.get("shop")
        self.assertEqual((shop.ports, shop.after, shop.address, shop.ready),
                         ({"http": 80}, ("db",), "10.0.0.50/24", False))
        self.assertEqual(shop.fields["check"], {"http": "/healthz", "every": 2000, "ready_only": True})
        self.assertEqual(set(client.services.update("shop", check=blixard.Check(), after=[])), {"check", "after"})
        self.assertRaises(blixard.Invalid, client.services.update, "shop", check=blixard.Check(tcp="none"))
        client.services.update("shop", colocation="front")
        self.assertEqual(client.services.get("shop").colocation, "front")
        self.assertRaises(blixard.Invalid, client.jobs.define, "sum", ["/bin/true"], colocation="front")
        self.assertRaises(blixard.Invalid, client.deployments.define, "many", ["/bin/true"], copies=1,
                          fields={"colocation": "front"})
        self.assertRaises(TypeError, client.services.update, "shop", after="db")
        client.services.remove("shop")

    def test_a_definition_has_a_user(self):
        client.services.define("till", ["/bin/true"], user="shop")
        self.assertEqual(client.services.get("till").fields["user"], "shop")
        self.assertEqual(set(client.services.update("till", user="")), {"user"})
        self.assertRaises(blixard.Invalid, client.services.update, "till", user="a b")
        client.services.remove("till")

    def test_each_kind_of_definition_has_privileges_and_secret_variables(self):
        given = {"state_directory": "shop", "groups": ["adm"], "privileged_ports": True,
                 "secrets": {"TOKEN": "token"}, "secret_env": ["TOKEN"]}
        client.services.define("one", ["/bin/app"], **given)
        client.deployments.define("many", ["/bin/app"], copies=0, **given)
        client.jobs.define("once", ["/bin/app"], calendar="yearly", **given)
        self.addCleanup(client.services.remove, "one")
        self.addCleanup(client.deployments.remove, "many")
        self.addCleanup(client.jobs.remove, "once")

        for fields in (client.services.get("one").fields, client.services.get("once").fields,
                       client.deployments.get("many").fields["definition"]):
            self.assertEqual({name: fields[name] for name in given}, given)
        self.assertEqual(set(client.services.update("one", groups=[])), {"groups"})
        self.assertRaises(blixard.Invalid, client.services.update, "one", state_directory="a/b")

    def test_each_kind_of_definition_has_a_program_and_options_of_its_files(self):
        program = {"url": "https://example.invalid/app.tar.gz", "sha256": "ab" * 32}
        common = {"user": "shop", "program": program, "files": {"conf": "/:files/conf"},
                  "file_options": {"conf": blixard.FileOptions("shop:adm", 0o440, template=True)}}
        reloads = {"reload": True, "reload_signal": "USR1", "reload_test": ["/bin/true"]}
        stored = {**common, "file_options": {"conf": "template,owner=shop:adm,mode=0440"}}
        client.services.define("one", ["./app"], **common, **reloads)
        client.deployments.define("many", ["./app"], copies=0, **common, **reloads)
        client.jobs.define("once", ["./app"], calendar="yearly", **common)
        self.addCleanup(client.services.remove, "one")
        self.addCleanup(client.deployments.remove, "many")
        self.addCleanup(client.jobs.remove, "once")

        for fields, expected in ((client.services.get("one").fields, {**stored, **reloads}),
                                 (client.deployments.get("many").fields["definition"], {**stored, **reloads}),
                                 (client.services.get("once").fields, stored)):
            self.assertEqual({name: fields[name] for name in expected}, expected)
        changes = client.services.update("one", file_options={"conf": None}, reload_test=[])
        self.assertEqual(set(changes), {"file_options", "reload_test"})
        client.deployments.update("many", file_options={"conf": blixard.FileOptions(mode=0o444)})
        self.assertEqual(client.deployments.get("many").fields["definition"]["file_options"], {"conf": "mode=0444"})
        self.assertRaises(blixard.Invalid, client.services.update, "one",
                          file_options={"conf": blixard.FileOptions(mode=0o777)})
        self.assertRaises(TypeError, client.services.update, "one", reload_test="/bin/true")
        self.assertRaises(blixard.Conflict, client.services.exec, "one", ["true"])
        self.assertRaises(blixard.NotFound, client.services.upload, "one", f"{work}/none")

    def start_with_port(self, name):
        client.services.define_workload(name, "picky", ports={"http": 80})
        self.addCleanup(client.services.remove, name)
        self.addCleanup(client.services.stop, name, wait=True, timeout=WAIT_S)
        client.services.start(name, node="n1", wait=True, timeout=WAIT_S)

    def test_endpoints_are_rendered(self):
        template, file, copy = (pathlib.Path(work, name) for name in ("template", "rendered", "copy"))
        template.write_text("{{range shown}}")
        self.assertRaises(blixard.Invalid, client.render_endpoints, template, file)
        template.write_text("{{range shown}}{{endpoint}}{{else}}none{{end}}")
        self.assertRaisesRegex(blixard.Error, "test of the new file", client.render_endpoints, template, file,
                               test=["grep", "-q", "other"])
        self.assertRaisesRegex(blixard.Error, "killed", client.render_endpoints, template, copy, ["sleep", "600"],
                               command_timeout=0.05)
        copy.unlink()
        notices = []
        client.render_endpoints(template, file, ["cp", str(file), str(copy)], test=["grep", "-q", "none"],
                                on_notice=notices.append)
        self.assertRegex("|".join(notices), "^[^|]*:1: there is no service or deployment shown$")
        self.assertEqual(copy.read_text().strip(), "none")
        results = queue.Queue()
        with ThreadPoolExecutor() as pool, blixard.connect(ADDRESS) as other:
            watch = pool.submit(other.render_endpoints, template, file, watch=True, on_render=results.put,
                                settle=0.01)
            self.assertIsNone(results.get(timeout=WAIT_S))
            self.start_with_port("shown")
            until(lambda: file.read_text().strip() == "127.0.0.1:80")
        self.assertRaises(blixard.Closed, watch.result)

        async def fail_and_cancel():
            failures = queue.Queue()
            async with aio.connect(ADDRESS) as own:
                task = asyncio.ensure_future(
                    own.render_endpoints(template, file, ["false"], watch=True, on_render=failures.put))
                self.assertIsInstance(await asyncio.to_thread(failures.get, timeout=WAIT_S), blixard.Error)
                task.cancel()
                await asyncio.wait([task])

        asyncio.run(asyncio.wait_for(fail_and_cancel(), WAIT_S))

    def skip_unless_built(self, serve):
        with self.assertRaises(blixard.Error) as refusal:
            serve("nowhere")
        if refusal.exception.code == blixard.ffi.BLX_ENOSYS:
            self.skipTest(str(refusal.exception))
        self.assertIsInstance(refusal.exception, blixard.Invalid)

    def test_prometheus_finds_the_targets(self):
        def check_targets():
            with contextlib.closing(http.client.HTTPConnection(at, timeout=WAIT_S)) as asker:
                asker.request("GET", "/api/targets", headers={"Authorization": "Bearer " + "t" * 16})
                self.assertIn(["127.0.0.1:80"], [one["targets"] for one in json.load(asker.getresponse())])

        async def serve():
            async with aio.connect(ADDRESS) as own, own.serve_http(at, tokens=tokens):
                check_targets()

        self.skip_unless_built(client.serve_http)
        at, tokens = address(), pathlib.Path(work, "tokens")
        tokens.touch(0o600)
        tokens.write_text("t" * 16 + "\n")
        self.start_with_port("scraped")
        with client.serve_http(at, tokens=tokens):
            check_targets()
        asyncio.run(serve())

    def test_dns_answers_until_it_or_its_client_is_closed(self):
        def check_answer():
            with socket.socket(type=socket.SOCK_DGRAM) as asker:
                asker.settimeout(WAIT_S)
                asker.sendto(b"id\0\0\0\1" + bytes(6) + b"\5named\7service\7blixard\0\0\1\0\1",
                             ("127.0.0.1", int(at.split(":")[1])))
                self.assertIn(socket.inet_aton("127.0.0.1"), asker.recv(512))

        async def serve():
            async with aio.connect(ADDRESS) as own, own.serve_dns(at):
                check_answer()

        self.skip_unless_built(client.serve_dns)
        at = address()
        self.start_with_port("named")
        with client.serve_dns(at):
            check_answer()
            self.assertRaises(blixard.Error, client.serve_dns, at)
        with blixard.connect(ADDRESS) as other:
            other.serve_dns(at)
        asyncio.run(serve())

    def test_endpoints_are_read_and_watched(self):
        self.assertRaises(blixard.NotFound, client.endpoints, "found")
        with client.watch_endpoints("found", port="http") as watch:
            self.assertEqual(watch.next(WAIT_S), ())
            self.assertRaises(blixard.Timeout, watch.next, 0.01)
            client.services.define_workload("found", "picky", ports={"http": 80, "admin": 81})
            self.assertEqual(client.endpoints("found", port="http"), ())
            self.assertRaisesRegex(blixard.NotFound, 'no port "htp"', client.endpoints, "found", port="htp")
            client.services.start("found", node="n1", wait=True, timeout=WAIT_S)
            self.assertEqual(next(watch), (blixard.Endpoint("found", "found", "n1", "127.0.0.1", "http", 80),))
        self.assertEqual(list(watch), [])
        self.assertTrue(client.services.get("found").ready)
        self.assertEqual([one.port for one in client.endpoints("found")], [81, 80])
        with client.watch_endpoints("a/b") as watch:
            self.assertRaises(blixard.Invalid, watch.next, WAIT_S)
        with blixard.connect(ADDRESS) as other:
            watch = other.watch_endpoints("found")
            self.assertEqual(len(watch.next(WAIT_S)), 2)
        self.assertEqual(list(watch), [])

        async def follow():
            async with aio.connect(ADDRESS) as own, own.watch_endpoints("found") as lists:
                self.assertEqual(await lists.next(), await own.endpoints("found"))
                await own.services.stop("found", wait=True, timeout=WAIT_S)
                self.assertEqual(await lists.__anext__(), ())

        asyncio.run(asyncio.wait_for(follow(), WAIT_S))
        client.services.remove("found")

    def test_the_copies_of_replicated_data_are_recorded(self):
        services, node = client.services, min(client.nodes.list())
        services.define("db", data={"path": "/srv/db", "replicated": True})
        services.update("db", parts=["srv-db.mount"])
        inspected = services.get("db").revision
        services.set_data_state("db", node, "current", if_revision=inspected)
        fields = services.get("db").fields
        self.assertEqual((fields["data_nodes"], fields["parts"]), ([node], ["srv-db.mount"]))
        for condition in {"if_revision": inspected}, {"if_owner": node}, {"if_epoch": 7}:
            self.assertRaises(blixard.Conflict, services.set_data_state, "db", node, "current", **condition)
        services.set_data_state("db", node, "accepted")
        self.assertEqual(services.get("db").fields["data_accepted"], node)
        self.assertRaises(blixard.NotFound, services.set_data_state, "db", "absent", "outdated")
        self.assertRaises(ValueError, services.set_data_state, "db", node, "stale")
        self.assertRaises(ValueError, services.set_data_state, "db", node, "current", if_revision=0)
        services.remove("db")

    def test_a_service_stays_and_is_maintained(self):
        client.services.define("kept", without_quorum="stay")
        client.services.set_maintenance("kept", True)
        client.services.confirm_stopped("kept")
        kept = client.services.get("kept")
        self.assertEqual((kept.without_quorum, kept.fields["maintenance"]), ("stay", True))
        self.assertRaises(blixard.NotFound, client.nodes.set_maintenance, "absent", True)
        self.assertRaises(blixard.NotFound, client.nodes.confirm_off, "absent")
        self.assertRaises(blixard.NotFound, client.nodes.restore, "absent", dry_run=True)
        self.assertRaises(blixard.NotFound, client.nodes.fill, "absent")
        client.services.remove("kept")

    def test_a_vm_is_defined_and_finds_no_host(self):
        disk = blixard.Disk("/images/a", shared=True)
        client.vms.define_pool("lan", "ip", "10.0.0.10/24", "10.0.0.20")
        client.vms.define("guest", memory="128M", disks=[disk], ports={"ssh": 22},
                          networks=[blixard.Interface(address_pool="lan", mac="02-00-5E-10-00-01")])
        vm = client.vms.list()["guest"]
        self.assertEqual((vm.memory, vm.failures_max, vm.disks, vm.networks[0].mac),
                         (128, 3, (disk,), "02:00:5e:10:00:01"))

        self.assertEqual(vm.fields["ports"], {"ssh": 22})

        self.assertRaises(blixard.NoPlace, client.vms.start, "guest", wait=True, timeout=WAIT_S)
        self.assertEqual(client.vms.get("guest").reason, "NoPlace")
        for call in (client.vms.restart, client.vms.inspect, client.vms.logs, lambda n: client.vms.balloon(n, "64M"),
                     lambda n: client.vms.copy_disks(n, "n2"),
                     lambda n: client.vms.migrate(n, "n2", live=True, bandwidth="10MiB/s", downtime="1s")):
            self.assertRaises(blixard.NotFound, call, "absent")
        client.vms.stop("guest", wait=True, timeout=WAIT_S)
        client.vms.remove("guest")

    def test_a_tied_vm_is_freed(self):
        client.put("/:vms/tied", '{"wanted": "Stopped", "scratch": ["tmp.img"], '
                                 '"storage": {"node": "n1", "tie": "a volume"}}')
        vm = client.vms.get("tied")
        self.assertEqual((vm.storage, vm.scratch, vm.copy_of), (blixard.Storage("n1", "a volume"), ("tmp.img",), None))

        client.vms.accept_disks("tied")
        vm = client.vms.get("tied")
        self.assertEqual((vm.storage, vm.scratch), (blixard.Storage(None, None), ("tmp.img",)))
        self.assertTrue(vm.fields["storage"]["tracked"])
        self.assertRaises(blixard.NotFound, client.vms.accept_disks, "absent")
        client.vms.remove("tied")

        client.put("/:vms/tied", '{"wanted": "Stopped"}')
        with mock.patch("blixard._record_json.json_of", return_value={"wanted": "Stopped", "phase": "Started"}):
            self.assertRaises(blixard.Conflict, client.vms.accept_disks, "tied")
        client.vms.remove("tied")

    def test_copies_of_a_vm_are_defined(self):
        deployments = client.deployments
        deployments.define_vm("guests", copies=2, memory="128M", disks=[blixard.Disk("var.img")],
                              networks=[blixard.Interface(mac_pool="macs")], rollout=blixard.Rollout(parallel=2))
        self.assertEqual(deployments.update("guests", memory="256M"), 2)
        self.assertEqual(json.loads(client.get("/:deployments/guests").data)["versions"][-1]["template"],
                         {"vm": True, "memory": 256, "disks": [{"path": "var.img"}],
                          "networks": [{"mac_pool": "macs"}]})
        self.assertRaises(blixard.Invalid, deployments.define_vm, "guests", copies=2,
                          disks=[blixard.Disk("/images/a", shared=True)])
        deployments.wait("guests", deployments.stop("guests"), timeout=WAIT_S)
        deployments.remove("guests")


class Placement(unittest.TestCase):
    def test_a_model_needs_no_cluster(self):
        model = blixard.Model()
        model.add_node("a", cpu=4.0, memory="8GiB", labels={"disk": "ssd"})
        model.add_node("b", cpu=2.0, memory="8GiB")
        model.add_use("a", Demand("db", cpu=3.0))

        self.assertEqual(model.nodes["a"], blixard.Capacity(4000, 8192, 1000, 8192))
        self.assertEqual(model.place(Demand("x", cpu=0.5)).node, "b")
        self.assertEqual(model.place(Demand("x", cpu=0.5), blixard.Strategy.BIN_PACK).node, "a")
        plan = model.place(Demand("x", cpu=3.0, constraints="disk=ssd"))
        self.assertEqual((plan.node, {node: len(why) for node, why in plan.rejected.items()}), (None, {"a": 1, "b": 2}))
        self.assertEqual([(m.name, m.target, m.nearest) for m in model.lose("a")], [("db", None, "b")])

    def test_a_model_lists_and_releases_uses(self):
        model = blixard.Model()
        model.add_node("a", cpu=4.0, memory="8GiB")
        model.add_use("a", Demand("db", cpu=3.0, group="g"))
        model.add_use("a", Demand("web", memory="1GiB"))
        model.add_node("a", cpu=3.5, memory="8GiB", keep_uses=True)

        self.assertEqual(model.uses("a"), {"db": blixard.Use(3000, 0, "g"), "web": blixard.Use(0, 1024, None)})
        model.remove_use("a", "db")
        self.assertEqual((list(model.uses("a")), model.nodes["a"].cpu_free), (["web"], 3500))
        self.assertRaises(blixard.NotFound, model.remove_use, "a", "db")
        self.assertRaises(blixard.NotFound, model.uses, "b")

    def test_a_reservation_follows_labels_and_takes_resources(self):
        client.nodes.update("n2", labels={"rack": "r2", "old": "1"})
        client.nodes.update("n2", labels={"old": None})
        self.assertEqual(client.nodes.get("n2").labels, {"rack": "r2"})
        demand = Demand("room", memory="3MiB", constraints="rack=r2")

        with client.lease() as lease:
            self.assertEqual(client.placement.reserve(demand, lease=lease.id), "n2")
            self.assertRaises(blixard.Reserved, client.placement.reserve, demand, lease=lease.id)
            client.placement.bind("room", lease=lease.id)

        node = client.placement.model().nodes["n2"]
        self.assertEqual(node.memory - node.memory_free, 3)
        client.placement.release("room")


class Members(unittest.TestCase):
    def test_a_client_enrolls_and_a_token_is_revoked(self):
        blixard.enroll(client.members.create_token("app", "client", ttl="5min"), f"{work}/app")
        with blixard.connect(None, credentials=f"{work}/app") as app:
            self.assertEqual([(m.name, m.role, m.is_leader) for m in app.members.list().values()],
                             [("n1", "voter", True), ("n2", "learner", False)])
        client.members.revoke_client("app")

        token = client.members.create_token("late")
        client.members.revoke_token("late")
        self.assertRaises(blixard.Denied, blixard.join, f"{work}/late", token, address())
        self.assertRaisesRegex(ValueError, "did you mean learner", client.members.create_token, "x", "lerner")
        for change in client.members.promote, client.members.demote, client.members.remove:
            self.assertRaises(blixard.NotMember, change, "nobody")


class Events(unittest.TestCase):
    def test_a_view_counts_and_sums(self):
        client.views.declare("shops", "/orders/*", by="shop", sums=["n"])
        for i, shop in enumerate("aab"):
            client.put(f"/orders/{i}", f'{{"shop": "{shop}", "n": {i}}}')

        self.assertEqual(list(client.views.groups("shops")),
                         [blixard.ViewGroup("a", 2, (1,)), blixard.ViewGroup("b", 1, (2,))])
        self.assertEqual([entry.name for entry in client.views.values("shops", "b")], ["/orders/2"])
        client.views.drop("shops")
        self.assertRaises(blixard.NotFound, client.views.groups, "shops")

    def test_a_trigger_repeats_only_what_was_not_handled(self):
        client.put("/jobs/0", "")
        with client.trigger("jobs", "/jobs/*", existing=True) as events:
            self.assertEqual(events.next(WAIT_S).path, "/jobs/0")
        for i in 1, 2, 3:
            client.put(f"/jobs/{i}", "")

        with self.assertRaises(ZeroDivisionError), client.trigger("jobs", "/jobs/*") as events:
            for event in events:
                _ = 1 / (event.path != "/jobs/2")

        with client.trigger("jobs", "/jobs/*") as events:
            self.assertEqual([events.next(WAIT_S).path for _ in range(2)], ["/jobs/2", "/jobs/3"])
            self.assertRaises(blixard.Timeout, events.next, "10ms")
            self.assertRaises(blixard.Busy, client.remove_trigger, "jobs")
        self.assertRaises(blixard.Exists, list, client.trigger("jobs", "/other"))
        self.assertEqual(list(client.trigger("jobs", "/jobs/*", idle=0.05)), [])
        client.remove_trigger("jobs")

    def test_closing_a_client_ends_its_trigger(self):
        client.put("/kept", "")
        with blixard.connect(ADDRESS) as other:
            events = other.trigger("kept", "/kept", existing=True)
            events.next(WAIT_S)
        self.assertEqual(list(events), [])
        with client.trigger("kept", "/kept", existing=True) as events:
            self.assertEqual(events.next(WAIT_S).path, "/kept")

    def test_a_watch_begins_with_what_exists(self):
        client.put("/listed/a", "1")
        with client.watch("/listed/*", existing=True) as watch:
            events = [watch.next(WAIT_S), watch.next(WAIT_S)]
            client.delete("/listed/a")
            events.append(watch.next(WAIT_S))
        self.assertEqual([event.kind for event in events], [EventKind.PUT, EventKind.SYNCED, EventKind.DELETE])

    def test_fair_waiters_keep_their_order_and_a_holder_learns_of_a_deletion(self):
        def wait(i):
            with client.lock("fair", fair=True):
                order.append(i)

        order = []
        with ThreadPoolExecutor(4) as pool, client.lock("fair", fair=True) as first:
            for i in range(4):
                waiters = len(client.children(first.path))
                pool.submit(wait, i)
                until(lambda waiters=waiters: len(client.children(first.path)) > waiters)
        self.assertEqual(order, [0, 1, 2, 3])

        with client.lock("deleted", ttl="10min") as lock:
            client.delete(lock.path)
            self.assertTrue(lock.wait_lost("30s"))


class Async(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.client = await aio.connect(ADDRESS)
        self.addAsyncCleanup(self.client.close)

    async def test_more_tasks_than_threads_take_a_lock_and_read_records(self):
        async def count():
            async with self.client.lock("counter") as lock:
                return lock.fence

        self.assertEqual(len(set(await asyncio.gather(*(count() for _ in range(70))))), 70)
        nodes = await asyncio.gather(*(self.client.nodes.get("n1") for _ in range(200)))
        self.assertEqual({node.name for node in nodes}, {"n1"})

    async def test_a_trigger_survives_a_cancel_and_repeats_after_an_exception(self):
        with self.assertRaises(KeyError):
            async with self.client.trigger("mail", "/mail/*", existing=True) as events:
                with self.assertRaises(asyncio.TimeoutError):
                    await asyncio.wait_for(events.next(), 0.01)
                await self.client.put("/mail/1", "")
                raise KeyError(await events.next())

        async with self.client.trigger("mail", "/mail/*", existing=True) as events:
            self.assertEqual((await events.next()).path, "/mail/1")

    async def test_a_coroutine_is_a_workload_until_it_is_canceled(self):
        async def run(workload):
            try:
                await asyncio.Event().wait()
            finally:
                ends.append(await node.client.put("/ended", workload.name))

        ends = []
        async with aio.Node(founded("hosted"), election_timeout=0.2, drivers={"task": run}) as node:
            services = node.client.services
            await node.client.wait_ready(timeout=WAIT_S)
            await services.define_workload("w", "task", stop_timeout=WAIT_S)
            await services.start("w", wait=True, timeout=WAIT_S)
            await services.restart("w", wait=True, timeout=WAIT_S)
            self.assertEqual(len(ends), 1)
            async with node.client.watch("/ended", existing=True) as watch:
                self.assertEqual((await watch.next()).data, b"w")
        self.assertEqual(len(ends), 2)


unittest.main(argv=sys.argv[:1] + sys.argv[3:])
