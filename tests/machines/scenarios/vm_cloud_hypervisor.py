# SPDX-License-Identifier: Apache-2.0
"""MicroVMs of the cloud-hypervisor on this machine's PATH. The cluster moves them only cold."""
import microvm

PACKAGES = microvm.PACKAGES
PROGRAM = "cloud-hypervisor"
EVENTS = [*microvm.EVENTS, "share"]


def run(rig, events):
    microvm.Site(rig, PROGRAM).run(events)
