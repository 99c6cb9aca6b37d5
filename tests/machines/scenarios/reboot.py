# SPDX-License-Identifier: Apache-2.0
"""The owner reboots cleanly. It hands the service over, and the service does not come back with the boot."""
from machine import Machine, check


def run(rig):
    old, _ = rig.fail_over(Machine.reboot)
    old.machine.wait_for_boot()
    log = old.machine.run("systemctl start basic.target; journalctl --boot -1 --unit blixard --output cat")
    check("the host shuts down" in log and "to a failover" not in log, f"{old.machine} has handed nothing over:\n{log}")
