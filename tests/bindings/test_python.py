#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""test_python.py WHEEL LIBRARY [TEST...]: what the conformance script does not show."""
import asyncio
import contextlib
import ctypes
import os
import pathlib
import pickle
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

ROOT = pathlib.Path(__file__).resolve().parents[2]
WHEEL, LIBRARY = map(os.path.abspath, sys.argv[1:3])
os.environ.update(BLIXARD_LIBRARY=LIBRARY, PYTHONPATH=WHEEL)
sys.path.insert(0, WHEEL)
import blixard
from blixard import Outcome, Txn, _pending, aio, ffi

EXAMPLES = ROOT / "bindings/python/examples"
WAIT_S = 30
stack = contextlib.ExitStack()
work = stack.enter_context(tempfile.TemporaryDirectory(prefix="blixard-python."))
ADDRESS = f"unix:{work}/socket"


def ports(count):
    found = set()
    while len(found) < count:
        found.add(subprocess.check_output([sys.executable, ROOT / "tests/support/port.py"],
                                          text=True).strip())
    return list(found)


def founded(name):
    blixard.found(f"{work}/{name}", name, f"127.0.0.1:{ports(1)[0]}")
    return f"{work}/{name}"


def setUpModule():
    global node
    unittest.addModuleCleanup(stack.close)
    node = stack.enter_context(
        blixard.Node(founded("n1"), socket=f"{work}/socket", election_timeout=0.2))
    node.client.wait_ready(timeout=WAIT_S)


def until(is_so):
    deadline = time.monotonic() + WAIT_S
    while not is_so():
        assert time.monotonic() < deadline
        time.sleep(0.005)


def leases_of(holder):
    return sum(holder.encode() in entry.value.data for entry in node.client.children("/:leases"))


def python(code, **env):
    return subprocess.run([sys.executable, "-c", code], env={**os.environ, **env}, timeout=WAIT_S,
                          capture_output=True, text=True, check=False)


class Raw(unittest.TestCase):
    @unittest.skipUnless(sys.maxsize > 2**32, "layout.txt is for 64 bit")
    def test_structs_are_laid_out_as_the_compiler_does(self):
        lines = (ROOT / "tests/abi/layout.txt").read_text().splitlines()
        for line in (line for line in lines if ":" in line):
            struct = getattr(ffi, line.split()[0])
            offsets = "".join(f" {name} {getattr(struct, name).offset}"
                              for name, _ in struct._fields_)
            self.assertEqual(f"{struct.__name__} {ctypes.sizeof(struct)}:{offsets}", line)

    def test_other_functions_are_called_with_the_pointer(self):
        config = ffi.blx_config()
        with node.client.pointer() as pointer:
            blixard.errors.checked(ffi.lib.blx_config_get, pointer, None, config)
        self.assertEqual(config.drain_parallel, 2)
        self.assertRaises(TypeError, ffi.blx_read_opts, timeout=1)

    def test_the_library_for_clients_is_enough_for_a_client(self):
        done = python(f"import blixard; print(blixard.connect('{ADDRESS}').status()['name']);"
                      "blixard.Node('/nonexistent')",
                      BLIXARD_LIBRARY=os.path.dirname(LIBRARY) + "/libblixard-client.so.0")
        self.assertEqual(done.stdout, "n1\n")
        self.assertIn("for clients only", done.stderr)


