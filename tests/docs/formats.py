#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""formats.py SOURCE_ROOT BLIXARD: the pages of the formats are true.

Their numbers are those of the code. A client that is written from them alone writes and reads a
value, and a reader finds it in the log and in a snapshot.
"""
import contextlib
import io
import json
import pathlib
import re
import socket
import sqlite3
import struct
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
import common

root, blixard = pathlib.Path(sys.argv[1]), sys.argv[2]
disk, wire = (root / "docs/reference/formats.md").read_text().split("\n## The protocol\n")
KEY, VALUE = b"app\0port", b"8080"
# Format 1; no guards; one operation, a put; no else-branch.
TXN = bytes([1, 0, 1, 64, len(KEY)]) + KEY + bytes([len(VALUE)]) + VALUE + bytes([0, 0])


def table(text, title):
    rows = text[text.index(title):].split("\n\n")[0]
    return {name: int(number) for number, name in re.findall(r"(?m)^\| (\d+) \| `(\w+)` \|", rows)}


def numbers(file, prefix, form=r"\t{}(\w+) = (\d+)"):
    found = re.findall(form.format(prefix), (root / "lib" / file).read_text())
    return {name: int(number) for name, number in found}


def check_tables():
    kinds = {**numbers("core/rpc/conn_impl.h", "KIND_", r"#define {}(\w+) +(\d+)"),
             **numbers("store/request/protocol.h", "BLX__KIND_")}
    assert table(wire, "| kind | name |") == kinds, "formats.md needs each kind of frame"
    assert table(wire, "| operation |").items() <= numbers("store/request/op.h", "BLX__OP_").items()
    assert table(disk, "| type | name |") == numbers("cluster/wal/record.h", "BLX__WAL_")
    assert table(disk, "| kind | name |").items() <= numbers("store/kv/txn.h", "BLX__TXN_").items()
    newest = numbers("core/base/format.h", "BLX__", r"#define {}(FORMAT) (\d+)")["FORMAT"]
    assert f"the sender supports: {newest} |" in wire


def crc(data, previous=0):
    value = previous ^ 0xffffffff
    for byte in data:
        value ^= byte
        for _ in range(8):
            value = value >> 1 ^ (0x82f63b78 if value & 1 else 0)
    return value ^ 0xffffffff


def take(reader, form):
    return struct.unpack("<" + form, reader.read(struct.calcsize("<" + form)))


def take_bytes(reader):
    length = shift = 0
    while (byte := reader.read(1)[0]) & 0x80:
        length, shift = length | (byte & 0x7f) << shift, shift + 7
    return reader.read(length | byte << shift)


def exchange(stream, kind, payload):
    """Sends a frame, and returns the payload of the answer, whose kind is the next one."""
    head = struct.pack("<IHHQI", len(payload), kind, 0, 7, crc(payload))
    stream.write(head + struct.pack("<I", crc(head)) + payload)
    stream.flush()
    head = stream.read(24)
    length, answer, _, _, of_payload, of_head = struct.unpack("<IHHQII", head)
    payload = stream.read(length)
    assert (answer, of_payload, of_head) == (kind + 1, crc(payload), crc(head[:20]))
    return io.BytesIO(payload)


def call(stream, operation, body):
    reply = exchange(stream, 19, struct.pack("<BBIBB", operation, 0, 30000, 0, 0) + body)
    code, _, _ = take(reply, "IBQ")
    message = take_bytes(reply)
    assert code == 0, message
    return io.BytesIO(take_bytes(reply))


def check_wire(path, identity):
    with socket.socket(socket.AF_UNIX) as client, client.makefile("rwb") as stream:
        client.connect(str(path))
        hello = struct.pack("<4sHHB16s4QBIQB", b"BLXP", 1, 0, 2, b"", 0, 0, 0, 0, 0, 3, 0, 0)
        welcome = exchange(stream, 1, hello)
        assert (take(welcome, "I"), take_bytes(welcome)) == ((0,), b"")
        *hello, _, _, now = take(welcome, "4sHHB16s4Q")
        assert hello == [b"BLXP", 1, 0, 1, bytes.fromhex(identity["cluster_id"]), identity["id"]]
        assert take_bytes(welcome) == b"n1"
        assert json.load(call(stream, 6, b""))["name"] == "n1"
        call(stream, 1, struct.pack("<B4QB", 1, 99, now, 1, 0, 0) + TXN)
        got = call(stream, 2, bytes([1, 0, len(KEY)]) + KEY)
        assert (take(got, "5Q")[4], take_bytes(got)) == (1, VALUE)


def records(segment, identity):
    """Yields the type and the payload of each record."""
    assert struct.unpack_from("<8sII16sQQ", segment) == (
        b"BLXWAL\r\n", 1, 4096, bytes.fromhex(identity["cluster_id"]), identity["id"], 1)
    chain, at = crc(segment[:4092]), 4096
    assert struct.unpack_from("<I", segment, 4092) == (chain,)
    while True:
        stored, length, _, _, kind = struct.unpack_from("<IIQHB", segment, at)
        end = at + 24 + (length + 7) // 8 * 8
        if kind != 0 and stored == crc(segment[at + 4:end], chain):
            yield kind, segment[at + 24:at + 24 + length]
            chain, at = stored, end
        elif at % 4096 != 0:
            at += -at % 4096
        else:
            return


def commands(entry):
    assert take(entry, "B4Q")[0] == 2
    count, = take(entry, "I")
    take_bytes(entry)
    return [entry.read(*take(entry, "I")) for _ in range(count)]


def check_disk(data, identity):
    for path in data.iterdir():
        assert re.search(rf"\| `{re.escape(path.name)}/?` \|", disk), f"not described: {path}"
    assert all(f"`{field}`" in disk for field in identity)
    found = list(records((data / f"wal/wal-{1:020}.seg").read_bytes(), identity))
    assert found[0][0] == 1
    assert any(command.endswith(TXN) for kind, payload in found if kind == 3 and payload[16] == 1
               for command in commands(io.BytesIO(payload[24:])))
    mark = (data / "wal/wal.mark").read_bytes()
    assert struct.unpack_from("<8sII16sQ16xI", mark) == (
        b"BLXMARK\n", 1, 0, bytes.fromhex(identity["cluster_id"]), identity["id"], crc(mark[:56]))


def check_snapshot(path):
    with contextlib.closing(sqlite3.connect(path)) as db:
        (application,), (version,) = (db.execute(f"PRAGMA {name}").fetchone()
                                      for name in ("application_id", "user_version"))
        assert f"`application_id` {application:#x} and the `user_version` {version}." in disk
        for name, in db.execute("SELECT name FROM sqlite_master WHERE type = 'table'").fetchall():
            columns = ", ".join(row[1] for row in db.execute(f"PRAGMA table_info({name})"))
            assert f"`{name}({columns})`" in disk, f"the table {name} is not described"
        assert ("/app/port", "8080") in db.execute("SELECT path, value FROM kv").fetchall()


def main(work):
    data, at = work / "n1", ["--socket", work / "socket"]
    subprocess.run([blixard, "cluster", "init", "--data-dir", data,
                    "n1=" + common.free_addresses(1)[0]], check=True)
    identity = json.loads((data / "member.json").read_text())
    member = subprocess.Popen([blixard, "node", "run", "--data-dir", data, *at])
    try:
        subprocess.run([blixard, "cluster", "wait", "--timeout", "60s", *at], check=True)
        check_wire(work / "socket", identity)
        check_disk(data, identity)
        subprocess.run([blixard, "snapshot", "save", work / "saved.db", *at], check=True)
        check_snapshot(work / "saved.db")
    finally:
        member.kill()
        member.wait()


check_tables()
with tempfile.TemporaryDirectory() as name:
    main(pathlib.Path(name))
