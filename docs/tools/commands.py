# SPDX-License-Identifier: Apache-2.0
"""Reads the verbs of the command from docs/commands. The README there has the format.

As a program, it prints their table (cli/frame/verb.h) as C.
"""
from __future__ import annotations

import dataclasses
import json
import pathlib
import re

FOLDER = pathlib.Path(__file__).resolve().parents[1] / "commands"
VERB = re.compile(r"^### `(?P<usage>.+)`(?: \(at most (?P<max>\d+) arguments\))?\n"
                  r"(?P<help>(?:> .*\n)+)(?P<options>(?:- .*\n)*)", re.M)
OPTION = re.compile(r"- `(?P<spelling>(?:-(?P<letter>\w), )?--(?P<name>[a-z-]+)(?: (?P<arg>.+?))?)`"
                    r"(?:: (?P<text>.+))?")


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


@dataclasses.dataclass
class Page:
    name: str
    summary: str
    parts: list[str | Verb]  # the verbs, and the Markdown between them
    see_also: list[str]


class Reader:
    """Knows the options that a list can refer to."""

    def __init__(self, readme: pathlib.Path) -> None:
        self.named: dict[str, Option] = {}
        self.lists: dict[str, list[Option]] = {}
        for title, items in re.findall(r"(?m)^## (.+)\n\n((?:- .*\n)+)", readme.read_text("utf-8")):
            self.lists[f"the {title.lower()}"] = self.options(items)

    def options(self, items: str) -> list[Option]:
        found = []
        for item in items.splitlines():
            match = OPTION.fullmatch(item)
            if match and match["text"]:
                self.named[match["name"]] = Option(**match.groupdict())
            try:
                found += [self.named[match["name"]]] if match else self.lists[item[2:]]
            except KeyError:
                raise SystemExit(f'docs/commands: "{item}" names no known option') from None
        return found

    def verb(self, match: re.Match[str]) -> Verb:
        """The title of "debug trace put PATH" is "debug trace"; that of "lock NAME" is "lock"."""
        title, words = re.findall(r"^([a-z]+(?: [a-z-]+(?!\S))?) ?(.*)", match["usage"])[0]
        summary, _, notes = re.sub(r"(?m)^> ", "", match["help"]).partition("\n")
        required = re.sub(r"\[.*| \.\.\.", "", words).split()
        most = None if re.search(r"[ \[]\.\.\.", words) else len(words.split())
        options = self.options(match["options"])
        self.lists[f"the options of `{title}`"] = [
            dataclasses.replace(option, like=title) for option in options]
        return Verb(match["usage"], title, words, len(required),
                    int(match["max"]) if match["max"] else most, summary, notes, options)

    def page(self, path: pathlib.Path) -> Page:
        heading, _, text = path.read_text("utf-8").partition("\n\n")
        name, _, summary = heading.removeprefix("# ").partition(": ")
        text, _, see_also = text.partition("\nSee also ")
        self.named = {option.name: option for option in self.lists["the shared options"]}
        parts: list[str | Verb] = []
        end = 0
        for match in VERB.finditer(text):
            parts += [text[end:match.start()], self.verb(match)]
            end = match.end()
        return Page(name, summary, [*parts, text[end:]], re.findall(r"`\S+`\(\w+\)", see_also))


def read() -> list[Page]:
    reader = Reader(FOLDER / "README.md")
    names = re.findall(r"'([a-z-]+\.md)'", (FOLDER / "meson.build").read_text("utf-8"))
    return [reader.page(FOLDER / name) for name in names]


def in_c(*values: str | int | None) -> str:
    return ", ".join("NULL" if value is None else json.dumps(value) for value in values)


def print_table(pages: list[Page]) -> None:
    verbs = {re.sub("[ -]", "_", part.title): part
             for page in pages for part in page.parts if isinstance(part, Verb)}
    print('/* Made by docs/tools/commands.py. Do not edit. */\n#include "verb.h"')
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


if __name__ == "__main__":
    print_table(read())
