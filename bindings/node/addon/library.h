/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The functions of the library that the program has chosen. The addon does not link it, because
 * native.C must get the same copy, and the library must not bind to node's libuv and OpenSSL.
 */
#ifndef BLX_NODE_LIBRARY_H
#define BLX_NODE_LIBRARY_H

#include <blixard/blixard-client.h>

/* clang-format off */
#define LIBRARY_FUNCTIONS(X) \
	X(cas_async) X(cas_revision_async) X(client_free) X(client_open) X(delete_async) X(elect) \
	X(err_is_temporary) X(err_name) X(get_async) X(lease_grant_async) X(lease_renew_async) \
	X(lease_revoke_async) X(list_at) X(list_children_async) X(list_free) X(list_revision) \
	X(lock_acquire) X(lock_fd) X(lock_fence) X(lock_free) X(lock_left_ms) X(lock_path) \
	X(op_cancel) X(op_free) X(parse_name) X(parse_quantity) X(put_async) \
	X(put_if_absent_async) X(status_async) X(strerror) X(trigger_remove) X(trigger_run) \
	X(txn_commit_async) X(txn_create) X(txn_delete) X(txn_delete_tree) X(txn_else) X(txn_free) \
	X(txn_get) X(txn_if_absent) X(txn_if_exists) X(txn_if_held) X(txn_if_revision) \
	X(txn_if_value) X(txn_put) X(txn_result_at) X(txn_result_free) X(txn_result_revision) \
	X(txn_result_succeeded) X(value_data) X(value_free) X(value_len) X(value_ref) \
	X(value_revision) X(value_version) X(watch_fd) X(watch_free) X(watch_next) X(watch_open)
/* clang-format on */

/* Each field is the function with "blx_" before its name. */
struct library {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is declared */
#define LIBRARY_FIELD(name) __typeof__(blx_##name) *name;
	LIBRARY_FUNCTIONS(LIBRARY_FIELD)
#undef LIBRARY_FIELD
};

/* Returns NULL, or the message of the loader. The library stays loaded. */
const char *library_load(struct library *library, const char *file);

#endif
