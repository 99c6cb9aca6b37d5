# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL on DRBD, through the further faults and the repairs of docs/operate/shared-storage.md."""
import postgres

PACKAGES = postgres.PACKAGES
EVENTS = ["quorum_loss", "failed_disk", "split_brain"]
# An emulated CPU takes about 6 s to stop the server and release its data. With the default, a busy one is reset.
STOP_TIMEOUT = {",drbd=r0": ",drbd=r0 --stop-timeout 10s"}


def run(rig, events):
    postgres.Drbd(rig, STOP_TIMEOUT).go_through(events)
