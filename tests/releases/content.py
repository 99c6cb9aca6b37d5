# SPDX-License-Identifier: Apache-2.0
"""What a release writes into its fixtures. The functions return the commands that show it."""

import json
import subprocess

from members import run, until

DAY = "1440m"


def put_json(path, value):
    return f"put {path} {json.dumps(json.dumps(value))}"


def values(member):
    member("kv", "put", "/values/binary", "-", stdin=bytes(range(256)))
    member("kv", "put", "/values/empty", "-", stdin=b"")
    member("kv", "put", "/values/largest", "-", stdin=b"\xff\0ab" * (256 * 1024))
    member("kv", "put", "/values/a%2Fb%00/ä", "grün")
    for number in range(3):
        member("kv", "put", "/values/thrice", number)
    member("kv", "put", "/values/again", "first")
    member("kv", "rm", "/values/again")
    member("kv", "put", "/values/again", "second")
    member.txn("if-absent /values/thrice", "put /values/never 1", codes=(5,))
    member.txn("if-absent /values/thrice", "put /values/never 1", "else", "put /values/else 1", codes=(0, 5))
    return []


def leases_and_conditions(member):
    lease = member("lease", "grant", "--ttl", DAY, "--holder", "values").strip()
    member("kv", "put", "/leased/x", "1", "--lease", lease)
    member("kv", "put", "/leased/y", "2", "--lease", lease)
    member.txn("put /cause 1", put_json("/state", {"up": True}),
               "put-while /while/cause 1", "if-exists /cause", "end",
               "put-while /while/chain 1", "if-exists /while/cause", "end",
               "put-while /while/fields 1", 'if-fields /state "{\\"up\\":true}"', "end")
    member("lock", "released", "--", "true")
    fence = member.dir.with_suffix(".fence")
    with subprocess.Popen([member.command, "--socket", member.socket, "lock", "held", "--ttl", DAY, "--holder", "lock",
                           "--", "sh", "-c", f'echo "$BLX_LOCK_PATH $BLX_FENCE" >{fence}; exec cat'],
                          stdin=subprocess.PIPE) as holder:
        until("the lock is held", lambda: fence.exists() and fence.read_text().endswith("\n"))
        holder.kill()  # so that the lock stays
    member("kv", "put", "/fence", fence.read_text().strip())
    return ["lease ls"]


def views(member):
    member("view", "declare", "teams", "/users/*", "--by", "team", "--sum", "quota")
    member.txn(*(put_json(f"/users/u{n}", {"team": "ab"[n % 2], "quota": n}) for n in range(5)))
    return ["view get teams", "view get teams a"]


def services_and_settings(member):
    member("svc", "define", "web", "--cpu", "500", "--memory", "64", "--on", "n1,n2", "--stop-timeout", "7s")
    member("svc", "define", "job", "--shared", "--group", "jobs", "--label", "disk=ssd", "--", "/bin/sleep", "1000")
    member("svc", "define", "wanted", "--unit", "other.service", "--manager", "user:1000")
    member("svc", "start", "wanted")
    until("the service has no place", lambda: member.json("svc", "show", "wanted").get("detail"))
    for setting in ("host.lease 7s", "health.failed_after 1m", "drain.parallel 3", "quota.keys 100000"):
        member("config", "set", *setting.split())
    return ["svc show web", "svc show job", "svc show wanted"]


def common(member):
    return values(member) + leases_and_conditions(member) + views(member) + services_and_settings(member)


