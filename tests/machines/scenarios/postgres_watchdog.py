# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL on NFS, on hosts with a watchdog. It resets the owner in a partition, and not in a migration."""
import postgres

PACKAGES = postgres.PACKAGES
EVENTS = ["migration", "partition"]


def run(rig, events):
    postgres.Nfs(rig, reset_by="watchdog").go_through(events)
