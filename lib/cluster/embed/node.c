/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member with its own loop: node/ on an env of libuv. This file creates it and answers
 * questions about it; node_life.c starts, runs and stops it.
 */
#include "cluster/embed/node.h"

#include "cluster/embed/first_start.h"
#include "cluster/embed/founders.h"
#include "cluster/embed/local.h"
#include "cluster/member/node.h"
#include "cluster/shard/shards.h"
#include "cluster/snapshot/sqlite_shared.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/absolute_path.h"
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

	if (node->on_change != NULL) {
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
			BLX_NODE_SERVICES | BLX_NODE_NO_THREADS | BLX_NODE_BOOTSTRAP,
		"blx_node_opts", BLX_OUTCOME_NONE, error);
}

/* The absolute forms of the paths in the options, so that the host may call chdir(). */
struct paths {
	char *copies[16]; /* each owned */
	size_t count;
};

static bool path_resolve(struct paths *paths, const char **path, char *(*resolve)(const char *))
{
	PRE(paths->count < sizeof paths->copies / sizeof paths->copies[0]);

	if (*path == NULL) {
		return true;
	}
	*path = paths->copies[paths->count++] = resolve(*path);
	return *path != NULL;
}

/* run_dir and guard_command must be absolute anyway. False: out of memory. */
static bool paths_resolve(struct paths *paths, blx_node_opts *opts)
{
	return path_resolve(paths, &opts->data_dir, blx__absolute_path) &&
	       path_resolve(paths, &opts->tls_dir, blx__absolute_path) &&
	       path_resolve(paths, &opts->unit_dir, blx__absolute_path) &&
	       path_resolve(paths, &opts->allow_file, blx__absolute_path) &&
	       path_resolve(paths, &opts->watermark_path, blx__absolute_path) &&
	       path_resolve(paths, &opts->socket_path, blx__absolute_socket_path) &&
	       path_resolve(paths, &opts->agentd_socket, blx__absolute_socket_path) &&
	       path_resolve(paths, &opts->vm_socket, blx__absolute_socket_path) &&
	       path_resolve(paths, &opts->logs_socket, blx__absolute_socket_path);
}

static void paths_finish(struct paths *paths)
{
	while (paths->count > 0) {
		blx__free(paths->copies[--paths->count]);
	}
}

static int create(const struct blx__node_kind *kind, const blx_node_opts *opts, blx_node **ret_node,
	blx_error *error)
{
	blx_node *node = blx__calloc(1, sizeof *node);
	int rv;

	if (node == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
	}
	blx__api_node_init(node);
	node->host_loop = (opts->flags & (BLX_NODE_HOST_LOOP | BLX_NODE_NO_THREADS)) != 0;
	node->on_change = opts->on_change;
	node->data = opts->data;
	rv = blx__uv_env_create(&node->env, error);
	if (rv == 0 && (opts->flags & BLX_NODE_NO_THREADS) != 0) {
		blx__uv_env_limit_threads(node->env, BLX__UV_THREADS_NONE);
	}
	if (rv == 0) {
		rv = open_tls(opts, node, error);
	}
	if (rv == 0) {
		rv = open_inner(opts, node, error);
	}
	if (rv == 0) {
		rv = open_client(opts, node, error);
	}
	if (rv == 0 && kind->add_modules != NULL) {
		rv = kind->add_modules(opts, node, error);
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
	struct paths paths = {.count = 0};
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
	rv = rv != 0 ? rv : blx__first_start(&opts, error);
	if (rv != 0) {
		return rv;
	}
	rv = paths_resolve(&paths, &opts)
		     ? create(kind, &opts, ret_node, error)
		     : blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
	paths_finish(&paths);
	return rv;
}

int blx_node_create_store_only(const blx_node_opts *opts, blx_node **ret_node, blx_error *error)
{
	static const struct blx__node_kind kind = {.add_modules = NULL};

	return blx__api_node_create(&kind, opts, ret_node, error);
}

/* ---- questions ------------------------------------------------------------------- */

blx_client *blx_node_client(blx_node *node)
{
	return node != NULL ? node->client : NULL;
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
	identity = blx__node_identity(node->node);
	blx__node_view(node->node, &view);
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
	state.is_ready =
		blx__api_node_runs(node) && !state.is_removed && blx__node_lack(node->node) == NULL;
	BLX__OUT(ret_state, &state);
	return 0;
}

int blx_node_failure(blx_node *node, blx_error *error)
{
	BLX__ENTER(error);

	int rv = blx__api_node_usable(node, "failure", error);

	return rv != 0 ? rv : blx__node_failed(node->node, error);
}

uint64_t blx_node_loop_busy_max_ns(blx_node *node)
{
	return node != NULL ? blx__uv_env_busy_max_ns(node->env, true) : 0;
}