class Blocking(unittest.TestCase):
    def setUp(self):
        self.client = blixard.connect(ADDRESS)
        self.addCleanup(self.client.close)

    def test_arguments_that_c_would_misread_are_refused(self):
        self.assertRaises(ValueError, self.client.put, "/cut\0off", b"")
        self.assertRaises(ValueError, self.client.cas_revision, "/a", 2**64, b"")
        self.assertRaises(ValueError, self.client.get, "/a", timeout=-1)
        self.assertRaises(TypeError, self.client.put, "/a", 5)
        self.assertRaises(TypeError, self.client.get_many, "/a")

    def test_lists_sql_calls_and_status(self):
        self.client.commit(Txn().put("/read/a", "ä").put("/read/b", bytearray(b"\0")))

        page = self.client.children("/read", limit=1)
        self.assertEqual(([entry.name for entry in page], page.more), (["a"], True))
        self.assertEqual(len(self.client.children("/read", after="a", max_age=1)), 1)
        many = self.client.get_many(["/no", "/read/b"])
        self.assertEqual([entry.value and entry.value.data for entry in many], [None, b"\0"])
        rows = self.client.sql("SELECT value, version, 0.5, NULL FROM kv WHERE path GLOB ?1",
                               ["/read/*"])
        self.assertEqual(rows.rows, (("ä", 1, 0.5, None), (b"\0", 1, 0.5, None)))
        self.assertEqual(self.client.call("n1", "ping", b"a\0b"), b"a\0b")
        self.assertEqual(self.client.health()["leader"], node.state.leader)

    def test_guards_may_be_grouped(self):
        self.client.put("/json", '{"a": 1, "b": 2}')
        either = Txn().if_absent("/json").if_fields("/json", {"a": 1})

        result = self.client.commit(Txn().if_any(either).if_version("/json", 1).get("/json"))
        self.assertTrue(result.results[0].existed)
        for failing in Txn().if_all(either), Txn().if_none(either), Txn().if_exists("/no"):
            self.assertRaises(blixard.Conflict, self.client.commit, failing.delete("/json"))
        self.assertRaises(blixard.Invalid, self.client.commit, Txn().put("relative", b""))

    def test_an_error_survives_pickling(self):
        revision = self.client.put("/taken", b"")
        with self.assertRaises(blixard.Exists) as caught:
            self.client.put_if_absent("/taken", b"")

        error = pickle.loads(pickle.dumps(caught.exception))
        self.assertEqual((type(error), error.outcome, error.revision),
                         (blixard.Exists, Outcome.NOT_APPLIED, revision))

    def test_a_watch_resumes_at_its_position(self):
        with self.client.watch("/resumed") as watch:
            self.assertRaises(blixard.Timeout, watch.next, 0)
            self.client.put("/resumed", b"1")
            self.client.put("/resumed", b"2", ttl=0.1)
            watch.next(WAIT_S)
            position = watch.position

        with self.client.watch("/resumed", start=position, previous=True) as watch:
            events = [watch.next(WAIT_S), watch.next(WAIT_S)]
        self.assertEqual([(e.data, e.previous) for e in events], [(b"2", b"1"), (None, b"2")])

    def test_closing_a_client_closes_what_depends_on_it(self):
        watch, lock = self.client.watch("/a"), self.client.lock("closed")
        self.assertGreater(lock.left, 0)

        self.client.close()

        self.assertRaises(blixard.NotFound, node.client.get, lock.path)
        self.assertEqual((lock.left, lock.wait_lost(0)), (0, True))
        self.assertRaises(blixard.Closed, watch.next)
        with self.assertRaises(blixard.Closed) as caught:
            self.client.put("/a", b"")
        self.assertEqual(caught.exception.outcome, Outcome.NOT_APPLIED)
        lock.release()

    def test_closing_ends_the_waits_of_other_threads(self):
        def write():
            while True:
                self.client.put("/busy", b"")

        with node.client.lock("waited"), ThreadPoolExecutor(3) as pool:
            events = pool.submit(list, self.client.watch("/never"))
            waits = [pool.submit(self.client.lock, "waited", holder="waiter"), pool.submit(write)]
            until(lambda: leases_of("waiter"))
            self.client.close()

            self.assertEqual(events.result(), [])
            for wait in waits:
                self.assertIsInstance(wait.exception(), blixard.Closed)

    def test_a_thread_cannot_close_what_it_uses(self):
        with self.client.pointer():
            self.assertRaises(blixard.Invalid, self.client.close)

    def test_a_signal_ends_the_wait_for_a_lock(self):
        def interrupt():
            until(lambda: leases_of("signaled"))
            signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)

        signal.signal(signal.SIGUSR1, signal.default_int_handler)
        with node.client.lock("signal"), self.assertRaises(KeyboardInterrupt):
            threading.Thread(target=interrupt).start()
            self.client.lock("signal", holder="signaled")
        self.assertEqual(leases_of("signaled"), 0)

    def test_the_holder_learns_that_its_lease_is_lost(self):
        with self.client.lease(0.6) as lease:
            with contextlib.suppress(blixard.NotFound):  # a slow machine lets it expire
                self.client.lease_revoke(lease.id)
            self.assertTrue(lease.wait_lost(WAIT_S))
            self.assertEqual(lease.left, 0)

    def test_a_child_cannot_use_or_release_what_its_parent_has(self):
        with self.client.lock("forked") as lock:
            child = os.fork()
            if child == 0:
                try:
                    self.assertRaises(blixard.Forked, self.client.get, "/a")
                    self.assertEqual(lock.left, 0)
                    for close in lock.release, self.client.close, node.close:
                        close()
                    with blixard.connect(ADDRESS) as own:
                        own.put("/child", b"done")
                finally:
                    os._exit(0)
            self.assertEqual(os.waitpid(child, 0)[1], 0)

            self.client.commit(Txn().if_held(lock).if_value("/child", b"done").delete("/child"))

    def test_an_exit_releases_what_is_open(self):
        done = python(f"import blixard; blixard.connect('{ADDRESS}').lock('exit', ttl=600)")

        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertRaises(blixard.NotFound, self.client.get, "/:locks/exit")


