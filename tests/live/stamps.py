#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""stamps.py IMAGE: checks what the test guest (rig/stamp.c) has written to its disk.

Prints {"stamps", "boots", "epochs", "uptime_ms"} as JSON; the uptime is that of the last stamp.
Ends with 1 if two copies ran at once, an old memory image was resumed, or a write was lost.
stamps.py --selftest checks the checker.
"""
import json
import sys

SECTOR = 512


def read(image):
    """A running guest may add stamps meanwhile, so the first empty sector is the end."""
    with open(image, "rb") as file:
        while (sector := file.read(SECTOR)).startswith(b"stamp "):
            boot, *numbers = sector.rstrip(b"\0").decode().split()[1:]
            yield (boot, *map(int, numbers))


def faults(stamps):
    ended = set()
    last = (None, -1, 0, 0)
    for at, stamp in enumerate(stamps):
        boot, counter, uptime, epoch = stamp
        if boot != last[0]:
            ended.add(last[0])
        if boot in ended:
            yield f"sector {at}: boot {boot} writes again after boot {last[0]}"
        elif counter != (last[1] + 1 if boot == last[0] else 0):
            yield f"sector {at}: boot {boot} counts {counter} after {last[1]}"
        elif boot == last[0] and uptime <= last[2]:
            yield f"sector {at}: uptime {uptime} after {last[2]}"
        elif epoch < last[3]:
            yield f"sector {at}: epoch {epoch} after {last[3]}"
        last = stamp


def selftest():
    good = [("a", 0, 10, 1), ("a", 1, 20, 1), ("b", 0, 5, 2)]
    assert not list(faults(good))
    for bad in [("a", 2, 30, 2), ("b", 0, 6, 2), ("b", 2, 6, 2), ("b", 1, 4, 2), ("c", 0, 5, 1),
                ("c", 1, 5, 3)]:
        assert list(faults(good + [bad])), bad


def main(image):
    stamps = list(read(image))
    epochs = list({stamp[0]: stamp[3] for stamp in stamps}.values())
    print(json.dumps({"stamps": len(stamps), "boots": len(epochs), "epochs": epochs,
                      "uptime_ms": stamps[-1][2] if stamps else 0}))
    return "\n".join(list(faults(stamps))[:10]) or 0


sys.exit(selftest() if sys.argv[1] == "--selftest" else main(sys.argv[1]))
