/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member with its own loop: node/ on an env of libuv. This file creates it and answers
 * questions about it; node_life.c starts, runs and stops it.
 */
#include "cluster/embed/node.h"

#include "cluster/embed/first_start.h"
#include "cluster/embed/founders.h"
#include "cluster/embed/local.h"
#include "cluster/embed/opts_copy.h"
#include "cluster/member/node.h"
#include "cluster/shard/shards.h"
#include "cluster/snapshot/sqlite_shared.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/stack.h"
#include "core/os/tls/tls_files.h"
#include "core/os/uv_env.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

void(blx_node_opts_init)(blx_node_opts *opts)
{
	blx__opts_init_first(opts, offsetof(blx_node_opts, watermark_path));
}

void(blx_node_state_init)(blx_node_state *state)
{
	blx__opts_init_first(state, offsetof(blx_node_state, is_ready));
}

static void on_change(void *data)
{
	blx_node *node = data;

	if (node->on_change != NULL && (node->opener == NULL || node->is_open)) {
		node->on_change(node, node->data);
	}
}

static void inner_opts(const blx_node_opts *opts, blx_node *node, struct blx__node_opts *ret)
{
	bool services = (opts->flags & BLX_NODE_SERVICES) != 0;

	*ret = (struct blx__node_opts){
		.env = node->env,
		.data_dir = opts->data_dir,
		.socket_path = opts->socket_path,
		.watermark_path = opts->watermark_path,
		.listen = opts->listen,
		.zone = opts->zone,
		.tls = node->tls,
		.tls_dir = node->tls_dir,
		.insecure_transport = (opts->flags & BLX_NODE_INSECURE_TRANSPORT) != 0,
		.lease_reads = (opts->flags & BLX_NODE_LEASE_READS) != 0,
		.vm_socket = services && opts->vm_socket == NULL ? BLX_VM_SOCKET : opts->vm_socket,
		.logs_socket =
			services && opts->logs_socket == NULL ? BLX_LOGS_SOCKET : opts->logs_socket,
		.election_timeout_ms = opts->election_timeout_ms,
		.heartbeat_ms = opts->heartbeat_ms,
		.log_bytes = opts->log_bytes,
		.snapshot_entries = opts->snapshot_entries,
		.segment_bytes = opts->segment_bytes,
		.on_change = on_change,
		.data = node,
	};
}

struct open_call {
	struct blx__node_opts opts;
	blx_node *node;
	blx_error *error;
	int code;
};

static void open_call_run(void *data)
{
	struct open_call *call = data;

	call->code = blx__node_open(&call->opts, &call->node->node, call->error);
}

static int open_inner(const blx_node_opts *opts, blx_node *node, blx_error *error)
{
	struct open_call call = {.node = node, .error = error};

	inner_opts(opts, node, &call.opts);
	if (!blx__stack_run(open_call_run, &call)) {
		call.code =
			blx__error_set(error, BLX_ENOMEM, "create a member: no memory for a stack");
	}
	return call.code;
}

/* Encrypts the connections of this member once it has a key. */
static int open_tls(const blx_node_opts *opts, blx_node *node, blx_error *error)
{
	struct blx__tls_files read;
	struct blx__tls_texts texts;
	int rv;

	node->tls_dir = blx__strdup(opts->tls_dir != NULL ? opts->tls_dir : opts->data_dir);
	if (node->tls_dir == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
	}
	rv = blx__tls_files_read(node->env->files, node->tls_dir, &read, error);
	if (rv == BLX_ENOENT && opts->tls_dir == NULL) {
		return blx__tls_create(node->env, NULL, &node->tls, error);
	}
	if (rv != 0) {
		return rv;
	}
	texts = (struct blx__tls_texts){.key = read.key, .ca = read.ca, .crl = read.crl};
	rv = blx__tls_create(node->env, &texts, &node->tls, error);
	blx__tls_files_finish(&read);
	return rv;
}

static int open_client(const blx_node_opts *opts, blx_node *node, blx_error *error)
{
	struct blx__local_opts inner = {.node = node->node,
		.on_loop = blx__api_node_on_loop,
		.data = node,
		.root_drop = &node->root_drop,
		.writes_max = opts->writes_max};

	blx__root_drop_init(&node->root_drop, node->node, node->env);
	return blx__client_local_create(&inner, &node->client, error);
}

