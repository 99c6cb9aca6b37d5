#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Data of a newer release is refused as such: never as damage, and with no advice that destroys it.

The data is that of this build, with one version raised and the checksums corrected
(docs/reference/formats.md).
"""

import functools
import json
import os
import shutil
import struct
import tempfile
from pathlib import Path

from members import Member, enter_own_network, run, until

BLIXARD = os.environ["BLIXARD"]
BLOCK = 4096
HEAD = 24
ENTRY, SNAPSHOT = 3, 6


def crc32c(data, crc=0):
    crc ^= 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def records(log):
    """Yields the offset, the size and the type of each record of a segment that was never recycled."""
    at = BLOCK
    while at < len(log) and log[at + 18] == 1:
        size, _, _, _, count = struct.unpack_from("<IIQQI", log, at + HEAD)
        end = at + size
        for _ in range(1 + count):
            length = HEAD + (struct.unpack_from("<I", log, at + 4)[0] + 7) // 8 * 8
            yield at, length, log[at + 18]
            at += length
        at = end


def change_log(change):
    """change(log, records) edits the last segment."""
    @functools.wraps(change)
    def edit(directory):
        file = max(file for file in directory.glob("wal/*.seg") if any(records(file.read_bytes())))
        log = bytearray(file.read_bytes())
        found = list(records(log))
        change(log, found)
        (crc,) = struct.unpack_from("<I", log, BLOCK - 4)
        for at, length, _ in found:
            crc = crc32c(log[at + 4:at + length], crc)
            struct.pack_into("<I", log, at, crc)
        file.write_bytes(log)
    return edit


@change_log
def entry_format(log, found):
    at = [at for at, _, kind in found if kind == ENTRY and log[at + HEAD + 16] == 1][-1]
    log[at + HEAD + 24] += 1


@change_log
def cluster_version(log, _):
    key = b":config\0version\x01"  # with the length of the value
    log[log.rindex(key) + len(key)] += 1


@change_log
def record_type(log, found):
    log[[at for at, _, kind in found if kind == ENTRY][-1] + 18] = 99


@change_log
def snapshot_record(log, found):
    log[[at for at, _, kind in found if kind == SNAPSHOT][-1] + HEAD + 24] += 1


def raise_block(file, at, crc_at):
    data = bytearray(file.read_bytes())
    data[at + 8] += 1
    struct.pack_into("<I", data, at + crc_at, crc32c(data[at:at + crc_at]))
    file.write_bytes(data)


def segment_format(directory):
    raise_block(min(directory.glob("wal/*.seg")), 0, BLOCK - 4)


def mark_format(directory):
    for at in (0, BLOCK):
        raise_block(directory / "wal/wal.mark", at, 56)


def identity_format(directory):
    file = directory / "member.json"
    file.write_text(json.dumps({"format": json.loads(file.read_text())["format"] + 1, "member": "in another form"}))


def snapshot_format(directory):
    for file in directory.glob("snapshots/*.db"):
        data = bytearray(file.read_bytes())
        data[63] += 1
        file.write_bytes(data)


def assert_refused(what, *words):
    said = run(BLIXARD, *words, codes=(1,))
    assert "unsupported version" in said and "upgrade" in said, f"{what}: {words[0]}: {said}"
    for harmful in ("damaged", "empty directory", "remove this member"):
        assert harmful not in said, f"{what}: {words[0]}: {said}"


def written(home, name, *options):
    """Returns the directory of a member that has written a few values."""
    member = Member(BLIXARD, home, name)
    run(BLIXARD, "cluster", "init", "--data-dir", member.dir, f"{name}=127.0.0.1:7001")
    member.start("--segment-bytes", 1 << 20, *options)
    try:
        until("the cluster has a version", lambda: member("kv", "get", "/:config/version"))
        for number in range(5):
            member("kv", "put", "/a", number)
        if options:
            until("it has a snapshot", lambda: member.status()["snapshot_index"])
        member.stop()
    finally:
        member.kill()
    return member.dir


def check(home, original, change):
    newer = Path(shutil.copytree(original, home / change.__name__))
    change(newer)
    snapshots = {file: file.read_bytes() for file in newer.glob("snapshots/*")}
    assert_refused(newer.name, "recover", "--from", newer, "--data-dir", home / "recovered", "--name", "r",
                   "--member", "r=127.0.0.1:7002", "--i-understand")
    assert_refused(newer.name, "node", "run", "--data-dir", newer, "--socket", "none")
    assert snapshots == {file: file.read_bytes() for file in newer.glob("snapshots/*")}, f"{newer.name}: changed"
    if change is snapshot_format:
        for verb in ("verify", "inspect"):
            assert_refused(newer.name, "snapshot", verb, max(snapshots))
    print(f"{newer.name}: refused")


def main():
    enter_own_network()
    with tempfile.TemporaryDirectory(prefix="blixard-release.", dir="/var/tmp") as name:
        home = Path(name)
        log = written(home, "log")
        for change in (identity_format, mark_format, segment_format, record_type, entry_format, cluster_version):
            check(home, log, change)
        snapshot = written(home, "snapshot", "--snapshot-entries", 5)
        for change in (snapshot_format, snapshot_record):
            check(home, snapshot, change)


if __name__ == "__main__":
    main()
