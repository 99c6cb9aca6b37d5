#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""test_python_testing.py WHEEL LIBRARY: blixard.testing, which finds libblixard-sim beside LIBRARY."""
import asyncio
import os
import pathlib
import queue
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

os.environ["BLIXARD_LIBRARY"] = os.path.abspath(sys.argv[2])
sys.path.insert(0, sys.argv[1])
import blixard
from blixard.testing import ALL, Cluster, DiskFault

README = pathlib.Path(__file__).resolve().parents[2] / "bindings/python/README.md"


class Virtual(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(virtual_time=True)
        self.addCleanup(self.cluster.close)

    def test_a_workload_fails_over_after_its_lease_has_ended(self):
        class Driver(blixard.Driver):
            def start(self, workload):
                runs.append((workload, [earlier.left for earlier, _ in runs]))

            def stop(self, workload):
                pass

        runs, services = [], self.cluster.client(3).services
        for member in 1, 2:
            self.cluster.add_driver(member, "tenant", Driver())
        self.cluster.sleep("5s")
        services.define_workload("acme", "tenant")
        services.start("acme", node="n1", wait=True, timeout="1m")

        self.cluster.cut(1)
        self.cluster.sleep("1m")

        (old, _), (new, others) = runs
        self.assertEqual((services.get("acme").node, others, new.token > old.token), ("n2", [0], True))
        self.cluster.close()
        self.assertEqual(new.left, 0)

    def test_values_survive_each_fault(self):
        cluster, client = self.cluster, self.cluster.client(root="/app")
        client.put("/a", b"1")

        cluster.power_off(ALL)
        self.assertRaises(blixard.NoQuorum, cluster.leader)
        cluster.disk_fault(1, DiskFault.READ_ERROR)
        self.assertRaises(blixard.Error, cluster.restart, 1)
        cluster.restart(ALL)
        paused = cluster.leader()
        cluster.pause(paused, 60)
        cluster.sleep(5)
        self.assertNotEqual(cluster.leader(), paused)
        cluster.kill(paused)

        self.assertEqual(cluster.client().get("/app/a").data, b"1")

    def test_a_write_waits_for_stalled_disks(self):
        for member in 1, 2, 3:
            self.cluster.disk_stall(member, 0.1)
        began = self.cluster.now

        self.cluster.client().put("/a", b"1")
        self.assertGreater(self.cluster.now - began, 0.09)

    def test_waits_take_the_time_of_the_cluster(self):
        client = self.cluster.client()
        with client.lock("a") as lock, client.watch("/never") as watch:
            began = self.cluster.now
            self.assertFalse(lock.wait_lost(20))
            self.assertRaises(blixard.Timeout, watch.next, 20)
            self.assertAlmostEqual(self.cluster.now - began, 40, delta=1)

    def test_a_watch_that_fell_behind_raises(self):
        client = self.cluster.client(1)
        first = client.put("/large", b"")
        for _ in range(20):
            client.put("/large", bytes(1 << 20))

        self.assertRaises(blixard.Compacted, client.watch("/large", start=first).next)

    def test_virtual_and_real_time_do_not_mix(self):
        client = self.cluster.client()
        with ThreadPoolExecutor(1) as pool:
            for call in client.status, self.cluster.close:
                self.assertIsInstance(pool.submit(call).exception(), blixard.Invalid)
        self.assertRaises(blixard.Invalid, blixard.connect, "unix:/nonexistent")
        self.assertRaises(blixard.Invalid, self.cluster.aio_client)

        self.cluster.close()
        self.assertRaises(blixard.Closed, client.status)
        self.assertRaises(blixard.NotConnected, blixard.connect, "unix:/nonexistent")


class Others(unittest.TestCase):
    def test_asyncio_works_in_real_time(self):
        async def main():
            async with cluster.aio_client() as client, client.lock("a") as lock:
                await client.commit(blixard.Txn().if_held(lock).put("/a", b"1"), timeout=30)

        with Cluster() as cluster:
            asyncio.run(main())
            self.assertEqual(cluster.client(2).get("/a", timeout=30).data, b"1")

    def test_a_driver_cannot_close_its_cluster(self):
        class Driver(blixard.Driver):
            def start(self, workload):
                try:
                    cluster.close()
                except blixard.Invalid as refusal:
                    refusals.put(refusal)

            def stop(self, workload):
                pass

        refusals = queue.Queue()
        with Cluster(1) as cluster:
            cluster.add_driver(1, "tenant", Driver())
            services = cluster.client().services
            services.define_workload("acme", "tenant", timeout=30)
            services.start("acme", timeout=30)

            self.assertIn("not allowed in a driver", refusals.get(timeout=30).message)
            self.assertEqual(cluster.leader(30), 1)

    def test_the_readme_runs(self):
        section = README.read_text().split("## Tests of your own")[1]
        names = {}
        exec(section.split("```python\n")[1].split("```")[0], names)
        names["test_a_holder_that_is_cut_off_cannot_write"]()


unittest.main(argv=sys.argv[:1] + sys.argv[3:])
