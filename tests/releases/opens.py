#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""opens.py RELEASE FIXTURE: this build verifies, recovers and starts the data of a release, and has
what that release reported. A format that is raised without a reader for the former one fails here.
"""

import json
import os
import subprocess
import sys
import tempfile
from base64 import b64decode
from pathlib import Path

import content
from members import Member, enter_own_network, run, until

BLIXARD = os.environ["BLIXARD"]
VERSION = "/:config/version"  # members write it after an upgrade
RECOVERY = ("/:config/recovered", "/:recovery", "/:fork/")  # what a recovery adds
TIMELINE = "/:timeline/"  # what the leaders of a paired cluster add after an upgrade
ANCESTRY = "/:ancestry/"  # the secret that comes with cluster version 7
WAITS = "/:waits/"  # the checkpoints that a leader adds while a wait runs
# What the leader reports about a service, and a recovery resets.
REPORTED = ("state", "detail", "reason", "cause", "timestamp", "leader_reason", "leader_detail")
WAIVER = ("waiver", "verdict")  # a recovery cannot know where a service that stays is running
COPIES = ("data_accepted", "data_nodes")  # nor which copies of its data are current
SCHEDULE = ("handled_until", "is_scheduled")  # nor which due times of a job have run
REWRITTEN = ("/:services/", "/:nodes/", "/:jobs/")  # by a recovery


def assert_within(old, new, where):
    """Later releases may add keys to an answer."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key in old:
            assert key in new, f"{where}: {key} is missing"
            assert_within(old[key], new[key], f"{where}: {key}")
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for i, pair in enumerate(zip(old, new, strict=True)):
            assert_within(*pair, f"{where}: {i}")
    else:
        assert old == new, f"{where}: {new!r} instead of {old!r}"


def without(keys, record):
    return {key: value for key, value in record.items() if key not in keys}


def compare_items(member, old, is_recovered):
    revision, items = member.items()
    assert revision >= old["revision"], f"{member.name}: the revision went back to {revision}"
    for path in sorted(old["items"].keys() | items.keys()):
        was, now = old["items"].get(path), items.get(path)
        if was == now or path == VERSION:
            continue
        if was is None and path.startswith((ANCESTRY, TIMELINE, WAITS, *(RECOVERY if is_recovered else ()))):
            continue
        where = f"{member.name}: {path}"
        if path.startswith(TIMELINE) and was:  # each new leader appends its run
            assert now and b64decode(now["value_base64"]).startswith(b64decode(was["value_base64"])), where
            continue
        assert was and now and path.startswith(REWRITTEN), f"{where}: {now} instead of {was}"
        assert is_recovered or path == "/:services/wanted", f"{where}: {now} instead of {was}"
        assert now["create_revision"] == was["create_revision"] and now["revision"] > old["revision"], where
        assert_within(without(REPORTED + (COPIES + SCHEDULE if is_recovered else ()), json.loads(was["value"])),
                      json.loads(now["value"]), where)


def compare(member, old, is_recovered=False):
    member.wait_for_quorum()
    compare_items(member, old, is_recovered)
    for question, was in old["answers"].items():
        if question.startswith("view"):
            was = without(["revision"], was)
        elif question == "svc show wanted":
            was = without(REPORTED, was)
        elif question == "svc show tool" and is_recovered:
            was = without(REPORTED + WAIVER, was)
        elif question in ("svc show local", "svc show mirrored") and is_recovered:
            was = without(COPIES, was)
        assert_within(was, member.json(*question.split()), f"{member.name}: {question}")


def check_behaviour(member, old):
    """Leases, conditions, locks and views go on from where they were. This changes the content."""
    def has(path):
        return member("kv", "get", "--consistent", path, codes=(0, 4)) in ("1", "2")

    leases = {lease["holder"]: lease["lease"] for lease in old["answers"]["lease ls"]}
    member("lease", "revoke", leases["values"])
    assert not has("/leased/x") and not has("/leased/y"), "values outlive their lease"
    member("kv", "rm", "/cause")
    assert not has("/while/cause") and not has("/while/chain") and has("/while/fields"), "conditions are lost"
    member("kv", "put", "/state", '{"up":false}')
    assert not has("/while/fields"), "a condition on fields is lost"

    path, fence = old["items"]["/fence"]["value"].split()
    member.txn(f"if-rev {path} {fence}", "put /fenced 1")
    member("lock", "held", "--wait", "200ms", "--", "true", codes=(6,))
    member("lease", "revoke", leases["lock"])
    later = member("lock", "held", "--", "sh", "-c", "echo $BLX_FENCE")
    assert int(later) > old["revision"] >= int(fence), f"the fencing token {later} follows {fence}"
    member.txn(f"if-rev {path} {fence}", "put /fenced 2", codes=(5,))

    member("kv", "put", "/users/u0", '{"team":"a","quota":100}')
    assert member.json("view", "get", "teams")["entries"][0]["sums"] == [106]
    member("svc", "define", "web", "--cpu", "600")
    member("svc", "stop", "wanted")


def check_client(home):
    """Its key and its rules."""
    alice = ("--credentials", home / "alice.cred", "--timeout", "30s")
    assert run(BLIXARD, *alice, "kv", "get", "/values/thrice") == "2"
    run(BLIXARD, *alice, "kv", "get", "/fence", codes=(7,))