def beyond_later_bounds(member):
    """What the first release applied, and later ones refuse or spread over several entries."""
    for first in range(0, 9000, 1000):
        member.txn(*(f"put /many/{n // 100}/{n % 100} 1" for n in range(first, first + 1000)))
    member.txn("rm-tree /many", "put /bounds/removed 1")
    member.txn(f"put /:notes/large {'n' * 70000}")
    member.txn(put_json("/wide", {"a": "a" * 60000, "b": 1, "n" * 300: 1}))
    member.txn(*['if-fields /wide "{\\"b\\":1}"'] * 5, "put /bounds/read 1")
    member.txn("if-fields /wide " + json.dumps(json.dumps({"a": "a" * 60000})), "put /bounds/asked 1")
    long_name = "if-fields /wide " + json.dumps(json.dumps({"n" * 300: 1}))
    member.txn(long_name, "put-while /bounds/name 1", long_name, "end")
    member.txn("put /bond 1", *(f"put-while /bound/{n} 1\nif-exists /bond\nend" for n in range(1000)))
    member("kv", "rm", "/bond")
    member.txn("if-children /bound 0", "put /bounds/at-once 1")
    # Both are due in one round, and the first in the order of keys goes.
    member.txn("put /turn/1 1", "put /turn/2 1",
               "put-while /order/a 1", "any", "if-exists /turn/2", "if-absent /order/z", "end", "end",
               "put-while /order/z 1", "any", "if-exists /turn/1", "if-absent /order/a", "end", "end")
    member("kv", "rm", "/turn", "-r")
    member("config", "set", "quota.bytes", "1000")
    member("kv", "put", "/bounds/never", "1", codes=(1, 5, 7))
    member.txn("put /:config/note 1", "put /bounds/quota 1")
    member("config", "unset", "quota.bytes")
    member.txn("put-while /:services/kept " + json.dumps('{"state":"Stopped","node":""}'), "if-exists /state", "end")
    member.txn(put_json("/:vms/guest", {"state": "Stopped", "cpu": 1000, "memory": 512,
                                        "networks": [{"address": "10.0.0.5/24", "mac": "02:00:00:00:00:01"}]}))
    member.txn(put_json("/:vms/loud", {"state": "Running", "networks": [{"mac": "02:00:00:00:00:AB"}]}),
               put_json("/:services/odd", {"state": "Stopped", "node": "", "unit": "no unit"}))
    member("config", "set", "host.lease", "5m")
    return ["vm show guest"]


def machines_and_rules(member):
    member("kv", "put", "/values/for-a-day", "1", "--ttl", DAY)
    member("pool", "set", "lan", "ip", "10.0.0.10/24", "10.0.0.20/24")
    member("vm", "define", "guest", "--cpu", "1000", "--memory", "512", "--disk", "/srv/guest.img,shared",
           "--interface", "address-pool=lan,mac=02:00:00:00:00:01")
    token = member("token", "create", "--name", "alice", "--role", "client").strip()
    run(member.command, "client", "enroll", "--token", token, "--credentials", member.dir.parent / "alice.cred")
    member("acl", "set", "read", "client:alice", "/values/**", "read")
    member("config", "set", "acl.enabled", "1")
    return ["vm show guest", "pool ls", "acl ls", "client ls"]


def shards(member):
    member.txn(*(f"put /spread/{n} before" for n in range(8)))
    member("shard", "add", "spread", "/spread", "--groups", "2", "--slots", "4")
    until("the slots have moved",
          lambda: all(member.json("kv", "locate", f"/spread/{n}")["group"] != 0 for n in range(8)))
    member.txn(*(f"put /spread/{n} after" for n in range(4, 12)))
    return []


SITE = {
    "services": {
        "db": {"unit": "db.service", "address": "10.0.0.50/24", "ports": {"redis": 6379}, "colocation": "data",
               "check": {"tcp": "redis", "every": "2s"}, "secrets": {"password": "app/db"}},
        "tool": {"command": ["/opt/tool", "a$b c"], "env": {"MODE": "50%"}, "files": {"config": "/:files/app/config"},
                 "check": {"command": ["/opt/probe"]}, "without_quorum": "stay"},
        "app": {"command": ["/opt/app/v1"], "copies": 0, "ports": {"http": 8080}, "check": {"http": "/healthz"},
                "secrets": {"password": "app/db"}, "update": {"parallel": 2, "healthy_for": "5s"}},
    },
    "jobs": {"backup": {"command": ["/opt/backup"], "calendar": "2199-01-01 03:00 UTC", "timeout": "1h"}},
}


def site(member):
    """What cluster version 4 has added: checks, inputs, secrets, deployments and jobs."""
    key = member.dir.parent / "site.key"
    run(member.command, "secret", "keygen", key)
    member("secret", "use-key", key)
    member("secret", "put", "app/db", stdin=b"hunter2")
    member("kv", "put", "/:files/app/config", "port = 8080\n")
    member("apply", "-", stdin=json.dumps(SITE).encode())
    member("deploy", "wait", "app")
    member("deploy", "set", "app", "--wait", "--", "/opt/app/v2")
    return ["svc show db", "svc show tool", "deploy history app", "secret ls"]


