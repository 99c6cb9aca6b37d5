#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Configures a program that builds the library with itself, as docs/install.md says.

    subproject.py SOURCE_ROOT whole|modules COMPILER...

Only the library may be built, of the kind that the program's project has. It may only be installed
if the program needs it to run. "modules" also builds and runs a program of one module.
"""
import configparser
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile

PROJECT = """project('program', 'c')
executable('program', 'program.c', install: true,
  dependencies: dependency('libblixard'))
foreach name : ['client', 'ops', 'placement', 'systemd', 'store', 'migration', 'service']
  dependency('libblixard-' + name)
endforeach
"""
PACKER = """project('program', 'c')
executable('program', 'program.c', install: true, install_rpath: '$ORIGIN/../lib',
  dependencies: dependency('libblixard-placement', default_options: ['libraries=placement']))
"""
# Hides all that placement does not need.
PKG_CONFIG = """#!/bin/sh
case " $* " in *" --version "* | *" jansson "*) exec pkg-config "$@" ;; esac
exit 1
"""


def introspect(build, what):
    out = subprocess.run(["meson", "introspect", what, build], check=True, stdout=subprocess.PIPE)
    return json.loads(out.stdout)


def configure(root, kind, compiler):
    """Returns the names of the programs, and those of the installed files."""
    build = root / kind
    subprocess.run(["meson", "setup", build, root, "-Ddefault_library=" + kind,
                    "--force-fallback-for=libblixard"],  # also where one is installed
                   check=True, stdout=subprocess.DEVNULL, env={**os.environ, "CC": " ".join(compiler)})
    programs = [t["name"] for t in introspect(build, "--targets") if t["type"] == "executable"]
    installed = [pathlib.Path(path).name for path in introspect(build, "--installed")]
    return programs, installed


def wrap(source, subprojects):
    """Does what the comment of the wrap file says, with the files that the library needs."""
    (subprojects / "packagefiles").mkdir(parents=True)
    config = configparser.ConfigParser()
    config.read(shutil.copy(source / "data/libblixard.wrap", subprojects))
    names = config["wrap-file"]
    with tarfile.open(subprojects / "packagefiles" / names["source_filename"], "w:xz",
                      preset=0) as archive:
        for part in ("meson.build", "meson_options.txt", "include", "lib"):
            archive.add(source / part, f"{names['directory']}/{part}")


def run(*command, **more):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, **more).stdout


def layers_of(build):
    """Returns the layers that a plain "ninja" compiles."""
    return set(re.findall(r"libblx-([\w-]+)\.a\.p/", run("ninja", "-C", build, "-t", "commands", "all")))


def check_whole(root, compiler):
    programs, installed = configure(root, "static", compiler)
    assert programs == ["program"], programs
    assert installed == ["program"], installed
    assert "raft" in layers_of(root / "static") and "ops" not in layers_of(root / "static")

    programs, installed = configure(root, "shared", compiler)
    assert programs == ["program"], programs
    assert all(name == "program" or ".so" in name for name in installed), installed


def check_modules(root, source, compiler):
    (root / "meson.build").write_text(PACKER)
    shutil.copy(source / "examples/bin_packer.c", root / "program.c")
    (root / "pkg-config").write_text(PKG_CONFIG)
    (root / "pkg-config").chmod(0o755)
    env = {**os.environ, "CC": " ".join(compiler), "PKG_CONFIG": str(root / "pkg-config")}
    env.pop("LD_LIBRARY_PATH", None)
    for kind, libraries in (("shared", ["libblixard-core.so", "libblixard-placement.so"]), ("static", [])):
        build, prefix = root / kind, root / f"{kind}-prefix"
        run("meson", "setup", build, root, "--wrap-mode=nodownload", "--buildtype=plain", "--libdir=lib",
            f"--prefix={prefix}", f"-Ddefault_library={kind}", env=env)
        assert layers_of(build) == {"base", "store", "record", "placement"}, layers_of(build)
        run("meson", "install", "-C", build, env=env)
        assert sorted(path.name for path in prefix.glob("lib/*.so")) == libraries
        output = run(prefix / "bin/program", env=env, input='host a {"cpu": 9, "memory": 9}\nitem x 1 1\n')
        assert "x -> a" in output, output


def main(source, part, *compiler):
    with tempfile.TemporaryDirectory(prefix="blx-subproject-") as folder:
        root = pathlib.Path(folder)
        (root / "meson.build").write_text(PROJECT)
        (root / "program.c").write_text("int main(void) { return 0; }\n")
        wrap(pathlib.Path(source), root / "subprojects")
        if part == "whole":
            check_whole(root, compiler)
        else:
            check_modules(root, pathlib.Path(source), compiler)


main(*sys.argv[1:])