static int flags_check(const struct blx__node_kind *kind, uint32_t flags, blx_error *error)
{
	if ((flags & BLX_NODE_SERVICES) != 0 && !kind->has_services) {
		return blx__error_set(error, BLX_ENOSYS,
			"create a member: BLX_NODE_SERVICES needs the service module; link "
			"libblixard-service and call blx_node_create_with_services()");
	}
	if ((flags & BLX_NODE_NO_THREADS) != 0 && (flags & BLX_NODE_SERVICES) != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"create a member: BLX_NODE_SERVICES needs threads and child processes; use "
			"BLX_NODE_HOST_LOOP instead of BLX_NODE_NO_THREADS");
	}
	return blx__flags_check(flags,
		BLX_NODE_HOST_LOOP | BLX_NODE_INSECURE_TRANSPORT | BLX_NODE_LEASE_READS |
			BLX_NODE_SERVICES | BLX_NODE_NO_THREADS | BLX_NODE_BOOTSTRAP |
			BLX_NODE_NO_WAIT | BLX_NODE_LOW_PRIORITY_SNAPSHOTS,
		"blx_node_opts", BLX_OUTCOME_NONE, error);
}

static void close_tls(blx_node *node)
{
	blx__tls_destroy(node->tls);
	blx__free(node->tls_dir);
	node->tls = NULL;
	node->tls_dir = NULL;
}

/* Loads the data. May be repeated after a failure, unless that has left node->node set. */
static int open_member(const blx_node_opts *opts, blx_node *node, blx_error *error)
{
	int rv;

	PRE(node->node == NULL);

	blx__uv_env_open_data_dir(node->env, opts->data_dir);
	rv = open_tls(opts, node, error);
	rv = rv != 0 ? rv : open_inner(opts, node, error);
	if (rv != 0) {
		close_tls(node);
	}
	return rv;
}

static int open_parts(const blx_node_opts *opts, blx_node *node, blx_error *error)
{
	int rv = open_client(opts, node, error);

	if (rv == 0 && node->kind->add_modules != NULL) {
		rv = node->kind->add_modules(opts, node, error);
	}
	return rv;
}

/* ---- BLX_NODE_NO_WAIT ------------------------------------------------------------ */

static int on_load(const blx_node_opts *opts, void *data, blx_error *error)
{
	return open_member(opts, data, error);
}

/* The desk opens first, so that on_change can both add drivers and make requests. */
static int on_loaded(const blx_node_opts *opts, void *data, blx_error *error)
{
	blx_node *node = data;
	int rv = open_parts(opts, node, error);

	if (rv != 0) {
		return rv;
	}
	blx__desk_open(blx__node_desk(node->node));
	node->is_open = true;
	on_change(node);
	rv = blx__api_node_runs(node) ? blx__api_node_begin(node, error) : 0;
	if (!node->has_begun) {
		blx__desk_close(blx__node_desk(node->node));
	}
	return rv;
}

static void on_failed(void *data)
{
	blx_node *node = data;

	if (node->on_change != NULL) {
		node->on_change(node, node->data);
	}
}

/* ---- creation -------------------------------------------------------------------- */

static int open_now(const blx_node_opts *user_opts, blx_node *node, blx_error *error)
{
	struct blx__opts_copy copy;
	int rv = blx__opts_copy_init(&copy, user_opts, error);

	if (rv != 0) {
		return rv;
	}
	rv = open_member(&copy.opts, node, error);
	rv = rv != 0 ? rv : open_parts(&copy.opts, node, error);
	node->is_open = rv == 0;
	blx__opts_copy_finish(&copy);
	return rv;
}

static int open_env(const blx_node_opts *opts, blx_node *node, blx_error *error)
{
	int rv = blx__uv_env_create(&node->env, error);

	if (rv != 0) {
		return rv;
	}
	if ((opts->flags & BLX_NODE_NO_THREADS) != 0) {
		blx__uv_env_limit_threads(node->env, BLX__UV_THREADS_NONE);
	}
	node->lowers_priority = (opts->flags & BLX_NODE_LOW_PRIORITY_SNAPSHOTS) != 0;
	if (node->lowers_priority) {
		blx__uv_env_lower_priority(node->env);
	}
	return 0;
}

