# SPDX-License-Identifier: Apache-2.0
"""The owner's systemd is frozen, and then its link goes down. The guard must kill the service without systemd."""
from machine import CLUSTER, check


def freeze_and_cut(owner):
    owner.freeze_systemd()
    owner.set_link(CLUSTER, up=False)


def run(rig):
    old, _ = rig.fail_over(freeze_and_cut)
    check(old.machine.attempt("timeout 2 systemctl is-active web")[0] == 124, "systemd answers, although frozen")
    old.machine.thaw_systemd()
    old.machine.set_link(CLUSTER, up=True)
