#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Holds the objects to the layers: no function of a folder calls one of a folder above it, and
files of one folder call each other in circles only where CIRCLES says why. The library for clients
has no function of a folder that only a member needs, and does not need its libraries.

usage: links.py ROOT BUILD [LIBBLIXARD_CLIENT]
"""
import os
import pathlib
import re
import subprocess
import sys

sys.dont_write_bytecode = True
from tidy import layer_of, layers_of  # noqa: E402 (after the line above)

# The files of a circle, and why it is one. A build has one of guard_015 and guard_022, the files for
# the versions of libraft; both are guard_0xx here.
CIRCLES = {
    frozenset("store/kv/cursor store/kv/tnode store/kv/tree".split()):
        "a cursor walks the tree's nodes, and the tree lists by cursors",
    frozenset("store/kv/effort store/kv/keep store/kv/txn store/kv/txn_guard".split()):
        "a put carries conditions, which are guards, which are lines of a transaction",
    frozenset("client/api/watch client/api/watch_fetch client/api/watch_initial client/api/watch_lanes "
              "client/api/watch_open client/api/watch_read client/api/watch_start".split()):
        "one watch: its life, its start, its first values, its lanes, fetching its events, and reading them",
    frozenset("store/machine/keeps store/machine/keeps_settle".split()):
        "one state in two files: what follows from a change, and its portions",
    frozenset("cluster/raft/guard cluster/raft/guard_0xx cluster/raft/guard_append "
              "cluster/raft/guard_check cluster/raft/guard_conf cluster/raft/guard_install "
              "cluster/raft/guard_lead cluster/raft/guard_load cluster/raft/guard_recv "
              "cluster/raft/guard_send cluster/raft/guard_snapshot cluster/raft/guard_turn "
              "cluster/raft/guard_vote".split()):
        "one raft_io; each file has one fault of libraft, and enters and leaves by guard.c",
    frozenset("workload/leader/decide/place/address workload/leader/decide/hand workload/leader/decide/scene/scene "
              "workload/leader/decide/stay workload/leader/decide/uses "
              "workload/leader/decide/namesakes workload/leader/decide/recovery "
              "workload/leader/decide/place/newer_data".split()):
        "each write of a service names its hosts by their members, and forgetting a host is a step; "
        "one step: it takes its unit and its address and writes its use, and a use that differs begins a step; "
        "the scene asks whether a service stays, and the steps of one that stays read the scene; "
        "one file has the state of a recovery, which the scene and the steps ask, and the step that ends it",
    frozenset("cluster/member/related cluster/member/related_alarm cluster/member/related_dial".split()):
        "one detector: its tick dials and logs, a connection reports what it has heard, and both use the own report",
    frozenset("cluster/shard/planner cluster/shard/removal cluster/shard/removal_v5".split()):
        "a removal writes maps by the planner, which below cluster version 6 asks the removal who is leaving",
    frozenset("workload/leader/decide/copies/copies workload/leader/decide/copies/rollout".split()):
        "one decider: a rollout replaces copies, and both wait for the minimum",
    frozenset("workload/leader/decide/copies/census workload/leader/decide/copies/choose "
              "workload/leader/decide/copies/failures workload/leader/decide/copies/steps "
              "workload/leader/decide/copies/vip_record".split()):
        "the census includes the failures of copies, and a failed copy is replaced on a chosen node; "
        "a copy stops after its address has left, and the record of the address is removed like a copy",
    frozenset("workload/define/deployment_define workload/define/edit workload/define/edit_diff "
              "workload/define/edit_parse workload/define/job_define workload/define/kinds "
              "workload/define/service_define workload/define/vm_define".split()):
        "the table of kinds names the hooks of each kind, and these use the steps that all kinds share",
    frozenset("systemd/units/unit_ends systemd/units/unit_read".split()):
        "a query recalls the end of an unloaded unit, and that end was parsed like the answer to a query",
    frozenset("ops/apply/plan ops/apply/plan_files".split()):
        "one plan: the step of a file goes with the steps of its users",
    frozenset("ops/apply/desired ops/apply/nodes ops/apply/slips ops/apply/slips_words "
              "ops/apply/slips_fields ops/apply/slips_variables ops/apply/stored".split()):
        "the reader of a file reads its nodes and warns of slips, and both use its table of sections; "
        "nodes are read from the store like the other sections",
    frozenset("cluster/wal/open cluster/wal/space cluster/wal/wal".split()):
        "one log: opening it, its space, and writing to it",
    frozenset("core/rpc/conn core/rpc/conn_hello core/rpc/conn_proof".split()):
        "one connection: its frames, its handshake, and the proof of the secret",
    frozenset("core/os/uv_env core/os/uv_work".split()):
        "one env: its loop, and its other threads",
    frozenset("workload/host/run/agent workload/host/run/agent_check workload/host/run/agent_do "
              "workload/host/run/agent_fence "
              "workload/host/run/agent_index workload/host/run/agent_list workload/host/run/agent_migrate "
              "workload/host/run/agent_ports workload/host/run/agent_shards workload/host/run/driver_unit "
              "workload/host/run/agent_data workload/host/run/agent_data_copy workload/host/run/data_survey "
              "workload/host/run/driver_data workload/host/run/agent_stops "
              "workload/host/run/agent_hold workload/host/run/agent_order workload/host/run/agent_report "
              "workload/host/run/agent_room workload/host/run/agent_units workload/host/run/agent_watch".split()):
        "one agent: what it looks after, what it does and reports, and its units and their data; "
        "the driver of units asks it which ports other servers have",
    frozenset("store/record/rule/rule store/record/rule/rule_address store/record/rule/rule_copy "
              "store/record/rule/rule_data store/record/rule/rule_fence store/record/rule/rule_item "
              "store/record/rule/rule_host store/record/rule/rule_migration store/record/rule/rule_service "
              "store/record/rule/rule_vm "
              "store/record/rule/rule_colocation store/record/rule/rule_job store/record/rule/rule_waiver".split()):
        "one set of rules: about a change, one item, each kind of record, and each feature of a service",
    frozenset("cluster/sql/query cluster/sql/query_func cluster/sql/query_table".split()):
        "one connection with its functions and its table",
    frozenset("core/base/text core/base/text_word".split()):
        "one reader: it splits a line into words, and a wrong word is an error of that line",
    frozenset("cluster/shard/life cluster/shard/replica cluster/shard/run cluster/shard/wait_queue".split()):
        "a poll starts the replicas that the map names, and a replica is polled at its start "
        "and when a wait for a lock times out",
    frozenset("cluster/shard/beat cluster/shard/calm".split()):
        "a beat with news ends the calm, and so does a beat that is overdue",
    frozenset("client/handle/near client/handle/remote_conn client/handle/remote_probe "
              "client/handle/remote_reply client/handle/remote_search".split()):
        "one handle: its connection asks for the next address, and a probe or a reply ends that connection",
    frozenset("cluster/shard/commit cluster/shard/commit_batch cluster/shard/commit_order cluster/shard/route".split()):
        "one request: its route begins a commit over groups, which fails it if a group has no quorum; "
        "a commit may join a batch, which then prepares and concludes it, or get its locks in order",
    frozenset("cluster/member/dispatch cluster/member/expire cluster/member/node".split()):
        "one member: its events lead to requests, which lead to events",
    frozenset("systemd/units/unit_address systemd/units/unit_allow systemd/units/unit_bus systemd/units/unit_call "
              "systemd/units/unit_deliver systemd/units/unit_gate systemd/units/unit_gater systemd/units/unit_manager "
              "systemd/units/unit_notice systemd/units/unit_outcome systemd/units/unit_release "
              "systemd/units/unit_remake systemd/units/unit_setup systemd/units/unit_stay systemd/units/unit_steps "
              "systemd/units/unit_lacks systemd/units/unit_needs systemd/units/unit_ping "
              "systemd/units/unit_owners systemd/units/unit_update systemd/units/unit_account "
              "systemd/units/parts/gate systemd/units/parts/steps systemd/units/parts/watch "
              "systemd/units/unit_audit systemd/units/unit_note systemd/units/unit_remains "
              "systemd/units/unit_watch_gate systemd/units/unit_watch_report "
              "systemd/units/unit_prepare_stop systemd/units/unit_upgrades systemd/units/unit_privileges "
              "systemd/units/unit_keep systemd/units/unit_tidy systemd/units/unit_watch".split()):
        "one table of units: managers, watches, gates, calls, parts, notes, and what is allowed",
}


# The last layer that a client needs, and the libraries that only a member needs.
CLIENT_LAST = "vm/api"
OF_MEMBER = ("libraft", "libsqlite3", "libsystemd")


def objects_of(root, build, layers):
    for layer in layers:
        # Meson names the object of io/io_log.c io_io_log.c.o.
        folder = pathlib.Path(root, "lib", layer)
        nested = [str(path.relative_to(folder))[:-2] for path in folder.glob("*/*.c")]
        sources = {name.replace("/", "_"): name for name in nested}
        for where, _, names in os.walk(os.path.join(build, "lib", layer)):
            for name in sorted(names):
                if name.endswith(".c.o"):
                    file = re.sub(r"_0\d\d$", "_0xx", sources.get(name[:-4], name[:-4]))
                    yield f"{layer}/{file}", os.path.join(where, name)


def read_symbols(objects):
    """Who defines each name, and which names each file wants."""
    names = {path: name for name, path in objects}
    defined, wanted = {}, {name: set() for name in names.values()}
    if names:
        lines = subprocess.run(["nm", "-A", *names], capture_output=True, text=True,
                               check=True).stdout.splitlines()
        for path, _, symbol in (line.partition(":") for line in lines):
            parts = symbol.split()
            if parts[0] == "U":
                wanted[names[path]].add(parts[1])
            elif len(parts) == 3 and parts[1] in "TDBR":
                defined[parts[2]] = names[path]
    return defined, wanted


def circles_of(graph):
    """The strongly connected components of more than one file, by Tarjan."""
    index, low, stack, found = {}, {}, [], []

    def visit(node):
        index[node] = low[node] = len(index)
        stack.append(node)
        for other in sorted(graph[node]):
            if other not in index:
                visit(other)
            if other in stack:
                low[node] = min(low[node], low[other])
        if low[node] == index[node]:
            at = stack.index(node)
            circle = stack[at:]
            del stack[at:]
            if len(circle) > 1:
                found.append(frozenset(circle))

    for node in sorted(graph):
        if node not in index:
            visit(node)
    return found


def check(root, build):
    layers = layers_of(root)
    defined, wanted = read_symbols(objects_of(root, build, layers))
    graph = {name: set() for name in wanted}
    faults = []
    for name, symbols in sorted(wanted.items()):
        for symbol in sorted(symbols):
            other = defined.get(symbol, name)
            if layers.index(layer_of(other, layers)) > layers.index(layer_of(name, layers)):
                faults.append(f"lib/{name}: calls {symbol}() of lib/{other}, which stands above it")
            elif other != name:
                graph[name].add(other)
    circles = circles_of(graph)
    for circle in circles:
        if circle not in CIRCLES:
            faults.append("a circle of files that CIRCLES does not explain: " +
                          " ".join(sorted(circle)))
    for circle in CIRCLES:
        if circle not in circles:
            faults.append("CIRCLES explains a circle that is none: " + " ".join(sorted(circle)))
    if not wanted:
        faults.append(f"{build}: no objects")
    return faults


def check_client(root, build, library):
    """The library has its debugging symbols here, and so the names of all its functions."""
    layers = layers_of(root)
    first = layers.index(CLIENT_LAST) + 1
    defined, _ = read_symbols(objects_of(root, build, layers))
    lines = subprocess.run(["nm", library], capture_output=True, text=True,
                           check=True).stdout.splitlines()
    has = {line.split()[-1] for line in lines}
    faults = [f"{library}: has {name}() of lib/{where}, which is for members"
              for name, where in sorted(defined.items())
              if name in has and layers.index(layer_of(where, layers)) >= first]
    if "blx__client_init" not in has:
        faults.append(f"{library}: no symbols")
    dynamic = subprocess.run(["readelf", "-d", library], capture_output=True, text=True,
                             check=True).stdout
    return faults + [f"{library}: needs {name}, which is for members"
                     for name in OF_MEMBER if name + "." in dynamic]


if __name__ == "__main__":
    sys.setrecursionlimit(10000)
    found_faults = check(sys.argv[1], sys.argv[2])
    if len(sys.argv) > 3:
        found_faults += check_client(*sys.argv[1:4])
    print("\n".join(found_faults))
    sys.exit(1 if found_faults else 0)
