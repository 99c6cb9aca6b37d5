#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Plants each kind of fault in a small tree and sees that tidy.py reports it.

usage: test_tidy.py TIDY
"""
import os
import subprocess
import sys
import tempfile

LICENCE = "/* SPDX-License-Identifier: Apache-2.0 */\n"
CLEAN = {
    "lib/meson.build": "# SPDX-License-Identifier: Apache-2.0\nsubdir('core/base')\n"
                       "subdir('store/kv')\nsubdir('core/os')\nsubdir('client/handle')\n"
                       "subdir('cluster/raft')\nsubdir('cluster/group')\n"
                       "subdir('cluster/member')\nsubdir('cluster/embed')\n",
    "lib/libblixard.sym": "BLX_0.1 {\nglobal:\n\tblx_put;\nlocal:\n\t*;\n};\n",
    "lib/libblixard-client.sym": "BLX_CLIENT_0.1 {\nglobal:\n\tblx_put;\nlocal:\n\t*;\n};\n",
    "include/blixard/blixard-client.h": LICENCE + "#include <blixard/store.h>\n",
    "include/blixard/store.h": LICENCE + "#include <stdint.h>\n#define BLX_API\n"
                               "/* blx_old(); */\nBLX_API int blx_put(const char *path,\n"
                               "\tint len);\n",
    "lib/store/kv/path.c": LICENCE + '#include "core/base/mem.h"\n#include <string.h>\n'
                        '/* printf() */\nstatic const char *s = "exit(1)";\n',
    "docs/a.md": "A new page, and a renewal.\n",
    "include/blixard/words.h": LICENCE + "#define anew 1\n",
    "lib/cluster/raft/libraft.h": LICENCE + "#include <raft.h>\n",
    "lib/cluster/group/group.c": LICENCE + '#include "core/os/env.h"\n#include "cluster/raft/libraft.h"\n',
    "lib/cluster/group/poll.c": LICENCE + '#include "cluster/group/impl.h"\n',
    "lib/cluster/embed/local.c": LICENCE + '#include "client/handle/client.h"\n',
    "lib/core/base/texts.h": LICENCE + '#define BLX__TEXT_A "is gone"\n',
    "lib/core/os/text.c": LICENCE + 'const char *a = BLX__TEXT_A;\n',
    "tests/meson.build": "# SPDX-License-Identifier: Apache-2.0\nsubdir('live')\n",
    "tests/live/meson.build": "# SPDX-License-Identifier: Apache-2.0\n",
    "tests/live/a.sh": "# SPDX-License-Identifier: Apache-2.0\nsleep 2 # nothing may happen\n"
                       "f -- sleep 100 &\n",
    "lib/core/base/abort.c": LICENCE + "void f(void);\nvoid f(void)\n{\n\tabort();\n}\n",
}

LONG = "void f(void)\n{\n" + "\tf();\n" * 69 + "}\n"
FAULTS = {
    "a text of the interface written out": (
        "lib/core/os/a.c", LICENCE + 'const char *b = "is gone: x";\n'),
    "a text of the interface that nothing uses": (
        "lib/core/base/texts.h", LICENCE + '#define BLX__TEXT_A "is gone"\n'
        '#define BLX__TEXT_B "is lost"\n'),
    "includes from above": ("lib/store/kv/path.c", LICENCE + '#include "cluster/member/node.h"\n'),
    "a member that uses a client": ("lib/cluster/group/a.c", LICENCE + '#include "client/handle/client.h"\n'),
    "unknown layer": ("lib/store/kv/path.c", LICENCE + '#include "else/where.h"\n'),
    "impure layer": ("lib/store/machine/a.c", LICENCE + '#include "core/base/mem.h"\n'),
    "pure includes the system": ("lib/store/kv/path.c", LICENCE + "#include <unistd.h>\n"),
    "raft elsewhere": ("lib/cluster/member/node.c", LICENCE + '#include "cluster/raft/libraft.h"\n'),
    "a group's state elsewhere": ("lib/cluster/member/node.c",
                                  LICENCE + '#include "cluster/group/impl.h"\n'),
    "a group's state passed on": ("lib/cluster/group/a.h",
                                  LICENCE + '#include "cluster/group/io/io_impl.h"\n'),
    "raft directly": ("lib/cluster/raft/a.c", LICENCE + "#include <raft.h>\n"),
    "sqlite elsewhere": ("lib/cluster/member/node.c", LICENCE + "#include <sqlite3.h>\n"),
    "uv elsewhere": ("lib/cluster/member/node.c", LICENCE + "#include <uv.h>\n"),
    "libc's assert": ("lib/core/os/a.c", LICENCE + "#include <assert.h>\n"),
    "printing": ("lib/core/os/a.c", LICENCE + "void f(void)\n{\n\tprintf(\"x\");\n}\n"),
    "deciding by a message": ("lib/core/os/a.c", LICENCE + "int f(const struct e *e)\n{\n"
                              "\treturn strncmp(e->message, \"x\", 1);\n}\n"),
    "deciding by a detail": ("cli/a.c", LICENCE + "int f(const struct e *e)\n{\n"
                             "\treturn strcmp(g(e), e->detail);\n}\n"),
    "deciding by a cause": ("cli/a.c", LICENCE + "int f(const char *cause)\n{\n"
                            "\treturn strstr(cause, \"link\") != 0;\n}\n"),
    "deciding by a text of the interface": (
        "cli/a.c", LICENCE + "int f(const char *s)\n{\n\treturn strstr(s,\n"
        "\t\tBLX__TEXT_A) != 0;\n}\n"),
    "a host by its name": ("lib/workload/host/run/a.c", LICENCE + "int f(const struct s *s)\n{\n"
                           "\treturn strcmp(s->to, s->agent->node);\n}\n"),
    "ending": ("lib/core/os/a.c", LICENCE + "void f(void)\n{\n\texit(1);\n}\n"),
    "a clock": ("lib/store/kv/path.c", LICENCE + "int f(void)\n{\n\treturn time(0);\n}\n"),
    "no licence": ("lib/core/os/a.c", "int x;\n"),
    "a long line": ("lib/core/os/a.c", LICENCE + "\t" * 12 + "int x;\n"),
    "a long function": ("lib/core/os/a.c", LICENCE + LONG),
    "a long file": ("lib/core/os/a.c", LICENCE + "\n" * 1000),
    "blanks": ("lib/core/os/a.c", LICENCE + "int x; \n"),
    "not listed": ("include/blixard/b.h", LICENCE + "BLX_API void blx_new(void);\n"),
    "not declared": ("lib/libblixard.sym", "BLX_0.1 {\nglobal:\n\tblx_put;\n\tblx_gone;\n};\n"),
    "not listed for clients": (
        "lib/libblixard-client.sym", "BLX_CLIENT_0.1 {\nglobal:\n};\n"),
    "of the member, but listed for clients": (
        "include/blixard/blixard-client.h", LICENCE + "#include <stdint.h>\n"),
    "unplain words in a comment, over two lines": (
        "include/blixard/b.h", LICENCE + "/* Keeps the one\n * that is last. */\n"),
    "an unplain word in a text": ("include/blixard/b.h", LICENCE + '#define B "whoever"\n'),
    "an unplain word in a page": ("docs/a.md", "It begins anew.\n"),
    "a sleep without a reason": (
        "tests/live/a.sh", "# SPDX-License-Identifier: Apache-2.0\nf || sleep 1\n"),
    "tests that meson never reads": (
        "tests/live/more/meson.build", "# SPDX-License-Identifier: Apache-2.0\n"),
    "public includes private": ("include/blixard/b.h", LICENCE + '#include "lib/a.h"\n'),
}


def run(tidy, files):
    with tempfile.TemporaryDirectory() as root:
        for path, text in files.items():
            os.makedirs(os.path.dirname(os.path.join(root, path)), exist_ok=True)
            with open(os.path.join(root, path), "w", encoding="utf-8") as file:
                file.write(text)
        return subprocess.run([sys.executable, tidy, root], capture_output=True, text=True)


def main():
    tidy = sys.argv[1]
    failed = 0
    clean = run(tidy, CLEAN)
    if clean.returncode != 0:
        print("a clean tree is not clean:\n" + clean.stdout + clean.stderr)
        failed += 1
    for name, (path, text) in FAULTS.items():
        result = run(tidy, {**CLEAN, path: text})
        if result.returncode != 1 or os.path.basename(path) not in result.stdout and \
                "blx_" not in result.stdout:
            print(f"{name}: not reported: {result.stdout}{result.stderr}")
            failed += 1
    print(f"{len(FAULTS) + 1 - failed} of {len(FAULTS) + 1} as they should be")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
