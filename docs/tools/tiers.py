# SPDX-License-Identifier: Apache-2.0
"""Tells the everyday functions from the rest, and names the one to prefer where functions overlap.

The manual orders its lists by this table, and marks the pages of the functions.
"""
import enum
import fnmatch
import functools
from collections.abc import Iterator, Mapping
from typing import NamedTuple


class Tier(enum.IntEnum):
    EVERYDAY = 0
    ADVANCED = 1
    TOOLS = 2


class Row(NamedTuple):
    patterns: str  # of functions, without "blx_", or of whole headers
    tier: Tier
    prefer: str = ""  # a function, without "blx_"
    unless: str = ""


TITLES = {Tier.EVERYDAY: "Everyday", Tier.ADVANCED: "Advanced", Tier.TOOLS: "For tools"}
MARKS = {Tier.EVERYDAY: "An everyday call.",
         Tier.ADVANCED: "Advanced: most programs do not need this call.",
         Tier.TOOLS: "For tools, such as installers, bindings and the blixard command."}

# The first matching row counts. A function without a row is advanced.
TABLE = (
    Row("cluster_init cluster_join", Tier.TOOLS, "node_create", "you write an installer"),
    Row("*_init", Tier.TOOLS),
    Row("batch_create", Tier.ADVANCED, "txn_create"),
    Row("batch_commit", Tier.ADVANCED, "txn_commit"),
    Row("cas", Tier.ADVANCED, "cas_revision", "you know the old value but not its revision"),
    Row("cas_async", Tier.ADVANCED, "cas_revision_async", "you know the old value but not its revision"),
    Row("delete_in_parts", Tier.TOOLS, "delete", "the tree is too large for one transaction"),
    Row("lease_grant lease_grant_async", Tier.EVERYDAY, "lease_hold", "your program decides when to renew"),
    Row("ready_wait", Tier.EVERYDAY, "node_ready_wait", "the member is in another process"),
    Row("node_create_*", Tier.ADVANCED, "node_create", "you link single modules"),
    Row("node_stop_async", Tier.ADVANCED, "node_stop_begin", "you need the callback"),
    Row("member_leave", Tier.TOOLS, "node_leave", "the member is in another process"),
    Row("member_force_demote", Tier.ADVANCED, "member_demote", "you accept the loss of the quorum"),
    Row("member_force_remove", Tier.ADVANCED, "member_remove", "you accept the loss of the quorum"),
    Row("snapshot_save_stale", Tier.ADVANCED, "snapshot_save", "the cluster has no quorum"),
    Row("service_replace", Tier.ADVANCED, "service_define", "you need the difference"),
    Row("service_patch", Tier.TOOLS, "service_set", "the fields are not part of the definition"),
    Row("service_is_ready service_is_reported_ready", Tier.ADVANCED, "service_verdict",
        "you want to ignore the health of the service's host"),
    Row("vm_replace", Tier.ADVANCED, "vm_define", "you need the difference"),
    Row("vm_declare", Tier.TOOLS, "vm_define", 'you need the behaviour of "blixard vm define"'),
    Row("vm_import", Tier.TOOLS, "vm_define", "the size and the disks must come from the runner on a host"),

    Row("node_create node_start node_ready_wait node_client node_state_get node_failure node_fd "
        "node_timeout_ms node_process node_stop node_stop_begin node_leave node_free", Tier.EVERYDAY),
    Row("client_open client_fd client_timeout_ms client_process client_free "
        "token_create* member_remove member_change_async op_* async free "
        "log_set version strerror err_*", Tier.EVERYDAY),
    Row("get get_consistent get_async value_ref value_free value_data value_len value_revision "
        "list_children* list_count list_at list_more list_free put* cas_revision* delete delete_async",
        Tier.EVERYDAY),
    Row("txn_create txn_free txn_if_absent txn_if_exists txn_if_value txn_if_revision txn_if_held "
        "txn_if_owner txn_put txn_put_leased txn_delete* txn_get txn_else txn_commit* txn_result_*",
        Tier.EVERYDAY),
    Row("watch_open watch_next watch_fd watch_free lease.h workload.h", Tier.EVERYDAY),
    Row("workload_define service_define service_set service_start service_stop service_restart "
        "service_remove service_verdict", Tier.EVERYDAY),

    Row("node_key node_rebuild cluster_* snapshot_verify snapshot_inspect shard_recover malloc "
        "definition_* checker_* allow_list_* guard_* gate_check unit_*_text", Tier.TOOLS),
    Row("admin.h apply.h bench.h command.h dashboard.h doctor.h history.h logs.h parse.h runner.h "
        "setting.h text.h transfer.h txnfile.h vmadmin.h", Tier.TOOLS),
)
# The headers that only include others.
UMBRELLAS = {"blixard-client.h": Tier.EVERYDAY, "blixard-ops.h": Tier.TOOLS}


def matches(pattern: str, name: str, header: str) -> bool:
    return pattern == header or fnmatch.fnmatchcase(name, f"blx_{pattern}")


@functools.cache
def row_of(name: str, header: str) -> Row:
    found = (row for row in TABLE if any(matches(one, name, header) for one in row.patterns.split()))
    return next(found, Row("", Tier.ADVANCED))


def of_header(header: str, headers: Mapping[str, str]) -> Tier:
    """The first tier in which it has a function. headers has the header of each function."""
    tiers = (row_of(name, header).tier for name, own in headers.items() if own == header)
    return min(tiers, default=UMBRELLAS.get(header, Tier.ADVANCED))


def advice(row: Row) -> str:
    """The sentence that names the function to prefer; empty without one."""
    return row.prefer and f"Prefer blx_{row.prefer}(){', unless ' if row.unless else ''}{row.unless}."


def faults(headers: Mapping[str, str]) -> Iterator[str]:
    """Each pattern must decide about some function."""
    for row in TABLE:
        own = [(name, header) for name, header in headers.items() if row_of(name, header) is row]
        for pattern in row.patterns.split():
            if not any(matches(pattern, name, header) for name, header in own):
                yield f"docs/tools/tiers.py: {pattern} matches nothing that earlier rows have left"
        if row.prefer and f"blx_{row.prefer}" not in headers:
            yield f"docs/tools/tiers.py: blx_{row.prefer} does not exist"
