#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""modules.py SOURCE_ROOT BUILD CC...: each module links alone.

Installs the build, and links a program against each module, shared and static, with nothing but its
pkg-config name. Checks what the program must not need, by ldd and by the link map.
"""
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

ROOT, BUILD, CC = pathlib.Path(sys.argv[1]), sys.argv[2], sys.argv[3:]
MEMBER = ["tests/consumer/consumer.c"]
# A program of each module, and the libraries that it must do without.
MODULES = {
    "placement": (["examples/bin_packer.c"],
                  "raft uv sqlite3 ssl crypto systemd blixard-os blixard-store"),
    "systemd": (["examples/unit_supervisor.c"], "raft sqlite3 blixard-store blixard-placement"),
    "store": (["examples/config_store.c"],
              "systemd blixard-systemd blixard-placement blixard-migration blixard-service"),
    "migration": ([*MEMBER, "-Dblx_node_create=blx_node_create_with_migration"],
                  "systemd blixard-systemd blixard-service"),
    "service": ([*MEMBER, "-Dblx_node_create=blx_node_create_with_services"], ""),
}


def run(*command):
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout


def install(work):
    """Returns the folder of the libraries."""
    run("meson", "install", "-C", BUILD, "--no-rebuild", "--quiet", "--destdir", work)
    folder = next(work.rglob("libblixard.pc")).parent
    for path in folder.glob("*.pc"):
        path.write_text(path.read_text().replace("prefix=", f"prefix={work}", 1))
    os.environ.update(PKG_CONFIG_PATH=str(folder), LD_LIBRARY_PATH=str(folder.parent))
    return folder.parent


def needs_of(module, is_static, work):
    """Links the module's program. Returns the libraries that it loads, or has objects of."""
    flags = run("pkg-config", "--cflags", "--libs", *["--static"] * is_static, f"libblixard-{module}")
    if is_static:
        flags = re.sub(r"-l(blixard\S*)", r"-l:lib\1.a", flags)
    run(*CC, "-Wall", "-Werror", "-o", work / "program", f"-Wl,-Map={work}/map",
        *MODULES[module][0], *shlex.split(flags))
    loaded = set(re.findall(r"^\s*lib([\w-]+)\.so", run("ldd", work / "program"), flags=re.M))
    linked = set(re.findall(r"lib(blixard[\w-]*)\.a\(", (work / "map").read_text()))
    assert f"blixard-{module}" in (linked if is_static else loaded), (module, loaded, linked)
    return loaded | linked


def public_symbols(library):
    return re.findall(r" (blx_[a-z]\S+)", run("nm", "-D", "--defined-only", library))


def main():
    with tempfile.TemporaryDirectory(prefix="blx-modules-") as name:
        work = pathlib.Path(name)
        libraries = install(work)
        for module, (_, without) in MODULES.items():
            for is_static in (False, True):
                needs = needs_of(module, is_static, work)
                print(module, "static:" if is_static else "shared:", *sorted(needs))
                assert not needs & {"blixard", *without.split()}, f"{module} needs too much"
        apart = [symbol for module in ("core", "os", *MODULES)
                 for symbol in public_symbols(libraries / f"libblixard-{module}.so")]
        whole = public_symbols(libraries / "libblixard.so")
        assert whole and sorted(apart) == sorted(whole), set(apart) ^ set(whole)


main()
