# SPDX-License-Identifier: Apache-2.0
"""The entries of the reference, as blocks. They are made from api.json and examples/."""
import json
import pathlib
import re
import sys

sys.path.append(str(pathlib.Path(__file__).parents[2] / "bindings/api"))
import blocks
import headers
import tiers

# What a number counts, by the name of its parameter. The comment must explain any other number.
UNITS = {
    r"(\w+_)?ms": "In milliseconds.",
    r"\w+_ns": "In nanoseconds.",
    r"\w+_mib": "In MiB.",
    r"(\w+_)?(len|bytes)|(ret_)?size": "In bytes.",
    r"(\w+_)?count": "A number of items.",
    r"i|k|column": "An index, from 0.",
    r"(\w+_)?revision": "A revision of the store.",
    r"(ret_|lease_)?id": "The id of a lease.",
    r"(ret_)?group": "The number of a raft group.",
    r"(ret_)?member": "The number of a member, from 1.",
    r"slot": "The number of a slot, from 0.",
    r"version": "A number of writes.",
    r"value": "In the unit of the field.",
    r"ret_epoch": "A fencing token.",
    r"code": "An enum blx_code.",
    r"kind": "An enum blx_record_kind.",
    r"compare": "An enum blx_compare.",
    r"strategy": "An enum blx_place_strategy.",
    r"level_max": "An enum blx_log_level: the most detailed level to report.",
    r"load": "An enum blx_unit_load.",
    r"active": "An enum blx_unit_active.",
    r"flags": "A set of bits, or 0.",
}
NUMBER = re.compile(r"u?int(\d+_t)?|size_t|unsigned|double")
OWNERSHIP = {
    ("in", "value"): "",
    ("in", "borrowed"): "Borrowed until the call returns.",
    ("in", "kept"): "Used after the call: until the last callback, or until the result is freed.",
    ("in", "opaque"): "Passed on to the callback. The library never reads it.",
    ("in", "taken"): "The call takes it over. Do not use it afterwards.",
    ("out", "caller"): "Output, in memory of the caller.",
    ("out", "owned"): "Output. The caller owns it, and frees it with {free}().",
    ("out", "borrowed"): "Output, borrowed from the first parameter.",
    ("inout", "borrowed"): "Changed by the call, and borrowed until it returns.",
    ("inout", "kept"): "Changed by the call, and used until the result is freed.",
}
RESULTS = {
    "code": "0, or a negative enum blx_code.",
    "value_or_code": "The value described above, or a negative enum blx_code.",
    "value": "The value described above.",
    "void": "None.",
    "borrowed": "A pointer that is borrowed from the first parameter. Do not free it.",
    "owned": "A pointer that the caller owns, and frees with {free}().",
    "static": "A pointer that is valid as long as the process runs. Do not free it.",
}
THREADS = {
    "any": "Safe from any number of threads at once.",
    "one": "One thread at a time for each handle, unless the description allows more.",
    "last": "Any thread, but no other call may use the handle at the same time or later.",
    "loop": "Only the thread of the host's loop.",
    "setup": "Not thread-safe. Call it before the first member or client exists.",
}


def declaration(variable):
    if variable.get("callback"):
        return variable["type"].replace("(*)", f"(*{variable['name']})", 1)
    space = "" if variable["type"].endswith("*") else " "
    array = f"[{variable['array_text']}]" if "array" in variable else ""
    return f"{variable['type']}{space}{variable['name']}{array}"


def handle_typedef(handle):
    return f"typedef {handle['alias_of'] or 'struct ' + handle['name']} {handle['name']};"


def prototype(function, name=None):
    """The declaration, in lines that fit a terminal."""
    lines = [declaration({**function["returns"], "name": name or function["name"]}) + "("]
    for word in [declaration(param) + ", " for param in function["params"]] or ["void, "]:
        if len(lines[-1] + word) > 70:
            lines.append("    ")
        lines[-1] += word
    return "\n".join(line.rstrip() for line in lines)[:-1] + ");"


def is_number(param):
    return bool(NUMBER.fullmatch(param["base"] or ""))


def unit(param):
    found = (text for name, text in UNITS.items() if re.fullmatch(name, param["name"]))
    return next(found, "") if is_number(param) else ""


def sentence(text):
    """Makes a sentence of a remark, such as the comment of an error code."""
    text = " ".join(text.split())
    return text[:1].upper() + text[1:] + ("" if text.endswith(".") or not text else ".")