FENCE_AGENT = {"fence_agent": "/opt/fence", "fence_options": {"plug": "2"}, "fence_secret": "fence/n2"}
SITE_5 = {
    "settings": {"failover.time": "20s"},
    "nodes": {"n2": FENCE_AGENT},
    "files": {"front/config": {"content": "first"}},
    "services": {
        "local": {"unit": "local.service", "data": "/srv/local", "stop_timeout": "1m", "fence_timeout": "2s"},
        "nfs": {"unit": "nfs.service", "data": {"path": "/srv/nfs", "shared": True, "allow_late_writes": True},
                "parts": ["srv-nfs.mount"]},
        "drbd": {"unit": "drbd-db.service", "data": {"path": "/srv/drbd", "drbd": "r0"},
                 "parts": ["lvm.service", "srv-drbd.mount"]},
        "mirrored": {"unit": "mirrored.service", "data": {"path": "/srv/mirrored", "replicated": True}},
        "long": {"command": ["/opt/long", "w" * 300, *map(str, range(20))], "data": "none",
                 "check": {"command": ["/opt/probe", *map(str, range(20))]}},
        "probed": {"unit": "probed.service", "ports": {"http": 8081},
                   "check": {"http": "/", "loopback": True, "headers": {"Host": "shop.example"}}},
        "front": {"command": ["/opt/front"], "copies": 1, "address": "10.0.0.60/24",
                  "files": {"config": "/:files/front/config"}, "secrets": {"password": "fence/n2"}},
    },
}


def kept_inputs(member):
    return [entry["value"] for entry in member.json("kv", "ls", "/:inputs", "-r", "--values")["entries"]]


def site_5(member):
    """What cluster version 5 has added, except what only hosts write: stamps of data, and their reports."""
    member("secret", "put", "fence/n2", stdin=b"hunter3")
    member.txn(put_json("/:nodes/n2", {"status": "Failed", "health": "Failed"}))
    member("apply", "-", stdin=json.dumps(SITE_5).encode())
    member("svc", "data", "local", "--accept", "n2")
    member("svc", "data", "mirrored", "--current", "n2")
    until("the first version keeps its file", lambda: "first" in kept_inputs(member))
    member("kv", "put", "/:files/front/config", "second")
    until("the second version keeps its file", lambda: "second" in kept_inputs(member))
    member("deploy", "stop", "front", "--wait")
    return [*(f"svc show {name}" for name in SITE_5["services"] if name != "front"),
            "deploy history front", "node show n2"]


SITE_6 = {
    "files": {"lb/upstream": {"content": "{{range ported http}}\nserver {{endpoint}};\n{{end}}\n"}},
    "services": {
        "delivered": {"command": ["./serve"], "user": "shop",
                      "program": {"url": "https://example.org/serve.tar.gz", "sha256": "0123456789abcdef" * 4}},
        "reloaded": {"unit": "reloaded.service", "reload": True, "reload_signal": "USR1",
                     "reload_test": ["/opt/lb", "-t"],
                     "files": {"upstream.conf": {"template": "/:files/lb/upstream", "mode": "0644"}}},
        "owned": {"unit": "owned.service",
                  "secrets": {"passwd": {"from": "app/db", "owner": "mqtt:mqtt", "mode": "0440"}}},
        "assigned": {"command": ["/opt/assigned"], "ports": {"http": "auto"}},
        "ported": {"command": ["/opt/ported"], "copies": 0, "ports": {"http": "auto", "admin": 9000}, "user": "shop"},
    },
    "jobs": {"report": {"command": ["/opt/report", "${BLIXARD_ARGS}"], "retries": 2}},
}


def site_6(member):
    """What cluster version 6 has added, except what only hosts write: assigned ports, ids of users, and reports."""
    member("apply", "-", stdin=json.dumps(SITE_6).encode())
    member("deploy", "wait", "ported")
    member("svc", "start", "assigned", "--wait", codes=(5,))  # no node fits
    member("svc", "stop", "assigned", "--wait")
    member("job", "run", "report", "--", "2026", "a b")
    member("job", "stop", "report")
    return [*(f"svc show {name}" for name in SITE_6["services"] if name != "ported"),
            "deploy history ported", "job status report"]
