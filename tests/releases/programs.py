#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""programs.py PART RELEASE LIBRARY_DIR CC...: the examples and bindings of a release run with this library.

They are built from RELEASE/programs.tar.xz, against the headers in it, and are checked by that
release's own tests where it has some. PART is one of the functions in PARTS.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from members import enter_own_network, run_cluster_example

HERE = Path(__file__).resolve().parent
PART, RELEASE = sys.argv[1:3]
LIBRARIES = Path(sys.argv[3]).resolve()
CC = sys.argv[4:]
SKIP = 77


def run(*words):
    print("+", *words, flush=True)
    done = subprocess.run(list(map(str, words)), stdout=subprocess.PIPE, text=True, check=False)
    print(done.stdout, end="", flush=True)
    if done.returncode != 0:
        sys.exit(SKIP if done.returncode == SKIP else f"{words[0]}: exit {done.returncode}")
    return done.stdout


def build(name, *inputs, library="blixard"):
    run(*CC, "-std=c11", "-D_GNU_SOURCE", "-pthread", "-Iinclude", "-o", name, *inputs, f"-L{LIBRARIES}",
        f"-Wl,-rpath,{LIBRARIES},-z,now", f"-l{library}")
    return Path(name).resolve()


def build_wheel():
    run(sys.executable, "bindings/python/backend.py", ".")
    return next(Path.cwd().glob("*.whl"))


def run_loop(name, *packages):
    flags = run("pkg-config", "--cflags", "--libs", *packages).split() if packages else []
    program = build(f"loop-{name}", f"examples/loops/{name}.c", "examples/loops/demo.c", *flags)
    run(sys.executable, "tests/loops/run.py", "example", program)


def examples():
    for name, says in (("hello", "hello, world"), ("poll", "started 1 times")):
        os.mkdir(f"{name}.data")
        assert says in run(build(name, f"examples/{name}.c"), f"{name}.data"), name
    assert "the other two go on" in run_cluster_example(build("cluster", "examples/cluster.c"))
    reference = build("reference", "-Iexamples/reference", "tests/docs/examples.c",
                      *Path("examples/reference").glob("*.c"), f"-L{LIBRARIES}", "-lblixard-ops")
    os.mkdir("reference.data")
    printed = run(reference, Path("reference.data").resolve(), "127.0.0.1:7430", "127.0.0.1:7431")
    assert printed == Path("tests/docs/examples.txt").read_text(), "this differs from tests/docs/examples.txt"


def python():
    run(sys.executable, "tests/bindings/test_python.py", build_wheel(), LIBRARIES / "libblixard.so.0")


def python_cluster():
    wheel, library = build_wheel(), LIBRARIES / "libblixard.so.0"
    # The binding of 0.4 needs this function with any library. Debian's Python has it.
    interpreter = sys.executable if hasattr(os, "memfd_create") else "/usr/bin/python3"
    run(interpreter, "tests/bindings/test_python_cluster.py", wheel, library)
    if Path("tests/bindings/test_python_owners.py").exists():
        run("tests/bindings/with_member.sh", os.environ["BLIXARD"], library, sys.executable,
            "tests/bindings/test_python_owners.py", wheel)


def modules():
    """The daemons that link single modules pass the tests that their present forms pass."""
    lower = [f"-L{LIBRARIES}", "-lblixard-core"]
    member = [*lower, "-lblixard-os", "-lblixard-store"]
    for name, module, others in (("bin_packer", "placement", lower), ("config_store", "store", member),
                                 ("tenants", "migration", [*member, "-lblixard-placement"])):
        program = build(name, f"examples/{name}.c", *others, library=f"blixard-{module}")
        run(HERE.parent / f"live/examples/{name}.sh", program)
    if Path("examples/seatd.c").exists():
        run(HERE.parent / "loops/seatd.py", build("seatd", "examples/seatd.c"))


