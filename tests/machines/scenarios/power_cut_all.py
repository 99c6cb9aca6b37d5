# SPDX-License-Identifier: Apache-2.0
"""All three members lose their power while each has a writer. No acknowledged key is lost, and nobody has to help."""
from machine import check, wait_for
from rig import each
from writer import Writer

WRITES_MIN = 50

# A control for each cache. The kernel holds the second write to the file, and the disk the second block.
# Until the next boot, the kernel's periodic writeback saves nothing that a program has not synced.
PREPARE_CONTROLS = "sysctl vm.dirty_writeback_centisecs=360000; blkdiscard -f /dev/vdb; echo synced >/control; sync"
WRITE_CONTROLS = """
echo synced | dd of=/dev/vdb bs=4k conv=sync,fsync oflag=direct
echo cached | dd of=/dev/vdb bs=4k conv=sync oflag=direct seek=1
echo cached | dd of=/control conv=notrunc"""
READ_CONTROLS = r"cat /control; dd if=/dev/vdb bs=4k count=2 iflag=direct | tr -d '\0'"


def run(rig):
    rig.web.wait_for_answer()
    each(rig.machines, lambda machine: machine.run(PREPARE_CONTROLS))
    writers = [Writer(machine) for machine in rig.machines]
    wait_for(f"{WRITES_MIN} writes of each writer", lambda: all(w.acknowledged >= WRITES_MIN for w in writers))
    before = each(rig.machines, lambda machine: machine.run(f"{WRITE_CONTROLS}; {READ_CONTROLS}").split())
    check(before == [["cached", "synced", "cached"]] * 3, f"before the power cut, the controls read {before}")
    check(not any(writer.has_ended for writer in writers), "a writer has ended before the power cut")

    rig.power_off()
    rig.power_on()

    after = each(rig.machines, lambda machine: machine.run(READ_CONTROLS).split())
    check(after == [["synced", "synced"]] * 3, f"after the power cut, the controls read {after}")
    rig.settle()
    each(rig.machines, lambda machine: [writer.check_keys(machine) for writer in writers])
    print("   acknowledged and kept:", *(writer.acknowledged for writer in writers))
