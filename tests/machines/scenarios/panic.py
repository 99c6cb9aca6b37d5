# SPDX-License-Identifier: Apache-2.0
"""The owner's kernel panics. The other host takes over."""
from machine import Machine


def run(rig):
    old, _ = rig.fail_over(Machine.panic)
    old.machine.reset()
    old.machine.wait_for_boot()
