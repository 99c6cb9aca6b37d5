# SPDX-License-Identifier: Apache-2.0
"""What the types of a declaration do not show. blixard/blixard.h states the rules, and these tables
repeat what the comments say about each handle and each exception.
"""

# Which threads may use a handle: "any", or "one" at a time. README.md explains the words.
THREADS_OF_HANDLE = {
    **dict.fromkeys(("blx_apply", "blx_checker", "blx_export", "blx_import", "blx_replay", "blx_txnfile"), "one"),
    **dict.fromkeys("""
        blx_cache blx_client blx_incoming blx_lease blx_list blx_lock blx_node blx_op blx_unit_watch
        blx_testcluster blx_units blx_value
    """.split(), "any"),
    **dict.fromkeys("""
        blx_batch blx_channel blx_place_model blx_place_moves blx_place_plan blx_record blx_sim blx_sql
        blx_txn blx_txn_result blx_watch
    """.split(), "one"),
    **dict.fromkeys(("blx_blackbox", "blx_doctor_agent", "blx_http", "blx_report"), "any"),
    **dict.fromkeys(("blx_dns", "blx_endpoints"), "any"),
    **dict.fromkeys(("blx_daemon", "blx_dashboard", "blx_reader", "blx_timeline"), "one"),
}

# Functions with another rule than their handles.
THREADS = {
    **dict.fromkeys(("blx_allocator_set", "blx_log_set", "blx_log_fields_set"), "setup"),
    **dict.fromkeys(("blx_node_fd", "blx_node_timeout_ms", "blx_node_process"), "loop"),
    **dict.fromkeys(("blx_client_fd", "blx_client_timeout_ms", "blx_client_process"), "loop"),
    **dict.fromkeys(("blx_blackbox_start", "blx_blackbox_stop"), "one"),
    **dict.fromkeys(("blx_daemon_log_start", "blx_daemon_run"), "setup"),
    "blx_value_free": "any",  # it drops one reference
}

# Handles that no function called HANDLE_free() ends.
ENDED_BY = {"blx_incoming": ["blx_incoming_answer", "blx_incoming_refuse"]}

# An int is a code if the function has a blx_error or a ret_ parameter, or adds to a transaction.
# These are all others.
INT_RESULTS = {
    **dict.fromkeys(("blx_allocator_set", "blx_place_model_remove_node"), "code"),
    **dict.fromkeys(("blx_node_fd", "blx_node_process", "blx_watch_fd"), "value_or_code"),
    **dict.fromkeys(("blx_client_fd", "blx_client_process", "blx_lease_fd", "blx_lock_fd"), "value_or_code"),
    **dict.fromkeys("""
        blx_client_timeout_ms blx_err_is_temporary blx_list_more blx_node_timeout_ms blx_record_kind_at
        blx_record_kind_of blx_sql_next blx_sql_type blx_sim_continues blx_txn_result_succeeded
    """.split(), "value"),
}

# A returned pointer is borrowed from the first parameter. These are not.
RESULT_OWNERSHIP = {
    "blx_malloc": "owned",
    "blx_value_ref": "owned",
    **dict.fromkeys("""
        blx_err_name blx_strerror blx_unit_active_text blx_unit_load_text blx_version
    """.split(), "static"),
}

# Parameters that do not follow the rules: function or callback, parameter.
PARAMS = {
    ("blx_channel_read", "buffer"): {"direction": "out", "ownership": "caller", "length": "size"},
    ("blx_watch_position", "ret_text"): {"length": "size"},
    ("blx_text_escape", "ret_text"): {"length": "size"},
    ("blx_reader_all", "ret_data"): {"length": "ret_len"},
    ("blx_call", "ret_answer"): {"length": "ret_len"},
    ("blx_place_model_update", "model"): {"direction": "inout"},
    ("blx_reserve_with", "model"): {"direction": "inout"},
    ("blx_place_what_if", "model"): {"direction": "inout", "ownership": "kept"},
    ("blx_place", "model"): {"ownership": "kept"},
    ("blx_testcluster_client", "cluster"): {"ownership": "kept"},
    ("blx_unit_watch_open", "units"): {"ownership": "kept"},
    **{(function, "client"): {"ownership": "kept"} for function in """
        blx_cache_open blx_elect blx_lease_hold blx_lock_acquire blx_service_logs_open
        blx_vm_console_open blx_vm_logs_open blx_watch_open
    """.split()},
    ("blx_blackbox_start", "node"): {"ownership": "kept"},
    ("blx_doctor_agent_create", "node"): {"ownership": "kept"},
    ("blx_dns_start", "client"): {"ownership": "kept"},
    ("blx_http_start", "client"): {"ownership": "kept"},
    ("blx_metrics_json_free", "json"): {"direction": "in", "ownership": "taken"},
    ("blx_vm_json_free", "json"): {"direction": "in", "ownership": "taken"},
    ("blx_history_free", "json"): {"direction": "in", "ownership": "taken"},
    ("blx_list_cb", "list"): {"ownership": "taken", "free": "blx_list_free"},
    ("blx_sql_cb", "sql"): {"ownership": "taken", "free": "blx_sql_free"},
    ("blx_txn_cb", "result"): {"ownership": "taken", "free": "blx_txn_result_free"},
    ("blx_serve_cb", "request"): {"ownership": "taken", "free": "blx_incoming_answer"},
}

# Codes that a function may return although its comment does not name them.
COMMON_ERRORS = {
    "local": ["BLX_EINVAL", "BLX_ENOMEM"],
    "request": """
        BLX_EINVAL BLX_ENOMEM BLX_ENOQUORUM BLX_ETIMEOUT BLX_EBUSY BLX_ECANCELED BLX_ENOSPC
        BLX_ETOOBIG BLX_EPERM BLX_EPROTO BLX_ENOSYS BLX_EFORK BLX_ESESSION BLX_EUNAVAILABLE
        BLX_ECONNECT BLX_EQUOTA BLX_EREMOVED BLX_EREADONLY
    """.split(),
}
