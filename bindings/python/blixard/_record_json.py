# SPDX-License-Identifier: Apache-2.0
"""Converts between the records of the library and those of records.py, by way of JSON."""
import contextlib
import ctypes
import dataclasses
import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import timedelta
from typing import Any, TypeVar

from . import _requests, ffi
from ._convert import Cpu, Duration, Memory, mib, millicpus, ms, text, words
from ._group import owned_text
from ._requests import Request
from .errors import checked
from .ffi import lib
from .records import (Change, Check, Constraint, Disk, FileOptions, Health, Host, HostStatus,
                      Interface, Migration, Service, State, Storage, Vm)

T = TypeVar("T")
Json = dict[str, Any]
Constraints = str | Constraint | Sequence[str | Constraint]


# ---- to the library ----

def set_fields(item: Any) -> Json:
    """The fields of a dataclass that do not have their default."""
    return {name: value for name, value in dataclasses.asdict(item).items() if value}


def constraints_json(constraints: Constraints | None) -> list[Json] | None:
    if constraints is None:
        return None
    items: list[Json] = []
    for item in [constraints] if isinstance(constraints, (str, Constraint)) else constraints:
        if isinstance(item, str):
            items += json.loads(owned_text(lib.blx_parse_selector, text(item)))
        else:
            items.append(set_fields(item))
    return items


def optional_words(values: Sequence[str] | None) -> list[str] | None:
    return None if values is None else words(values)


def _options_text(options: FileOptions | str | None) -> str | None:
    """None removes the entry. A string is as in the record."""
    if not isinstance(options, FileOptions):
        return options
    parts = ["template"] if options.template else []
    parts += [] if options.owner is None else [f"owner={options.owner}"]
    parts += [] if options.mode is None else [f"mode={options.mode:04o}"]
    return ",".join(parts) or None


def check_json(check: Check) -> Json:
    durations = "watchdog", "every", "timeout", "grace", "restart_after"
    return {name: ms(value) if name in durations else words(value) if name == "command"
            else dict(value) if name == "headers" else value
            for name, value in set_fields(check).items()}


def interface_json(interface: Interface) -> dict[str, Any]:
    fields = set_fields(interface)
    if interface.mac:
        fields["mac"] = json.loads(owned_text(
            lambda *arguments: lib.blx_parse_field(*arguments[:-1], None, arguments[-1]),
            ffi.BLX_RECORD_VM, b"networks.mac", text(interface.mac)))
    return fields


def definition(*, cpu: Cpu | None = None, memory: Memory | None = None,
               constraints: Constraints | None = None, stop_timeout: Duration | None = None,
               check: Check | Mapping[str, object] | None = None,
               ports: Mapping[str, int | str] | None = None, after: Sequence[str] | None = None,
               file_options: Mapping[str, FileOptions | str | None] | None = None,
               enforce: Sequence[str] | None = None, reload_test: Sequence[str] | None = None,
               groups: Sequence[str] | None = None, secret_env: Sequence[str] | None = None,
               **others: object) -> Json:
    """Leaves out the fields that are None."""
    others = {name: dict(value) if isinstance(value, Mapping) else value for name, value in others.items()}
    fields: Json = {
        "file_options": None if file_options is None else {
            name: _options_text(options) for name, options in file_options.items()},
        "enforce": optional_words(enforce), "reload_test": optional_words(reload_test),
        "groups": optional_words(groups), "secret_env": optional_words(secret_env),
        "cpu": None if cpu is None else millicpus(cpu),
        "memory": None if memory is None else mib(memory),
        "constraints": constraints_json(constraints),
        "check": check_json(check) if isinstance(check, Check) else check,
        "ports": None if ports is None else dict(ports), "after": optional_words(after),
        "stop_timeout": None if stop_timeout is None else ms(stop_timeout), **others}
    return {name: value for name, value in fields.items() if value is not None}


@contextlib.contextmanager
def record(kind: int, fields: Mapping[str, object] | bytes) -> Iterator[ctypes.c_void_p]:
    """Gives a blx_record to a with statement."""
    content = fields if isinstance(fields, bytes) else json.dumps(fields).encode()
    made = ctypes.c_void_p()
    checked(lib.blx_record_create, kind, content, len(content), made)
    try:
        yield made
    finally:
        lib.blx_record_free(made)


def changes_of(diff: str) -> dict[str, Change]:
    return {name: Change(change.get("from"), change.get("to"))
            for name, change in json.loads(diff).items()}


