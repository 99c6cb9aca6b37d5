# SPDX-License-Identifier: Apache-2.0
"""The owner's disk is full, and writes use up the space that its log has reserved. The other host takes over."""
from machine import wait_for
from rig import BLIXARD


def run(rig):
    def has_no_lease(owner):
        owner.fill_disk()  # again, because the member and the journal remove old files
        rig.n3.run(f"for i in 1 2 3 4; do head -c 250000 /dev/zero | tr '\\0' x | {BLIXARD} kv put /ballast -; done")
        return rig.query(f"node show {owner} --consistent").get("lease_fault")

    old, _ = rig.fail_over(lambda owner: print("  ", wait_for("a fault of the lease", lambda: has_no_lease(owner))))
    old.machine.free_disk()
