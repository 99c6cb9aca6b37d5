#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""test_python_owners.py WHEEL [TEST...]: the end of a thread or an interpreter frees its locks, and never crashes.

with_member.sh runs it. Each test is a program of its own, in this Python.
"""
import importlib.util
import os
import subprocess
import sys
import textwrap
import unittest

os.environ["PYTHONPATH"] = os.path.abspath(sys.argv[1])
START = """
import os, sys, threading, blixard
from blixard import ffi
ADDRESS = os.environ["BLIXARD_ADDRESS"]
"""
# Each lock has a long time to live, so only a release lets the next holder in.
HOLD = """
client = blixard.connect(ADDRESS)
lock, watch = client.lock("owned", ttl="1h", timeout=30), client.watch("/owned")
client.put("/owned", "1")
events = client.trigger("owned", "/owned", existing=True, ttl="1h", wait=30)
events.next()
"""
USE = """
client = blixard.connect(ADDRESS)
watch = client.watch("/used")
client.put("/used", "1")
assert client.get("/used").data == watch.next().data == b"1"
"""
HOLD_AGAIN = HOLD + "client.close()\n"


class Program(unittest.TestCase):
    def runs(self, *parts):
        done = subprocess.run([sys.executable, "-c", "\n".join(map(textwrap.dedent, parts))], timeout=100,
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done


class Threads(Program):
    def test_an_exception_that_ends_a_thread_releases_what_it_holds_by_with(self):
        done = self.runs(START, f"""
            def fail():
                with blixard.connect(ADDRESS) as client:
                    exec({HOLD.replace("client = blixard.connect(ADDRESS)", "")!r})
                    raise RuntimeError("a bug")
            thread = threading.Thread(target=fail)
            thread.start()
            thread.join()
        """, HOLD_AGAIN)
        self.assertIn("a bug", done.stderr)

    def test_the_program_ends_while_daemon_threads_call(self):
        self.runs(START, HOLD, """
            def repeat(call):
                while True:
                    try:
                        call()
                    except blixard.Error:
                        pass
                    begun.release()
            def reconnect():
                with blixard.connect(ADDRESS) as other:
                    other.lock("passing", ttl="100ms")
            begun = threading.Semaphore(0)
            for call in (reconnect, reconnect, lambda: client.get("/owned"), watch.next,
                         lambda: client.lock("owned", timeout="1h")):
                threading.Thread(target=repeat, args=[call], daemon=True).start()
            for _ in range(20):
                begun.acquire()
        """)
        self.runs(START, HOLD_AGAIN)


@unittest.skipUnless(importlib.util.find_spec("_testcapi"), "this Python cannot make a subinterpreter")
class Subinterpreters(Program):
    @staticmethod
    def inside(*parts):
        return f"import _testcapi\nassert _testcapi.run_in_subinterp({''.join((START, *parts))!r}) == 0\n"

    @unittest.skipIf(sys.version_info >= (3, 12), "it cannot hold a lock")
    def test_its_end_releases_its_locks(self):
        self.runs(self.inside(HOLD), self.inside(HOLD), START, HOLD_AGAIN)

    def test_the_log_never_reaches_one_that_has_ended(self):
        self.runs(START, """
            import logging, tempfile
            records = []
            logging.getLogger("blixard").setLevel(logging.INFO)
            logging.getLogger().addHandler(type("Kept", (logging.Handler,), {"emit": records.append})())
            client = blixard.connect(ADDRESS)
        """, self.inside(USE), """
            with tempfile.TemporaryDirectory() as directory:
                blixard.found(f"{directory}/n", "n", "127.0.0.1:" + os.environ["PORT"])
                blixard.Node(f"{directory}/n").close()
            assert records
        """)

    @unittest.skipIf(sys.version_info < (3, 12), "callbacks work")
    def test_what_needs_a_callback_is_refused(self):
        code = START + USE + textwrap.dedent("""
            for call in (lambda: client.lock("a"), lambda: client.trigger("a", "/a"), lambda: blixard.Node("/none")):
                try:
                    call()
                except blixard.Invalid as error:
                    print("use the main interpreter" in str(error), flush=True)
        """)
        self.assertEqual(self.runs(self.inside(code)).stdout, "True\n" * 3)
        if sys.version_info >= (3, 13):  # it has its own GIL, which the ctypes of 3.12 refuses
            self.assertEqual(self.runs(f"""
                import _interpreters
                isolated = _interpreters.create("isolated")
                print(_interpreters.exec(isolated, {code!r}))
                _interpreters.destroy(isolated)
            """).stdout, "True\n" * 3 + "None\n")


port = os.path.join(os.path.dirname(__file__), "../support/port.py")
os.environ["PORT"] = subprocess.check_output([sys.executable, port], text=True).strip()
unittest.main(argv=sys.argv[:1] + sys.argv[2:])