def check_site(member, home):
    """The file differs only in the deployment that was changed later, and the secret can still be decrypted."""
    changes = member.json("apply", "-", stdin=json.dumps(content.SITE).encode())["changes"]
    assert [change["name"] for change in changes] == ["app"], changes
    run(BLIXARD, "secret", "keygen", home / "site.key")
    member("secret", "use-key", home / "site.key")


def check_site_5(member):
    """Only the file that was put later differs. The choices of data hold, and a rollback finds its kept file."""
    changes = member.json("apply", "-", "--dry-run", stdin=json.dumps(content.SITE_5).encode())["changes"]
    assert [change["name"] for change in changes] == ["front/config"], changes
    assert member.json("svc", "data", "local")["accepted"] == "n2"
    assert member.json("svc", "data", "mirrored")["current"] == ["n2"]
    member("svc", "define", "rival", "--data", "/srv/nfs/sub", codes=(5,))
    member("svc", "define", "rival", "--unit", "lvm.service", codes=(5,))
    member("deploy", "rollback", "front", "--to", "1")
    versions = json.loads(member("kv", "get", "/:deployments/front"))["versions"]
    assert versions[-1]["cause"] == "Rollback" and versions[-1]["template"] == versions[0]["template"], versions
    assert "first" in content.kept_inputs(member)


def check_site_6(member):
    """Nothing differs from the file. Requests and runs go on with the next number, and the earlier ones stay."""
    assert member.json("apply", "-", "--dry-run", stdin=json.dumps(content.SITE_6).encode())["changes"] == []
    member("svc", "start", "assigned", "--wait", codes=(5,))
    outcomes = member.json("svc", "show", "assigned")["outcomes"]
    assert [(one["last"], one["result"]) for one in outcomes] == [(1, "Failed"), (2, "Done"), (3, "Failed")], outcomes
    member("job", "run", "report", "--", "2027")
    runs = member.json("job", "status", "report")["runs"]
    assert {one["number"]: one["args"] for one in runs} == {1: ["2026", "a b"], 2: ["2027"]}, runs


def check_replicas(members):
    """Whether from a snapshot, from its log or from the leader, each has the same, sessions too."""
    until("the replicas have one hash",
          lambda: len({(s["applied_index"], s["hash"]) for s in (m.status() for m in members)}) == 1)


def check_files(home, old):
    for file in [home / "saved.db", *home.glob("*/snapshots/*.db"), *home.glob("*/groups/*/*.db")]:
        run(BLIXARD, "snapshot", "verify", file)
    assert_within(old["saved"], json.loads(run(BLIXARD, "snapshot", "inspect", home / "saved.db", "-o", "json")),
                  "saved.db")


def recover(home, name, port, sources):
    member = Member(BLIXARD, home, name)
    run(BLIXARD, "recover", *(word for source in sources for word in ("--from", home / source)),
        "--data-dir", member.dir, "--name", name, "--member", f"{name}=127.0.0.1:{port}", "--i-understand")
    return member


def check_follower(primary, follower, old):
    """An upgraded follower rewrites its record of the pair when it hears the primary, so it opens alone."""
    primary.stop()
    follower.start()
    follower.wait_ready()
    compare_items(follower, old["follower"], False)
    primary.start()
    primary.wait_for_quorum()
    primary("kv", "put", "/followed", "1")
    until("the follower follows", lambda: follower("kv", "get", "/followed"))
    follower("kv", "put", "/own", "1", codes=(7,))


def check(home, old, running):
    check_files(home, old)
    recovered = [recover(home, "from-file", 7101, ["saved.db"]), recover(home, "from-dirs", 7102, old["members"])]
    members = [Member(BLIXARD, home, name) for name in old["members"]]
    running += recovered + members
    for member in recovered:
        member.start()
    for member in members:
        member.start("--snapshot-entries", 1000)
    for member in recovered:
        compare(member, old, is_recovered=True)
        check_behaviour(member, old)
        member.stop()
    for member in members:
        compare(member, old)
    check_replicas(members)
    if (home / "alice.cred").exists():
        check_client(home)

    # Once more, after a crash, with entries of both releases in the log.
    members[0].txn("if-absent /nothing", "get /cause")
    for member in members:
        member.kill()
    for member in members:
        member.start()
    for member in members:
        compare(member, old)
    members[-1]("snapshot", "save", home / "again.db")
    run(BLIXARD, "snapshot", "verify", home / "again.db")
    if "follower" in old:
        running.append(Member(BLIXARD, home, "f"))
        check_follower(members[0], running[-1], old)
    if (home / "site.key").exists():
        check_site(members[0], home)
    if "/:config/failover.time" in old["items"]:
        check_site_5(members[0])
    if "/:services/delivered" in old["items"]:
        check_site_6(members[0])
    check_behaviour(members[0], old)
    check_replicas(members)


def main():
    enter_own_network()
    fixture = Path(__file__).parent / sys.argv[1] / sys.argv[2]
    running = []
    with tempfile.TemporaryDirectory(prefix="blixard-release.", dir="/var/tmp") as home:
        subprocess.run(["tar", "-C", home, "-xf", f"{fixture}.tar.xz"], check=True)
        try:
            check(Path(home), json.loads(fixture.with_suffix(".json").read_text()), running)
        except Exception:
            for log in Path(home).glob("*.log"):
                print(f"-- {log.name}", *log.read_text().splitlines()[-8:], sep="\n")
            raise
        finally:
            for member in running:
                member.kill()
    print(f"{sys.argv[1]} {sys.argv[2]}: ok")


if __name__ == "__main__":
    main()
