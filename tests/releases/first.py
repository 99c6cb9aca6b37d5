#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The first release and this build refuse each other, and say what to do. Doing that works."""

import os
import subprocess
import tempfile
from pathlib import Path

from make import Maker
from members import enter_own_network, run, until

BLIXARD = os.environ["BLIXARD"]
REMEDY = "runs the first release (2efc159), which cannot talk to later ones: stop all members"


def restart(member, command):
    member.stop()
    member.log.unlink()
    member.command = command
    member.start()


def check(maker):
    old = maker.command
    a, b, c = members = maker.found(dict.fromkeys("abc", ()))
    a("kv", "put", "/before", "1")

    for member in (a, c):  # whichever end of a connection is the newer one
        restart(member, BLIXARD)
        until(f"{member.name} says why it is alone", lambda m=member: REMEDY in m.log.read_text())
        b("kv", "put", f"/without/{member.name}", "1")
        until("an old client is refused", lambda m=member: "upgrade the client" in run(
            old, "--socket", m.socket, "kv", "get", "/before", codes=(1,)))
        restart(member, old)  # it has written nothing that the first release cannot read
        until(f"{member.name} is back", lambda m=member: m("kv", "get", f"/without/{m.name}"))
    said = run(BLIXARD, "--socket", b.socket, "kv", "get", "/before", "-o", "json", codes=(1,))
    assert REMEDY in said and "BLX_EVERSION" in said, said

    _, before = a.items()
    for member in members:
        member.stop()
    for member in members:
        member.log.unlink()
        member.command = BLIXARD
        member.start()
    for member in members:
        member.wait_ready()
        assert before.items() <= member.items()[1].items(), f"{member.name} has lost values"
        assert "malformed" not in member.log.read_text() and "damaged" not in member.log.read_text()


def main():
    enter_own_network()
    # Meson points it at this build's library, which the other command would load instead of its own.
    os.environ.pop("LD_LIBRARY_PATH", None)
    old = os.environ.get("BLIXARD_OTHER") or subprocess.check_output(
        [Path(__file__).parent / "build.sh", "2efc159"], text=True).strip()
    with tempfile.TemporaryDirectory(prefix="blixard-release.", dir="/var/tmp") as home:
        maker = Maker(old, home)
        try:
            check(maker)
        finally:
            for member in maker.members:
                member.kill()
    print("first: ok")


if __name__ == "__main__":
    main()
