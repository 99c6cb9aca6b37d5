# SPDX-License-Identifier: Apache-2.0
"""The rig itself: the observer notices a second copy, and a guest has what replicated data and fencing need."""
import time

from machine import REPLICATION, check, wait_for


def run(rig):
    rig.web.wait_for_answer()
    rig.n3.run("systemd-run --unit second /usr/local/bin/rig-answer 7001")
    _, second, _ = wait_for("the observer to notice two copies", rig.web.overlaps)[0]
    check(second.machine is rig.n3, f"the second copy was seen on {second.machine}")
    rig.n3.run("systemctl kill --signal KILL second")
    rig.web.excuse(second)

    rig.n3.run("modprobe drbd; test -b /dev/vdb")

    def reaches(link):
        return rig.n3.attempt(f"busybox ping -c 1 -W 2 10.0.{link}.1")[0] == 0

    rig.n1.set_link(REPLICATION, up=False)
    check(not reaches(REPLICATION), "the link for replication works while it is down")
    rig.n1.set_link(REPLICATION, up=True)
    wait_for("the link for replication", lambda: reaches(REPLICATION))

    began = time.time()
    rig.n3.run("sync; wdctl --settimeout 2; echo >/dev/watchdog")
    rig.n3.wait_for_boot()
    check(rig.n3.resets_since(began)[0][1] == "watchdog", "QEMU has not reported the watchdog")
