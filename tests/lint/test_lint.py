#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""test_lint.py SOURCE_ROOT: scripts/lint reports faults that are planted in a small tree."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(sys.argv.pop(1)).resolve()
PATH = os.environ["PATH"] + os.pathsep + str(ROOT / "build-tools/ruff/bin")

NULL_READ = "int read_null(void)\n{\n\tint *pointer = 0;\n\n\treturn *pointer;\n}\n"
NO_BRACES = "static inline int sign(int n)\n{\n\tif (n < 0)\n\t\treturn -1;\n\treturn 1;\n}\n"
UNQUOTED = "#!/bin/sh\nls $1\n"
UNUSED_IMPORT = "import os\n"
UNTYPED = "def double(n):\n    return 2 * n\n"


class Lint(unittest.TestCase):
    def setUp(self):
        self.tree = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.tree)
        for name in ("scripts/lint", ".clang-tidy", ".shellcheckrc", "ruff.toml"):
            self.write(name, (ROOT / name).read_text())
        self.exempt()

    def write(self, name, text):
        (self.tree / name).parent.mkdir(parents=True, exist_ok=True)
        (self.tree / name).write_text(text)

    def exempt(self, *names):
        self.write("tests/lint/exempt.txt", "\n".join(("scripts/lint", *names)))

    def lint(self, status, *arguments, **environment):
        result = subprocess.run([sys.executable, "scripts/lint", *arguments], cwd=self.tree, text=True,
                                env={"PATH": PATH, **environment}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(result.returncode, status, result.stdout)
        return result.stdout

    def test_a_fault_in_a_new_file_of_each_language_fails(self):
        for name, text, report in (("lib/new.c", NULL_READ, "core.NullDereference"),
                                   ("tests/new.c", "void f(void)\n{\n\tint n;\n}\n", "unused-variable"),
                                   ("lib/new.h", NO_BRACES, "braces-around-statements"),
                                   ("tests/new.sh", UNQUOTED, "SC2086"),
                                   ("scripts/new", UNQUOTED, "SC2086"),
                                   ("tests/new.py", UNUSED_IMPORT, "F401"),
                                   ("scripts/new.py", UNTYPED, "no-untyped-def")):
            with self.subTest(name):
                self.write(name, text)
                output = self.lint(1)
                (self.tree / name).unlink()
                self.assertRegex(output, f"{name}:.*{report}")

    def test_tests_need_no_types(self):
        self.write("tests/new.py", UNTYPED)
        self.assertIn("1 files checked, 0 reports", self.lint(0))

    def test_exempt_files_are_not_reported_when_new_files_use_them(self):
        old = {"lib/old.h": NO_BRACES, "lib/old.c": NULL_READ, "tests/old.sh": UNQUOTED,
               "scripts/old.py": UNUSED_IMPORT + "LIMIT = 1\n" + UNTYPED}
        new = {"lib/new.c": '#include "old.h"\nint one(void)\n{\n\treturn sign(1);\n}\n',
               "tests/new.sh": '#!/bin/sh\n. "$(dirname "$0")/old.sh"\n',
               "scripts/new.py": "import old\n\nprint(old.LIMIT)\n"}
        for name, text in {**old, **new}.items():
            self.write(name, text)
        self.exempt(*old)
        self.assertIn("3 files checked, 0 reports", self.lint(0))

    def test_only_the_named_files_are_checked(self):
        self.write("good.sh", "#!/bin/sh\nls\n")
        self.write("bad.sh", UNQUOTED)
        self.lint(0, "good.sh")
        self.lint(1, "bad.sh")
        self.assertIn("absent.sh is not a file", self.lint(2, "absent.sh"))

    def test_the_cache_skips_a_passed_check_until_a_file_that_it_has_read_changes(self):
        cache = self.tree / ".cache"
        for name, text, other, good, bad, report in (
                ("lib/new.c", '#include "old.h"\nint half(int n)\n{\n\treturn n / PARTS;\n}\n',
                 "lib/old.h", "#define PARTS 2\n", "#define PARTS 0\n", "by zero"),
                ("new.sh", '#!/bin/sh\n. ./old.sh\necho "$name"\n', "old.sh", "name=a\n", "other=a\n", "SC2154")):
            with self.subTest(name):
                shutil.rmtree(cache, ignore_errors=True)
                self.write(name, text)
                self.write(other, good)
                self.lint(0, name, BLX_LINT_CACHE=str(cache))
                entry, = cache.iterdir()
                inode = entry.stat().st_ino
                self.lint(0, name, BLX_LINT_CACHE=str(cache))
                self.assertEqual(entry.stat().st_ino, inode)
                self.write(other, bad)
                for _ in range(2):
                    self.assertIn(report, self.lint(1, name, BLX_LINT_CACHE=str(cache)))

    def test_an_exemption_ends_with_its_file(self):
        self.exempt("lib/gone.c")
        self.assertIn("lib/gone.c does not exist", self.lint(1))

    def test_a_missing_linter_skips_but_fails_in_ci(self):
        self.write("tests/new.py", UNTYPED)
        self.assertIn("ruff is not installed; put ruff on PATH", self.lint(77, PATH=str(self.tree)))
        self.lint(1, PATH=str(self.tree), CI="1")


if __name__ == "__main__":
    for linter in ("clang-tidy", "shellcheck", "ruff", "mypy"):
        if not shutil.which(linter, path=PATH):
            print(f"skipped: {linter} is not installed; run 'scripts/deps lint'")
            sys.exit(77)
    unittest.main()
