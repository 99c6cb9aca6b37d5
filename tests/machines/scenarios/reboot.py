# SPDX-License-Identifier: Apache-2.0
"""The owner reboots cleanly. The other host takes over, and the service does not come back with the boot."""
from machine import Machine


def run(rig):
    old, _ = rig.fail_over(Machine.reboot)
    old.machine.wait_for_boot()
