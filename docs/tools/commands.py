# SPDX-License-Identifier: Apache-2.0
"""Reads the verbs of the command from docs/commands. The README there has the format.

As a program, it checks them against the code in cli/, and prints their table (cli/frame/verb.h) as
C; with --names, the header with OPT_DRY_RUN and the like. A mistake ends it with the file and the
line.
"""
from __future__ import annotations

import dataclasses
import json
import pathlib
import re
import sys
from collections.abc import Iterator
from typing import NoReturn

import cli_source

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDER = ROOT / "docs/commands"
VERB = re.compile(r"^### `(?P<usage>[a-z].*)`(?: \(at most (?P<max>\d+) arguments\))?\n"
                  r"(?P<help>(?:> .*\n)+)(?P<options>(?:- .*\n)*)", re.M)
OPTION = re.compile(r"- `(?P<spelling>(?:-(?P<letter>\w), )?--(?P<name>[a-z-]+)(?: (?P<arg>.+?))?)`"
                    r"(?:: (?P<text>.+))?")
SET = re.compile(r"^## (?P<title>.+)\n\n(?P<options>(?:- .*\n)+)", re.M)
EVERYDAY = re.compile(r"^\| (?:(?P<task>[A-Z][\w ]*) )?\| `(?P<usage>[a-z].*)` \| (?P<text>.+) \|$", re.M)
SUBJECT = re.compile(r"^\| (?P<subject>[A-Z]\w*) \| (?P<nouns>[a-z -]+) \|$", re.M)
TIERS = re.compile(r"^\| `(?P<noun>[a-z]+)` \|(?P<advanced>[a-z -]+)\|(?P<tools>[a-z -]+)\|$", re.M)
# A block of code, or a line that looks like a part of a verb.
STRAY = re.compile(r"^```(?s:.*?)^```|^(?P<line> *(?:#+ *`|>|[-*+] *(?:`?-|the options )))", re.M)
BY_STRING = re.compile(r"\b(?:opt_(?:flag|text|next|values)\(|FOREACH_VALUE \(\w+, |"
                       r'arg_(?:needed|exclude|number|quantity|duration\w*)\()[^,()]+,\s*"([a-z-]+)"')


@dataclasses.dataclass
class Option:
    spelling: str
    name: str
    letter: str | None
    arg: str | None
    text: str
    like: str | None = None  # the verb that describes it


@dataclasses.dataclass
class Verb:
    usage: str
    title: str  # "kv put", or "status"
    words: str
    words_min: int
    words_max: int | None  # None: any number
    summary: str
    notes: str
    options: list[Option]
    place: str  # "FILE:LINE"
    tier: int = 0  # 0: everyday; 1: advanced; 2: for scripts and tools


@dataclasses.dataclass
class Page:
    name: str
    summary: str
    parts: list[str | Verb]  # the verbs, and the Markdown between them
    see_also: list[str]


class Source:
    """The text of a file, without a byte order mark, carriage returns and trailing blanks."""

    def __init__(self, path: pathlib.Path) -> None:
        self.name = path.relative_to(ROOT)
        lines = path.read_text("utf-8-sig").splitlines()
        self.text = "".join(line.rstrip() + "\n" for line in lines)

    def place(self, at: int) -> str:
        line = self.text.count("\n", 0, at) + 1
        return f"{self.name}:{line}"

    def fail(self, at: int, cause: str) -> NoReturn:
        raise SystemExit(f"{self.place(at)}: {cause}")

    def prose(self, start: int, end: int) -> str:
        for match in STRAY.finditer(self.text, start, end):
            if match["line"]:
                self.fail(match.start(), 'this line belongs to no verb. A verb is "### `USAGE`", '
                          'then "> summary", then its options, without empty lines between them')
        return self.text[start:end]


