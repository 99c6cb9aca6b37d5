# SPDX-License-Identifier: Apache-2.0
"""The owner loses its power. The other host takes over, and the service does not come back with the boot."""
from machine import cut_power


def run(rig):
    old, _ = rig.fail_over(cut_power)
    old.machine.power_on()
    old.machine.wait_for_boot()
