# SPDX-License-Identifier: Apache-2.0
"""puts and reads by socket at three members, beside etcd and ZooKeeper if they are installed"""
import os
import subprocess
import time

from cluster import Cluster, Fault
from report import many

DISK_MIB = 64
SPEED = ("per_s", "per s")
MEDIAN = ("p50_us", "us p50")
CPU = ("cpu_us", "us CPU each, all members")
WRITTEN = ("written_mb", "MB written each, all members")


def disk_mb_per_s(bench):
    """Overwrites a file, as the log does. This bounds large puts."""
    words = ["dd", "if=/dev/zero", f"of={bench.path('disk')}", "bs=1M", f"count={DISK_MIB}",
             "oflag=direct,dsync", "conv=notrunc", "status=none"]
    for _ in ("allocate", "overwrite"):
        began = time.monotonic()
        if subprocess.run(words, check=False).returncode != 0:
            raise Fault(f"{' '.join(words)} failed")
    took = time.monotonic() - began
    os.remove(bench.path("disk"))
    return DISK_MIB * 2**20 / 1e6 / took


def run(bench):
    with bench.clusters(with_zookeeper=True) as clusters:
        for cluster in clusters:
            if cluster.title == "other":  # its library for clients is a part of what is compared
                cluster.client_build = bench.other_build
            bench.prepare(cluster)
        for writers in (1, 64, 512):
            bench.compare(clusters, f"put 256 B, {many(writers, 'writer')}", [SPEED, MEDIAN, CPU],
                          ("puts by writers", "writers", writers), writers=writers)
        bench.compare(clusters, "put 256 B at a follower, 64 writers", [SPEED], at=Cluster.follower)
        for readers in (1, 64):
            bench.compare(clusters, f"linearizable read, {many(readers, 'reader')}", [SPEED],
                          writers=readers, reads=100)
        bench.compare(clusters, "local read, 64 readers", [SPEED], reads=100, local=True)
        bench.compare(clusters, "90 % linearizable reads, 10 % puts, 64 at once", [SPEED], reads=90)
        bench.compare(clusters, "put 1 MiB, 8 writers", [SPEED, CPU, WRITTEN], writers=8,
                      size=1 << 20, keys=20, prefix="/large")
    bench.add("the disk: writes of 1 MiB with O_DSYNC", "MB per s", disk_mb_per_s(bench))