def replace(function: Any, kind: int, name: str, fields: Json,
            timeout: Duration | None) -> Request[dict[str, Change]]:
    def run(client: int) -> dict[str, Change]:
        with record(kind, fields) as made:
            return changes_of(owned_text(function, client, text(name), made, ms(timeout)))

    return Request(run, refused=_requests.WRITE)


# ---- from the library ----

def json_of(made: ctypes.c_void_p) -> Json:
    return dict(json.loads(owned_text(lib.blx_record_json, made, None)))


def _item(kind: Any, item: Json) -> Any:
    """A later library may have more fields."""
    return kind(**{field.name: item[field.name]
                   for field in dataclasses.fields(kind) if field.name in item})


def _placed(fields: Json, node: str) -> Json:
    return {
        **{name: fields[name]
           for name in ("epoch", "detail", "cpu", "memory", "priority", "failures_max",
                        "without_quorum")},
        "state": State(fields["state"]), "wanted": State(fields["wanted"]),
        "node": fields[node] or None, "group": fields["group"] or None,
        "reason": None if fields["reason"] == "None" else fields["reason"],
        "constraints": tuple(_item(Constraint, {**item, "values": tuple(item.get("values", ()))})
                             for item in fields["constraints"]),
        "stop_timeout": timedelta(milliseconds=fields["stop_timeout"]) or None}


def _is_ready(fields: Json) -> bool:
    is_ready = ctypes.c_int()
    with record(ffi.BLX_RECORD_SERVICE, fields) as made:
        checked(lib.blx_service_is_ready, made, is_ready)
    return bool(is_ready.value)


def service_of(name: str, revision: int, fields: Json) -> Service:
    kind, _, driver = fields["manager"].partition(":")
    return Service(name, revision, fields, **_placed(fields, "node"), unit=fields["unit"],
                   command=tuple(fields["command"]), driver=driver if kind == "driver" else None,
                   shared=fields["shared"], migration=fields["migration"] or None,
                   ready=_is_ready(fields), address=fields["address"] or None,
                   ports=fields["ports"], after=tuple(fields["after"]),
                   colocation=fields["colocation"] or None)


def vm_of(name: str, revision: int, fields: Json) -> Vm:
    storage = fields["storage"] or {}
    return Vm(name, revision, fields, **_placed(fields, "host_node"), home=fields["home"] or None,
              networks=tuple(_item(Interface, item) for item in fields["networks"]),
              disks=tuple(_item(Disk, item) for item in fields["disks"]),
              scratch=tuple(fields["scratch"]), copy_of=fields["copy_of"] or None,
              storage=Storage(storage.get("node") or None, storage.get("tie") or None))


def host_of(name: str, revision: int, fields: Json) -> Host:
    return Host(name, revision, fields, HostStatus(fields["status"]), Health(fields["health"]),
                fields["cpu"], fields["memory"], fields["zone"] or None, fields["labels"],
                tuple(fields["taints"]), tuple(fields["capabilities"]), tuple(fields["drivers"]))


def migration_of(name: str, revision: int, fields: Json) -> Migration:
    return Migration(name, revision, fields, fields["service"], fields["from"], fields["to"],
                     fields["state"])


@contextlib.contextmanager
def stored(client: int, kind: int, name: str,
           timeout: Duration | None) -> Iterator[ctypes.c_void_p]:
    """Reads a blx_record linearizably, and gives it to a with statement."""
    opts = ffi.blx_read_opts(consistency=ffi.BLX_READ_LINEARIZABLE, timeout_ms=ms(timeout))
    found = ctypes.c_void_p()
    checked(lib.blx_record_get, client, kind, text(name), opts, found)
    try:
        yield found
    finally:
        lib.blx_record_free(found)


def read(kind: int, convert: Callable[[str, int, Json], T], name: str,
         timeout: Duration | None) -> Request[T]:
    def run(client: int) -> T:
        with stored(client, kind, name, timeout) as found:
            return convert(name, lib.blx_record_revision(found), json_of(found))

    return Request(run)


def read_all(kind: int, convert: Callable[[str, int, Json], T], directory: str,
             timeout: Duration | None) -> Request[dict[str, T]]:
    def run(client: int) -> dict[str, T]:
        found = {}
        for entry in _requests.children(directory, timeout=timeout).run(client):
            if entry.value is not None:
                with record(kind, entry.value.data) as made:
                    found[entry.name] = convert(entry.name, entry.value.revision, json_of(made))
        return found

    return Request(run)
