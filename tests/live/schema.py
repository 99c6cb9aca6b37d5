#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs every verb of the command, and checks what it prints against the verb's schema.

Arguments: the command, the directory of schema.sh with the member a, the schemas, a free port.
Or: --of, a verb, the schemas; then only what is on standard input is checked.
The verbs come from the command's own table: one without a schema or without a run here fails, and
so does a schema without a verb.
"""
import json
import pathlib
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
from schema_run import (BLIXARD, DIR, ONE, PORT, SCHEMAS, SOCKET, TABLE, both, check, documents, faults,
                        json_run, printable, ran, run, shown, text_run, until)

B_SOCKET = f"{DIR}/b.sock"
ESC = "\x1b[31m"  # what a terminal would obey
PERCENT = "%1B[31m"  # the same in a path, where control bytes are refused
PATIENT = ("--timeout", "30s")  # for a command that waits for many writes to the disk
# Those that print nothing of their own, and what needs a service that runs: see services.sh.
QUIET = {"node-run", "guard", "gate", "lock"} | {
    "logs", "svc-logs", "svc-release", "svc-can-run", "svc-migrate", "vm-can-run", "vm-import", "vm-migrate",
    "vm-restart", "migrate-show", "migrate-abort", "job-logs", "job-wait"} | {
    "drbd-promote", "drbd-demote", "drbd-monitor", "drbd-fence-peer"} | {  # see drbd.sh
    "exec"} | {  # see debian/users.sh
    "setup"} | {  # changes its host: see ../docs/tutorial.sh
    "node-confirm-off"} | {  # needs a silent host: see stay.sh
    "vm-logs", "vm-console", "vm-balloon", "vm-copy-disks"}  # see channels.sh


def put(path, record):
    json_run("kv", "put", path, "--", json.dumps(record))


# ---- the runs ------------------------------------------------------------------------


def refused(*words):
    """A name with control bytes: said so that it can be read, exit 2."""
    both(*words, code=2, lines=0)


def lists_that_are_empty():
    for kind in ("svc", "place", "reservation", "vm", "migrate", "pool"):
        if both(kind, "ls") != [{}]:
            faults.append(f"{kind} ls: is not empty")
    both("migrate", "history")
    both("lease", "ls")
    both("view", "ls")
    both("config", "ls")
    both("kv", "ls", "/")
    json_run("sql", "select path from kv where path = '/none'", lines=0)


def of_the_store():
    json_run("kv", "put", "/a/b", "1")
    json_run("kv", "put", f"/a/{PERCENT}", ESC)
    json_run("kv", "put", "/a/%FF", "-", stdin=b"\xff\x00")
    for path in ("/a/b", "/a/%FF", f"/a/{PERCENT}"):
        json_run("kv", "get", path)
    both("kv", "get", "/a/b", f"/a/{PERCENT}", "/a/%FF", "/a", "/none")
    for options in ([], ["--tree"], ["--values"], ["--limit", "1"]):
        both("kv", "ls", "/a", *options)
    json_run("kv", "cas", "/a/b", "2", "--expect", "1")
    both("kv", "cas", "/a/b", "2", "--expect", ESC, code=5, lines=0)
    text_run("kv", "put", "--if-absent", f"/a/{PERCENT}", "1", code=5)
    script = b"if-exists /a/b\nput /c 1\nget /a/b\nget /none\nget /a\nrm /c\nrm-tree /none\n"
    json_run("kv", "txn", stdin=script)
    text_run("kv", "txn", stdin=script + f"get /a/{PERCENT}\n".encode())
    json_run("kv", "txn", stdin=b"if-absent /a/b\nput /c 1\nelse\nget /a/%FF\n")
    both("sql", "select path, value, 1.5, null, version from kv where path like '/a%'", lines=3)
    text_run("sql", f"select '{ESC}' as \"{ESC}\"")
    both("sql", f"select {ESC}", code=2, lines=0)
    both("watch", "/a/**", "--from", "1", "--count", "4", "--prev", lines=None)
    json_run("watch", "/a/**", "--from", "1", "--count", "1", "--no-values", "--position")
    json_run("watch", "/a/**", "--initial", "--count", "1", "--position")
    json_run("kv", "put", "/:triggers/odd", ESC)
    both("watch", "/a/**", "--ack", "odd", code=None, lines=0)
    both("trigger", "ls")
    json_run("trigger", "rm", "odd")
    both("trigger", "rm", "odd", code=4, lines=0)
    json_run("kv", "rm", f"/a/{PERCENT}")
    both("kv", "rm", f"/a/{PERCENT}", code=4, lines=0)
    refused("kv", "rm", f"/a/{ESC}")
    refused("kv", "put", f"/a/{ESC}", "1")


def of_access_rules():
    both("acl", "ls")
    json_run("acl", "set", "a", "client:alice", "/app/**", "read,write")
    json_run("acl", "set", "b", "*", "/app/x", "write", "--deny")
    both("acl", "ls")
    both("acl", "test", "client:alice", "write", "/app/y")
    both("acl", "test", "client:alice", "write", "/app/x", code=1)
    both("acl", "test", "client:bob", "read", "/app/x", code=1)
    both("acl", "test", "uid:0", "admin", "/")
    both("acl", "test", "alice", "read", "/", code=2, lines=0)
    json_run("acl", "set", "a", "client:alice", "/app/**", "reed", code=2, lines=0)
    refused("acl", "rm", f"a{ESC}")
    json_run("acl", "rm", "a")
    json_run("acl", "rm", "b")


def of_leases_and_views():
    lease = json_run("lease", "grant", "--holder", ESC)[0]["lease"]
    json_run("lease", "keep", lease)
    both("lease", "ls")
    json_run("lease", "revoke", lease)
    both("lease", "keep", lease, code=4, lines=0)
    json_run("lock", "l", "--", "true", lines=0)
    both("elect", "nobody", code=4, lines=0)
    holder = subprocess.Popen(
        [BLIXARD, "--socket", SOCKET, "elect", "e", ESC, "-o", "json"], stdout=subprocess.PIPE)
    check("elect", json.loads(holder.stdout.readline()), "elect e")
    both("elect", "e")
    holder.send_signal(signal.SIGTERM)
    holder.wait(20)
    for number, group in enumerate(("x", ESC)):
        put(f"/v/{number}", {"g": group, "n": number})
    json_run("view", "declare", "v", "/v/*", "--by", "g", "--sum", "n")
    both("view", "ls")
    both("view", "ls", "--values")
    both("view", "get", "v", "--consistent")
    both("view", "get", "v", "x")
    json_run("view", "rm", "v")
    refused("view", "get", f"v{ESC}")


def of_settings():
    # The node n2 has no member, and must not fail before a service is reassigned to it.
    json_run("config", "set", "health.failed_after", "60m")
    json_run("config", "set", "health.degraded_after", "60m")
    both("config", "get", "quota.keys")
    json_run("config", "set", "quota.keys", "1000")
    json_run("config", "set", f"own{PERCENT}", ESC)
    text_run("config", "set", f"own{PERCENT}", ESC)
    json_run("config", "get", f"own{PERCENT}")
    refused("config", "set", f"own{ESC}", ESC)
    both("config", "get", "quota.keyz", code=4, lines=0)
    both("config", "ls")
    json_run("config", "unset", "quota.keys")
    both("config", "unset", f"none{PERCENT}", code=4, lines=0)
    refused("config", "unset", f"none{ESC}")


def of_nodes():
    until(lambda: "a" in json_run("node", "ls", "--consistent")[0], "a is a node")
    json_run("node", "label", "a", f"disk={ESC}")
    json_run("node", "set", "a", "zone=z", f"taints=t{ESC}")
    both("node", "ls")
    both("node", "show", "a")
    json_run("node", "drain", "a")
    json_run("node", "undrain", "a")
    both("node", "restore", "a")
    both("node", "fill", "a", "--dry-run")
    json_run("node", "maintenance", "a", "off")
    json_run("node", "confirm-off", "a", code=5, lines=0)
    both("health")
    both("metrics")
    both("status")
    both("doctor", code=None)  # 1 if the disk is slow
    both("bench", "--duration", "200ms", "--writers", "4")
    both("bench", "--duration", "200ms", "--reads")
    # 1 if the disk is slow meanwhile.
    perf = both("check", "perf", "--duration", "200ms", "--data-dir", ".", code=None)[0]
    if [check["name"] for check in perf["checks"]] != ["disk", "read", "write"]:
        faults.append(f"check perf: {perf}")
    both("check", "perf", "--data-dir", f"/none{PERCENT}", code=1, lines=0)
    both("node", "show", f"none{PERCENT}", code=4, lines=0)
    refused("node", "show", f"none{ESC}")
    json_run("node", "set", "a", "taints=")


def of_records():
    put("/:placement/p", {"node": "a"})
    json_run("kv", "put", "/:placement/q", "a")
    put("/:reservations/r", {"node": "a", "cpu": 1, "memory": 1, "state": "Bound"})
    put("/:vms/v", {"state": "Stopped", "networks": [{"vlan": 7}], "later": ESC})
    put("/:vms/" + PERCENT, {"state": "Stopped"})
    put("/:services/old", {
        "state": "Stopped", "node": "", "group": ESC, "later": {"a": ESC},
        "constraints": [{"kind": "node", "values": ["a"]}]})
    put("/:migrated/1-1", {"service": "old", "from": ESC, "to": "b", "state": "Finalizing",
        "ended_at": "2026-11-25T15:04:05.678Z"})
    for kind, name in (("place", "p"), ("place", "q"), ("reservation", "r"), ("vm", "v"),
            ("vm", PERCENT), ("svc", "old")):
        both(kind, "ls")
        both(kind, "show", name)
        both(kind, "show", "none", code=4, lines=0)
        refused(kind, "show", f"none{ESC}")
    both("migrate", "history")
    both("events", "--from", "1", "--count", "8", lines=8)
    both("why", "/**", "--count", "1000")
    both("events", "--audit", "--from", "1", "--count", "8", lines=8)
    json_run("reservation", "rm", "r")
    both("place", "plan", "--cpu", "1")
    both("place", "explain")
    both("place", "why-not", "a")
    json_run("place", "plan", "--on", f"none{ESC}", code=5)
    text_run("place", "plan", "--on", f"none{ESC}", code=5)
    json_run("place", "explain", "--on", f"none{ESC}", code=5)
    text_run("place", "explain", "--on", f"none{ESC}", code=5)
    both("place", "why-not", f"none{ESC}", code=4, lines=0)


def put_node_without_member():
    """Nothing renews its lease, so it is Active only for that long after this write."""
    put("/:nodes/n2", {"status": "Active", "cpu": 4000, "memory": 8192, "lease": 60000})


def of_services():
    json_run("svc", "define", "web", "--unit", "web.service", "--group", ESC)
    both("svc", "define", f"w{ESC}", "--unit", f"{ESC}.service", code=2, lines=0)
    both("svc", "show", "web")
    both("svc", "status", "web")
    json_run("svc", "cas", "web", "priority=3")
    both("svc", "cas", "web", f"state={ESC}", code=2, lines=0)
    both("svc", "cas", "web", "cpu=1", "--expect-state", ESC, code=2, lines=0)
    both("svc", "cas", "web", "cpu=1", "--expect-node", ESC, code=5, lines=0)
    both("svc", "endpoints", "web")
    both("svc", "endpoints", f"none{PERCENT}", code=4, lines=0)
    json_run("svc", "render", "/dev/null", f"{DIR}/rendered{ESC}")
    both("svc", "owner", "web")
    both("svc", "owner", "web", "--is", f"x{ESC}", code=1)
    both("svc", "owner", "none", "--is", "a", code=4, lines=0)
    refused("svc", "owner", f"none{ESC}")
    both("svc", "logs", "web", code=4, lines=0)
    both("logs", "web", code=4, lines=0)
    for verb, *more in (["logs"], ["console"], ["balloon", "1"], ["copy-disks", "--to", "a"]):
        both("vm", verb, f"none{PERCENT}", *more, code=4, lines=0)
    put_node_without_member()
    for name in ("here", "there"):
        put(f"/:services/{name}", {"state": "Running", "wanted": "Running", "node": "a",
            "unit": f"{name}.service", "detail": ESC})
        json_run("svc", "start", name, "--force")  # no service manager confirms a gate
        until(lambda name=name: run(["svc", "owner", name, "--is", "a"]).returncode == 0, f"a owns {name}")
    both("svc", "can-run", f"none{PERCENT}", "--node", "a", code=4, lines=0)
    both("svc", "migrate", f"none{PERCENT}", "--to", "a", code=4, lines=0)
    both("migrate", "show", f"none{PERCENT}", code=4, lines=0)
    both("svc", "ls")
    both("svc", "status", "here", code=None)
    both("svc", "owner", "here", "--is", "a")
    both("svc", "can-run", "here", "--node", f"n{ESC}", code=None, lines=None)
    both("place", "what-if", "a", "n2", code=5)
    both("failover", "a", "--dry-run", code=None)


def of_services_that_change():
    """No service manager is there: what is wanted is written, and that is all."""
    json_run("svc", "stop", "web")
    json_run("svc", "start", "web", "--node", "a")
    json_run("svc", "restart", "web")
    json_run("svc", "adopt", "other", "--node", "a", "--unit", "other.service",
        code=None, lines=None)
    json_run("svc", "rm", "old")
    both("svc", "set", "web", "--group", f"{ESC}2", "--add", "--not-on", "b")
    both("svc", "set", "web", "--reset", ESC, code=2, lines=0)
    both("svc", "release", "web", code=5, lines=0)
    both("svc", "release", f"w{ESC}", code=2, lines=0)
    json_run("svc", "maintenance", "there", "off")
    json_run("svc", "confirm-stopped", "there")
    json_run("svc", "define", "kept", "--data", "/srv/kept,drbd=r0", "--parts", "lvm.service")
    both("svc", "data", "kept", "--accept", "a")
    both("svc", "data", "kept", "--current", f"n{ESC}", code=4, lines=0)
    json_run("svc", "rm", "kept")
    put_node_without_member()
    json_run("svc", "reassign", "there", "--from", "a")
    both("migrate", "abort", "7", code=4, lines=0)
    json_run("job", "define", "sum", "--calendar", "2199-01-01", "--on", "nowhere", "--", f"/bin/{ESC}")
    both("job", "define", "sum", "--calendar", ESC, code=2, lines=0)
    for verb in ("suspend", "resume", "run"):
        json_run("job", verb, "sum")
    json_run("job", "stop", "sum", "--wait")
    both("job", "wait", "sum", code=1, lines=0)
    both("job", "logs", "sum", code=4, lines=0)
    both("job", "ls")
    both("job", "status", "sum")
    json_run("start", "sum")
    both("status", "sum")
    both("restart", "sum", code=2, lines=0)
    json_run("stop", "sum", "--wait")
    both("ls")
    json_run("job", "rm", "sum")
    json_run("deploy", "define", "app", "--copies", "2", "--on", "nowhere", "--", f"/bin/{ESC}")
    both("deploy", "set", "app", "--group", ESC, "--canaries", "1")
    both("deploy", "set", "app", "--healthy-for", ESC, code=2, lines=0)
    for verb in ("pause", "resume", "promote", "restart", "start", "stop", "wait"):
        json_run("deploy", verb, "app")
    json_run("deploy", "scale", "app", "each-node")
    json_run("deploy", "rollback", "app", "--to", "1")
    both("deploy", "ls")
    both("deploy", "status", "app")
    both("deploy", "history", "app")
    both("status", "app")
    both("status", "web", code=None)
    both("status", f"none{PERCENT}", code=4, lines=0)
    refused("stop", f"none{ESC}")
    json_run("restart", "app", "--wait")
    json_run("restart", "app")
    json_run("stop", "app")
    both("ls")
    json_run("deploy", "rm", "app")


def second_member():
    data = f"{DIR}/b"
    address = f"127.0.0.1:{PORT}"
    token = json_run("token", "create", "--name", "b", "--role", "learner")[0]["token"]
    both("token", "create", "--name", f"b{ESC}", code=2, lines=0)
    both("token", "ls")
    both("cluster", "join", "--token", f"b{ESC}", "--address", address, "--data-dir", data,
        code=2, lines=0)
    json_run("cluster", "join", "--token", token, "--address", address, "--data-dir", data, *PATIENT)
    with open(f"{DIR}/b.log", "wb") as log:
        return subprocess.Popen([BLIXARD, "node", "run", "--data-dir", data, "--socket", B_SOCKET,
            "--election-timeout-ms", "3000", "--heartbeat-ms", "50"], stderr=log)


def of_vms_that_are_defined():
    json_run("secret", "keygen", f"{DIR}/secrets.key")
    both("secret", "use-key", f"{DIR}/secrets.key")
    json_run("secret", "put", "app/db", stdin=b"hunter2")
    json_run("secret", "put", f"tls/cert={DIR}/secrets.key", "tls/key=-", stdin=b"hunter2")
    json_run("secret", "put", ESC, code=2, lines=0, stdin=b"hunter2")
    both("secret", "ls")
    json_run("secret", "rm", "app/db")
    json_run("pool", "set", "lan", "ip", "10.0.0.1/24", "10.0.0.9")
    both("pool", "set", "lan", ESC, "1", "2", code=2, lines=0)
    both("pool", "ls")
    json_run("vm", "define", "guest", "--group", ESC, "--interface", "address-pool=lan,vlan=7",
             "--disk", f"{ESC}.img,shared")
    both("vm", "define", "guest", "--interface", f"{ESC}=1", code=2, lines=0)
    both("vm", "import", "guest", code=None, lines=0)
    both("vm", "status", "guest")
    both("vm", "can-run", "none", "--node", "a", code=4, lines=0)
    both("vm", "migrate", "none", "--to", "a", code=4, lines=0)
    json_run("vm", "upgrade", "guest", "--dry-run")
    json_run("vm", "stop", "guest")
    json_run("vm", "rm", "guest")
    json_run("vm", "define", "guest", "--cpu", "1000000000")
    json_run("vm", "start", "guest")
    json_run("vm", "restart", "guest", code=None, lines=None)
    json_run("pool", "rm", "lan")


def of_the_cluster():
    both("cluster", "status")
    both("cluster", "wait")
    both("cluster", "members")
    both("debug", "timeline")
    both("debug", "trace", "put", "/traced")
    both("top")
    json_run("debug", "rpc", "a", "ping", ESC)  # to a pipe it writes what it gets
    both("debug", "rpc", "none", f"ping{ESC}", code=4, lines=0)
    both("cluster", "promote", "none", code=4, lines=0)
    refused("cluster", "promote", f"none{ESC}")
    member = second_member()
    try:
        until(lambda: run(["--timeout", "1s", "cluster", "wait"], B_SOCKET).returncode == 0, "b")
        json_run("cluster", "promote", "b")
        json_run("node", "set-address", "b", f"127.0.0.1:{PORT}")
        json_run("node", "rotate-key")
        both("node", "set-address", "b", f"127.0.0.1{ESC}", code=2, lines=0)
        json_run("cluster", "transfer", "a", code=None, lines=None)
        json_run("cluster", "transfer", "b")
        until(lambda: json_run("cluster", "status")[0]["leader"] == "b", "b leads")
        for socket in (SOCKET, B_SOCKET):
            json_run("cluster", "members", socket=socket)
            json_run("health", socket=socket)
        json_run("cluster", "transfer", "a")
        until(lambda: json_run("cluster", "status")[0]["leader"] == "a", "a leads")
        json_run("cluster", "demote", "b")
        json_run("cluster", "leave", socket=B_SOCKET)
        token = json_run("token", "create", "--name", "c")[0]["token"]
        json_run("cluster", "join", "--token", token, "--address", "127.0.0.1:1",
            "--data-dir", f"{DIR}/c", *PATIENT)
        both("node", "rebuild", "--force", "--data-dir", f"{DIR}/c")
        token = json_run("token", "create", "--name", "f", "--role", "client")[0]["token"]
        both("client", "enroll", "--token", token, "--credentials", f"{DIR}/f.cred", *PATIENT)
        json_run("token", "create", "--name", "d", "--role", "client")
        put("/:clients/e", {"pins": []})
        both("client", "ls")
        json_run("client", "rm", "e")
        both("client", "rm", "nobody", code=4, lines=0)
        json_run("token", "rm", "d")
        both("token", "rm", "d", code=4, lines=0)
        json_run("cluster", "remove", "c")
        both("cluster", "remove", "c", code=4, lines=0)
    finally:
        member.kill()
        member.wait()


def of_shards():
    both("shard", "status")
    both("kv", "locate", f"/s/{PERCENT}")
    json_run("shard", "add", f"s{PERCENT}", f"/s/%FF{PERCENT}", "--groups", "2", "--slots", "4")
    both("shard", "add", "t", "/s", "--groups", "1", code=2, lines=0)
    refused("shard", "add", f"t{ESC}", "/t", "--groups", "1")
    json_run("shard", "move", f"s{PERCENT}", "0", "2")
    both("shard", "status", "--wait")
    both("shard", "map")
    both("kv", "locate", f"/s/%FF{PERCENT}/x")
    both("cluster", "status")
    json_run("shard", "rebalance", f"s{PERCENT}")
    json_run("shard", "rm", f"s{PERCENT}")
    both("shard", "rm", f"s{PERCENT}", code=4, lines=0)


def of_regions():
    """A second cluster gets a write of its own, and then follows a."""
    socket = f"{DIR}/r.sock"
    address = f"127.0.0.1:{PORT}"
    json_run("cluster", "init", "--name", "r", "--member", f"r={address}", "--data-dir", f"{DIR}/r")
    with open(f"{DIR}/r.log", "wb") as log:
        member = subprocess.Popen([BLIXARD, "node", "run", "--data-dir", f"{DIR}/r", "--socket",
            socket, "--election-timeout-ms", "200"], stderr=log)
    try:
        until(lambda: run(["--timeout", "1s", "cluster", "wait"], socket).returncode == 0, "r")
        json_run("kv", "put", f"/own/{PERCENT}", ESC, socket=socket)
        json_run("kv", "put", "/own/%FF", "-", stdin=b"\xff\x00", socket=socket)
        both("region", "pause", code=5, lines=0)
        json_run("region", "demote", "--wait", socket=socket)
        json_run("region", "follow", f"unix:{SOCKET}", "--wait", code=5, lines=0, socket=socket)
        text_run("region", "diff", socket=socket)
        lost = json_run("region", "diff", lines=None, socket=socket)
        saved = "".join(json.dumps(one) + "\n" for one in lost if "/own" in one["path"]).encode()
        json_run("region", "replay", "-", stdin=saved, lines=2)
        text_run("region", "replay", "-", stdin=saved)
        json_run("region", "replay", "-", stdin=b"{}", code=2, lines=0)
        json_run("region", "accept", "--wait", socket=socket)
        json_run("region", "follow", f"unix:{SOCKET}", "--wait", socket=socket)
        json_run("region", "pause", socket=socket)
        json_run("region", "resume", socket=socket)
        for noun in ("region", "cluster"):
            json_run(noun, "status", socket=socket)
            text_run(noun, "status", socket=socket)
        token = json_run("region", "token")[0]["token"]
        json_run("region", "pair", "-", stdin=token.encode(), socket=socket)
        text_run("region", "pairs")
        json_run("region", "unpair", json_run("region", "pairs")[0]["pairs"][0]["cluster_id"])
        json_run("region", "promote", "--force", socket=socket)
        if run(["kv", "get", "/own/%FF"], socket).stdout[:2] != b"\xff\x00":
            faults.append("region replay: the value has not come back")
    finally:
        member.kill()
        member.wait()


def of_files():
    file = f"{DIR}/saved"
    json_run("snapshot", "save", file)
    text_run("snapshot", "save", file + ESC)
    for verb in ("verify", "inspect"):
        both("snapshot", verb, file)
        text_run("snapshot", verb, file + ESC)
        both("snapshot", verb, f"{DIR}/none{ESC}", code=4, lines=0)
    options = ["--name", "n", "--member", "n=127.0.0.1:1", "--data-dir"]
    json_run("cluster", "init", *options, f"{DIR}/new")
    text_run("cluster", "init", *options, f"{DIR}/new{ESC}")
    both("cluster", "init", *options, f"{DIR}/new{ESC}", code=5, lines=0)
    json_run("cluster", "init", "--bundle", f"{DIR}/bundles", "n=127.0.0.1:1", "m=127.0.0.1:2")
    json_run("cluster", "init", "--from", f"{DIR}/bundles/m.bundle", "--data-dir", f"{DIR}/m")
    json_run("node", "key", "--data-dir", f"{DIR}/m")
    with open(f"{DIR}/units", "w") as units:
        units.write(f"unit web{ESC}\nunti web.service\n")
    both("node", "check-list", f"{DIR}/units", code=1)
    with open(f"{DIR}/allow.json", "w") as site:
        site.write('{"services": {"web": {"command": ["/bin/true"]}}}')
    both("node", "allow", "--dry-run", "--allow-units", f"{DIR}/none{ESC}", f"{DIR}/allow.json")
    json_run("cluster", "set-addresses", "--data-dir", f"{DIR}/m", "n=127.0.0.1:3", "m=127.0.0.1:4")
    both("node", "rebuild", "--force", "--data-dir", f"{DIR}/m", code=1, lines=0)
    text_run("node", "key", "--data-dir", f"{DIR}/key{ESC}")
    both("recover", "--from", file, *options, f"{DIR}/re", code=1)
    json_run("recover", "--from", file, "--i-understand", *options, f"{DIR}/re")


def of_runners():
    options = ["--kernel", BLIXARD, "--initrd", BLIXARD, "--dir", f"{DIR}/vms{ESC}"]
    both("vm", "create", "web", *options)
    both("vm", "import-runner", f"{DIR}/vms{ESC}/web/current", "--name", "db", *options[-2:])


def of_others():
    json_run("version")
    for shell in ("bash", "zsh", "fish"):
        json_run("completion", shell)
    while not json_run("completion", "line", "blixard kv ", code=None, lines=None):
        pass  # a busy machine may miss its time limit
    json_run("shell", stdin=b"version")
    json_run("kv", "import", stdin=b'{"path": "/imported", "value": "\\u001b"}')
    both("kv", "export", "/imported")
    desired = b'{"settings": {"a": "\\u001b"}, "services": {"applied": {"cpu": 1}}}'
    json_run("apply", "-f", "-", "--dry-run", stdin=desired)
    text_run("apply", "-f", "-", "--dry-run", stdin=desired)
    json_run("apply", "-", "--check", stdin=desired)
    for cpu in 1, 2:
        json_run("apply", "-", "--label", "v\u202e", stdin=json.dumps({"services": {"released": {"cpu": cpu}}}).encode())
    both("release", "ls")
    both("release", "programs")
    both("release", "rollback", "--dry-run")
    json_run("release", "rollback", "released", "--to", "1")
    both("status", "released", code=None)
    json_run("dump")
    both("node", "run", "--data-dir", f"{DIR}/none{ESC}", code=4, lines=0)
    both("gate", f"{ESC}.service", "--run-dir", f"{DIR}/none{ESC}", code=1, lines=0)
    both("guard", "--run-dir", f"{DIR}/none{ESC}", code=None, lines=0)
    for verb in "promote", "demote", "monitor":
        both("drbd", verb, "all", code=2, lines=0)
    both("drbd", "fence-peer", code=2, lines=0)
    both("exec", "none", "--", "true", code=4, lines=0)
    both("setup", "--dry-run", "--undo", "--name", ESC, code=2, lines=0)


def failures():
    """Of every verb: what it cannot take, and nobody there."""
    for verb in VERBS:
        words = [verb["noun"]] + ([verb["verb"]] if verb["verb"] else [])
        words += ["x"] * verb["arguments_min"]
        done = run([*words, "--nosuch", "-o", "json"])
        if done.returncode != 2 or done.stdout:
            faults.append(f"{words} --nosuch: exit {done.returncode}")
        refusal = json.loads(done.stderr)
        check("error", refusal, words)
        if refusal["error"]["name"] != "BLX_EINVAL":
            faults.append(f"{words} --nosuch: {refusal}")
        text_run(*words, f"--{ESC}", code=2)
        done = run([*words[:2 if verb["verb"] else 1], "--help", "-o", "json"])
        check("help", json.loads(done.stdout), words)
        if done.returncode != 0 or json.loads(done.stdout)["verbs"] != [verb]:
            faults.append(f"{words} --help: exit {done.returncode}: {done.stdout[:200]!r}")
        is_daemon = words[:2] in (["node", "run"], ["drbd", "monitor"])  # they need no member
        if is_daemon or "socket" not in [o["name"] for o in verb["options"]]:
            continue
        done = run([*words, "-o", "json"], f"{DIR}/nobody{ESC}.sock")
        if done.returncode == 0 or done.stdout:
            faults.append(f"{words}: exit {done.returncode} with nobody there")
        for document in documents(words, done.stderr):
            check("error", document, words)
        printable(words, run(words, f"{DIR}/nobody{ESC}.sock").stderr)


def main():
    lists_that_are_empty()
    of_the_store()
    of_access_rules()
    of_leases_and_views()
    of_settings()
    of_nodes()
    of_records()
    of_services()
    of_services_that_change()
    of_vms_that_are_defined()
    of_the_cluster()
    of_files()
    of_runners()
    of_others()
    of_shards()
    of_regions()
    without = sorted(set(TABLE) - ran)
    if without:
        faults.append(f"verbs without a run: {without}")
    unseen = sorted(set(TABLE) - QUIET - shown)
    if unseen:
        faults.append(f"verbs of which nothing was seen: {unseen}")
    failures()
    files = {path.stem for path in pathlib.Path(SCHEMAS).glob("*.json")}
    files -= {"apply-file", "common", "error", "help", "obstacles"}
    if files != set(TABLE):
        faults.append(f"schemas and verbs differ: {sorted(files ^ set(TABLE))}")


if ONE:
    for one in documents(sys.argv[2], sys.stdin.buffer.read()):
        check(sys.argv[2], one, sys.argv[2])
        shown.add(sys.argv[2])
    sys.exit("\n".join(faults) or (0 if shown else "nothing was printed"))
HELP = json.loads(run(["--help", "-o", "json"]).stdout)
check("help", HELP, "--help")
VERBS = HELP["verbs"]
TABLE.update("-".join(filter(None, (verb["noun"], verb["verb"]))) for verb in VERBS)
try:
    main()
finally:
    for fault in faults:
        print("FAILED:", fault)
    print(f"{len(ran)} verbs, {len(faults)} faults", flush=True)
sys.exit(1 if faults else 0)
