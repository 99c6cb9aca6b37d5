# SPDX-License-Identifier: Apache-2.0
"""The NFS server stops under a service that syncs each request. The service hangs for longer than a failover
would take, no second copy starts, and it answers again when the server is back."""
from machine import check
from rig import FENCE

PACKAGES = ["nfs-kernel-server"]


def run(rig):
    rig.serve_storage()
    stored = rig.start_service("stored", 7002, "/srv/shared/requests")
    copy = stored.wait_for_answer()
    rig.stop_storage()
    stored.wait_for_silence(copy, FENCE + 2)
    rig.start_storage()
    check(stored.wait_for_answer() is copy, "the service was restarted, although it has no health check")
