# SPDX-License-Identifier: Apache-2.0
"""What calls return. These are plain copies: they need no release, and outlive their client."""
import ctypes
import enum
from collections.abc import Iterator
from dataclasses import dataclass

from . import ffi
from ._convert import copied, string
from .ffi import lib

Cell = int | float | str | bytes | None


class Consistency(enum.Enum):
    """What a read is sure to reflect."""

    LOCAL = ffi.BLX_READ_LOCAL  #: the replica of the member, which may be outdated
    OWN_WRITES = ffi.BLX_READ_OWN_WRITES  #: also the writes of this client
    LINEARIZABLE = ffi.BLX_READ_LINEARIZABLE  #: every write that was acknowledged to any client


@dataclass(frozen=True)
class Value:
    data: bytes
    revision: int  #: of the last change
    create_revision: int
    version: int  #: how often it was written


@dataclass(frozen=True)
class Entry:
    name: str
    value: Value | None  #: None: the path has no value
    has_children: bool


@dataclass(frozen=True)
class Listing:
    entries: tuple[Entry, ...]
    revision: int  #: of the store; watch from the next one to miss nothing
    more: bool  #: the limit has cut the list

    def __iter__(self) -> Iterator[Entry]:
        return iter(self.entries)

    def __len__(self) -> int:
        return len(self.entries)


@dataclass(frozen=True)
class OpResult:
    existed: bool  #: the path had a value
    removed: int  #: the number of values that delete_tree has removed
    value: Value | None  #: what get has read


@dataclass(frozen=True)
class TxnResult:
    succeeded: bool  #: False: the operations after otherwise() were applied
    revision: int
    results: tuple[OpResult, ...]  #: one for each operation applied


@dataclass(frozen=True)
class Rows:
    columns: tuple[str, ...]
    rows: tuple[tuple[Cell, ...], ...]
    revision: int


class EventKind(enum.Enum):
    PUT = ffi.BLX_EVENT_PUT
    DELETE = ffi.BLX_EVENT_DELETE
    PROGRESS = ffi.BLX_EVENT_PROGRESS  #: all changes up to the revision were reported
    #: of a trigger: changes were discarded, and a PUT follows for each value that may have changed
    COMPACTED = ffi.BLX_EVENT_COMPACTED
    SYNCED = ffi.BLX_EVENT_SYNCED  #: all existing values were reported; the changes follow


@dataclass(frozen=True)
class Event:
    kind: EventKind
    path: str  #: of a PUT or a DELETE; otherwise empty
    data: bytes | None  #: the new value of a PUT
    previous: bytes | None  #: if the watch asks for it, and there is one
    revision: int
    more: bool  #: another event of the same transaction follows


def value_of(value: int) -> Value:
    return Value(copied(lib.blx_value_data(value), lib.blx_value_len(value)),
                 lib.blx_value_revision(value), lib.blx_value_create_revision(value),
                 lib.blx_value_version(value))


def _value_in(item: ffi.blx_list_entry | ffi.blx_txn_op_result) -> Value:
    return Value(copied(item.value, item.value_len), item.revision, item.create_revision,
                 item.version)


def listing_of(items: int) -> Listing:
    entries, entry = [], ffi.blx_list_entry()
    for i in range(lib.blx_list_count(items)):
        lib.blx_list_at(items, i, entry)
        entries.append(Entry(string(entry.name), _value_in(entry) if entry.has_value else None,
                             bool(entry.has_children)))
    return Listing(tuple(entries), lib.blx_list_revision(items), bool(lib.blx_list_more(items)))


def txn_result_of(result: int) -> TxnResult:
    results, op = [], ffi.blx_txn_op_result()
    for i in range(lib.blx_txn_result_count(result)):
        lib.blx_txn_result_at(result, i, op)
        results.append(OpResult(op.existed == 1, op.count, _value_in(op) if op.value else None))
    return TxnResult(bool(lib.blx_txn_result_succeeded(result)),
                     lib.blx_txn_result_revision(result), tuple(results))


def _cell_of(sql: int, column: int) -> Cell:
    kind = lib.blx_sql_type(sql, column)
    if kind == ffi.BLX_SQL_NULL:
        return None
    if kind == ffi.BLX_SQL_INTEGER:
        return int(lib.blx_sql_integer(sql, column))
    if kind == ffi.BLX_SQL_REAL:
        return float(lib.blx_sql_real(sql, column))
    length = ctypes.c_size_t()
    content = copied(lib.blx_sql_bytes(sql, column, length), length.value)
    return string(content) if kind == ffi.BLX_SQL_TEXT else content


def rows_of(sql: int) -> Rows:
    columns, rows = range(lib.blx_sql_columns(sql)), []
    while lib.blx_sql_next(sql):
        rows.append(tuple(_cell_of(sql, i) for i in columns))
    return Rows(tuple(string(lib.blx_sql_name(sql, i)) for i in columns), tuple(rows),
                lib.blx_sql_revision(sql))


def event_of(event: ffi.blx_event) -> Event:
    kind = EventKind(event.kind)
    return Event(kind, string(event.path or b""),
                 copied(event.value, event.value_len) if kind is EventKind.PUT else None,
                 copied(event.prev_value, event.prev_value_len) if event.prev_value else None,
                 event.revision, bool(event.more))
