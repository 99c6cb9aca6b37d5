# SPDX-License-Identifier: Apache-2.0
"""MicroVMs of Debian's QEMU, under KVM."""
import microvm

PACKAGES = microvm.PACKAGES
EVENTS = ["live", *microvm.EVENTS, "share"]


def run(rig, events):
    microvm.Site(rig, "qemu").run(events)
