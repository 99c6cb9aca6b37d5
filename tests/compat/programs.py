#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""programs.py PART BUILD CC...: unchanged programs of release 2efc159, with today's library.

PART is one of the functions in PARTS.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / "releases"))
import release
from members import enter_own_network, run_cluster_example

BUILD = Path(sys.argv[2]).resolve()
CC = sys.argv[3:]
COMPAT = [*release.include_flags(BUILD), BUILD / "compat/libblixard-compat.a", f"-L{BUILD}/lib",
          f"-Wl,-rpath,{BUILD}/lib", "-lblixard", "-ljansson", "-pthread"]

# The old unit tests that rely on what docs/upgrading.md lists as different.
DIFFERENT = {
    "reserve": {
        "records_are_put_got_and_compared": "puts a service on a node that does not exist",
        "records_are_put_got_and_compared_elsewhere": "likewise"},
    "service": {
        "it_is_defined_wanted_and_forgotten": "writes fields that only members write",
        "and_by_the_socket": "likewise",
        "a_wait_is_told_what_came_of_it": "likewise",
        "a_migration_is_begun_once_it_can_be": "likewise",
        "one_is_taken_from_a_node_that_failed": "likewise",
        "how_a_migration_ended_is_told": "forges an ended migration",
        "one_that_runs_is_adopted_with_its_placement": "adopts on a node that has no member",
        "what_operators_say_of_nodes_is_written": "expects that a node which was declared dead is not Failed",
        "what_is_not_there_is_not_found": "compares a message"}}


def run(*words, expected=0):
    print("+", *words, flush=True)
    done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    print(done.stdout, end="", flush=True)
    if done.returncode != expected:
        sys.exit(77 if done.returncode == 77 else f"{words[0]}: exit {done.returncode}")
    return done.stdout


def build(source, *flags):
    program = Path(Path(source).stem).resolve()
    run(*CC, "-std=gnu11", "-D_GNU_SOURCE", *release.WARNINGS, "-o", program, source, *flags)
    return program


def install():
    """Returns the flags that pkg-config gives for the installed libblixard-compat."""
    root = Path("root").resolve()
    run("meson", "install", "-C", BUILD, "--no-rebuild", "--quiet", "--destdir", root)
    folder = next(root.rglob("libblixard-compat.pc")).parent
    for file in folder.glob("*.pc"):
        file.write_text(re.sub(r"(?m)^prefix=", f"prefix={root}", file.read_text()))
    os.environ["PKG_CONFIG_PATH"] = str(folder)
    return [*run("pkg-config", "--cflags", "--libs", "libblixard-compat").split(), f"-Wl,-rpath,{folder.parent}"]


def examples():
    flags = install()
    for name, first, second in (("hello", "for the 1. time", "for the 2. time"),
                                ("poll", "started 1 times", "started 2 times")):
        program = build(f"examples/{name}.c", *flags)
        os.mkdir(f"{name}.data")
        assert first in run(program, f"{name}.data"), name
        assert second in run(program, f"{name}.data"), name
    assert "the other two go on" in run_cluster_example(build("examples/cluster.c", *flags))
    run(build("tests/consumer/consumer.c", *flags), "consumer.data", "127.0.0.1:7430")
    assert "usage" in run(build("examples/tinyblix.c", *flags), expected=2)


def binaries():
    """A program with the old structs in it gets an error at its first call, and does not crash."""
    Path("daemon.c").write_text("""
        #include <blixard/blixard.h>
        #include <stdio.h>
        int main(int argc, char **argv) {
            blx_node_opts opts = BLX_NODE_OPTS_INIT;
            blx_error error = BLX_ERROR_INIT;
            blx_node *node;
            opts.data_dir = opts.data = argv[1];
            return blx_node_create(&opts, &node, &error) == BLX_EVERSION && puts(error.message) >= 0;
        }""")
    # The linker needs only the names of the old library. The loader takes today's.
    headers = "".join(path.read_text() for path in Path("include/blixard").iterdir())
    names = re.findall(r"BLX_API [\w *]*?(blx_\w+)\(", headers)
    Path("names.c").write_text("".join(f"void {name}(void) {{}}\n" for name in names))
    run(*CC, "-shared", "-fPIC", "-Wl,-soname,libblixard.so.0", "-o", "names.so", "names.c")
    for source in ("examples/hello.c", "examples/poll.c", "daemon.c"):
        program = build(source, "-Iinclude", "names.so", f"-Wl,-rpath,{BUILD}/lib,-z,lazy")
        assert "libblixard-compat" in run(program, "data", expected=1), source
        assert not os.path.exists("data")


def unit_tests():
    Path("tests/unit/node").mkdir()
    shutil.copy(release.HERE / "dirs.h", "tests/unit/node")
    # A message may be reworded. With today's text, the test goes on to its checks of codes.
    config = Path("tests/unit/api/test_config.c")
    config.write_text(config.read_text().replace("failed_after: must be", r'failed_after \"soon\": must be'))
    for name in release.UNIT_TESTS:
        program = build(f"tests/unit/api/test_{name}.c", "tests/unit/api/one.c", "-Itests",
                        "-Wno-format-truncation", *COMPAT, "-lcriterion")
        printed = run(program, "--jobs", "1", "--color=never", expected=int(name in DIFFERENT))
        failed = set(re.findall(r"\[FAIL\] \w+::(\w+)", printed))
        assert failed == set(DIFFERENT.get(name, ())) and "Crashing: 0" in printed, failed


def run_on_hosts(source, expected=0):
    """The old script of that program, with today's hosts."""
    name = Path(source).stem
    for shared in (*(release.ROOT / "tests/live").iterdir(), *(release.ROOT / "tests/support").iterdir()):
        link = shared.relative_to(release.ROOT)
        if not link.exists():
            link.symlink_to(shared)
    os.environ[name.upper()] = str(build(source, *COMPAT))
    return run("bash", f"tests/live/{name}.sh", expected=expected)


def tinyblix():
    run_on_hosts("examples/tinyblix.c")


def units():
    """The program is unchanged. Its list of allowed units must also name the command that it runs."""
    script = Path("tests/live/units.sh")
    script.write_text(script.read_text().replace("# all but one", "command /bin/sh"))
    printed = run_on_hosts("tests/live/units.c", expected=1)
    # These two checks compare the last word of a message, which is followed by the exit status today.
    assert re.findall(r"(?m)^FAILED ([^:]*):", printed) == ["why", "why"] and "ok and stops it" in printed


PARTS = {part.__name__: part for part in (examples, binaries, unit_tests, tinyblix, units)}


def main():
    part = PARTS[sys.argv[1]]
    if part in (examples, binaries):
        enter_own_network()  # the examples have fixed ports
    with tempfile.TemporaryDirectory(prefix="blx-compat-", dir="/tmp") as work:
        os.chdir(work)
        for path, content in release.read_sources().items():
            Path(path).parent.mkdir(parents=True, exist_ok=True)
            Path(path).write_bytes(content)
        part()


main()