def loops():
    run_loop("poll")
    run_loop("epoll")
    for name, package in (("libuv", "libuv"), ("sd_event", "libsystemd"), ("glib", "glib-2.0")):
        run_loop(name, package)


def simulator():
    run(build("testcluster", "examples/testcluster.c", library="blixard-sim"))
    run("tests/testing/examples.sh", build("fencing", "examples/fencing.c", library="blixard-sim"))
    run(sys.executable, "tests/bindings/test_python_testing.py", build_wheel(), LIBRARIES / "libblixard.so.0")


def tinyblix():
    os.environ["TINYBLIX"] = str(build("tinyblix", "examples/tinyblix.c"))
    run(HERE / "../live/tinyblix.sh")


def languages():
    """Each binding plays the release's conformance script, and runs its own tests."""
    tools = {name: shutil.which(name, path="/usr/bin") or shutil.which(name) for name in ("rustc", "go", "luajit")}
    if missing := [name for name, path in tools.items() if path is None]:
        print(f"SKIPPED: {', '.join(missing)} missing; run scripts/deps all")
        sys.exit(SKIP)
    top, tests = Path.cwd(), Path("tests/bindings").resolve()
    (top / "build-tools").symlink_to(HERE.parents[1] / "build-tools")  # for node's koffi
    run(sys.executable, "bindings/api/api_json.py", top, "api.json")
    run(sys.executable, "bindings/lua/generate.py", "api.json", "blixard_api.lua")
    run(tests / "build_rust.sh", tools["rustc"], top, LIBRARIES, "blixard-sim")
    run(tests / "build_go.sh", tools["go"], top, LIBRARIES)
    node, lua_dirs, wheel = [tests / "node.sh", top / "api.json"], [top / "bindings/lua", top], build_wheel()
    member = [tests / "with_member.sh", os.environ["BLIXARD"], LIBRARIES / "libblixard-client.so.0"]
    os.environ["RUST_TEST_THREADS"] = "1"  # or two tests may pick the same free port
    run(tests / "rust.sh", top / "rust-layout", top / "rust-api", top / "rust-daemon")
    run(*member, tools["luajit"], tests / "handles.lua", *lua_dirs)
    run(*member, *node, tests / "handles.js")
    if (top / "go-tests").exists():
        run(*member, top / "go-tests")
    assert "hello from Go" in run(*member, "sh", "-c", './go-example "$BLIXARD_ADDRESS"')
    # That release's binding for Node returns half of all lease ids with a sign, with any library.
    script = tests / "interpreter.js"
    script.write_text(script.read_text().replace(
        "client.grant(Number(ttlMs))", "client.grant(Number(ttlMs)).then((id) => BigInt.asUintN(64, BigInt(id)))"))
    run(tests / "conformance.py", os.environ["BLIXARD"], LIBRARIES / "libblixard.so.0",
        "--", "python-blocking", sys.executable, tests / "interpreter.py", wheel, "blocking",
        "--", "python-asyncio", sys.executable, tests / "interpreter.py", wheel, "asyncio",
        "--", "rust", top / "rust-interpreter", "--", "go", top / "go-interpreter",
        "--", "lua", tools["luajit"], tests / "interpreter.lua", *lua_dirs,
        "--", "node", *node, tests / "interpreter.js")


PARTS = {part.__name__: part for part in (examples, python, python_cluster, modules, loops, simulator, tinyblix,
                                          languages)}

if PART == "examples":  # they have fixed ports
    enter_own_network()
os.environ["LD_LIBRARY_PATH"] = str(LIBRARIES)
# The hosts of tinyblix.sh share /tmp with this one.
with tempfile.TemporaryDirectory(prefix="blx-programs-", dir="/tmp" if PART == "tinyblix" else None) as work:
    os.chdir(work)
    run("tar", "-xf", HERE / RELEASE / "programs.tar.xz")
    PARTS[PART]()
