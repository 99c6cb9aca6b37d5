# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL on NFS. In a partition, the owner resets itself through the kernel."""
import postgres

PACKAGES = postgres.PACKAGES
EVENTS = postgres.EVENTS


def run(rig, events):
    postgres.Nfs(rig, reset_by="kernel").go_through(events)