class Reference:
    def __init__(self, root, api_json):
        self.root = pathlib.Path(root)
        self.text = pathlib.Path(api_json).read_text()
        self.api = json.loads(self.text)
        self.headers = {header["name"]: header["doc"] for header in self.api["headers"]}
        self.functions = {function["name"]: function for function in self.api["functions"]}
        self.header_of = {name: function["header"] for name, function in self.functions.items()}
        self.types = {item["name"] for part in ("handles", "structs", "callbacks", "enums")
                      for item in self.api[part]}
        self.codes = {value["name"]: value["doc"] for enum in self.api["enums"]
                      if enum["name"] == "blx_code" for value in enum["values"]}
        # A comment at the left margin begins an example, which ends where the next one begins.
        self.examples = sorted(
            (example.strip() for path in self.root.glob("examples/reference/*.c")
             for example in re.split(r"\n\n(?=/\*)", path.read_text())[1:]),
            key=lambda example: (len(example), example))
        self.programs = {str(path.relative_to(root)): path.read_text()
                         for path in sorted(self.root.glob("examples/**/*.c"))
                         if path.parent.name != "reference"}

    def groups(self):
        """Functions that share a comment share an entry."""
        groups = {}
        for function in self.functions.values():
            groups.setdefault((function["header"], function["doc"]), []).append(function)
        return list(groups.values())

    def example(self, group):
        """The shortest example that calls one of the functions, or else where to find one."""
        call = re.compile(rf"\b({'|'.join(function['name'] for function in group)})\(")
        for example in self.examples:
            if call.search(example.split("*/", 1)[1]):
                return [("c", example)]
        for path, text in self.programs.items():
            if call.search(text):
                return [("text", f"See `{path}` in the sources.")]
        blocking = group[0]["name"].removesuffix("_async")
        if blocking != group[0]["name"] and blocking in self.functions:
            return [("text", f"It is to {blocking}() what blx_put_async() is to blx_put(). The "
                             "entry of blx_put_async() has an example.")]
        guide = re.search(r"(docs/\S+\.md)\s+has\s+examples", self.headers[group[0]["header"]])
        return [("text", f"See `{guide[1]}`.")] if guide else []

    def remarks(self, header):
        """The comments of a header that belong to no declaration, such as that on constraints."""
        text = (self.root / "include/blixard" / header).read_text()
        found = map(headers.prose, re.findall(rf"(?ms)^{headers.COMMENT}(?=\n\n)", text))
        return [block for comment in found if not comment.startswith("--")
                and json.dumps(comment)[1:-1] not in self.text
                for block in blocks.of_comment(comment)]

    def params(self, group):
        seen = {}
        for param in (param for function in group for param in function["params"]):
            owner = OWNERSHIP[param["direction"], param["ownership"]].format(**param)
            length = f"Its length is `{param['length']}`." if "length" in param else ""
            text = " ".join(filter(None, [owner, unit(param), length])) or "See the description."
            if param["type"] == "blx_error *":
                text = "Output, in memory of the caller: describes a failure. May be NULL."
            seen.setdefault(param["name"], text)
        return [("term", f"`{name}`", text) for name, text in seen.items()]

    def errors(self, group):
        named = dict.fromkeys(code for function in group for code in function["errors"])
        common = dict.fromkeys(code for function in group if function["common_errors"]
                               for code in self.api["common_errors"][function["common_errors"]]
                               if code not in named)
        found = [("term", code, sentence(self.codes[code])) for code in named]
        if common:
            found.append(("text", f"{'Also' if named else 'The usual codes are'} "
                                  f"{', '.join(common)}. See enum blx_code."))
        return found or [("text", "No error code is returned.")]

    def entry(self, group):
        """The sections of an entry, by their titles."""
        def each(text_of):
            texts = {function["name"]: text_of(function) for function in group}
            if len(set(texts.values())) == 1:
                return [("text", texts[group[0]["name"]])]
            return [("term", f"{name}()", text) for name, text in texts.items()]

        def result(function):
            returns = function["returns"]
            return RESULTS[returns.get("ownership") or returns["kind"]].format(**returns)

        def threads(function):
            asks = function["common_errors"] == "request" and "_async" not in function["name"]
            return THREADS[function["threads"]] + asks * (
                " A call that waits is not allowed in a callback of this library.")

        def use(function):
            row = tiers.row_of(function["name"], function["header"])
            return f"{tiers.MARKS[row.tier]} {tiers.advice(row)}".rstrip()

        first = group[0]
        old = [("text", f"**Deprecated:** {first['deprecated']}")] if first["deprecated"] else []
        sections = {
            "Use": each(use),
            "Description": old + blocks.of_comment(first["doc"]) + blocks.of_comment(first["note"]),
            "Parameters": self.params(group),
            "Return value": each(result),
            "Errors": self.errors(group),
            "Thread safety": each(threads),
            "Example": self.example(group),
            "History": each(lambda function: f"Since version {function['since']}."),
        }
        return {title: section for title, section in sections.items() if section}
