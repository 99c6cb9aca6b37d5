#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""mistakes.py SOURCE_ROOT: docs/tools/commands.py names each mistake in docs/commands,
and each option about which a page and the code disagree.

Each case edits a small tree. The tool must fail with the place and the cause, or else print the
table of the unedited tree, so that no verb or option is lost.
"""
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
import common

PAGE, README, CODE = "docs/commands/kv.md", "docs/commands/README.md", "cli/kv/kv.c"
TREE = {
    README: """\
# Verbs

```
- `--example`: not an option
```

## Shared options

- `--wait`: wait for it
- `--ttl TIME`: time to live
""",
    "docs/commands/meson.build": "command_pages = files('kv.md')\n",
    PAGE: """\
# blixard-kv: values

### `kv put PATH`
> set a value
> A note.
- `-f, --force`: overwrite it
- `--ttl`

A paragraph.

- A list.

```
> A prompt.
```

### `kv rm PATH`
> remove a value
- the options of `kv put`
- `--wait`

See also `blixard-watch`(1).
""",
    CODE: """\
static const struct opt_name *const both[] = {OPT_FORCE, IF_DECLARED(OPT_WAIT)};

static int kv_remove(struct ctx *ctx)
{
	return opt_flag(&ctx->args, OPT_WAIT) ? read_all(ctx, both) : TTL(ctx);
}

VERB(kv_put, 0)
{
	int kv_remove = ctx->kv_remove; /* not kv_remove(), so no OPT_WAIT */

	return TTL(ctx) + read_all(ctx, both) + puts("OPT_OTHER") + opt_flag(&ctx->args, OPT_HELP);
}

