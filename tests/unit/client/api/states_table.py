#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes the table of all public functions that test_states.c calls, from the headers and the list
of exported names: a function that is new is in it, and one whose arguments cannot be made is
an error here, not a gap.

usage: states_table.py INCLUDE_DIR SYM OUT
"""
import os
import re
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), "../../../../bindings/api"))
from headers import Headers

# Not called at all: why.
SKIPPED = {
    "blx_guard_storage": "runs until it is stopped, and may unmount",
    "blx_guard_address": "runs until it is stopped, and may change the network",
    "blx_service_verdict": "needs no member; tests/unit/workload/api/test_verdict.c does it",
    "blx_guard_kill": "kills what is bound to a guard of this machine",
    "blx_guard_run": "runs until it is stopped, and may kill what it guards",
    "blx_trigger_run": "runs until it is stopped; tests/unit/client/kit/test_trigger.c does it",
    "blx_secret_key_use": "needs a file with a key; tests/unit/workload/api/test_secret.c does it",
    "blx_secret_key_create": "writes a file; likewise",
    **dict.fromkeys(("blx_program_digest", "blx_program_upload"),
                    "needs files; tests/unit/workload/api/test_program.c does it"),
    "blx_allocator_set": "before anything else only",
    **dict.fromkeys(("blx_log_set", "blx_log_fields_set"),
                    "before the first member only; tests/unit/client/api/test_log.c does it"),
    "blx_malloc": "needs no member; tests/abi/allocator.c does it",
    "blx_units_open": "waits 5 s for a bus that is not there",
    "blx_allow_list_check": "needs no member; tests/unit/systemd/units/test_allow_check.c does it",
    "blx_unit_files_get": "asks the service manager of this machine",
    "blx_unit_usage_get": "likewise",
    "blx_region_demote": "the calls after it could not write; test_region.c does it",
    "blx_region_follow": "likewise",
    "blx_node_add_driver": "before the start only; tests/testing/test_workload.c does it",
    "blx_workload_lease_ms": "needs a run; likewise",
    **dict.fromkeys(("blx_workload_report", "blx_workload_set_data", "blx_txn_if_owner"),
                    "needs a run; tests/testing/test_driver.c does it"),
    **dict.fromkeys(("blx_node_leave", "blx_node_ready_wait"),
                    "tests/unit/cluster/embed/test_first_start.c does it"),
    **dict.fromkeys("""
        blx_reader_all blx_reader_create blx_reader_fail blx_reader_free blx_reader_line blx_reader_open
        blx_reader_load blx_reader_word
    """.split(), "needs no member; tests/unit/core/base/test_text.c does it"),
    **dict.fromkeys(("blx_checker_create", "blx_checker_free", "blx_checker_load", "blx_checker_try"),
                    "needs no member; tests/unit/ops/test_apply.c does it"),
    **dict.fromkeys(("blx_client_fd", "blx_client_process", "blx_client_timeout_ms"),
                    "needs a handle in the host's loop; test_host_loop.c does it"),
    "blx_node_start": "test_states.c does it, where the state is",
    "blx_node_stop": "likewise",
    "blx_node_stop_begin": "likewise",
    "blx_node_stop_async": "tests/unit/cluster/embed/test_life.c does it",
}

# These end what they are given: only their NULL is tried here, test_states.c ends what it made.
ENDERS = re.compile(r"^blx_(\w+_)?free$")

# Of those that take a client or a node and may fail: these change nothing of the store or of the
# members. What fails of all others says whether it was applied.
READS = set("""
    blx_acl_test blx_async blx_cache_open blx_config_get blx_elected blx_get blx_get_async blx_get_consistent
    blx_barrier blx_get_many blx_get_many_async blx_list_children_async blx_sql_query_async
    blx_view_values_async blx_view_groups_async
    blx_health_get blx_health_get_async blx_status_async blx_lease_renew blx_list_children
    blx_migration_wait blx_host_drain_wait blx_node_failure blx_node_hand_over blx_node_serve blx_node_unserve
    blx_place_model_read blx_ready_wait blx_record_get blx_service_can_run blx_service_is_on
    blx_place_model_read_for
    blx_place_model_update blx_metrics_text blx_shard_locate blx_shard_status blx_shard_wait
    blx_service_exec blx_service_inspect_data
    blx_service_logs_open blx_vm_balloon blx_vm_console_open blx_vm_inspect blx_vm_logs_open
    blx_region_diff blx_region_status blx_lease_renew_async blx_service_release blx_staleness_get
    blx_node_schedule_backups blx_snapshot_save_stale blx_secret_list blx_txn_put_secret
    blx_allow_list_ask blx_deployment_status blx_deployment_wait blx_job_status blx_job_wait blx_service_obstacles
    blx_snapshot_save blx_sql_query blx_status blx_view_values blx_view_groups blx_watch_open
