#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""generate.py OUT: writes the public interface of this tree in Rust.

The C compiler ($CC) supplies the layout that each struct must have.
"""
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

# Links into the tree of libblixard. "cargo vendor" and "cargo package" replace them by copies.
ROOT = pathlib.Path(__file__).resolve().parent / "tree"
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "bindings/api"))
import api_json

BASES = {"char": "c_char", "int": "c_int", "void": "c_void", "size_t": "usize", "double": "f64",
         **{f"int{bits}_t": f"i{bits}" for bits in (8, 16, 32, 64)},
         **{f"uint{bits}_t": f"u{bits}" for bits in (8, 16, 32, 64)}}
KEYWORDS = set("as async await box dyn final fn impl in let loop match mod move mut override pub "
               "ref trait type unsafe use where yield".split())


def name_of(variable):
    return variable["name"] + "_" * (variable["name"] in KEYWORDS)


def signature(function):
    params = ", ".join(f"{name_of(p)}: {type_of(p, is_param=True)}" for p in function["params"])
    result = type_of(function["returns"])
    return f"({params})" + ("" if result == "c_void" else f" -> {result}")


def pointer_to(function):
    return f'Option<unsafe extern "C" fn{signature(function)}>'


def type_of(variable, is_param=False):
    if "callback" in variable:
        return pointer_to(variable["callback"])
    text = BASES.get(variable["base"], variable["base"])
    *pointees, last = variable["type"].split("*")
    for pointee in pointees:
        text = f"*{'const' if 'const' in pointee.split() else 'mut'} {text}"
    if "array" not in variable:
        return text
    if is_param:
        return f"*{'const' if 'const' in last.split() else 'mut'} {text}"
    return f"[{text}; {variable['array']}]"


def doc(item):
    """As plain text, because rustdoc would compile indented lines."""
    text = item["doc"] or item.get("note")
    return f"#[doc = {json.dumps(f'```text{chr(10)}{text}{chr(10)}```')}]\n" if text else ""


def measure(api):
    """By C expression: its value. It is read from assembly, so that a cross compiler works too."""
    asked = []
    for struct in api["structs"]:
        name = struct["name"]
        asked += [f"sizeof({name})", f"_Alignof({name})"]
        for field in struct["fields"]:
            asked += [f"offsetof({name}, {field['name']})", f"sizeof((({name} *)0)->{field['name']})"]
    source = "".join(f"#include <blixard/{os.path.basename(h['name'])}>\n" for h in api["headers"])
    source += "void measure(void) {\n"
    source += "".join(f'__asm__ volatile(".ascii \\"measured %c0\\"" : : "i"({e}));\n' for e in asked)
    assembly = subprocess.check_output(
        [*shlex.split(os.environ.get("CC", "cc")), f"-I{ROOT}/include", "-S", "-o-", "-xc", "-"],
        input=source + "}\n", text=True)
    values = re.findall(r"measured (\d+)", assembly)
    if len(values) != len(asked):
        sys.exit("generate.py: the assembly of the C compiler lacks the layout of the structs")
    return dict(zip(asked, values))


def constants(api):
    for constant in api["constants"]:
        name, value = constant["name"], constant["value"]
        if isinstance(value, str):
            kind = "&str"
        elif name.endswith(("_SIZE", "_LEN_MAX")):
            kind = "usize"
        else:
            kind = "i64" if not 0 <= value < 2**32 else "u32"
        yield f"{doc(constant)}pub const {name}: {kind} = {json.dumps(value)};"
    for enum in api["enums"]:
        kind = "u32" if enum["name"].endswith("_flags") else "c_int"
        for value in enum["values"]:
            yield f"{doc(value)}pub const {value['name']}: {kind} = {value['value']};"


def codes(api):
    values = next(enum["values"] for enum in api["enums"] if enum["name"] == "blx_code")
    yield "/// Calls a macro with the comment, the name and the value of each error code."
    yield "#[macro_export]\nmacro_rules! with_codes { ($then:ident) => { $then! {"
    yield from (f"{doc(v)}{v['name'][4:]} = {v['value']}," for v in values if v["value"] < 0)
    yield "} }; }"


def handle(item):
    name = item["name"]
    if item.get("alias_of"):
        yield f"{doc(item)}pub type {name} = {item['alias_of']};"
        return
    yield f"{doc(item)}#[repr(C)]\npub struct {name}([u8; 0], PhantomData<(*mut u8, PhantomPinned)>);"
    if item["free"] == f"{name}_free":
        yield f"impl Handle for {name} {{"
        yield f'    const FREE: unsafe extern "C" fn(*mut Self) = {item["free"]};\n}}'
        if item["threads"] == "any":
            yield f"unsafe impl Shared for {name} {{}}"


def struct(item):
    name = item["name"]
    yield f"{doc(item)}#[repr(C)]\n#[derive(Clone, Copy)]\npub struct {name} {{"
    yield from (f"{doc(field)}    pub {name_of(field)}: {type_of(field)}," for field in item["fields"])
    size = "size: std::mem::size_of::<Self>(), " if item["fields"][0]["name"] == "size" else ""
    yield f"}}\nimpl Default for {name} {{"
    yield f"    fn default() -> Self {{ Self {{ {size}..unsafe {{ std::mem::zeroed() }} }} }}\n}}"


def layout(item, measured):
    """The compiler checks the offsets of the fields, and a test their sizes."""
    name = item["name"]
    yield f"const _: () = assert!(std::mem::size_of::<{name}>() == {measured[f'sizeof({name})']});"
    yield f"const _: () = assert!(std::mem::align_of::<{name}>() == {measured[f'_Alignof({name})']});"
    for field in item["fields"]:
        offset = measured[f"offsetof({name}, {field['name']})"]
        yield f"const _: () = assert!(std::mem::offset_of!({name}, {name_of(field)}) == {offset});"
    yield f"#[test]\nfn fields_of_{name}_are_as_in_c() {{\n    let s = {name}::default();"
    for field in item["fields"]:
        size = measured[f"sizeof((({name} *)0)->{field['name']})"]
        yield f"    assert!(std::mem::size_of_val(&s.{name_of(field)}) == {size});"
    yield "}"


def crate(api):
    measured = measure(api)
    yield "// Generated by generate.py. Do not edit."
    yield from constants(api)
    yield from codes(api)
    for item in api["handles"]:
        yield from handle(item)
    for item in api["callbacks"]:
        yield f"{doc(item)}pub type {item['name']} = {pointer_to(item)};"
    for item in api["structs"]:
        yield from struct(item)
        yield from layout(item, measured)
    yield 'unsafe extern "C" {'
    for item in api["functions"]:
        deprecated = "#[deprecated]\n" if item["deprecated"] else ""
        yield f"{doc(item)}{deprecated}pub fn {item['name']}{signature(item)};"
    yield "}"


if __name__ == "__main__":
    pathlib.Path(sys.argv[1]).write_text("\n".join(crate(api_json.describe(ROOT))) + "\n")
