#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A stranger's walk: adds something to a copy of the tree, as CONTRIBUTING.md says, and runs it.

NAME.txt has the row of "Where things go" that it follows, a sentence on what is added, and the
edits. NAME.c is a test that fails without them. The walk fails if
 - the edits touch more than three files of include/ and lib/, build files included (tests and
   documents are not counted);
 - the row in CONTRIBUTING.md does not name one of them;
 - the test does not pass.

It compiles only what depends on the edits, with the flags of the build, and takes the rest from
the build's archives.

usage: walk.py ROOT BUILD NAME [LIKE]
LIKE is a test program of the build, relative to tests/, that is linked as this test must be.
Without LIKE, the script NAME.sh or NAME.py tests the command. Edits of the command alone are in at
most two files. After edits of the library, the schema is made again, as by "ninja schema".
"""
import concurrent.futures
import fnmatch
import glob
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

FILES_MAX = 3
COMMAND_FILES_MAX = 2
COPIED = ("cli", "daemons/drbd", "docs/commands", "docs/schema", "docs/tools", "include", "lib", "tests/support",
          "tests/unit")


def fail(text):
    sys.exit("walk: " + text)


# ---- the edits -------------------------------------------------------------------------

def read_edits(path):
    """The row to follow, and (file, how, anchor, text) of each edit."""
    with open(path, encoding="utf-8") as file:
        row, _, rest = file.read().partition("\n")
    edits = []
    for part in re.split(r"^--- ", rest, flags=re.M)[1:]:
        name, _, body = part.partition("\n")
        pieces = re.split(r"^(new$|(?:after|before) .*)\n", body, flags=re.M)
        for how, text in zip(pieces[1::2], pieces[2::2]):
            how, _, anchor = how.partition(" ")
            edits.append((name, how, anchor, text.rstrip("\n") + "\n"))
    return row, edits


def edit(tree, name, how, anchor, text):
    """Adds the text after or before the first line that begins with the anchor. Returns whether
    the edit only adds to an enum: what includes the file then need not be compiled again."""
    path = os.path.join(tree, name)
    if how == "new":
        if os.path.exists(path):
            fail(f"{name} exists")
        lines = [text]
    else:
        with open(path, encoding="utf-8") as file:
            lines = file.readlines()
        at = next((i for i, line in enumerate(lines) if line.startswith(anchor)), None)
        if at is None:
            fail(f'{name} has no line that begins with "{anchor}"')
        lines.insert(at + (how == "after"), text)
    with open(path, "w", encoding="utf-8") as file:
        file.writelines(lines)
    above = [line for line in lines[:lines.index(text)] if re.match(r"\w", line)]
    return bool(above) and above[-1].startswith("enum ") and above[-1].endswith("{\n")


def check_guide(root, row, touched):
    """CONTRIBUTING.md must have the row once, and the row must name each file or its folder."""
    with open(os.path.join(root, "CONTRIBUTING.md"), encoding="utf-8") as file:
        rows = [line for line in file if line.startswith(f"| {row} |")]
    if len(rows) != 1:
        fail(f'CONTRIBUTING.md has {len(rows)} rows "{row}"')
    named = re.findall(r"`([^`]+)`", rows[0])
    for name in touched:
        if not any(fnmatch.fnmatch(name, n + "*" if n.endswith("/") else n) for n in named):
            fail(f'CONTRIBUTING.md, "{row}", does not name {name}')


# ---- the build -------------------------------------------------------------------------

def ninja(build, *args):
    return subprocess.run(["ninja", "-C", build, "-t", *args], check=True, text=True,
                          stdout=subprocess.PIPE).stdout


class Build:
    def __init__(self, root, build, tree):
        self.root, self.build, self.tree = root, build, tree
        self.commands = {entry["output"]: shlex.split(entry["command"])
                         for entry in json.loads(ninja(build, "compdb"))
                         if entry["output"].endswith(".o")}
        self.deps = {}
        for block in ninja(build, "deps").split("\n\n"):
            lines = block.split("\n")
            self.deps[lines[0].partition(":")[0]] = {self.name(line.strip()) for line in lines[1:]}

    def name(self, path):
        """The path of a source, relative to the root."""
        return os.path.relpath(os.path.join(self.build, path), self.root)

    def moved(self, word):
        """A word of a command, with the copy in place of the tree."""
        flag = "-I" if word.startswith("-I") else ""
        path = word[len(flag):]
        if not flag and not path.endswith(".c"):
            return word
        name = self.name(path)
        in_copy = os.path.join(self.tree, name)
        return flag + (in_copy if os.path.exists(in_copy) else os.path.join(self.build, path))

    def compile(self, like, source, more=()):
        """Compiles the source as the build compiles that object, but does not optimize."""
        words = self.commands[like]
        out = os.path.join(self.tree, like.replace("/", "+") + "." + os.path.basename(source) + ".o")
        words = words[:words.index("-MD")] + ["-U_FORTIFY_SOURCE", "-O0", "-g0", "-c"]
        subprocess.run([*map(self.moved, words), *more, "-o", out, source], check=True,
                       cwd=self.tree, env={**os.environ, "CCACHE_BASEDIR": self.tree})
        return out


def objects_to_make(build, link, touched, changed):
    """(object of the build whose flags apply, source) of each touched source and of all that
    include something changed."""
    folders = {word + ".p" for word in link if word.endswith(".a")}
    for output, words in build.commands.items():
        source = build.name(words[-1])
        if output in link or (os.path.dirname(output) in folders and
                              (source in touched or build.deps.get(output, set()) & changed)):
            yield output, source
    for name in touched:
        folder = os.path.dirname(name)
        if name.endswith(".c") and not os.path.exists(os.path.join(build.root, name)):
            with open(os.path.join(build.tree, folder, "meson.build"), encoding="utf-8") as file:
                if f"'{os.path.basename(name)}'" not in file.read():
                    fail(f"{folder}/meson.build does not have {name}")
            yield next(o for o in build.commands if os.path.dirname(o) in folders and
                       o.startswith(folder + "/")), name


def make_test(build, name, like, touched, changed):
    """Builds the test of the walk, and returns its path."""
    program = os.path.join(build.tree, "test")
    link = shlex.split(ninja(build.build, "commands", "-s", like))
    main = like + ".p/test_"
    own = next(word for word in link if word.startswith(main))
    beside = os.path.dirname(build.name(build.commands[own][-1]))
    jobs = [(own, os.path.join(build.root, "tests/tidy/walk", name + ".c"),
             ["-I" + os.path.join(build.tree, beside)])]
    jobs += [(output, os.path.join(build.tree, source), [])
             for output, source in objects_to_make(build, link, touched, changed) if output != own]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        made = list(pool.map(lambda job: build.compile(*job), jobs))
    at = link.index(own)
    # A fixture is linked whole, so its archive must not stand beside its new object.
    replaced = {os.path.dirname(job[0])[:-len(".p")] for job in jobs if "-fixture-one." in job[0]}
    words = link[:at] + made + [word for word in link[at:]
                                if not word.endswith(".o") and word not in replaced]
    words[words.index("-o") + 1] = program
    subprocess.run(words, check=True, cwd=build.build)
    print(f"{len(made)} files compiled")
    return program


def make_library(build, touched, changed):
    """Builds libblixard.so in the copy, where the command finds it, and returns its path."""
    library = os.path.join(build.tree, "libblixard.so.0")
    target = os.path.relpath(os.path.realpath(os.path.join(build.build, "lib/libblixard.so")), build.build)
    link = shlex.split(ninja(build.build, "commands", "-s", target))
    jobs = list(objects_to_make(build, link, touched, changed))
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        made = dict(pool.map(lambda job: (job[0], build.compile(job[0], os.path.join(build.tree, job[1]))), jobs))
    words = []
    for word in link:  # archives are linked whole, so their objects can stand for them
        objects = [output for output in build.commands if os.path.dirname(output) == word + ".p"]
        words += [made.get(output, output) for output in objects if made.get(output, output) not in words] \
            if objects else [word]
    words[words.index("-o") + 1] = library
    subprocess.run(words, check=True, cwd=build.build)
    print(f"{len(made)} files compiled")
    os.environ["LD_LIBRARY_PATH"] = build.tree
    return library


def make_command(build, touched):
    """Builds the command, and returns its path."""
    program = os.path.join(build.tree, "blixard")
    words = shlex.split(ninja(build.build, "commands", "-s", "cli/blixard"))
    table = os.path.join(build.tree, "verb_table.c")
    # Beside opt.h, the names take the place of those in the build folder.
    for path, more in ((table, []), (os.path.join(build.tree, "cli/frame/opt_names.h"), ["--names"])):
        with open(path, "wb") as file:
            subprocess.run([sys.executable, os.path.join(build.tree, "docs/tools/commands.py"), *more],
                           check=True, stdout=file)
    for at, word in enumerate(words):
        if word.endswith("verb_table.c.o"):
            words[at] = build.compile(word, table)
        elif build.deps.get(word, set()) & touched:
            source = build.name(build.commands[word][-1])
            words[at] = build.compile(word, os.path.join(build.tree, source))
    words[words.index("-o") + 1] = program
    # Some linkers otherwise write a search path that overrides LD_LIBRARY_PATH.
    subprocess.run([*words, f"-Wl,--enable-new-dtags,-rpath,{build.build}/lib"], check=True, cwd=build.build)
    return program


def main():
    root, build, name, *like = sys.argv[1:]
    root, build = os.path.realpath(root), os.path.realpath(build)
    row, edits = read_edits(os.path.join(root, "tests/tidy/walk", name + ".txt"))
    touched = {where for where, _, _, _ in edits}
    in_library = any(where.startswith("lib/") for where in touched)
    files_max = FILES_MAX if like or in_library else COMMAND_FILES_MAX
    print(f"{row}: {len(touched)} files: {', '.join(sorted(touched))}")
    if len(touched) > files_max:
        fail(f"more than {files_max} files")
    check_guide(root, row, touched)
    with tempfile.TemporaryDirectory(prefix="blx-walk-") as tree:
        for folder in COPIED:
            shutil.copytree(os.path.join(root, folder), os.path.join(tree, folder))
        changed = {change[0] for change in edits if not edit(tree, *change)}
        if like:
            test = [make_test(Build(root, build, tree), name, "tests/" + like[0], touched, changed)]
        else:
            copy = Build(root, build, tree)
            if in_library:
                subprocess.run([sys.executable, os.path.join(tree, "docs/tools/apply_schema.py"),
                                make_library(copy, touched, changed)], check=True)
            script, = glob.glob(os.path.join(root, "tests/tidy/walk", name + ".[sp][hy]"))
            test = [script, make_command(copy, touched)]
        sys.exit(subprocess.run(test, check=False).returncode)


main()
