#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""linking.py SOURCE_ROOT BUILD_DIR: runs the commands of docs/embed/linking.md outside the checkout,
against an installation that was moved, and then the programs. Also links each CMake target."""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

root, build = (pathlib.Path(path).resolve() for path in sys.argv[1:3])
page = (root / "docs/embed/linking.md").read_text()
env = {name: value for name, value in os.environ.items() if name != "LD_LIBRARY_PATH"}

# A call that only the library of that target, or one that it needs, can provide.
CALLS = {
    "blixard": "blx_node_create", "client": "blx_client_open", "core": "blx_strerror",
    "os": "blx_strerror", "placement": "blx_place_model_create", "systemd": "blx_units_open",
    "store": "blx_node_create_store_only", "migration": "blx_node_create_with_migration",
    "service": "blx_node_create_with_services", "ops": "blx_http_start",
    "sim": "blx_testcluster_create", "compat": "blx_compat_node_create",
}


def blocks(text, kind):
    return "".join(re.findall(rf"(?ms)^```{kind}\n(.*?)^```$", text))


def run(*command, cwd=None, check=True, **more):
    done = subprocess.run(command, cwd=cwd, env=env | more, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False)
    assert done.returncode == 0 or not check, f"{command}:\n{done.stdout}"
    return done


def install(work):
    """Returns the prefix, which is not the one that was configured, and the folder of libraries."""
    run("meson", "install", "-C", build, "--no-rebuild", "--quiet", DESTDIR=str(work / "root"))
    pc = next(work.glob("root/**/libblixard.pc"))
    old = re.search(r"(?m)^prefix=(.*)", pc.read_text())[1]
    staged, prefix = work / "root" / old.lstrip("/"), work / "moved"
    libdir = prefix / pc.parents[1].relative_to(staged)
    staged.rename(prefix)
    for path in libdir.glob("pkgconfig/*.pc"):
        path.write_text(path.read_text().replace(f"prefix={old}\n", f"prefix={prefix}\n", 1))
    if old == "/usr":  # its files have no RUNPATH
        env["LD_LIBRARY_PATH"] = str(libdir)
    return prefix, libdir


def check_loading(prefix, libdir):
    """Each program and library loads the libraries of its own installation."""
    for path in (*prefix.glob("*bin/*"), *libdir.glob("*.so")):
        for found in re.findall(r"libblixard\S* => (.*)", run("ldd", path).stdout):
            assert found.startswith(str(prefix)), (path, found)


def loaded(program):
    return " ".join(re.findall(r"\(NEEDED\).*\[(.*)\]", run("readelf", "-d", program).stdout))


def with_port(attempt):
    """Repeats the attempt if another process has taken its port meanwhile."""
    for _ in range(5):
        done = attempt("127.0.0.1:" + run(root / "tests/support/port.py").stdout.strip())
        if not re.search("BLX_EINUSE|in use", done.stdout):
            break
    assert done.returncode == 0, f"{done.args}:\n{done.stdout}"
    return done.stdout


def check_page(work, prefix, libdir):
    data = work / "data"
    program = blocks((root / "README.md").read_text(), "c")
    (work / "program.c").write_text(program.replace("/tmp/mydaemon", str(data)))
    (work / "CMakeLists.txt").write_text(blocks(page, "cmake"))
    for name in ("client.c", "consumer.c"):
        shutil.copy(root / "tests/consumer" / name, work)
    script = blocks(page, "sh") + "cc -o member consumer.c $(pkg-config --cflags --libs libblixard)"
    # The page says that the last command also links libblixard-migration.
    last = re.findall(r"(?ms)^cc -static -o static-member .*", blocks(page, "sh"))[0]
    script += "\n" + last.replace("-store", "-migration").replace("-member", "-migration")
    run("bash", "-ec", script, cwd=work, PKG_CONFIG_PATH=str(libdir / "pkgconfig"))
    assert "libblixard.so.0" in loaded(work / "build/program")
    assert "libblixard" not in loaded(work / "mostly-static")
    assert loaded(work / "static-client") == loaded(work / "static-member") == ""
    assert loaded(work / "static-migration") == ""

    def store(name, address):
        shutil.rmtree(data, ignore_errors=True)
        run(prefix / "bin/blixard", "cluster", "init", "--data-dir", data, "--name", "n1",
            f"n1={address}")
        return run(work / name, check=False, LD_LIBRARY_PATH=str(libdir) * (name == "shared"))

    def serve(address):
        shutil.rmtree(data, ignore_errors=True)
        return run(work / "member", data, address, work / "socket",
                   f"{work}/static-client unix:{work}/socket", check=False,
                   LD_LIBRARY_PATH=str(libdir))

    for name in ("shared", "private", "build/program", "mostly-static", "static-member"):
        assert with_port(lambda address, name=name: store(name, address)) == "stored\n", name
    with_port(serve)


def configure(project, lines):
    project.mkdir(exist_ok=True)
    (project / "CMakeLists.txt").write_text("\n".join(
        ["cmake_minimum_required(VERSION 3.19)", "project(program C)", *lines, ""]))
    return run("cmake", "-G", "Ninja", "-S", project, "-B", project / "build", check=False)


def check_targets(project, libdir):
    targets = {}
    for pc in libdir.glob("pkgconfig/libblixard*.pc"):
        name = re.sub("^libblixard-|^lib", "", pc.stem)
        targets[name] = CALLS[name]
        if name != "compat" and (libdir / f"{pc.stem}.a").exists():
            targets[name + "-static"] = CALLS[name]
    lines = ["find_package(blixard REQUIRED)",
             f"find_package(blixard REQUIRED COMPONENTS {' '.join(targets)} OPTIONAL_COMPONENTS none)"]
    project.mkdir()
    (project / "main.c").write_text(
        "void CALL(void);\nvoid (*volatile call)(void) = CALL;\nint main(void) { return 0; }\n")
    for name, call in targets.items():
        lines += [f"add_executable({name} main.c)",
                  f"target_compile_definitions({name} PRIVATE CALL={call})",
                  f"target_link_libraries({name} PRIVATE blixard::{name})"]
    done = configure(project, lines)
    assert done.returncode == 0, done.stdout
    run("cmake", "--build", project / "build")
    for name in targets:
        run(project / "build" / name)
        assert ("libblixard" in loaded(project / "build" / name)) != name.endswith("-static"), name

    for request, fault in (("0.1", None), ("0.1...<9", None), ("99", "version"), ("0.99", "version"),
                           ("0.1...<0.2", "version"), ("COMPONENTS sim-static", "needs")):
        done = configure(project, [f"find_package(blixard {request} REQUIRED)"])
        assert (done.returncode != 0) == bool(fault) and (fault or "") in done.stdout, done.stdout


with tempfile.TemporaryDirectory(prefix="blx-linking-") as folder:
    moved, libraries = install(pathlib.Path(folder))
    env["CMAKE_PREFIX_PATH"] = str(moved)
    check_loading(moved, libraries)
    check_page(pathlib.Path(folder), moved, libraries)
    check_targets(pathlib.Path(folder, "targets"), libraries)
