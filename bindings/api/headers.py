# SPDX-License-Identifier: Apache-2.0
"""Reads the declarations of the public headers, with their comments.

This is no C parser. It knows the few forms that the headers use, and refuses all others.

A comment belongs to the declarations that follow it up to the next blank line or comment. A comment
at the end of a line belongs to that declaration alone. A comment that a blank line follows is a
note on the functions after it, up to the next note or the next rule, such as "---- logs ----".
"""
import ast
import operator
import pathlib
import re

COMMENT = r"/\*(?:(?!\*/).)*\*/"
ITEM = re.compile(
    rf"(?P<space>\s*)(?:(?P<comment>{COMMENT})|"
    rf"(?P<code>#(?:\\\n|(?!/\*)[^\n])*|(?:{COMMENT}|\{{(?:{COMMENT}|[^}}])*\}}|[^;{{])+;)"
    rf"(?:[ \t]*(?P<after>{COMMENT}))?)", re.S)
LIMITS = {"UINT32_MAX": 2**32 - 1, "UINT64_MAX": 2**64 - 1, "INT64_MAX": 2**63 - 1}
OPERATORS = {ast.Mult: operator.mul, ast.Add: operator.add, ast.Sub: operator.sub,
             ast.LShift: operator.lshift, ast.BitOr: operator.or_}


def prose(comment):
    """The text of a comment. Its lines and their indentation stay."""
    lines = (comment or "/**/")[2:-2].split("\n")
    return "\n".join([lines[0].strip()] + [re.sub(r"^\s*\*? ?", "", line).rstrip()
                                           for line in lines[1:]]).strip("\n")


def bare(code):
    return " ".join(re.sub(COMMENT, " ", code, flags=re.S).split())


def joined(*texts):
    return "\n\n".join(text for text in texts if text)


def type_of(text):
    """A type as written, and in parts. const is about what the last pointer leads to."""
    base = re.sub(r"\b(const|struct)\b|\*", "", text).strip()
    if not re.fullmatch(r"\w+", base):
        raise ValueError(f'"{text}" is no type of the public headers')
    return {"type": text.strip(), "base": base, "pointers": text.count("*"),
            "const": text.strip().startswith("const ")}


def members(body, end):
    """Yields the code and the comment of each field or enumerator."""
    pattern = (rf"\s*(?P<before>(?:{COMMENT}\s*)*)(?P<code>[^{end}/\s][^{end}/]*?)"
               rf"(?:{end}|(?=\s*(?:/\*|\Z)))(?:[ \t]*(?P<after>{COMMENT}))?")
    at = 0
    while match := re.compile(pattern, re.S).match(body, at):
        before = map(prose, re.findall(COMMENT, match["before"], re.S))
        yield bare(match["code"]), joined(*before, prose(match["after"]))
        at = match.end()
    if bare(body[at:]):
        raise ValueError(f'cannot read "{bare(body[at:])}"')


