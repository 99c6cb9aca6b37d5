# SPDX-License-Identifier: Apache-2.0
"""The leader's disk hangs, or is slow, for minutes. The other members take over and keep writing, the reports name
that disk, and the sound host's service is left alone. When the disk works again, so does its member."""
import json
import statistics
import time

from machine import check, wait_for
from rig import BLIXARD, FAILED_AFTER, FENCE, LEASE, each
from writer import Writer

PACKAGES = ["dmsetup", "e2fsprogs"]
EVENTS = ["hung", "slow", "hung_system"]

# In seconds. The limits allow for emulated CPUs; bench/run measures the speed.
DURATION = 120
GAP_MAX = LEASE * 3 / 4  # without a write
NOTICE = 20  # from then on, the leader has changed and the reports are true
STALE_MAX = 8  # for which the status may call a service Ready that has stopped answering
DELAY = 0.25  # of each write and each flush of the slow disk, so a sync takes at least twice that
INTERVAL = 1  # of each writer

# n1 gets its data directory on a disk of the device mapper, and the zone in which the leader should be. So the
# cluster has a reason to return to the bad disk. The image has no rules of udev for the device mapper.
DMSETUP = "dmsetup --noudevsync"
SPARE_BYTES = 2 << 30
SOUND = f"0 {SPARE_BYTES // 512} linear /dev/vdb 0"
SLOW = f"0 {SPARE_BYTES // 512} delay /dev/vdb 0 0 /dev/vdb 0 {DELAY * 1000:.0f}"
MOVE_DATA = f"""modprobe dm-delay; {DMSETUP} create data --table '{SOUND}'; dmsetup mknodes
mkfs.ext4 -q -N 4096 -J size=16 -E lazy_itable_init=0 /dev/mapper/data
mount /dev/mapper/data /mnt; rmdir /mnt/lost+found; cp -a /var/lib/blixard/. /mnt; umount /mnt
mount /dev/mapper/data /var/lib/blixard; echo 'zone = first' >>/etc/blixard.conf"""
SUSPEND = f"{DMSETUP} suspend --nolockfs --noflush data"
RESUME = f"{DMSETUP} resume data"


def prepare(rig):
    rig.n1.ask_qemu("block_resize", device="virtio1", size=SPARE_BYTES)
    wait_for("the larger disk", lambda: int(rig.n1.run("blockdev --getsize64 /dev/vdb")) == SPARE_BYTES)
    for machine in rig.machines:
        machine.run(f"systemctl stop blixard; {MOVE_DATA if machine is rig.n1 else ':'}\n"
                    "echo 'http = 127.0.0.1:7480' >>/etc/blixard.conf\n"
                    f"systemctl start blixard; {BLIXARD} cluster wait")
    rig.blixard("config set leader.stable_after 10s")
    rig.blixard("config set leader.prefer first")
    rig.settle()
    rig.start_service("web", 7001)
    rig.start_service("exposed", 7002)


def place(rig, name, host):
    """Returns the copy of the service on that host."""
    if rig.services[name].wait_for_answer().machine is not host:
        rig.blixard(f"svc migrate {name} --to {host} --wait")
    return rig.services[name].wait_for_answer(but=rig.other_host(host))


def strike(machine, event, is_on):
    if event == "hung_system":
        machine.hang_disks(is_on)
    elif event == "hung":
        machine.run(SUSPEND if is_on else RESUME)
    else:
        machine.run(f"{DMSETUP} reload data --table '{SLOW if is_on else SOUND}'; {SUSPEND}; {RESUME}")


# ---- the reports


def report(machine, words):
    """The JSON of a verb whose exit status is part of its answer."""
    status, output, errors = machine.attempt(f"blixard --timeout 60s {words} -o json")
    check(status in (0, 1) and output, f"{machine}: {words}: exit status {status}: {errors}")
    return json.loads(output)


def is_ready(machine):
    status, _, errors = machine.attempt("busybox wget -q -O - http://127.0.0.1:7480/readyz")
    check(status == 0 or " 503 " in errors, f"{machine}: /readyz: {errors}")
    return status == 0


def healthy_members(health):
    return sorted(member["name"] for member in health["members"] if member["health"] == "Healthy")


def bad_disks(health):
    return {member["name"]: member["disk_speed"] for member in health["members"] if member["disk_speed"] != "ok"}


def blamed(findings, name):
    """The machines that the doctor's check of that name has found."""
    return {machine for machine in ("n1", "n2", "n3")
            if any(finding["check"] == name and machine in finding["text"] for finding in findings)}


