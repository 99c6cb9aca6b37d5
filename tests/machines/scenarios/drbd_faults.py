# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL on DRBD, through the further faults and the repairs of docs/operate/shared-storage.md."""
import postgres

PACKAGES = postgres.PACKAGES
EVENTS = ["quorum_loss", "failed_disk", "split_brain"]


def run(rig, events):
    postgres.Drbd(rig).go_through(events)
