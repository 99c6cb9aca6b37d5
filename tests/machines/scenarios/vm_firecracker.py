# SPDX-License-Identifier: Apache-2.0
"""MicroVMs of the Firecracker on this machine's PATH. The cluster moves them only cold, and they have no shares."""
import microvm

PACKAGES = microvm.PACKAGES
PROGRAM = "firecracker"
EVENTS = microvm.EVENTS


def run(rig, events):
    microvm.Site(rig, PROGRAM).run(events)
