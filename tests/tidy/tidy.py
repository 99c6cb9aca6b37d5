#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Holds the tree to its rules: layers, sizes, licences, exported names, and what the library
may not call. Prints each fault as FILE:LINE: what is wrong, and ends with 1 if there is one.

usage: tidy.py ROOT [LIBBLIXARD LIBBLIXARD_CLIENT]
"""
import os
import re
import subprocess
import sys

PURE = {"store/kv", "store/record", "store/machine", "store/watch", "cluster/plan", "placement",
        "workload/leader/decide", "migration/scheduler", "workload/host/decide"}
# These reach a member by requests only, and a member's own layers do not use them.
CLIENT = {"client/handle", "client/api", "client/kit", "workload/api", "migration/api",
          "workload/define", "vm/api"}
WITH_CLIENT = {"systemd/api", "cluster/embed", "workload/member", "systemd/member", "sim/testing"}
ONLY_IN = {"raft.h": ("cluster/raft",), "cluster/raft/libraft.h": ("cluster/raft", "cluster/group"),
           "raft/uv.h": (), "sqlite3.h": ("cluster/snapshot", "cluster/sql", "ops"),
           "uv.h": ("core/os", "systemd/units"), "systemd/sd-bus.h": ("systemd/units",)}
# libblixard-ops has its own copy of these.
STATELESS = {f"core/base/{name}.h" for name in (
    "assert", "backoff", "base64", "c_locale", "clock", "disk_format", "error", "failover", "hash", "hex", "list",
    "lazy_library", "margin", "notify", "opts", "presence", "redact", "shorten", "source_digest", "spelling/near", "time",
    "unshared_fd",  # its state concerns only the descriptors of the copy's own library
    "package", "data_path", "endpoint_text", "file_form", "host_text", "shell_word", "template",
    "fence_agents", "reload_daemons", "thread_create",
    "user_id", "vip_name")} | {"core/archive/archive.h", "core/archive/listing.h",
                              "client/kit/group_age.h", "client/kit/leave.h", "store/record/vm/vm_fit.h",
                              "store/record/vm/volume_id.h", "store/request/currency.h"}
# These have or include struct blx__group, so no other header may pass them on.
GROUP_STATE = re.compile(r"cluster/group/[\w/]*impl\.h")
LIBRAFT = "lib/cluster/raft/libraft.h"  # The only file that includes <raft.h>
PURE_LIBC = {"arpa/inet.h", "ctype.h", "errno.h", "inttypes.h", "limits.h", "pthread.h", "stdarg.h",
             "stdatomic.h", "stdbool.h", "stddef.h", "stdint.h", "stdio.h", "stdlib.h",
             "string.h"}
PUBLIC_LIBC = {"stddef.h", "stdint.h"}

COLUMNS_MAX = 100
FUNCTION_LINES_MAX = 70
FILE_LINES_MAX = 1000

FORBIDDEN = re.compile(
    r"\b(printf|fprintf|vprintf|vfprintf|puts|fputs|putchar|perror|exit|_exit|_Exit|abort|"
    r"quick_exit|assert)\s*\(")
OUTSIDE = re.compile(
    r"\b(time|clock|clock_gettime|gettimeofday|localtime|gmtime|rand|random|srand|srandom|"
    r"drand48|getrandom|getentropy|getenv|setlocale)\s*\(")
COMPARES = re.compile(r"\b(strn?cmp|strn?casecmp|strstr|strcasestr)\s*\(")
FOR_PEOPLE = re.compile(r"\b(message|detail|cause(?!->)|BLX__TEXT_\w+)\b")
# The code of a host, its own name, and the fields of a service that state facts about hosts.
OF_A_HOST = ("lib/workload/host/", "lib/vm/host/")
HOST_NAME = re.compile(r"agent(?:->|\.)node\b|\bhost\.name\b|\bblx__group_own_name\b|"
                       r"->(?:owner|seen_node|receiver|data_accepted|data_nodes)\b")
# The supervisor ends a process that it has forked.
MAY_ABORT = {"lib/core/base/abort.c", "lib/ops/command/supervisor.c"}
# To the stream that their caller passes.
MAY_PRINT = {"lib/ops/blackbox/timeline_draw.c", "lib/sim/world/world.c"}

# Words that make a reader look twice. Name the subject and the action instead.
# PLAIN_IN lists the folders and files in which they are refused.
UNPLAIN = ("anew", "begins so", "in silence", "is to be had", "is told", "it goes on", "let go of",
           "lets go of", "must be there", "of no more use", "one that there was", "so long as",
           "so many", "somebody", "the one that", "the one who", "there was", "whoever",
           "yet to come")
PLAIN_IN = ("README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md", "docs/", "include/",
            "lib/", "compat/", "cli/", "daemons/")

C_DIRS = ("include", "lib", "compat", "cli", "daemons", "examples", "tests", "bench", "bindings/node/addon")
SKIPPED_DIRS = {".git", "subprojects", "__pycache__"}

faults = []


def fault(path, line, text):
    faults.append(f"{path}:{line}: {text}")


def files_of(root):
    for where, dirs, names in os.walk(root):
        dirs[:] = sorted(d for d in dirs if d not in SKIPPED_DIRS and not d.startswith("build"))
        for name in sorted(names):
            yield os.path.relpath(os.path.join(where, name), root)


def read(root, path):
    with open(os.path.join(root, path), encoding="utf-8") as file:
        return file.read()


PROSE = re.compile(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', flags=re.S)


def blank(text):
    return re.sub(r"[^\n]", " ", text)


def bare(text):
    """The code with comments and texts blanked out, on the same lines."""
    return PROSE.sub(lambda match: blank(match.group(0)), text)


def prose(text):
    """The comments and texts with the code blanked out, on the same lines."""
    parts = []
    end = 0
    for match in PROSE.finditer(text):
        parts += [blank(text[end:match.start()]), match.group(0)]
        end = match.end()
    return "".join(parts) + blank(text[end:])


def line_of(text, offset):
    return text.count("\n", 0, offset) + 1


def check_licence(path, text):
    if "SPDX-License-Identifier: Apache-2.0" not in "\n".join(text.split("\n")[:2]):
        fault(path, 1, "no SPDX-License-Identifier in the first two lines")


def check_sizes(path, text):
    lines = text.split("\n")
    if len(lines) > FILE_LINES_MAX:
        fault(path, FILE_LINES_MAX, f"{len(lines)} lines: look for the second noun")
    for i, line in enumerate(lines, 1):
        if len(line.expandtabs(8)) > COLUMNS_MAX:
            fault(path, i, f"{len(line.expandtabs(8))} columns, more than {COLUMNS_MAX}")
        if line != line.rstrip():
            fault(path, i, "blanks at the end of the line")


def check_words(path, text):
    """A phrase may run over the lines of a comment or of a text that is cut in two."""
    words = "|".join(r"[\s*\"]+".join(phrase.split()) for phrase in UNPLAIN)
    for match in re.finditer(rf"\b(?:{words})\b", text, flags=re.I):
        phrase = " ".join(re.findall(r"\w+", match.group(0)))
        fault(path, line_of(text, match.start()), f'"{phrase}": say it in plain English')


def check_functions(path, text):
    """A body begins and ends with a brace alone in the first column; tables do not."""
    begin = None
    for i, line in enumerate(text.split("\n"), 1):
        if line == "{":
            begin = i
        elif line == "}" and begin is not None:
            if i - begin + 1 > FUNCTION_LINES_MAX:
                fault(path, begin, f"a function of {i - begin + 1} lines, more than "
                                   f"{FUNCTION_LINES_MAX}")
            begin = None


def layers_of(root):
    return re.findall(r"^subdir\('([\w/]+)'\)", read(root, "lib/meson.build"), flags=re.M)


def layer_of(name, layers):
    """The layer of a path below lib/, or None."""
    return next((layer for layer in layers if name.startswith(layer + "/")), None)


def check_own_include(path, line, layer, name, layers):
    if name.startswith("../"):  # in a header that the command includes too
        name = os.path.relpath(os.path.join(os.path.dirname(path), name), "lib")
    other = layer_of(name, layers)
    if other not in layers:
        fault(path, line, f'"{name}" is of no layer')
    elif layers.index(other) > layers.index(layer):
        fault(path, line, f'{layer}/ includes "{name}", which stands above it')
    elif layer == "ops" and other != "ops" and name not in STATELESS:
        fault(path, line, f'ops/ has only public calls and helpers without state, not "{name}"')
    elif other in CLIENT and layer not in CLIENT | WITH_CLIENT | {"ops"}:
        fault(path, line, f'{layer}/ is of the member and includes "{name}", which is for clients')
    elif layer in PURE and other not in PURE | {"core/base"}:
        fault(path, line, f'{layer}/ is pure and includes "{name}"')
    elif GROUP_STATE.fullmatch(name) and (layer != other or not path.endswith((".c", "impl.h"))):
        fault(path, line, f'"{name}" is private to {other}/: use cluster/group/group.h')
    elif name in ONLY_IN and layer not in ONLY_IN[name]:
        fault(path, line, f'"{name}" is for {" and ".join(ONLY_IN[name])} only')


def check_outer_include(path, line, layer, name):
    if name in ONLY_IN and layer not in ONLY_IN[name]:
        fault(path, line, f"<{name}> is for {' and '.join(ONLY_IN[name])} only")
    elif name == "raft.h" and path != LIBRAFT:
        fault(path, line, "<raft.h>: include cluster/raft/libraft.h")
    elif name == "assert.h":
        fault(path, line, "<assert.h>: use core/base/assert.h")
    elif layer in PURE and name not in PURE_LIBC and name != "jansson.h" and \
            not name.startswith("blixard/"):
        fault(path, line, f"{layer}/ is pure and includes <{name}>")


def check_includes(path, text, layers):
    layer = layer_of(path[len("lib/"):], layers)
    if layer is None:
        fault(path, 1, f"{os.path.dirname(path)}/ is not in lib/meson.build")
        return
    for match in re.finditer(r'^\s*#\s*include\s+(["<])([^">]+)[">]', text, flags=re.M):
        line = line_of(text, match.start())
        if match.group(1) == '"':
            check_own_include(path, line, layer, match.group(2), layers)
        else:
            check_outer_include(path, line, layer, match.group(2))


def check_public_includes(path, text):
    for match in re.finditer(r'^\s*#\s*include\s+(["<])([^">]+)[">]', text, flags=re.M):
        name = match.group(2)
        if match.group(1) == '"' or not (name.startswith("blixard/") or name in PUBLIC_LIBC):
            fault(path, line_of(text, match.start()), f"a public header includes {name}")


def check_calls(path, text, layers):
    code = bare(text)
    layer = layer_of(path[len("lib/"):], layers)
    if path not in MAY_ABORT | MAY_PRINT:
        for match in FORBIDDEN.finditer(code):
            fault(path, line_of(code, match.start()),
                  f"{match.group(1)}(): the library does not print, and does not end the host")
    if layer in PURE:
        for match in OUTSIDE.finditer(code):
            fault(path, line_of(code, match.start()),
                  f"{match.group(1)}(): {layer}/ must come to the same bytes everywhere")


def arguments(code, begin):
    """What stands between the parenthesis before begin and the one that closes it."""
    depth = 1
    end = begin
    while depth > 0 and end < len(code):
        depth += {"(": 1, ")": -1}.get(code[end], 0)
        end += 1
    return code[begin:end - 1]


def check_prose(path, text):
    """Texts for people may be reworded at any time, so nothing is decided by them."""
    code = bare(text)
    for match in COMPARES.finditer(code):
        prose = FOR_PEOPLE.search(arguments(code, match.end()))
        if prose is not None:
            fault(path, line_of(code, match.start()),
                  f"{match.group(1)}() on {prose.group(1)}, a text for people: decide by a code")


def included(root, header):
    """The public header and all that it includes."""
    found, left = set(), [header]
    while left:
        path = left.pop()
        if path not in found:
            found.add(path)
            left += re.findall(r"^#include <(blixard/[^>]+)>", read(root, "include/" + path),
                               flags=re.M)
    return found


def declared(root, headers):
    names = set()
    for path in headers:
        if path.endswith(".h"):
            code = bare(read(root, os.path.join("include", path)))
            code = re.sub(r"^\s*#\s*define(?:[^\n]*\\\n)*[^\n]*", "", code, flags=re.M)
            names.update(re.findall(r"\bBLX_API\b[^;{}(]*?\b(blx_\w+)\s*\(", code))
    return names


def listed(root, sym):
    return set(re.findall(r"^\s+(blx_\w+);", read(root, sym), flags=re.M))


def exported(library):
    out = subprocess.run(["nm", "-D", "--defined-only", library], check=True,
                         capture_output=True, text=True).stdout
    return {line.split()[-1].split("@")[0] for line in out.splitlines()
            if line.split()[-2] in "TDBRVWi"}


def compare(path, have, want, text):
    for name in sorted(want - have):
        fault(path, 1, f"{name} is not {text}")


def check_names(root, sym, headers, where, library):
    """A library exports what its headers declare, no more and no less."""
    names = listed(root, sym)
    known = declared(root, headers)
    compare(sym, names, known, f"listed, but declared in {where}")
    compare(sym, known, names, f"declared in {where}, but listed")
    if library is not None:
        compare(library, exported(library), names, "exported, but listed in " + sym)
        compare(library, names, exported(library), "listed in " + sym + ", but exported")


CLIENT_HEADER = "blixard/blixard-client.h"
OPS_HEADER = "blixard/blixard-ops.h"
SIM_HEADERS = {"blixard/sim.h", "blixard/testcluster.h"}


def check_libraries(root, library, client_library):
    headers = set(files_of(os.path.join(root, "include")))
    if OPS_HEADER in headers:
        ops = included(root, OPS_HEADER) - included(root, "blixard/blixard.h")
        check_names(root, "lib/libblixard-ops.sym", ops, OPS_HEADER, None)
        headers -= ops
    check_names(root, "lib/libblixard.sym", headers - SIM_HEADERS, "include/blixard", library)
    if headers & SIM_HEADERS:
        check_names(root, "lib/libblixard-sim.sym", headers & SIM_HEADERS,
                    "the headers of libblixard-sim", None)
    check_names(root, "lib/libblixard-client.sym", included(root, CLIENT_HEADER), CLIENT_HEADER,
                client_library)


TEXTS = "lib/core/base/texts.h"


def check_texts(root):
    """Each text that is part of the interface is used, and written nowhere else."""
    if not os.path.exists(os.path.join(root, TEXTS)):
        return
    texts = dict(re.findall(r'#define (BLX__TEXT_\w+)\s+"([^"]+)"', read(root, TEXTS)))
    unused = dict(texts)
    for path in files_of(root):
        if not path.startswith("lib/") or not path.endswith(".c"):
            continue
        code = read(root, path)
        for name, text in texts.items():
            if name in code:
                unused.pop(name, None)
            if '"' + text in code:
                fault(path, 1, f'"{text}" is written out: use {name}')
    for name in sorted(unused):
        fault(TEXTS, 1, f"{name} is used by nothing")


def check_host_names(path, text):
    """A later member may have the name of the host that a record is about."""
    code = bare(text)
    for match in COMPARES.finditer(code):
        name = HOST_NAME.search(arguments(code, match.end()))
        if name is not None:
            fault(path, line_of(code, match.start()),
                  f"{match.group(1)}() on {name.group(0)}: ask blx__host_is(), which knows the member")


# The command at the beginning of a line or after another one, with no comment behind it.
SLEEP = re.compile(r"^(?!.*Exec)(?:.*(?:\b(?:do|then)|\|\||&&|;))?\s*sleep\b[^#\n]*$", flags=re.M)


def check_sleeps(path, text):
    """A script waits for facts (soon and until_true of lib.sh), or says why it sleeps."""
    for match in SLEEP.finditer(text):
        fault(path, line_of(text, match.start()), "sleep: wait for a fact, or say why not")


def check_subdir(root, path):
    """Meson says nothing about a folder of tests that no subdir() names, and they never run."""
    parent, name = os.path.split(os.path.dirname(path))
    above = os.path.join(parent, "meson.build")
    if os.path.exists(os.path.join(root, above)) and f"'{name}'" not in read(root, above):
        fault(path, 1, f"{above} does not name this folder: add subdir('{name}')")


def check_file(root, path, layers):
    is_c = path.endswith((".c", ".h"))
    if path.startswith(PLAIN_IN) and not path.endswith(".png"):
        text = read(root, path)
        check_words(path, prose(text) if path.endswith((".c", ".h", ".pml")) else text)
    is_script = path.endswith((".py", ".sh")) or path.startswith(("scripts/", ".ci/"))
    if not (is_c and path.startswith(C_DIRS)) and not is_script and \
            os.path.basename(path) != "meson.build":
        return
    text = read(root, path)
    check_licence(path, text)
    if path.startswith("tests/") and path.endswith("/meson.build"):
        check_subdir(root, path)
    if path.startswith("tests/live/") and path.endswith(".sh"):
        check_sleeps(path, text)
    if not is_c:
        return
    check_sizes(path, text)
    check_functions(path, text)
    if path.startswith(("lib/", "cli/", "daemons/")):
        check_prose(path, text)
    if path.startswith(OF_A_HOST):
        check_host_names(path, text)
    if path.startswith("lib/"):
        check_includes(path, text, layers)
        check_calls(path, text, layers)
    elif path.startswith("include/"):
        check_public_includes(path, text)


def main():
    root = sys.argv[1]
    libraries = sys.argv[2:4] if len(sys.argv) > 3 else (None, None)
    layers = layers_of(root)
    for path in files_of(root):
        check_file(root, path, layers)
    check_libraries(root, *libraries)
    check_texts(root)
    print("\n".join(faults) if faults else "tidy")
    sys.exit(1 if faults else 0)


if __name__ == "__main__":
    main()