class Reader:
    """Knows the options that a list can refer to."""

    def __init__(self, readme: Source) -> None:
        self.named: dict[str, Option] = {}
        self.lists: dict[str, list[Option]] = {}
        end = 0
        for match in SET.finditer(readme.text):
            readme.prose(end, match.start())
            self.lists[f"the {match['title'].lower()}"] = self.options(readme, match)
            end = match.end()
        readme.prose(end, len(readme.text))

    def item(self, source: Source, at: int, item: str) -> list[Option]:
        if item.startswith("- the "):
            if item[2:] not in self.lists:
                source.fail(at, f"{item[2:]} are not declared before this line")
            return self.lists[item[2:]]
        match = OPTION.fullmatch(item)
        if not match:
            source.fail(at, 'an option is written as "- `-x, --name ARGUMENT`: text"')
        name = match["name"]
        if match["text"]:
            self.named[name] = Option(**match.groupdict())
        elif name not in self.named:
            source.fail(at, f"--{name} has no text, and is no shared or previous option")
        elif match["spelling"] != f"--{name}":
            source.fail(at, f"an option without a description is only its name: `--{name}`")
        return [self.named[name]]

    def options(self, source: Source, match: re.Match[str]) -> list[Option]:
        found: list[Option] = []
        at = match.start("options")
        for item in match["options"].splitlines():
            for option in self.item(source, at, item):
                if any(option.name == other.name for other in found):
                    source.fail(at, f"the list has --{option.name} twice")
                if option.letter and any(option.letter == other.letter for other in found):
                    source.fail(at, f"the list has -{option.letter} twice")
                found.append(option)
            at += len(item) + 1
        if source.text[at:at + 1] not in ("", "\n", "#"):
            source.fail(at, 'expected an option or an empty line. An option is one line after "- "')
        return found

    def verb(self, source: Source, match: re.Match[str]) -> Verb:
        """The title of "debug trace put PATH" is "debug trace"; that of "lock NAME" is "lock"."""
        title, words = re.findall(r"^([a-z]+(?: [a-z-]+(?!\S))?) ?(.*)", match["usage"])[0]
        summary, _, notes = re.sub(r"(?m)^> ", "", match["help"]).partition("\n")
        required = re.sub(r"\[.*| \.\.\.", "", words).split()
        most = None if "..." in words else len(words.split())
        if f"the options of `{title}`" in self.lists:
            source.fail(match.start(), f'"{title}" is declared twice')
        options = self.options(source, match)
        self.lists[f"the options of `{title}`"] = [
            dataclasses.replace(option, like=title) for option in options]
        return Verb(match["usage"], title, words, len(required),
                    int(match["max"]) if match["max"] else most, summary, notes, options,
                    source.place(match.start()))

    def page(self, source: Source) -> Page:
        heading = re.match(r"# (blixard-[a-z-]+): (.+)\n\n", source.text)
        if not heading:
            source.fail(0, 'a page begins with "# blixard-NOUN: summary" and an empty line')
        text, _, see_also = source.text.partition("\nSee also ")
        if "\n\n" in see_also.strip():
            source.fail(len(text) + 1, '"See also" must be the last paragraph')
        self.named = {option.name: option for option in self.lists["the shared options"]}
        parts: list[str | Verb] = []
        end = heading.end()
        for match in VERB.finditer(text):
            parts += [source.prose(end, match.start()), self.verb(source, match)]
            end = match.end()
        return Page(heading[1], heading[2], [*parts, source.prose(end, len(text))],
                    re.findall(r"`\S+`\(\w+\)", see_also))


def set_tiers(readme: Source, pages: list[Page]) -> None:
    unlisted = {part.title: part for page in pages for part in page.parts if isinstance(part, Verb)}
    for row in TIERS.finditer(readme.text):
        for tier, names in enumerate((row["advanced"], row["tools"]), 1):
            for title in (f"{row['noun']} {name}" for name in names.split()):
                if title not in unlisted:
                    readme.fail(row.start(), f'"{title}" is no verb, or is in the table already')
                unlisted.pop(title).tier = tier


def read() -> list[Page]:
    readme = Source(FOLDER / "README.md")
    reader = Reader(readme)
    names = re.findall(r"'([a-z-]+\.md)'", (FOLDER / "meson.build").read_text("utf-8"))
    for path in sorted(FOLDER.glob("[a-z]*.md")):
        if path.name not in names:
            Source(path).fail(0, "meson.build does not list this page")
    pages = [reader.page(Source(FOLDER / name)) for name in names]
    set_tiers(readme, pages)
    return pages


