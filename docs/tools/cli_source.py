# SPDX-License-Identifier: Apache-2.0
"""Finds the options that the code of a verb reads.

The sources of cli/ are split into their definitions: functions, tables and macros. A verb reads each
OPT_NAME in the definitions that it refers to, directly or through others. The compiler knows only
whether some page declares an option; this tells whether the page of that verb does.
"""
from __future__ import annotations

import dataclasses
import re
from collections.abc import Iterator, Mapping

COMMENT_OR_LITERAL = re.compile(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', re.S)
DIRECTIVE = re.compile(r"^#(?:\\\n|.)*", re.M)
# A name that is neither a member nor a tag.
NAME = re.compile(r"(?<![\w.])(?<!->)(?<!struct )(?<!enum )[A-Za-z_]\w*")
# A parameter or a variable, which hides a definition of that name.
LOCAL = re.compile(r"\b(?!return\b|else\b|sizeof\b)\w+ \**(?:const )?(\w+)(?= =|[,;)\[])")
READ = re.compile(r"(?P<optional>IF_DECLARED\(\s*)?\b(?P<name>OPT_\w+)")


@dataclasses.dataclass(frozen=True)
class Read:
    name: str  # "OPT_DRY_RUN"
    is_optional: bool
    place: str  # "FILE:LINE"


@dataclasses.dataclass(eq=False)
class Definition:
    name: str
    file: str
    line: int
    text: str  # without comments and the contents of literals
    uses: list[Definition] = dataclasses.field(default_factory=list)
    reads: list[Read] = dataclasses.field(default_factory=list)


def top_level_spans(code: str) -> Iterator[tuple[int, int]]:
    """A function ends with a brace that closes in the first column, and all else with ";"."""
    depth = start = 0
    for match in re.finditer(r"[{};]", code):
        depth += {"{": 1, "}": -1, ";": 0}[match[0]]
        if depth == 0 and (match[0] == ";" or code.startswith("\n}\n", match.start() - 1)):
            yield start, match.end()
            start = match.end()


def names_of(text: str) -> list[str]:
    """Returns the names that a piece of the top level defines. A declaration defines none."""
    if verb := re.match(r"\s*VERB(_BY|_CALLS)?\(\s*(\w+)", text):
        return [f"verb_{verb[2]}"] if verb[1] else [f"verb_{verb[2]}", verb[2]]
    text = re.sub(r"__attribute__\(\(.*?\)\)\s", "", text)
    if text.endswith("}"):
        return re.findall(r"(\w+)\(", text)[:1]
    return re.findall(r"(\w+)(?:\[\w*\])* =", text)[:1]


def definitions_of(file: str, text: str) -> Iterator[Definition]:
    code = COMMENT_OR_LITERAL.sub(lambda match: re.sub(r".", " ", match[0]), text)
    for directive in DIRECTIVE.finditer(code):
        if macro := re.match(r"#define (\w+)", directive[0]):
            yield Definition(macro[1], file, code.count("\n", 0, directive.start()) + 1, directive[0])
    code = DIRECTIVE.sub(lambda match: re.sub(r".", " ", match[0]), code)
    for start, end in top_level_spans(code):
        for name in names_of(code[start:end]):
            yield Definition(name, file, code.count("\n", 0, start) + 1, code[start:end])


class Code:
    def __init__(self, sources: Mapping[str, str]) -> None:
        """sources: the text of each file, by its name."""
        everything = [one for file, text in sources.items() for one in definitions_of(file, text)]
        by_file = {(one.file, one.name): one for one in everything}
        self.shared = {one.name: one for one in everything if is_shared(one)}
        for one in everything:
            for name in sorted(set(NAME.findall(one.text)) - set(LOCAL.findall(one.text))):
                if used := by_file.get((one.file, name)) or self.shared.get(name):
                    one.uses.append(used)
            for match in READ.finditer(one.text):
                line = one.line + one.text.count("\n", 0, match.start("name"))
                if match["name"] not in self.shared:
                    one.reads.append(Read(match["name"], bool(match["optional"]), f"{one.file}:{line}"))
        self.reads = [read for one in everything for read in one.reads]

    def reached_from(self, name: str) -> list[Definition]:
        found = [self.shared[name]]
        seen = set(found)
        for one in found:
            found += [used for used in one.uses if used not in seen]
            seen.update(one.uses)
        return found


def is_shared(one: Definition) -> bool:
    """Whether other files can refer to it."""
    if one.text.lstrip().startswith("VERB"):
        return one.name.startswith("verb_")
    return one.file.endswith(".h") or not re.search(r"(?m)^(?:static |#define )", one.text)
