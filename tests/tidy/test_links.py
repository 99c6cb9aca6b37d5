#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""links.py on small trees of its own, compiled here: a clean one, and one for each fault.

usage: test_links.py LINKS
"""
import os
import subprocess
import sys
import tempfile

CLEAN = {
    "low/a": "int a(void); int a(void) { return 1; }",
    "high/b": "int a(void); int b(void); int b(void) { return a(); }",
    "high/c": "int b(void); int c(void); int c(void) { return b(); }",
}

FAULTS = {
    "a call upwards": ("low/d", "int b(void); int d(void); int d(void) { return b(); }",
                       "lib/low/d: calls b() of lib/high/b"),
    "a circle": ("high/b", "int c(void); int b(void); int b(void) { return c(); }",
                 "high/b high/c"),
}


def run(links, files):
    with tempfile.TemporaryDirectory() as root:
        os.makedirs(f"{root}/lib")
        with open(f"{root}/lib/meson.build", "w", encoding="utf-8") as file:
            file.write("subdir('low')\nsubdir('high')\n")
        for name, text in files.items():
            path = f"{root}/build/lib/{name}.c.o"
            os.makedirs(os.path.dirname(path), exist_ok=True)
            subprocess.run(["cc", "-xc", "-c", "-o", path, "-"], input=text, text=True, check=True)
        # What links.py explains for the library is no part of these.
        code = f"import sys; sys.path.insert(0, {os.path.dirname(links)!r}); import links; " \
               f"links.CIRCLES.clear(); print('\\n'.join(links.check({root!r}, '{root}/build')))"
        return subprocess.run([sys.executable, "-B", "-c", code], capture_output=True, text=True,
                              check=True).stdout.strip()


def run_client(links, names):
    """What check_client() says of a library that has the functions of these objects."""
    with tempfile.TemporaryDirectory() as root:
        os.makedirs(f"{root}/lib")
        with open(f"{root}/lib/meson.build", "w", encoding="utf-8") as file:
            file.write("subdir('vm/api')\nsubdir('group')\n")
        for name in ("vm/api/blx__client_init", "group/lead"):
            path = f"{root}/build/lib/{name}.c.o"
            os.makedirs(os.path.dirname(path), exist_ok=True)
            function = os.path.basename(name)
            subprocess.run(["cc", "-xc", "-fPIC", "-c", "-o", path, "-"], text=True, check=True,
                           input=f"void {function}(void); void {function}(void) {{}}")
        subprocess.run(["cc", "-shared", "-o", f"{root}/lib.so"] +
                       [f"{root}/build/lib/{name}.c.o" for name in names], check=True)
        sys.path.insert(0, os.path.dirname(links))
        sys.dont_write_bytecode = True
        import links as module
        return module.check_client(root, f"{root}/build", f"{root}/lib.so")


def main():
    links = os.path.abspath(sys.argv[1])
    failed = run(links, CLEAN) != ""
    if run_client(links, ["vm/api/blx__client_init"]):
        print("a library for clients alone is not clean")
        failed += 1
    if "lead() of lib/group/lead" not in "".join(
            run_client(links, ["vm/api/blx__client_init", "group/lead"])):
        print("a function of the member in the library for clients: not reported")
        failed += 1
    for name, (path, text, expected) in FAULTS.items():
        told = run(links, {**CLEAN, path: text})
        if expected not in told:
            print(f"{name}: not reported: {told}")
            failed += 1
    print(f"{len(FAULTS) + 1 - failed} of {len(FAULTS) + 1} as they should be")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
