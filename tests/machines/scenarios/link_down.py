# SPDX-License-Identifier: Apache-2.0
"""The owner loses its link to the cluster, but not to its clients. Its copy ends before the other host starts one."""
from machine import CLUSTER, check


def run(rig):
    old, began = rig.fail_over(lambda owner: owner.set_link(CLUSTER, up=False))
    check(old.last > began, "the observer has lost sight of the owner, so it could not have seen two copies")
    old.machine.set_link(CLUSTER, up=True)
