#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Configures a program that builds the library with itself, as docs/install.md says.

    subproject.py SOURCE_ROOT COMPILER...

Only the library may be built, of the kind that the program's project has. It may only be installed
if the program needs it to run.
"""
import configparser
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

PROJECT = """project('program', 'c')
executable('program', 'program.c', install: true,
  dependencies: dependency('libblixard'))
dependency('libblixard-client')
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


def main(source, *compiler):
    with tempfile.TemporaryDirectory(prefix="blx-subproject-") as folder:
        root = pathlib.Path(folder)
        (root / "meson.build").write_text(PROJECT)
        (root / "program.c").write_text("int main(void) { return 0; }\n")
        wrap(pathlib.Path(source), root / "subprojects")

        programs, installed = configure(root, "static", compiler)
        assert programs == ["program"], programs
        assert installed == ["program"], installed

        programs, installed = configure(root, "shared", compiler)
        assert programs == ["program"], programs
        assert all(name == "program" or ".so" in name for name in installed), installed


main(*sys.argv[1:])
