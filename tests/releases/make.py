# SPDX-License-Identifier: Apache-2.0
"""make.py COMMAND DIRECTORY [FIXTURE ...]: for scripts/release-fixtures.

A fixture is NAME.tar.xz, with a data directory for each member and saved.db, and NAME.json, with
what the release reported just before its members were killed.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

import content
from members import Member, enter_own_network, run, until

SMALL_LOG = ("--segment-bytes", 2 << 20)
SNAPSHOTS = ("--snapshot-entries", 12)


class Maker:
    def __init__(self, command, home):
        self.command, self.home = command, Path(home)
        self.members = []
        self.is_first = "shard add" not in run(command, "shard", "--help", codes=(0, 2))

    def found(self, options):
        """Founds and starts a cluster. options: those of each member, by name."""
        port = 7001 + len(self.members)
        founders = [f"{name}=127.0.0.1:{port + i}" for i, name in enumerate(options)]
        members = [Member(self.command, self.home, name) for name in options]
        self.members += members
        if not self.is_first:
            run(self.command, "cluster", "init", "--bundle", self.home, *founders)
        for member in members:
            how = ["--name", member.name, *founders] if self.is_first else ["--from", f"{member.dir}.bundle"]
            run(self.command, "cluster", "init", "--data-dir", member.dir, *how)
            # With this limit, the size of the log makes no snapshot due.
            member.start(*options[member.name], *(() if self.is_first else ("--log-bytes", 4 << 30)))
        for member in members:
            member.wait_ready()
        if not self.is_first:
            until("the cluster has a version", lambda: members[0]("kv", "get", "/:config/version"))
        return members

    def fill(self, member, meanwhile=lambda: None):
        """Snapshots of few entries fall between these writes, so the log has the last ones."""
        questions = content.common(member)
        meanwhile()
        return questions + (content.beyond_later_bounds if self.is_first else content.machines_and_rules)(member)

    def one_log(self):
        (a,) = self.found({"a": SMALL_LOG})
        return a, self.fill(a)

    def one_snapshot(self):
        (a,) = self.found({"a": SNAPSHOTS})
        return a, self.fill(a)

    def three_log(self):
        a, _, _ = self.found(dict.fromkeys("abc", SMALL_LOG))
        return a, self.fill(a)

    def three_snapshot(self):
        """a has a snapshot, b has only its log, and c has missed the second half."""
        a, _, c = self.found({"a": SMALL_LOG + SNAPSHOTS, "b": SMALL_LOG, "c": SMALL_LOG + SNAPSHOTS})
        return a, self.fill(a, c.stop)

    def shards(self):
        a, _, _ = self.found({"a": SMALL_LOG + SNAPSHOTS, "b": SMALL_LOG, "c": SMALL_LOG + SNAPSHOTS})
        return a, self.fill(a) + content.shards(a)

    def site(self):
        (a,) = self.found({"a": SMALL_LOG + SNAPSHOTS})
        version = int(a("kv", "get", "/:config/version"))
        questions = self.fill(a)
        for since, write in ((4, content.site), (5, content.site_5), (6, content.site_6)):
            questions += write(a) if version >= since else []
        return a, questions

    def follower(self):
        (a,) = self.found({"a": SMALL_LOG})
        (f,) = self.found({"f": SMALL_LOG + SNAPSHOTS})
        questions = self.fill(
            a, lambda: f("region", "follow", "-", "--wait", stdin=a("region", "token").encode()))
        a("kv", "put", "/last", "1")
        until("the follower has the last write", lambda: f("kv", "get", "/last"))
        return a, questions

    def finish(self, asked, questions):
        """Returns the report, once nothing changes by itself."""
        def settled():
            report = asked.report(questions)
            (self.home / "saved.db").unlink(missing_ok=True)
            asked("snapshot", "save", self.home / "saved.db")
            return report if asked.items() == (report["revision"], report["items"]) else None

        report = until("the content is settled", settled)
        report["saved"] = json.loads(run(self.command, "snapshot", "inspect", self.home / "saved.db", "-o", "json"))
        report["members"] = [member.name for member in self.members if member.name != "f"]
        if self.members[-1].name == "f":
            report["follower"] = self.members[-1].report([])
        return report


def dump(report):
    """One line for each item and each answer."""
    parts = []
    for key, value in report.items():
        text = json.dumps(value)
        if key in ("items", "answers"):
            text = "{\n" + ",\n".join(f"  {json.dumps(k)}: {json.dumps(v)}" for k, v in value.items()) + "\n }"
        parts.append(f' "{key}": {text}')
    return "{\n" + ",\n".join(parts) + "\n}\n"


def make(command, out, name):
    with tempfile.TemporaryDirectory(prefix="blixard-release.", dir="/var/tmp") as home:
        maker = Maker(command, home)
        try:
            report = maker.finish(*getattr(maker, name.replace("-", "_"))())
        finally:
            for member in maker.members:
                member.kill()
        has_snapshot = any(Path(home).glob("*/snapshots/*.db"))
        assert has_snapshot != name.endswith("-log"), f"{name}: a snapshot: {has_snapshot}"
        files = [member.name for member in maker.members] + ["saved.db"]
        files += [path.name for pattern in ("*.cred", "*.key") for path in Path(home).glob(pattern)]
        subprocess.run(["tar", "-C", home, "--owner=0", "--group=0", "--sort=name",
                        "-I", "xz --lzma2=dict=32MiB,mf=hc4", "-cf", out / f"{name}.tar.xz", *files], check=True)
    (out / f"{name}.json").write_text(dump(report))
    print(f"{name}: {len(report['items'])} items, {(out / f'{name}.tar.xz').stat().st_size} bytes", flush=True)


def main():
    enter_own_network()
    command, out = sys.argv[1], Path(sys.argv[2])
    names = ["one-log", "one-snapshot", "three-log", "three-snapshot"]
    if not Maker(command, out).is_first:
        names += ["shards", "follower"]
    if "deploy define" in run(command, "deploy", "--help", codes=(0, 2)):
        names += ["site"]
    out.mkdir(exist_ok=True)
    for name in sys.argv[3:] or names:
        make(command, out, name)


if __name__ == "__main__":
    main()
