# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL on a host's own disk. The data moves with the service, and the service waits for a lost host."""
import postgres

PACKAGES = postgres.PACKAGES
EVENTS = postgres.EVENTS


def run(rig, events):
    postgres.Local(rig).go_through(events)