static int create(const struct blx__node_kind *kind, const blx_node_opts *opts, blx_node **ret_node,
	blx_error *error)
{
	static const struct blx__opener_cbs cbs = {
		.load = on_load, .on_loaded = on_loaded, .on_failed = on_failed};
	blx_node *node = blx__calloc(1, sizeof *node);
	int rv;

	if (node == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
	}
	blx__api_node_init(node);
	node->kind = kind;
	node->host_loop = (opts->flags & (BLX_NODE_HOST_LOOP | BLX_NODE_NO_THREADS)) != 0;
	node->on_change = opts->on_change;
	node->data = opts->data;
	rv = open_env(opts, node, error);
	if (rv == 0) {
		rv = (opts->flags & BLX_NODE_NO_WAIT) != 0
			     ? blx__opener_create(node->env, opts, &cbs, node, &node->opener, error)
			     : open_now(opts, node, error);
	}
	if (rv != 0 && node->node != NULL) {
		blx_node_free(node); /* also closes its log, as after a run */
		return rv;
	}
	if (rv != 0) {
		blx__api_node_release(node);
		return rv;
	}
	*ret_node = node;
	/* success: clears errors about files that need not exist */
	return blx__error_leave(0, error);
}

int blx__api_node_create(const struct blx__node_kind *kind, const blx_node_opts *user_opts,
	blx_node **ret_node, blx_error *error)
{
	BLX__ENTER(error);

	blx_node_opts opts;
	int rv;

	/* The options of that release end here, and have on_change and data in other places. */
	if (user_opts != NULL && user_opts->size == offsetof(blx_node_opts, guard_command)) {
		return blx__refuse_2efc159("create a member", error);
	}
	if (BLX__OPTS(&opts, user_opts, BLX_NODE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = flags_check(kind, opts.flags, error);
	if (rv != 0) {
		return rv;
	}
	if (opts.data_dir == NULL || ret_node == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "create a member: no data directory given");
	}
	rv = blx__sqlite_check((opts.flags & BLX_NODE_NO_THREADS) == 0, error);
	if (rv == 0 && (opts.flags & BLX_NODE_NO_WAIT) == 0) {
		rv = blx__first_start(&opts, error);
	}
	return rv != 0 ? rv : create(kind, &opts, ret_node, error);
}

int blx_node_create_store_only(const blx_node_opts *opts, blx_node **ret_node, blx_error *error)
{
	static const struct blx__node_kind kind = {.add_modules = NULL};

	return blx__api_node_create(&kind, opts, ret_node, error);
}

/* ---- questions ------------------------------------------------------------------- */

blx_client *blx_node_client(blx_node *node)
{
	return node != NULL && node->is_open ? node->client : NULL;
}

int blx_node_state_get(blx_node *node, blx_node_state *ret_state)
{
	const struct blx__identity *identity;
	struct blx__node_view view;
	struct blx__machine_stats stats;
	blx_node_state state = {.size = sizeof state};

	if (node == NULL || ret_state == NULL ||
		BLX__OUT_CHECK(ret_state, BLX_NODE_STATE_INIT, NULL) != 0) {
		return BLX_EINVAL;
	}
	if (blx__api_node_forked(node)) {
		return BLX_EFORK; /* a thread of the parent may have held the locks at the fork */
	}
	if (!node->is_open) {
		state.is_failed = blx_node_failure(node, NULL) != 0;
		BLX__OUT(ret_state, &state);
		return 0;
	}
	identity = blx__node_identity(node->node);
	blx__node_view(node->node, &view);
	view.is_failed = view.is_failed || blx__opener_failure(node->opener, NULL) != 0;
	if (view.is_failed || node->phase >= BLX__PHASE_STOPPED) { /* nothing updates the view */
		view.is_leader = false;
		view.leader[0] = '\0';
	}
	blx__machine_stats_get(blx__node_machine(node->node), &stats);
	(void)snprintf(state.name, sizeof state.name, "%s", identity->name);
	(void)snprintf(state.leader, sizeof state.leader, "%s", view.leader);
	state.id = identity->id;
	state.term = view.term;
	state.applied_index = view.applied_index;
	state.commit_index = view.commit_index;
	state.revision = stats.revision;
	state.shard_revisions = blx__shards_revisions(blx__node_shards(node->node));
	state.is_leader = view.is_leader;
	state.is_caught_up = view.is_caught_up;
	state.is_failed = view.is_failed;
	state.is_removed = view.is_removed || node->has_left;
	state.is_ready = blx__api_node_runs(node) && node->has_begun && !state.is_removed &&
			 blx__node_lack(node->node) == NULL;
	BLX__OUT(ret_state, &state);
	return 0;
}

int blx_node_failure(blx_node *node, blx_error *error)
{
	BLX__ENTER(error);

	int rv = blx__api_node_usable(node, "failure", error);

	rv = rv != 0 ? rv : blx__opener_failure(node->opener, error);
	return rv != 0 || !node->is_open ? rv : blx__node_failed(node->node, error);
}

uint64_t blx_node_loop_busy_max_ns(blx_node *node)
{
	return node != NULL ? blx__uv_env_busy_max_ns(node->env, true) : 0;
}