VERB_BY(kv_rm, kv_remove, 0);
""",
    "cli/frame/ttl.h": "#define TTL(ctx) \\\n\targ_duration(ctx, OPT_TTL, 1, 0)\n",
    "cli/frame/verb.c": 'const struct opt verb_opts_common[] = {\n\t{"help", 0},\n};\n',
    "docs/schema/apply-file.json": '{"definitions": {"service": {"properties": {"cpu_max": {}, "wanted": {}}}}}',
    "cli/svc/definition.c": "int definition_option(void)\n{\n}\n",
}
LS = "\n### `kv ls`\n> list\n"
# The file, a string, its replacement, and the error. The string "" is the end of the file.
MISTAKES = [
    (PAGE, "\nSee also", LS + "\nSee also", 'kv.md:22: "kv ls" has no VERB(kv_ls, ...) in cli/'),
    (CODE, "", "VERB_BY(kv_ls, list, 0);\n", "kv.c:16: no page in docs/commands has the verb kv_ls"),
    (PAGE, "kv rm PATH", "kv put PATH", 'kv.md:17: "kv put" is declared twice'),
    (PAGE, "", LS, 'kv.md:22: "See also" must be the last paragraph'),
    ("docs/commands/new.md", "", "# blixard-new: x\n", "new.md:1: meson.build does not list"),
    (PAGE, "blixard-kv: values", "kv", "kv.md:1: a page begins with"),
    (PAGE, "### `kv rm PATH`", "### kv rm PATH", "kv.md:18: this line belongs to no verb"),
    (PAGE, "### `kv rm", "## `kv rm", "kv.md:17: this line belongs to no verb"),
    (PAGE, "`kv rm", "`Kv rm", "kv.md:17: this line belongs to no verb"),
    (PAGE, "> remove a value\n", "", "kv.md:17: this line belongs to no verb"),
    (PAGE, "> A note.\n", "> A note.\n\n", "kv.md:7: this line belongs to no verb"),
    (PAGE, "- `--wait`", "\n- `--wait`", "kv.md:21: this line belongs to no verb"),
    (PAGE, "- the options", "\n- the options", "kv.md:20: this line belongs to no verb"),
    (PAGE, "> A note.", ">\n> A note.", "kv.md:5: expected an option or an empty line"),
    (PAGE, "overwrite it", "overwrite\n  it", "kv.md:7: expected an option or an empty line"),
    (PAGE, "- `--ttl`", "* `--ttl`", "kv.md:7: expected an option or an empty line"),
    (PAGE, "- `--ttl`", "-`--ttl`", "kv.md:7: expected an option or an empty line"),
    (README, "wait for it", "wait\n  for it", "README.md:10: expected an option or an empty line"),
    (README, "", "\n| Store | `kv put,gte PATH` | use values |\n", 'README.md:12: no page has the verb "kv gte"'),
    (README, "", "\n| Data | kv vk |\n", 'README.md:12: "vk" is no noun'),
    (README, "", "\n| `kv` | rm | gte |\n", 'README.md:12: "kv gte" is no verb'),
    (README, "", "\n| `kv` | rm | rm |\n", 'README.md:12: "kv rm" is no verb, or is in the table already'),
    (PAGE, "`--ttl`", "`--tll`", "kv.md:7: --tll has no text, and is no shared or previous option"),
    (PAGE, "`--ttl`", "`--ttl N`", "kv.md:7: an option without a description is only its name: `--ttl`"),
    (PAGE, "`--ttl`", "`--ttl` time", "kv.md:7: an option is written as"),
    (PAGE, "`--ttl`", "--ttl: time", "kv.md:7: an option is written as"),
    (PAGE, "`--ttl`", "`--ttl=TIME`: time", "kv.md:7: an option is written as"),
    (PAGE, "of `kv put`", "of `kv get`", "kv.md:19: the options of `kv get` are not declared"),
    (PAGE, "`--wait`", "`--ttl N`: again", "kv.md:20: the list has --ttl twice"),
    (PAGE, "`--wait`", "`-f, --fast`: hurry", "kv.md:20: the list has -f twice"),
    (PAGE, "--force", "--fair", 'kv.c:1: "kv put" reads OPT_FORCE, which docs/commands/kv.md:3 does not'),
    (PAGE, "--force", "--fair", 'kv.md:3: "kv put" declares --fair, but its code never reads OPT_FAIR'),
    (PAGE, "- `--wait`", "- `--wait`\n- `--new`: unread", 'kv.md:17: "kv rm" declares --new, but'),
    (PAGE, "- the options of `kv put`", "- `--force`", 'ttl.h:2: "kv rm" reads OPT_TTL, which'),
    (CODE, "return TTL(ctx) + ", "return ", 'kv.md:3: "kv put" declares --ttl, but its code never'),
    (CODE, "IF_DECLARED(OPT_WAIT)", "OPT_WAIT", 'kv.c:1: "kv put" reads OPT_WAIT, which'),
    (CODE, "OPT_HELP", "IF_DECLARED(OPT_WAIT)", "kv.c:12: no verb that runs this code declares OPT_WAIT"),
    (CODE, "OPT_HELP", "IF_DECLARED(OPT_NEW)", "kv.c:12: no page in docs/commands declares OPT_NEW"),
    (CODE, "OPT_HELP", '"dry-run"', 'kv.c:12: write OPT_DRY_RUN in place of "dry-run"'),
]
HARMLESS = {
    "CRLF": lambda text: text.replace("\n", "\r\n"),
    "a byte order mark": lambda text: "\ufeff" + text,
    "trailing blanks": lambda text: text.replace("\n", " \t\n"),
    "no final newline": lambda text: text.partition("\nSee also")[0].rstrip(),
    "no empty line before a heading": lambda text: text.replace("\nA paragraph.", "## Notes"),
}


def run(changed):
    with tempfile.TemporaryDirectory() as work:
        for name, text in {**TREE, **changed}.items():
            pathlib.Path(work, name).parent.mkdir(parents=True, exist_ok=True)
            pathlib.Path(work, name).write_bytes(text.encode())
        pathlib.Path(work, "docs/tools").mkdir()
        shutil.copy(f"{sys.argv[1]}/docs/tools/cli_source.py", f"{work}/docs/tools")
        tool = shutil.copy(f"{sys.argv[1]}/docs/tools/commands.py", f"{work}/docs/tools")
        return subprocess.run([sys.executable, tool], capture_output=True, text=True, check=False)


def faults():
    table = run({}).stdout
    if [table.count(f'{{"{name}",') for name in ("force", "ttl", "wait")] != [2, 2, 1]:
        yield f"the unedited tree gives {table!r}"
    for name, old, new, error in MISTAKES:
        text = TREE.get(name, "")
        done = run({name: text.replace(old, new) if old else text + new})
        if done.returncode == 0 or error not in done.stderr:
            yield f"{old!r} as {new!r}: expected {error!r}, got {done.stderr[-200:]!r}"
    by_fields = {CODE: TREE[CODE].replace("? read_all(", "? definition_option(")}
    for option, is_field in (("cpu-max", True), ("cpu-min", False), ("wanted", False)):
        page = TREE[PAGE].replace("- `--wait`", f"- `--wait`\n- `--{option} N`: a limit")
        if (run({**by_fields, PAGE: page}).returncode == 0) != is_field:
            yield f"--{option}: only the option of a field needs no code"
    for what, edit in HARMLESS.items():
        if run({name: edit(TREE[name]) for name in (PAGE, README)}).stdout != table:
            yield f"{what}: the table differs"


common.finish(faults())
