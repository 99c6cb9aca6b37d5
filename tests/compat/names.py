#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""names.py BUILD CC...: each declaration of release 2efc159 exists, with its type, layout or value.

Each header is turned into a C file that includes the header of that name and uses all that it declared.
"""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
import release

BUILD = Path(sys.argv[1]).resolve()
CC = sys.argv[2:]
LIBRARY = BUILD / "compat/libblixard-compat.a"
# These describe the library that runs.
OTHER_VALUE = {"BLX_VERSION_MINOR", "BLX_VERSION_PATCH", "BLX_VERSION_STRING", "BLX_SQL_TEXT_MAX"}
# These serve only the old structs, so today's headers lack them.
ONLY_IN_COMPAT = {
    *"blx_record_init blx_record_clear blx_record_decode blx_record_encode blx_record_value blx_unit_call".split(),
    *"blx_label blx_constraint blx_service blx_node_info blx_placement blx_reservation blx_network".split(),
    *"blx_vm blx_migration BLX_READ_CONSISTENT BLX_SQL_CONSISTENT BLX_ON_NODE BLX_NOT_ON_NODE BLX_NEEDS".split(),
    *"BLX_LABEL_IN BLX_LABEL_NOT_IN BLX_APART_FROM BLX_TOGETHER_WITH BLX_MAX_PER_NODE BLX_SPREAD BLX_TOLERATE".split()}


def check_struct(name, body):
    """The struct may have grown at its end."""
    yield f"struct old_{name} {{{body}}};"
    for field in filter(str.strip, body.split(";")):
        field = (re.search(r"\(\*(\w+)\)", field) or re.search(r"(\w+)(?:\[\w+\])*$", field))[1]
        yield (f"_Static_assert(offsetof(struct {name}, {field}) == offsetof(struct old_{name}, {field}) && "
               f"__builtin_types_compatible_p(__typeof__(&(({name} *)0)->{field}), "
               f'__typeof__(&((struct old_{name} *)0)->{field})), "{name}.{field}");')


def check_macro(name, value):
    if name.endswith("_INIT"):
        return f"const {name[:-len('_INIT')].lower()} use_{name} = {name};"
    if name in OTHER_VALUE or name == "BLX_API":
        return f"#ifndef {name}\n#error {name}\n#endif"
    if value.startswith('"'):
        return f'_Static_assert(__builtin_strcmp({name}, {value}) == 0, "{name}");'
    return f'_Static_assert(({name}) == ({value}), "{name}");'


def list_checks(header):
    """Yields the kind and the name of each declaration, and code that compiles only if it is unchanged."""
    text = re.sub(r"/\*.*?\*/", "", header, flags=re.S).replace("\\\n", " ")
    for name, value in re.findall(r"^#define (BLX_\w+) +(\S.*)", text, flags=re.M):
        yield "macro", name, check_macro(name, value)
    text = re.sub(r'^(#.*|extern "C" \{|\})$', "", text, flags=re.M)
    for code in re.findall(r"(?:\{[^}]*\}|[^;{])+;", text):
        code = " ".join(code.split())
        if match := re.fullmatch(r"BLX_API (.*?)\b(blx_\w+)(\(.*\));", code):
            yield "function", match[2], f"{match[1]}(*use_{match[2]}){match[3]} = {match[2]};"
        elif match := re.fullmatch(r"typedef struct (\w+) \{(.*)\} \1;", code):
            yield "type", match[1], "\n".join(check_struct(match[1], match[2]))
        elif match := re.fullmatch(r"enum (\w+) \{(.*)\};", code):
            yield "enum", match[1], f"enum {match[1]} use_enum_{match[1]};"
            for name, value in re.findall(r"(\w+) = (-?\d+)", match[2]):
                yield "value", name, check_macro(name, value)
        else:  # C11 allows to repeat a typedef, if it is the same
            name = (re.search(r"\(\*(\w+)\)", code) or re.fullmatch(r"typedef .* (\w+);", code))[1]
            yield "type", name, f"{name} *use_{name};\n{code}"


def compile_text(text, *flags, expected=0):
    done = subprocess.run([*CC, *release.WARNINGS, "-x", "c", "-", "-x", "none", *flags], input=text, text=True,
                          capture_output=True, check=False)
    assert (done.returncode != 0) == expected, done.stderr or text


def check_compat(checks):
    flags = release.include_flags(BUILD)
    for header, found in checks.items():
        text = "\n".join([f"#include <{header}>", *(code for _, _, code in found)])
        compile_text(text, "-std=gnu11", "-fsyntax-only", *flags)
    uses = [code for found in checks.values() for kind, _, code in found if kind == "function"]
    assert len(uses) == 232, len(uses)
    with tempfile.TemporaryDirectory() as work:
        compile_text("\n".join(["#include <blixard/blixard.h>", *uses, "int main(void) { return 0; }"]),
                     "-std=c99", "-pedantic", *flags, "-o", f"{work}/all", LIBRARY, f"-L{BUILD}/lib", "-lblixard",
                     "-ljansson", "-pthread")


def check_todays_headers(checks):
    def use(kind, name):
        if kind == "macro":
            return f"#ifndef {name}\n#error {name}\n#endif"
        return f"__typeof__({name}) *use_{name};"

    flags = ["-fsyntax-only", f"-I{release.ROOT}/include"]
    lines = [use(kind, name) for found in checks.values() for kind, name, _ in found
             if kind != "enum" and name not in ONLY_IN_COMPAT]
    compile_text("\n".join(["#include <blixard/blixard.h>", *lines]), "-std=gnu89", *flags)
    own = "#include <blixard/blixard.h>\nint blx_value_unref(void), blx_view_at(void), BLX_UNKNOWN;"
    compile_text(own, "-DBLX_NO_DEPRECATED", *flags)
    compile_text(own, *flags, expected=1)


def check_public_calls():
    def list_symbols(*options):
        return set(re.findall(r"\bblx_\w+", subprocess.check_output(["nm", *options, LIBRARY], text=True)))

    public = set(re.findall(r"\bblx_\w+", (release.ROOT / "lib/libblixard.sym").read_text()))
    defined = list_symbols("--defined-only", "--extern-only")
    needed = list_symbols("--undefined-only") - defined
    assert needed and needed <= public, needed - public
    assert not defined & public, defined & public
    for source in (release.ROOT / "compat").glob("*.[ch]"):
        for name in re.findall(r'#include "(.*)"', source.read_text()):
            assert "/" not in name and (source.parent / name).exists(), f"{source} includes {name}"


def main():
    checks = {path.removeprefix("include/"): list(list_checks(content.decode()))
              for path, content in release.read_sources().items() if path.startswith("include/")}
    check_compat(checks)
    check_todays_headers(checks)
    check_public_calls()
    print(sum(map(len, checks.values())), "declarations in", len(checks), "headers")


main()
