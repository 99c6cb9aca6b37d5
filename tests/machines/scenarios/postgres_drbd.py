# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL on DRBD. A copy that has missed acknowledged rows never gets a server."""
import postgres

PACKAGES = postgres.PACKAGES
EVENTS = [*postgres.EVENTS, "stale_copy"]


def run(rig, events):
    postgres.Drbd(rig).go_through(events)
