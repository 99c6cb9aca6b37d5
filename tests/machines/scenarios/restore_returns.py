# SPDX-License-Identifier: Apache-2.0
"""An old host comes back at each step of a restore, and nothing runs twice. An old majority and a false confirmation
do run a service twice, and both sides then raise the alarm."""
import json
import re
import time

from machine import PATIENCE, check, cut_power, wait_for
from rig import BLIXARD, LEASE, each

RESTORE = f"{BLIXARD} setup --restore /root/backup.db --replace"


def finding(machine):
    """What the doctor there says of related clusters."""
    _, report, _ = machine.attempt("blixard doctor -o json")
    return "\n".join(f"{found['severity']} {found['text']}" for found in json.loads(report or "{}").get("findings", [])
                     if found["check"] in ("split-brain", "related-cluster"))


def wait_for_finding(machine, pattern):
    text = wait_for(f'"{pattern}" from the doctor of {machine}',
                    lambda: re.search(pattern, finding(machine)), interval=2)
    print(f"   {machine}: {text.string}")


def boot(*machines):
    for machine in machines:
        machine.power_on()
    for machine in machines:
        machine.wait_for_boot()
        wait_for(f"the member of {machine}", lambda machine=machine: machine.attempt("blixard cluster status")[0] == 0,
                 interval=2)


def check_never_twice(rig):
    for observer in rig.services.values():
        observer.check_never_twice()


def visit(rig, step):
    """The old host n2 boots, meets the new cluster, and loses its power again."""
    print(f"   n2 returns {step}")
    boot(rig.n2)
    wait_for_finding(rig.n2, "^critical .*n1 at .* has a quorum")
    wait_for_finding(rig.n1, "^warning .*n2 at .* has no quorum, and runs no exclusive service")
    time.sleep(LEASE)  # nothing may start
    cut_power(rig.n2)
    check_never_twice(rig)


def restore(rig):
    """Returns the line for the other hosts."""
    rig.n1.run("systemctl stop blixard")
    line = json.loads(rig.n1.run(f"{RESTORE} -o json; sync"))["line"]
    return f"{line} --replace --timeout {PATIENCE - 10}s"


def confirm_off(rig):
    """All services then start on n1."""
    rig.n1.run(f"{BLIXARD} node confirm-off --former")
    for observer in rig.services.values():
        observer.wait_for_answer(but=rig.n2)


def forget_ended(rig):
    for observer in rig.services.values():
        for copy in observer.seen():
            if time.monotonic() - copy.last > 3:
                observer.excuse(copy)


def prepare(rig):
    rig.web.wait_for_answer()
    rig.start_service("keep", 7002)
    for name in rig.services:
        if rig.services[name].wait_for_answer().machine is not rig.n2:
            rig.blixard(f"svc migrate {name} --to n2 --wait")
    rig.blixard("svc set keep --without-quorum stay")
    rig.n1.run(f"{BLIXARD} snapshot save /root/backup.db")
    each(rig.machines, lambda machine: machine.run("sync"))
    cut_power(rig.n2, rig.n3)


def return_at_each_step(rig):
    print("   n2 returns before the restore")
    rig.n1.run("systemctl stop blixard")
    boot(rig.n2)
    restore(rig)
    cut_power(rig.n2)
    visit(rig, "while the new cluster waits for it")
    confirm_off(rig)
    visit(rig, "after the confirmations, when the services run")


def return_majority(rig):
    boot(rig.n2, rig.n3)
    for machine in rig.machines:
        wait_for_finding(machine, "^critical .* has a quorum; running twice: (web, keep|keep, web)")
    check(rig.web.overlaps(), "the observer has not seen web twice")


def confirm_falsely(rig):
    """A second restore, beside the old n2 with its service that stays."""
    rig.n3.run("systemctl stop blixard")
    for name in rig.services:
        rig.n1.run(f"{BLIXARD} svc stop {name} --wait")
    wait_for("web to stop on n2", lambda: all(time.monotonic() - copy.last > 3 for copy in rig.web.seen()))
    forget_ended(rig)
    join = restore(rig)
    wait_for_finding(rig.n1, "^critical .*n2 at .* but runs exclusive services; it runs keep")
    rig.n3.run(f"{join} --voter-only")
    check_never_twice(rig)

    confirm_off(rig)
    for machine in rig.machines:
        wait_for_finding(machine, "^critical .*running twice: keep($|;)")
    rig.web.check_never_twice()
    return join


def run(rig):
    prepare(rig)
    return_at_each_step(rig)
    return_majority(rig)
    join = confirm_falsely(rig)

    old = next(copy for copy in rig.services["keep"].seen() if copy.machine is rig.n2)
    rig.n2.run(join)
    rig.services["keep"].excuse(old)
    for machine in rig.machines:
        wait_for(f"the end of the alarm on {machine}", lambda machine=machine: not finding(machine), interval=2)
