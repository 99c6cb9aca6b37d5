# SPDX-License-Identifier: Apache-2.0
"""The owner is paused, and its clocks with it. A pause within the lease never gives two copies. After a longer pause,
docs/operate/failover.md lets the old copy run for the rest of its lease and two stop timeouts, and no longer."""
import time

from machine import Machine, check, wait_for
from rig import LEASE, STOP_TIMEOUT


def run(rig):
    old = rig.web.wait_for_answer()
    old.machine.pause()
    rig.web.wait_for_silence(old, LEASE / 2)
    old.machine.resume()
    rig.settle()

    old, _ = rig.fail_over(Machine.pause)
    resumed = time.monotonic()
    old.machine.resume()
    wait_for("the end of the old copy", lambda: old.machine.attempt("pgrep -x rig-answer")[0] == 1, interval=1)
    rig.web.excuse(old)
    twice = max(old.last - resumed, 0)
    print(f"   after the long pause, both answered for {twice:.1f} s")
    check(twice <= LEASE + 2 * STOP_TIMEOUT, "the old copy has outlived its lease")