class WrongOrder(unittest.TestCase):
    """Each program has its own process, since the fault was a crash."""

    def run_driver(self, name, start, rest):
        done = python(f"""if True:
            import contextlib, gc, threading, blixard
            inside, released, stopped = threading.Event(), threading.Event(), threading.Event()
            class Driver(blixard.Driver):
                def start(self, workload):
                    try:
                        {start}
                    except blixard.Invalid:
                        print("refused")
                    inside.set()
                def stop(self, workload):
                    pass
            class Other(Driver):
                def start(self, workload):
                    pass
                def stop(self, workload):
                    stopped.set()
            node = blixard.Node("{founded(name)}", drivers={{"d": Driver(), "e": Other()}},
                                election_timeout=0.2)
            node.client.wait_ready(timeout={WAIT_S})
            for name in "e", "d":
                node.client.services.define_workload(name, name, stop_timeout=0.5, timeout={WAIT_S})
            node.client.services.start("e", wait=True, timeout={WAIT_S})
            with contextlib.suppress(blixard.Error):  # the member may be stuck before it answers
                node.client.services.start("d")
            assert inside.wait({WAIT_S})
            {rest}
            assert stopped.wait({WAIT_S})""")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return done.stdout

    def test_a_driver_cannot_close_its_member(self):
        self.assertEqual(self.run_driver("inside", "node.close()", """
            node.client.put("/a", b"")
            node.close()
            node.close()"""), "refused\n")

    def test_a_driver_outlives_a_member_that_does_not_stop_in_time(self):
        self.assertEqual(self.run_driver("stuck", "inside.set(); released.wait()", """
            try:
                node.close(timeout=0.01)
            except blixard.Timeout:
                print("timeout")
            del node
            gc.collect()
            released.set()"""), "timeout\n")