def check_functions(verbs: dict[str, Verb], sources: list[Source]) -> None:
    """The linker would report a verb without code, but not code without a verb."""
    defined = set()
    for source in sources:
        for match in re.finditer(r"(?m)^VERB(?:_BY|_CALLS)?\(\s*(\w+)", source.text):
            if match[1] not in verbs:
                source.fail(match.start(), f"no page in docs/commands has the verb {match[1]}")
            defined.add(match[1])
        if read := BY_STRING.search(source.text):
            source.fail(read.start(), f'write {identifier(read[1])} in place of "{read[1]}"')
    for name, verb in verbs.items():
        if name not in defined:
            raise SystemExit(f'{verb.place}: "{verb.title}" has no VERB({name}, ...) in cli/')


def identifier(option: str) -> str:
    return "OPT_" + option.upper().replace("-", "_")


def common_options() -> list[str]:
    """The frame reads these for every verb."""
    return re.findall(r'(?m)^\t\{"([a-z-]+)",', Source(ROOT / "cli/frame/verb.c").text)


def definition_fields(verb: Verb) -> list[str]:
    """The options that definition_option() names, one for each field of the verb's kind."""
    kinds = json.loads((ROOT / "docs/schema/apply-file.json").read_text("utf-8"))["definitions"]
    noun = verb.title.partition(" ")[0]
    fields = dict(kinds[noun if noun in ("vm", "job") else "service"]["properties"])
    if noun == "deploy":
        fields.update(fields["update"]["properties"])
    for only_in_files in ("wanted", "update", *(() if noun == "deploy" else ("copies",))):
        fields.pop(only_in_files, None)
    return [schema.get("x-option", field) for field, schema in fields.items()]


def configuration_keys(verb: Verb) -> list[str]:
    return re.findall(r'\{"([a-z-]+)", SETTING_', Source(ROOT / "lib/ops/daemon/config.c").text)


def forwarded_options(verb: Verb) -> list[str]:
    """Another verb reads them, or command_forward() refuses them."""
    return [option.name for option in verb.options]


# The functions that compute the names of options, and the names that they can give.
COMPUTED = {"definition_option": definition_fields, "config_of_options": configuration_keys,
            "command_forward": forwarded_options}


def option_faults(name: str, verb: Verb, code: cli_source.Code, common: set[str]) -> Iterator[str]:
    reached = code.reached_from(f"verb_{name}")
    reads = [read for one in reached for read in one.reads]
    read_names = common | {read.name for read in reads}
    for one in reached:
        if one.name in COMPUTED:
            read_names.update(map(identifier, COMPUTED[one.name](verb)))
    declared = common | {identifier(option.name) for option in verb.options}
    for read in reads:
        if read.name not in declared and not read.is_optional:
            yield (f'{read.place}: "{verb.title}" reads {read.name}, which {verb.place} does not '
                   f"declare. Declare it there; or write IF_DECLARED({read.name}), if only other "
                   "verbs that share this code have it")
    for option in verb.options:
        if identifier(option.name) not in read_names:
            yield (f'{verb.place}: "{verb.title}" declares --{option.name}, but its code never '
                   f"reads {identifier(option.name)}. Read it, or remove it from the page. "
                   'For a new field of a definition, run "ninja schema"')


def unused_reads(verbs: dict[str, Verb], code: cli_source.Code) -> Iterator[str]:
    """IF_DECLARED() must not hide an option that none of the verbs with that code has."""
    used = {read for name, verb in verbs.items() for one in code.reached_from(f"verb_{name}")
            for read in one.reads if any(identifier(own.name) == read.name for own in verb.options)}
    for read in code.reads:
        # The shell reads the lines of other verbs.
        if read.is_optional and read not in used and not read.place.startswith("cli/shell/"):
            yield f"{read.place}: no verb that runs this code declares {read.name}"