class Headers:
    """All declarations, in the order of the files and of their lines."""

    def __init__(self, include):
        self.headers, self.functions, self.callbacks, self.structs = [], [], [], []
        self.handles, self.enums, self.constants = [], [], []
        self.values = dict(LIMITS)
        paths = sorted(pathlib.Path(include).glob("blixard/*.h"))
        self.texts = {path.name: path.read_text(encoding="utf-8") for path in paths}
        for name in self.texts:
            self.read(name)

    def read(self, name):
        """Reads a header once, after those that it includes."""
        if any(header["name"] == name for header in self.headers):
            return
        text = re.sub(r"#ifdef __cplusplus.*?#endif", "", self.texts[name], flags=re.S)
        # Bindings and the manual leave out blixard/deprecated/.
        for other in re.findall(r"#include <blixard/([\w.-]+)>", text):
            self.read(other)
        items = list(ITEM.finditer(text))
        self.headers.append({"name": name, "doc": prose(items[1]["comment"])})
        comment = note = ""
        is_used = True
        for item in items[2:]:
            if item["space"].count("\n") > 1 or item["comment"]:
                if not is_used:
                    note = "" if comment.startswith("--") else comment
                comment, is_used = "", True
            if item["comment"]:
                comment, is_used = prose(item["comment"]), False
                continue
            # A trailing comment replaces the shared one, unless it stands at the first of them.
            doc = joined("" if is_used and item["after"] else comment, prose(item["after"]))
            is_used = True
            try:
                self.declare(item["code"], {"header": name, "doc": doc}, note)
            except ValueError as error:
                raise ValueError(f"{name}: {error}") from None

    def declare(self, code, about, note):
        line = bare(code)
        if match := re.fullmatch(r"#define (BLX_\w+) (.+)", line):
            if not re.search(r"_INIT$|^BLX_API$", match[1]):
                self.constants.append(
                    {"name": match[1], "value": self.define(match[1], match[2]), **about})
        elif line.startswith("#"):
            pass
        elif match := re.fullmatch(
                r'(?:BLX_DEPRECATED\("(.*)"\) )?BLX_API ([\w *]+?)(blx_\w+)\((.*)\);', line):
            self.functions.append({"name": match[3], **about, "note": note, "deprecated": match[1],
                                   **self.signature(match[2], match[4])})
        elif match := re.fullmatch(r"typedef ([\w *]+)\(\*(blx_\w+)\)\((.*)\);", line):
            self.callbacks.append({"name": match[2], **about, **self.signature(match[1], match[3])})
        elif match := re.fullmatch(r"typedef (?:struct )?(blx_\w+) (blx_\w+);", line):
            alias = None if match[1] == match[2] else match[1]
            self.handles.append({"name": match[2], **about, "alias_of": alias})
        elif match := re.fullmatch(r"typedef struct (blx_\w+) \{(.*)\} \1;", code, re.S):
            fields = [{**self.variable(field), "doc": doc} for field, doc in members(match[2], ";")]
            self.structs.append({"name": match[1], **about, "fields": fields})
        elif match := re.fullmatch(r"enum (blx_\w+) \{(.*)\};", code, re.S):
            values = [{**self.enumerator(value), "doc": doc}
                      for value, doc in members(match[2], ",")]
            self.enums.append({"name": match[1], **about, "values": values})
        else:
            raise ValueError(f'cannot read "{line}"')

    def enumerator(self, code):
        name, _, value = code.partition(" = ")
        if not value:
            raise ValueError(f"{name} has no explicit value")
        return {"name": name, "value": self.define(name, value)}

    def signature(self, returns, params):
        params = [] if params.strip() == "void" else re.split(r",(?![^(]*\))", params)
        return {"returns": type_of(returns), "params": [self.variable(p.strip()) for p in params]}

    def variable(self, code):
        """A parameter or a field."""
        if match := re.fullmatch(r"([\w *]+)\(\*(\w+)\)\((.*)\)", code):
            return {"name": match[2], "type": f"{match[1]}(*)({match[3]})", "base": None,
                    "pointers": 0, "const": False, "callback": self.signature(match[1], match[3])}
        match = re.fullmatch(r"([\w *]+?)(\w+)(?:\[(\w+)\])?", code)
        if not match:
            raise ValueError(f'cannot read "{code}"')
        found = {"name": match[2], **type_of(match[1])}
        if match[3]:
            found.update(array=self.evaluate(match[3]), array_text=match[3])
        return found

    def define(self, name, text):
        self.values[name] = self.evaluate(text)
        return self.values[name]

    def evaluate(self, text):
        def value(node):
            if isinstance(node, ast.Constant):
                return node.value
            if isinstance(node, ast.Name) and node.id in self.values:
                return self.values[node.id]
            if isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.USub):
                return -value(node.operand)
            if isinstance(node, ast.BinOp) and type(node.op) in OPERATORS:
                return OPERATORS[type(node.op)](value(node.left), value(node.right))
            raise ValueError(f'cannot compute "{text}"')

        return value(ast.parse(re.sub(r"\b(\d+)[uUlL]+\b", r"\1", text), mode="eval").body)