def check_members(rig, event):
    health = report(rig.n3, "health")
    check(health["leader"] in ("n2", "n3"), f"the leader is {health['leader']}")
    check({"n2", "n3"} <= set(healthy_members(health)), f"a sound member is not Healthy: {health}")
    check(bad_disks(health) == {"n1": "slow" if event == "slow" else "hung"}, f"health has other disks: {health}")
    check(is_ready(rig.n2) and is_ready(rig.n3), "a sound member is not ready")
    if event != "slow":  # a slow member still makes a majority
        check("n1" not in healthy_members(health) and health["quorum_margin"] == 0, f"n1 still counts: {health}")
    if event == "hung":  # without its system's disk, n1 may be unable to start a program
        check(not is_ready(rig.n1), "n1 is ready, although its disk hangs")


def check_doctor(rig, event):
    """Emulation can make any disk slow by the doctor's measure, but it makes none hang."""
    findings = report(rig.n3, "doctor")["findings"]
    check(blamed(findings, "disk-hangs") == (set() if event == "slow" else {"n1"}), f"the doctor says {findings}")
    check(event != "slow" or "n1" in blamed(findings, "disk-slow"), f"the doctor misses the slow disk: {findings}")


def check_services(rig):
    for name, observer in rig.services.items():
        asked = time.monotonic()
        status = report(rig.n3, f"svc status {name}")
        check(name != "web" or status["verdict"] == "Ready", f"web answers, but its status is {status}")
        if status["verdict"] == "Ready":
            wait_for(f"an answer of {name}, which is Ready on {status['node']}", seconds=2,
                     look=lambda observer=observer, asked=asked, status=status: any(
                         copy.machine.name == status["node"] and copy.last > asked - STALE_MAX
                         for copy in observer.seen()))
        observer.check_never_twice()


def is_normal(rig):
    health = report(rig.n3, "health")
    return (health["leader"] == "n1" and len(healthy_members(health)) == 3 and health["quorum_margin"] == 1 and
            not bad_disks(health) and all(map(is_ready, rig.machines)) and
            not blamed(report(rig.n3, "doctor")["findings"], "disk-hangs"))


# ---- an event


def check_gaps(writers, since):
    for writer in writers:
        gap = writer.longest_gap(since)
        check(gap < GAP_MAX, f"no write through {writer.machine} for {gap:.1f} s {writer.ending.decode()}")


def endure(rig, event, writers, began):
    wait_for("the time to notice the fault", lambda: check_gaps(writers, began) or time.monotonic() > began + NOTICE)
    while time.monotonic() < began + DURATION:
        check_members(rig, event)
        check_doctor(rig, event)
        check_services(rig)
        check_gaps(writers, began)
        time.sleep(2)  # leaves the emulated CPU to the member
    for writer in writers:
        # The other writes may have waited for an emulated CPU. If writes waited for the disk, none would be quick.
        quartile, median, _ = statistics.quantiles(writer.durations(began + NOTICE))
        print(f"     {writer.machine}: at most {writer.longest_gap(began):.1f} s between two writes; "
              f"the median write takes {median:.2f} s")
        check(quartile < 2 * DELAY, f"three quarters of the writes through {writer.machine} take {quartile:.2f} s")


def go_through(rig, event, writers):
    web, exposed = place(rig, "web", rig.n2), place(rig, "exposed", rig.n1)
    print(f"   {event}")
    began = time.monotonic()
    strike(rig.n1, event, is_on=True)
    try:
        endure(rig, event, writers, began)
        if event != "slow":
            moved = rig.services["exposed"].wait_for_answer(but=rig.n1)
            print(f"     exposed: n1 until {exposed.last - began:+.1f} s, n2 from {moved.first - began:+.1f} s")
            check(moved.first - began < NOTICE + FAILED_AFTER + FENCE + LEASE, "the failover was late")
    finally:
        strike(rig.n1, event, is_on=False)  # also for the report of a failure
    mended = time.monotonic()
    wait_for("n1 to be healthy, and to lead again", lambda: is_normal(rig), interval=2)
    print(f"     normal after {time.monotonic() - mended:.0f} s")
    rig.settle()
    check_gaps(writers, began)
    check(rig.web.wait_for_answer() is web, "web was restarted, although its host is sound")


def run(rig, events):
    prepare(rig)
    wait_for("n1 to lead", lambda: is_normal(rig), interval=2)
    writers = [Writer(machine, INTERVAL) for machine in (rig.n2, rig.n3)]
    rig.watchers += writers
    wait_for("the first writes", lambda: all(writer.acknowledged for writer in writers))
    for event in events:
        go_through(rig, event, writers)
    each(writers, Writer.finish)
    each(rig.machines, lambda machine: [writer.check_keys(machine) for writer in writers])
