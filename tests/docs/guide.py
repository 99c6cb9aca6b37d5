#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""guide.py PAGE BUILD: runs the guide or the README, with the build's library and command.

The blocks of C make the program. Those of the shell, and indented lines, run in one bash, and each
command must succeed. Not so scripts/test, which runs this, and scripts/demo, which live-demo runs.
The blocks of YAML must pass "apply --check --strict".
Each line of a block of text must be printed, in order, though perhaps with other numbers.
Only the ports and /tmp differ from the page.
"""
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
import common

guide = pathlib.Path(sys.argv[1]).resolve()
root = pathlib.Path(__file__).resolve().parents[2]
text = guide.read_text()
build = pathlib.Path(sys.argv[2]).resolve()


def blocks(kind):
    return "\n".join(re.findall(rf"(?ms)^```{kind}\n(.*?)^```$", text))


def run(work):
    indented = re.findall(r"(?m)^    (?!scripts/(?:demo|test) )(.*\n)", text.replace(blocks("yaml"), ""))
    addresses = list(common.free_addresses(4))
    script, program = (re.sub(r"127\.0\.0\.1:740(\d)\b", lambda port: addresses[int(port[1])],
                              code.replace("/tmp/", f"{work}/"))
                       for code in (blocks("sh") + "".join(indented), blocks("c")))
    env = {name: value for name, value in os.environ.items() if not name.startswith("BLIXARD_")}
    env.update(PATH=f"{build}/cli:{env['PATH']}", PKG_CONFIG_PATH=str(work), TMPDIR=str(work),
               LD_LIBRARY_PATH=f"{build}/lib")
    (work / "libblixard.pc").write_text(
        f"Name: libblixard\nDescription: not installed\nVersion: 0\n"
        f"Cflags: -I{root}/include\nLibs: -L{build}/lib -lblixard\n")
    (work / "build-demo").symlink_to(build)
    source = re.search(r"(?m)^cc .* (\w+\.c) ", script)[1]
    (work / source).write_text(program)
    if blocks("yaml"):
        (work / "site.yaml").write_text(blocks("yaml"))
        script += "blixard apply --check --strict site.yaml\n"
    with open(work / "printed", "w") as printed:
        shell = subprocess.Popen(["bash", "-ec", script], cwd=work, env=env, stdout=printed,
                                 stderr=printed, start_new_session=True)
    try:
        return shell.wait(100)
    except subprocess.TimeoutExpired:
        return "none in time"
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(shell.pid, signal.SIGKILL)


def faults(code, printed):
    if code != 0:
        yield f"the exit code is {code}"
    if "warning:" in printed:
        yield "the compiler warns"
    lines = (" ".join(line.split()) for line in printed.splitlines())
    for wanted in filter(None, blocks("text").splitlines()):
        pattern = re.sub(r"\d+", r"\\d+", re.escape(wanted))
        if not any(re.fullmatch(pattern, line) for line in lines):
            yield f"not printed: {wanted}"


with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as name:
    result = run(pathlib.Path(name))
    output = pathlib.Path(name, "printed").read_text()
print(output)
common.finish(faults(result, output))
