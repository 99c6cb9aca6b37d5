# SPDX-License-Identifier: Apache-2.0
"""The control: where nothing resets the old owner, a partition on NFS must fail the checks of postgres_nfs."""
import postgres
from machine import Failure

PACKAGES = postgres.PACKAGES
CHANGES = {",shared": ",shared,allow-late-writes"}


def run(rig):
    database = postgres.Nfs(rig, reset_by=None, changes=CHANGES)
    try:
        database.go_through(["partition"])
    except postgres.Damage as damage:
        print(f"     as expected, {damage}")
    else:
        raise Failure("the checks pass without a reset, so they would not notice late writes")
