#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""functions.py SOURCE_ROOT API_JSON [EXAMPLES [SHARED_LIBRARY...]]: each function has a complete
entry and a test, and the examples print what examples.txt has.

tests/abi/api.py checks that ownership, errors and thread safety are known for each function.
"""
import ctypes
import difflib
import pathlib
import re
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
root = pathlib.Path(sys.argv[1])
sys.path.insert(0, str(root / "docs/tools"))
import common
import reference
import tiers

# Functions that need hosts or several members. A script reaches each through the command: by a
# verb, or by the units that the member writes.
BY_COMMAND = {
    "blx_cluster_set_addresses": ("tests/live/surroundings/new_addresses.sh", "cluster set-addresses"),
    "blx_guard_storage": ("tests/live/fence/reset.sh", "blixard-prober-"),
    "blx_guard_address": ("tests/live/address.sh", "blixard-address-"),
    "blx_guard_kill": ("tests/live/overtime.sh", "ExecStop"),
    "blx_guard_run": ("tests/live/guard.sh", "guard"),
    "blx_host_drain_wait": ("tests/live/drain.sh", "node drain"),
    "blx_member_demote": ("tests/live/membership.sh", "cluster demote"),
    "blx_member_force_demote": ("tests/live/surroundings/majority.sh", "cluster demote --force"),
    "blx_member_force_remove": ("tests/live/surroundings/majority.sh", "cluster remove --force"),
    "blx_member_promote": ("tests/live/membership.sh", "cluster promote"),
    "blx_node_rebuild": ("tests/live/diverge.sh", "node rebuild"),
    "blx_vm_copy_disks": ("tests/live/channels.sh", "vm copy-disks"),
}

# Structs that have grown since their first release, and the first field that they have gained.
FIRST_ADDED = {"blx_apply_opts": "flags", "blx_unit_status": "exit_status",
               "blx_render_opts": "test_argv", "blx_place_request": "ports",
               "blx_lease_opts": "flags", "blx_node_opts": "watermark_path",
               "blx_service_opts": "force", "blx_trigger_opts": "stop_fd",
               "blx_driver_opts": "finish", "blx_node_state": "is_ready", "blx_workload": "data",
               "blx_config": "failover_time_ms", "blx_client_opts": "flags"}


def names_in(*patterns):
    return {name for pattern in patterns for path in root.glob(pattern)
            for name in re.findall(r"\bblx_\w+", path.read_text())}


def is_plain(ref, function):
    """A function that hands out a handle, or takes a callback, is not."""
    handles = {handle["name"] for handle in ref.api["handles"]}
    callbacks = {callback["name"] for callback in ref.api["callbacks"]}
    return not any(param["base"] in callbacks or
                   (param["base"] in handles and param["pointers"] == 2)
                   for param in function["params"])


def entries(ref):
    for group in ref.groups():
        for function in group:
            name, text = function["name"], function["doc"] + " " + function["note"]
            if not re.match(r"(?!The caller|Of )[A-Z][a-z]", function["doc"]):
                yield f"{name}: its comment must begin with what it does"
            if not is_plain(ref, function) and not ref.example(group):
                yield f"{name} needs an example in examples/reference/"
            for param in filter(reference.is_number, function["params"]):
                if not reference.unit(param) and not re.search(rf"\b{param['name']}\b", text):
                    yield f"{name}: its comment must say what {param['name']} counts"


def tests(ref):
    tested = names_in("tests/**/*.c", "examples/reference/*.c")
    tested |= {struct["init"] for struct in ref.api["structs"]}  # by inits()
    command = names_in("cli/**/*.c")
    for name, (script, verb) in BY_COMMAND.items():
        if name not in command or verb not in (root / script).read_text():
            yield f"{script} does not reach {name}"
    yield from (f"{name} needs a test" for name in set(ref.functions) - tested - set(BY_COMMAND))


def deprecated(ref):
    """Only its definition and its test use a deprecated function."""
    used = names_in("cli/**/*.c", "daemons/**/*.c", "examples/**/*.c", "bench/*.c", "README.md", "docs/**/*.md")
    yield from (f"{name} is deprecated, but used: {function['deprecated']}"
                for name, function in ref.functions.items() if function["deprecated"] and name in used)


def c_type(field):
    if field["pointers"] or field["base"] is None or field["base"].startswith("blx_"):
        return ctypes.c_size_t  # a pointer
    found = getattr(ctypes, "c_" + re.sub(r"(?<=\d)_t$", "", field["base"]))
    return found * field["array"] if "array" in field else found


def first_size(struct, layout):
    """The size that its init function must fill: see BLX_GROWN_INIT."""
    header = (root / "include/blixard" / struct["header"]).read_text()
    if f"#define {struct['init']}(" not in header:
        return ctypes.sizeof(layout)
    return getattr(layout, FIRST_ADDED[struct["name"]]).offset


def inits(ref, path):
    """Their entries promise the size, and zero or no descriptor in all other fields. None writes
    beyond the struct of a program that was built with the release that added the struct."""
    library = ctypes.CDLL(path)
    sizes = "".join(file.read_text() for file in root.glob("tests/abi/sizes-*.txt"))
    released = dict(line.split() for line in sizes.splitlines())
    entries = {function["name"]: function["doc"] for function in ref.api["functions"]}
    for struct in ref.api["structs"]:
        if struct["init"] and hasattr(library, struct["init"]):
            fields = [(field["name"], c_type(field)) for field in struct["fields"]]
            layout = type("Struct", (ctypes.Structure,), {"_fields_": fields})
            value, size = layout(), first_size(struct, layout)
            ctypes.memset(ctypes.byref(value), 0xff, ctypes.sizeof(value))
            getattr(library, struct["init"])(ctypes.byref(value))
            no_fd = -1 if "its descriptors to -1" in entries[struct["init"]] else 0
            if value.size != size or set(bytes(value)[size:]) - {0xff} or any(
                    (getattr(value, name) or 0) != (no_fd if name.endswith("_fd") else 0)
                    for name, _ in fields[1:] if getattr(layout, name).offset < size):
                yield f"{struct['init']} does not do what its entry says"
            if size > int(released.get(struct["name"], size)):
                yield f"{struct['init']} overflows the struct of an old program: see BLX_GROWN_INIT"


def examples(program):
    with tempfile.TemporaryDirectory() as work:
        printed = subprocess.run([program, work, *common.free_addresses(2)], check=True, text=True,
                                 stdout=subprocess.PIPE, timeout=100).stdout
    expected = (root / "tests/docs/examples.txt").read_text()
    if printed != expected:
        yield "".join(difflib.unified_diff(expected.splitlines(True), printed.splitlines(True),
                                           "examples.txt", "printed"))


made = reference.Reference(root, sys.argv[2])
common.finish([*entries(made), *tests(made), *deprecated(made), *tiers.faults(made.header_of),
               *(examples(sys.argv[3]) if sys.argv[3:] else []),
               *(fault for path in sys.argv[4:] for fault in inits(made, path))])
