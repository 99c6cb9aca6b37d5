# SPDX-License-Identifier: Apache-2.0
"""advice.py ROOT: the commands that messages quote can be pasted.

Each names a verb and options that docs/commands declares. Those in the doctor's remedies also have
all arguments, and no other placeholders than the subject's and the operator's choices.
tests/unit/ops/test_findings.c checks that findings fill in their subjects.
"""
import pathlib
import re
import sys

sys.dont_write_bytecode = True
root = pathlib.Path(sys.argv[1])
sys.path.insert(0, str(root / "docs/tools"))
import commands

VERBS = {part.title: part for page in commands.read() for part in page.parts if isinstance(part, commands.Verb)}
NOUNS = {title.split()[0] for title in VERBS}
COMMON = {"--help": False, "--timeout": True, "--socket": True, "--credentials": True, "--dev": False, "-o": True}
SUBJECTS = {"NAME", "NODE", "UNIT", "ID", "PATH", "GROUP"}
CHOICES = {"CHECK", "COLOCATION", "DIRECTORY", "FILE", "IP", "LIMIT", "MEMBER", "NODES", "OTHER", "SOURCE", "TIME",
           "USER"}
# The code of these verbs requires the option.
NEEDED = {"svc migrate": "--to", "vm migrate": "--to", "vm copy-disks": "--to", "svc can-run": "--node"}
LITERAL = r'"(?:\\.|[^"\\\n])*"'
STRING = re.compile(rf"/\*.*?\*/|'(?:\\.|[^'\\])'|(?P<literals>(?:{LITERAL}(?:\s|\\\n)*)+)", re.S)


def quoted_commands(code):
    """Yields the words after "blixard" of each quoted command in the strings of C code."""
    for match in STRING.finditer(code):
        text = "".join(part[1:-1] for part in re.findall(LITERAL, match["literals"] or ""))
        yield from (line.split() for line in re.findall(r'\\"blixard ([a-z].*?)\\"', text))


def faults(words, is_whole):
    """Yields what is wrong with a command. Unless is_whole, it may only mention a noun or a verb."""
    title = " ".join(words[:2]) if " ".join(words[:2]) in VERBS else words[0]
    if title == "help":
        return
    if title not in VERBS:
        if is_whole or title not in NOUNS or (words[1:] and not words[1].startswith("%")):
            yield "there is no such verb"
        return
    verb = VERBS[title]
    takes_value = COMMON | {f"--{option.name}": bool(option.arg) for option in verb.options}
    takes_value |= {f"-{option.letter}": bool(option.arg) for option in verb.options if option.letter}
    rest = iter(word for word in words[len(title.split()):] if not word.startswith("<"))
    arguments = 0
    for word in rest:
        if not re.fullmatch(r"--?[a-z][a-z-]*", word):
            arguments += 1
        elif word not in takes_value:
            yield f"there is no option {word}"
        elif takes_value[word] and next(rest, None) is None and is_whole:
            yield f"{word} lacks its value"
    if is_whole and "--help" not in words:
        if arguments < verb.words_min or (verb.words_max is not None and arguments > verb.words_max):
            yield f"the usage is {verb.usage}"
        if NEEDED.get(title, title.split()[0]) not in words:
            yield f"it needs {NEEDED[title]}"
        for word in set(re.findall(r"\b[A-Z]+\b", " ".join(words))) - SUBJECTS - CHOICES:
            yield f"{word} is neither the subject nor a choice"


def check_itself():
    for line, fault in (("svc strat NAME", "no such verb"), ("svc start NAME --now", "no option"),
                        ("config set", "usage"), ("svc set NAME --check", "lacks its value"),
                        ("vm migrate NAME", "needs --to"), ("recover --group N", "neither")):
        assert any(fault in found for found in faults(line.split(), True)), line


def main():
    check_itself()
    exam = root / "lib/ops/doctor/exam.c"
    table = re.search(r"checks\[\] = \{.*?\n\};", exam.read_text(), re.S)[0]
    remedies = dict(re.findall(r"(?ms)^\t\[(\w+)\] = (.*?)(?=^\t\[|^\};)", table))
    kinds = re.findall(r"\w+", re.search(r"enum check \{(.*?)\}", exam.with_suffix(".h").read_text(), re.S)[1])
    found = [f"{kind} has no remedy" for kind in kinds if kind not in remedies]
    places = [(kind, code, True) for kind, code in remedies.items()]
    places += [(path.relative_to(root), path.read_text(), False)
               for folder in ("cli", "daemons", "lib") for path in sorted((root / folder).rglob("*.[ch]"))]
    count = 0
    for place, code, is_whole in places:
        for words in quoted_commands(code) if "blixard" in code else ():
            count += 1
            found += [f"{place}: blixard {' '.join(words)}: {fault}" for fault in faults(words, is_whole)]
    assert count > 100, f"only {count} commands were found"
    sys.exit("\n".join(found) or None)


main()