def check(verbs: dict[str, Verb]) -> None:
    """Fails unless the code and the pages have the same verbs, with the same options."""
    sources = [Source(path) for path in sorted(ROOT.glob("cli/**/[a-z]*.[ch]"))]
    check_functions(verbs, sources)
    code = cli_source.Code({str(source.name): source.text for source in sources})
    common = set(map(identifier, common_options()))
    faults = [fault for name, verb in verbs.items() for fault in option_faults(name, verb, code, common)]
    known = set(map(identifier, option_names(verbs)))
    faults += [f"{read.place}: no page in docs/commands declares {read.name}"
               for read in code.reads if read.name not in known]
    faults = faults or list(unused_reads(verbs, code))
    if faults:
        raise SystemExit("\n".join(faults))


def option_names(verbs: dict[str, Verb]) -> list[str]:
    return sorted({*common_options(), *(one.name for verb in verbs.values() for one in verb.options)})


def symbol(option: str) -> str:
    return "opt_name_" + option.replace("-", "_")


def print_names(verbs: dict[str, Verb]) -> None:
    print("/* Made by docs/tools/commands.py. Do not edit. */\n#pragma once")
    for name in option_names(verbs):
        print(f"extern const struct opt_name {symbol(name)};")
        print(f"#define {identifier(name)} (&{symbol(name)})")


def first_screen(verbs: dict[str, Verb]) -> str:
    """Lays out the two tables of the README: the everyday verbs by task, and the nouns by subject."""
    readme = Source(FOLDER / "README.md")
    titles = {verb.title for verb in verbs.values()}
    unlisted = dict.fromkeys(verb.title.split()[0] for verb in verbs.values())
    lines = []
    for row in EVERYDAY.finditer(readme.text):
        noun, names = re.findall(r"^([a-z]+) ?([a-z,-]*)", row["usage"])[0]
        for title in (f"{noun} {name}".strip() for name in names.split(",")):
            if title not in titles:
                readme.fail(row.start(), f'no page has the verb "{title}"')
            unlisted.pop(title, None)
        lines.append(f"{row['task'] or '':<11}{row['usage'].replace(',', '|'):<23}{row['text']}")
    lines.append('\nNouns; "blixard NOUN --help" lists the verbs of each:')
    for row in SUBJECT.finditer(readme.text):
        for noun in row["nouns"].split():
            if noun not in unlisted:
                readme.fail(row.start(), f'"{noun}" is no noun, or is on the screen already')
            del unlisted[noun]
        lines.append(f"{row['subject']:<11}{row['nouns']}")
    return " ".join(["\n".join(lines), *unlisted]) + "\n"


def in_c(*values: str | int | None) -> str:
    return ", ".join("NULL" if value is None else json.dumps(value) for value in values)


def print_table(verbs: dict[str, Verb]) -> None:
    print('/* Made by docs/tools/commands.py. Do not edit. */\n#include "verb.h"')
    for name in option_names(verbs):
        print(f"const struct opt_name {symbol(name)} = {{.text = {in_c(name)}}};")
    for name, verb in verbs.items():
        noun, _, word = verb.title.partition(" ")
        print(f"\nextern const struct verb_code verb_{name};")
        print(f"static const struct opt opts_{name}[] = {{")
        for option in verb.options:
            letter = ord(option.letter) if option.letter else 0
            print(f"\t{{{in_c(option.name, letter, option.arg, option.text)}}},")
        print(f"\t{{0}}}};\nstatic const struct verb {name} = {{",
              f"{in_c(noun, word or None, verb.words, verb.words_min)},",
              f"{'VERB_WORDS_ANY' if verb.words_max is None else verb.words_max},",
              f"{in_c(verb.summary, verb.notes)}, opts_{name}, &verb_{name}}};")
    print("\nconst struct verb *const verbs[] = {", *(f"&{name}," for name in verbs), "NULL};")
    print(f"const unsigned char verb_tiers[] = {{{in_c(*(verb.tier for verb in verbs.values()))}}};")
    print(f"const char verbs_by_task[] = {in_c(first_screen(verbs))};")


def main() -> None:
    verbs = {re.sub("[ -]", "_", part.title): part
             for page in read() for part in page.parts if isinstance(part, Verb)}
    check(verbs)
    (print_names if "--names" in sys.argv else print_table)(verbs)


if __name__ == "__main__":
    main()