""".split())

# Of those that take a client and wait for an answer: these have one without a quorum, even if
# reads are linearizable. The member of that test has no key, and refuses to make one.
ALONE = set("""
    blx_cache_open blx_call blx_host_drain_wait blx_member_rotate_key blx_snapshot_save_stale blx_status
    blx_allow_list_ask blx_metrics_text blx_staleness_get blx_watch_open
    blx_service_exec blx_service_inspect_data
    blx_service_logs_open blx_vm_balloon blx_vm_console_open blx_vm_inspect blx_vm_logs_open
""".split())

# Those that wait and take no client: which test cancels them, or why none does.
CANCELED_BY = {
    "blx_channel_read": "tests/unit/client/api/test_channel.c",
    "blx_channel_write": "tests/unit/client/api/test_channel.c",
    "blx_client_enroll": "tests/unit/client/handle/test_join.c",
    "blx_client_open": "tests/unit/client/handle/test_remote.c",
    "blx_cluster_join": "tests/unit/cluster/embed/test_join.c",
    "blx_cluster_probe": "tests/unit/cluster/embed/test_probe.c",
    "blx_node_leave": "it waits in calls that take a client, which are canceled here",
    "blx_node_ready_wait": "tests/unit/cluster/embed/test_first_start.c",
    "blx_node_stop": "a cancel does not end it",
    "blx_node_stop_async": "does not wait",
    "blx_node_stop_begin": "does not wait",
    "blx_unit_status_get": "tests/unit/client/api/test_async.c, as a part of blx_units_open()",
    **dict.fromkeys("""
        blx_unit_kill blx_unit_reload blx_unit_reset_failed blx_unit_restart blx_unit_run
        blx_unit_start blx_unit_stop
    """.split(), "tests/unit/systemd/api/test_unit_wait.c"),
}

# Handles that test_states.c makes: type, field of struct env.
HANDLES = {
    "blx_client": "client", "blx_node": "node", "blx_list": "list", "blx_sql": "sql",
    "blx_value": "value", "blx_txn": "txn", "blx_batch": "txn",
    "blx_txn_result": "txn_result", "blx_watch": "watch", "blx_lease": "lease",
    "blx_lock": "lock", "blx_cache": "cache", "blx_place_model": "model",
    "blx_place_plan": "plan", "blx_place_moves": "moves", "blx_units": "units",
    "blx_unit_watch": "unit_watch", "blx_incoming": "request", "blx_op": "op",
    "blx_record": "record", "blx_channel": "channel",
}
# What a call may give, and what lets go of it.
RELEASES = {
    "blx_list": "blx_list_free", "blx_sql": "blx_sql_free",
    "blx_value": "blx_value_free", "blx_txn": "blx_txn_free", "blx_batch": "blx_batch_free",
    "blx_txn_result": "blx_txn_result_free", "blx_watch": "blx_watch_free",
    "blx_lease": "blx_lease_free", "blx_lock": "blx_lock_free",
    "blx_cache": "blx_cache_free", "blx_place_model": "blx_place_model_free",
    "blx_place_plan": "blx_place_plan_free", "blx_place_moves": "blx_place_moves_free",
    "blx_units": "blx_units_free", "blx_unit_watch": "blx_unit_watch_free",
    "blx_node": "blx_node_free", "blx_client": "blx_client_free", "blx_op": "blx_op_free",
    "blx_record": "blx_record_free", "blx_channel": "blx_channel_free",
    "char": "blx_free", "void": "blx_free",
}
TEXTS = {
    "path": "/states/a", "pattern": "/states/**", "dir": "/states", "address": "unix:/dev/null/s",
    "member": "a", "function": "ping", "sql": "SELECT 1", "by": "group",
    "subject": "client:alice", "right": "read",
    "via": "127.0.0.1:1", "unit": "states.service", "run_dir": "/nonexistent", "field": "state",
    "data_dir": "/dev/null/states",
}
# Others than by their name.
TEXTS_OF = {
    ("blx_get_many", "paths"): "/states/a", ("blx_get_many_async", "paths"): "/states/a",
    ("blx_snapshot_save", "path"): "/dev/null/states.db",
    ("blx_snapshot_save_stale", "path"): "/dev/null/states.db",
    ("blx_snapshot_verify", "path"): "/dev/null/states.db",
    ("blx_snapshot_inspect", "path"): "/dev/null/states.db",
    ("blx_member_remove", "name"): "nobody", ("blx_member_demote", "name"): "nobody",
    ("blx_member_force_remove", "name"): "nobody", ("blx_member_force_demote", "name"): "nobody",
    ("blx_member_promote", "name"): "nobody", ("blx_leader_transfer", "name"): "nobody",
    ("blx_member_change_async", "name"): "nobody",
    ("blx_member_set_address", "name"): "nobody", ("blx_shard_add", "prefix"): "/sharded",
    ("blx_config_set", "name"): "drain.parallel", ("blx_config_set", "value"): "2",
    ("blx_host_drain", "node"): "nobody", ("blx_host_undrain", "node"): "nobody",
    ("blx_host_set_maintenance", "node"): "nobody", ("blx_host_confirm_off", "node"): "nobody",
    ("blx_host_restore", "node"): "nobody", ("blx_host_fill", "node"): "nobody",
    ("blx_host_failover", "node"): "nobody", ("blx_record_set_text", "text"): "Running",
    ("blx_record_set_json", "json"): r"\"Running\"",
    ("blx_service_set", "changes"): r"{\"cpu\":1}", ("blx_service_release", "manager"): "system",
    ("blx_txn_define", "definition"): "{}", ("blx_definition_defaults", "field"): "constraints",
    ("blx_deployment_define", "name"): "copied", ("blx_deployment_define", "definition"): r"{\"copies\":0}",
    ("blx_job_define", "name"): "timed", ("blx_job_define", "definition"): r"{\"suspended\":true}",
    ("blx_txn_define_job", "definition"): "{}", ("blx_service_obstacles", "question"): "{}",
    ("blx_deployment_set", "changes"): r"{\"copies\":0}",
    ("blx_txn_define_deployment", "definition"): r"{\"copies\":0}",
    ("blx_parse_quantity", "text"): "1", ("blx_parse_bool", "text"): "1",
    ("blx_parse_field", "text"): "Running",
    ("blx_parse_setting", "name"): "drain.parallel", ("blx_parse_setting", "text"): "2",
    ("blx_record_cas", "expect"): r"{\"state\":\"Unknown\"}",
}
CALLBACKS = {
    "blx_write_cb": "on_write", "blx_read_cb": "on_read", "blx_txn_cb": "on_txn",
    "blx_unit_cb": "NULL", "blx_unit_watch_cb": "NULL", "blx_log_cb": "NULL",
    "blx_log_fields_cb": "NULL",
    "blx_serve_cb": "on_call", "blx_list_cb": "on_list", "blx_sql_cb": "on_sql",
    "blx_async_fn": "on_run", "blx_async_cb": "on_ran",
    "blx_json_cb": "on_json", "blx_call_cb": "on_answer", "blx_lease_cb": "on_write",
    "blx_token_cb": "on_json",
}


def fail(text):
    sys.exit("states_table.py: " + text)


def declarations(headers):
    """By name: the type of the result, and the type, name and brackets of each parameter."""
    def param(p):
        return p["type"], p["name"], f"[{p['array_text']}]" if "array" in p else None

    return {function["name"]: (function["returns"]["type"], [param(p) for p in function["params"]])
            for function in headers.functions}


def structs(headers):
    """Those with a size in front, with the names of their fields."""
    return {struct["name"]: {field["name"] for field in struct["fields"][1:]}
            for struct in headers.structs if struct["fields"][0]["name"] == "size"}


def waits(params, sized):
    """Whether a function with these parameters waits in the calling thread."""
    if any(kind == "blx_op **" or kind in CALLBACKS for kind, _, _ in params):
        return False
    return any(param == "timeout_ms" or
               any(field in ("timeout_ms", "connect_timeout_ms")
                   for field in sized.get(kind.replace("const ", "").rstrip(" *"), ()))
               for kind, param, _ in params)


def asks(params):
    """Whether a function with these parameters sends requests and waits for the answers."""
    return any(kind in ("blx_client *", "blx_watch *", "blx_cache *") for kind, _, _ in params)


class Call:
    """One function: the lines of C that make its arguments, and how it is called."""

    def __init__(self, name, returns, params, sized):
        self.name, self.returns, self.params, self.sized = name, returns, params, sized
        self.before, self.after, self.args = [], [], []
        self.handles = 0
        self.structs = 0
        self.has_error = False
        for kind, param, array in params:
            self.args.append(self.argument(kind, param, array))

    def struct(self, kind, param, is_out):
        """A struct with a size in front: the wrong sizes are tried by its number."""
        self.before.append(f"{kind} {param} = {kind.upper()}_INIT;")
        if "timeout_ms" in self.sized[kind]:
            self.before.append(f"{param}.timeout_ms = timeout_ms_of_calls;")
        if "consistency" in self.sized[kind]:
            self.before.append(f"{param}.consistency = env->consistency;")
        if kind == "blx_place_request":
            self.before.append(f'{param}.name = "a";')
        if kind == "blx_shard_opts":
            self.before.append(f"{param}.groups = 1;")
        if kind == "blx_token_opts":
            self.before.append(f'{param}.name = "nobody";')
        self.before.append(f"if (env->odd_struct == {self.structs}) {{")
        self.before.append(f"\t{param}.size = env->odd_size;")
        self.before.append(f'\tenv->odd_init = "{kind.upper()}_INIT";')
        self.before.append("}")
        self.structs += 1
        return "&" + param

    def argument(self, kind, param, array):
        base = kind.replace("const ", "").replace("*", "").strip()
        stars = kind.count("*")
        if kind == "blx_error *":
            self.has_error = True
            return "env->error"
        if array is not None:
            self.before.append(f"char {param}{array} = \"\";")
            return param
        if stars == 1 and base in self.sized:
            return self.struct(base, param, "const" not in kind)
        if stars == 1 and base in HANDLES:
            self.handles += 1
            field = "vm" if self.name.startswith("blx_vm_") and base == "blx_record" else HANDLES[base]
            return f"env->null == {self.handles - 1} ? NULL : env->{field}"
        if stars == 2 and param.startswith("ret_") and "const" not in kind:
            self.before.append(f"{base} *{param} = NULL;")
            if base not in RELEASES:
                fail(f"{self.name}: what frees a {base}?")
            self.after.append(f"{RELEASES[base]}({param});")
            return "&" + param
        if kind == "const char *":
            text = TEXTS_OF.get((self.name, param), TEXTS.get(param, "a"))
            return f'"{text}"'
        if kind == "const char **":
            self.before.append(f"const char *{param} = NULL;")
            return "&" + param
        if kind == "const char *const *":
            text = TEXTS_OF.get((self.name, param), "a")
            self.before.append(f'static const char *const {param}[] = {{"{text}", NULL}};')
            return param
        if kind in CALLBACKS:
            return CALLBACKS[kind]
        if ENDERS.match(self.name):
            return "NULL"
        if kind == "void *" and param == "data":
            return "env"
        if kind == "const void *":
            return '"{}"' if param == "json" else '"x"'
        if kind in ("void *", "char *"):
            return "NULL"
        if stars == 1 and base in ("uint64_t", "size_t", "int"):
            self.before.append(f"{base} {param} = 0;")
            return "&" + param
        if kind == "uint32_t" and "ms" in param:
            return "timeout_ms_of_calls"
        if kind == "size_t":
            return "2" if self.name == "blx_record_create" else (
                "1" if "len" in param or param == "count" else "0")
        if param == "change":
            return "BLX_MEMBER_SET_ADDRESS"
        if kind in ("uint32_t", "uint64_t", "int64_t", "int"):
            return "0" if kind == "int" else "1"
        if kind == "const blx_member *":
            self.before.append(f'static const blx_member {param}[] = {{{{"a", "a:1", NULL}}}};')
            return param
        if kind == "const blx_allocator *":
            return "NULL"
        fail(f"{self.name}: teach me to make a \"{kind}\" ({param})")
        return None

    def body(self):
        lines = ["\t" + line for line in self.before]
        call = f"({self.name})({', '.join(self.args)})"
        if self.returns == "int":
            lines.append(f"\tint rv = {call};")
        elif self.returns == "void":
            lines.append(f"\t{call};")
        elif self.name == "blx_value_ref":
            lines.append(f"\tblx_value_free({call});")
        else:
            lines.append(f"\t(void){call};")
        lines.append("")
        lines += ["\t" + line for line in self.after]
        lines.append("\treturn " + ("rv;" if self.returns == "int" else "0;"))
        return "\n".join(lines)


def main(include, sym, out):
    headers = Headers(include)
    found = declarations(headers)
    sized = structs(headers)
    exported = re.findall(r"\b(blx_\w+);", open(sym, encoding="utf-8").read())
    missing = [name for name in exported if name not in found]
    if missing:
        fail("exported and not declared: " + " ".join(missing))
    missing = [name for name in exported if waits(found[name][1], sized) and
               not asks(found[name][1]) and name not in CANCELED_BY and not name.endswith("_init")]
    if missing:
        fail("which test cancels " + " ".join(missing) + "? Name it in CANCELED_BY.")
    missing = [f"{name}_init()" for name in sorted(sized) if f"{name}_init" not in found]
    if missing:
        fail("these structs have a size and no function that sets it: " + " ".join(missing))
    calls = [Call(name, *found[name], sized) for name in sorted(exported) if name not in SKIPPED]
    with open(out, "w", encoding="utf-8") as file:
        file.write("/* Written by states_table.py. */\n#include \"states.h\"\n\n")
        for call in calls:
            file.write(f"static int call_{call.name}(struct env *env)\n{{\n\t(void)env;\n"
                       f"{call.body()}\n}}\n\n")
        file.write("const struct call calls[] = {\n")
        for call in calls:
            owner = any(p[0] in ("blx_client *", "blx_node *") for p in call.params)
            calls_back = any(p[0] == "blx_op **" for p in call.params)
            is_asking = call.has_error and call.returns == "int" and not calls_back and \
                asks(call.params) and call.name != "blx_watch_position"  # it never waits
            file.write(f'\t{{"{call.name}", call_{call.name}, {call.handles}, {call.structs}, '
                       f'{int(call.has_error)}, {int(call.returns == "int")}, '
                       f'{int(ENDERS.match(call.name) is not None)}, {int(owner)}, '
                       f'{int(owner and call.has_error and call.name not in READS)}, '
                       f'{int(calls_back)}, {int(is_asking)}, '
                       f'{int(is_asking and call.name not in ALONE)}}},\n')
        file.write(f"}};\nconst size_t calls_count = {len(calls)};\n")


main(*sys.argv[1:])