class Async(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.client = await aio.connect(ADDRESS)
        self.addAsyncCleanup(self.client.close)

    async def test_many_calls_need_no_thread_and_leave_nothing(self):
        threads = set(os.listdir("/proc/self/task"))

        puts = [asyncio.create_task(self.client.put(f"/many/{i}", b"")) for i in range(300)]
        await asyncio.sleep(0)  # one turn of the loop starts the tasks
        self.assertLess(len(set(os.listdir("/proc/self/task")) - threads), 10)  # the member's disk
        await asyncio.gather(*puts)

        rows = await self.client.sql("SELECT count(*) FROM kv WHERE path GLOB '/many/*'")
        self.assertEqual(rows.rows, ((300,),))
        self.assertEqual((await self.client.status())["name"], "n1")
        self.assertEqual(await self.client.call("n1", "ping", "a"), b"a")
        self.assertEqual(_pending._pending, {})

    async def test_a_cancel_reaches_the_library(self):
        with self.assertRaises(asyncio.TimeoutError):
            await asyncio.wait_for(self.client.get("/a", min_revision=2**40, timeout=600), 0.01)
        until(lambda: not _pending._pending)

    async def test_a_canceled_wait_never_keeps_the_lock(self):
        async def acquire():
            await self.client.lock("canceled", holder="canceled", ttl=600)

        # The lock is acquired, but the task has not run since.
        task = asyncio.create_task(acquire())
        await asyncio.sleep(0)
        until(lambda: not _pending._pending)
        task.cancel()
        async with self.client.lock("canceled", timeout=WAIT_S):
            task = asyncio.create_task(acquire())
            await asyncio.to_thread(until, lambda: leases_of("canceled"))
            task.cancel()
            await asyncio.to_thread(until, lambda: not leases_of("canceled"))

    async def test_a_watch_survives_a_cancel_and_ends_with_its_client(self):
        async def rest():
            return [event async for event in watch]

        watch = await self.client.watch("/survives")
        with self.assertRaises(asyncio.TimeoutError):
            await asyncio.wait_for(watch.next(), 0.01)
        await self.client.put("/survives", b"1")
        self.assertEqual((await watch.next()).data, b"1")

        waits = asyncio.gather(rest(), self.client.get("/a", min_revision=2**40, timeout=600),
                               return_exceptions=True)
        await asyncio.sleep(0.01)  # lets both calls begin; neither has a state to wait for
        await self.client.close()
        events, error = await waits
        self.assertEqual((events, type(error)), ([], blixard.Closed))

    async def test_a_member_in_the_loop_holds_elections_and_keeps_its_data(self):
        directory = founded("hosted")
        async with aio.Node(directory, election_timeout=0.2) as hosted:
            await hosted.client.wait_ready(timeout=WAIT_S)
            lock = await hosted.client.elect("boss", "me")
            self.assertEqual((await hosted.client.elected("boss")).create_revision, lock.fence)
            await hosted.client.put("/kept", b"1")
        await lock.wait_lost()
        self.assertRaises(blixard.Closed, hosted.check)

        with blixard.Node(directory, election_timeout=0.2) as again:
            again.client.wait_ready(timeout=WAIT_S)
            self.assertEqual(again.client.get("/kept").data, b"1")
            self.assertRaises(blixard.NotFound, again.client.elected, "boss")


class Examples(unittest.TestCase):
    def test_three_members_run_in_one_thread(self):
        output = subprocess.check_output([sys.executable, EXAMPLES / "cluster.py", *ports(3)],
                                         text=True, timeout=2 * WAIT_S)
        self.assertEqual(output, "saw b'hello'\nsaw b'hello again'\nthreads: 1\n")

    def test_a_second_daemon_takes_over(self):
        def start(name):
            daemon = subprocess.Popen([sys.executable, EXAMPLES / "daemon.py", ADDRESS, name],
                                      stdout=subprocess.PIPE, text=True)
            self.addCleanup(daemon.communicate)
            self.addCleanup(daemon.kill)
            return daemon

        first = start("first")
        self.assertIn("counted to 1 ", first.stdout.readline())
        second = start("second")
        first.terminate()

        self.assertEqual(first.wait(WAIT_S), 0)
        self.assertNotIn("counted to 1 ", second.stdout.readline())
        self.assertEqual(node.client.elected("example").data, b"second")

    def test_the_readme_runs(self):
        readme = (ROOT / "bindings/python/README.md").read_text().split("## Tests of your own")[0]
        blocks = readme.split("```python\n")[1:]
        code = "".join(block.split("```")[0] for block in blocks)
        for before, after in (("unix:/run/blixard/blixard.sock", ADDRESS), ("7420", ports(1)[0]),
                              ("/var/lib/example", f"{work}/readme")):
            code = code.replace(before, after)

        done = python(code)
        self.assertEqual((done.returncode, done.stderr), (0, ""))

        shutil.rmtree(f"{work}/readme")
        done = python("import blixard\n" + code[code.index("first = blixard.FirstStart"):])
        self.assertIn("shows an earlier member", done.stderr)


unittest.main(argv=sys.argv[:1] + sys.argv[3:])
