/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/remote.h"

#include "client/handle/remote_impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/table.h"
#include "core/os/thread.h"
#include "core/os/uv_env.h"

#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

/* Interval between two turns of the host's loop while a close waits for blx_async(). */
#define TASKS_STEP_MS 2

static struct remote *remote_of(blx_client *client)
{
	return blx__container_of(client, struct remote, client);
}

/* ---- the desk ---- */

static struct remote *remote_at(struct blx__desk *desk)
{
	return blx__container_of(desk, struct remote, desk);
}

static void on_expire(struct blx__desk *desk, struct blx__request *request)
{
	const struct remote *remote = remote_at(desk);
	bool is_away = !remote->open && remote->why.code != 0;

	if (is_away && remote->why.code == BLX_EPERM) {
		blx__request_fail(request, BLX_EPERM, "%s", remote->why.message);
	} else if (is_away && !request->maybe_applied) {
		blx__request_fail(request, BLX_ECONNECT, "%s", remote->why.message);
	} else if (is_away) {
		blx__request_fail(request, BLX_ETIMEOUT, "timed out after %u ms: %.200s",
			(unsigned)request->timeout_ms, remote->why.message);
	} else {
		blx__request_fail(request, BLX_ETIMEOUT,
			"timed out after %u ms: %s has not answered", (unsigned)request->timeout_ms,
			blx__remote_address(remote));
	}
}

static void on_dispatch(struct blx__desk *desk, struct blx__request *request)
{
	struct remote *remote = remote_at(desk);

	if (remote->is_foreign) {
		blx__request_fail(request, BLX_ECLUSTER, "%s", remote->why.message);
	} else if (!blx__role_check_takes(&remote->role_check, request)) {
		blx__request_move(request, BLX__REQUEST_WAITING, &desk->waiting);
	}
}

static void on_dispatched(struct blx__desk *desk)
{
	blx__remote_send_waiting(remote_at(desk));
}

/* ---- submitting ---- */

static int check_thread(struct remote *remote, blx_error *error)
{
	return remote->loop != NULL ? remote->loop->check(remote->loop, error) : 0;
}

static int remote_submit(blx_client *client, struct blx__request *request, blx_error *error)
{
	int rv = check_thread(remote_of(client), error);

	/* accepted even without a connection */
	return rv != 0 ? rv : blx__request_offer(&remote_of(client)->desk, request, error);
}

static bool remote_withdraw(blx_client *client, struct blx__request *request)
{
	return blx__request_withdraw(&remote_of(client)->desk, request);
}

static bool remote_on_loop(blx_client *client)
{
	struct remote *remote = remote_of(client);

	if (client->is_in_host_loop) {
		return atomic_load(&remote->host_thread) == (uintptr_t)pthread_self();
	}
	return remote->loop != NULL ? remote->loop->is_inside(remote->loop)
				    : pthread_equal(remote->thread, pthread_self()) != 0;
}

static bool is_in_callback(struct remote *remote)
{
	return remote->client.is_in_host_loop ? blx__uv_env_inside(remote->env)
					      : remote_on_loop(&remote->client);
}

static void take_host_loop(struct remote *remote)
{
	atomic_store(&remote->host_thread, (uintptr_t)pthread_self());
}

int blx__client_remote_process(blx_client *client)
{
	struct remote *remote = remote_of(client);

	PRE(client->is_in_host_loop);

	if (is_in_callback(remote) || blx__tasks_inside(client)) {
		return BLX_EINVAL;
	}
	take_host_loop(remote);
	blx__uv_env_process(remote->env);
	return 0;
}

/* Returns the cluster's time. The local clock may differ from it by more than a session's
 * lifetime. */
static int64_t remote_time_ms(blx_client *client)
{
	struct remote *remote = remote_of(client);

	return atomic_load(&remote->time_offset_ms) + (int64_t)blx__mono_ms(remote->env);
}

/* ---- opening and closing ---- */

static const struct blx__desk_ops desk_ops = {.dispatch = on_dispatch,
	.dispatched = on_dispatched,
	.expire = on_expire,
	.closing = "the handle was closed",
	.closed_code = BLX_ECANCELED,
	.closed = "was closed; open it again to use it"};

static void on_close_post(struct blx__post *post)
{
	struct remote *remote = post->data;

	remote->closing = true;
	blx__remote_fail_all(remote, BLX_ECANCELED, desk_ops.closing);
	blx__desk_close(&remote->desk); /* ends what callbacks have submitted meanwhile */
	blx__timer_stop(remote->env, &remote->redial);
	blx__secure_stop(&remote->secure);
	blx__remote_probe_stop(remote);
	if (remote->conn != NULL) {
		blx__conn_close(remote->conn);
	}
	blx__remote_stop_if_done(remote);
}

/* The next dial changes the credentials. */
static void on_move_post(struct blx__post *post)
{
	struct remote *remote = post->data;

	if (remote->conn != NULL) {
		blx__remote_drop(remote);
	}
}

void blx__client_remote_move(blx_client *client, const char *credentials)
{
	struct remote *remote = remote_of(client);

	atomic_store(&remote->move_to, credentials);
	blx__env_post(remote->env, &remote->move_post);
}

void blx__client_remote_attach(blx_client *client, const struct blx__remote_mover *mover)
{
	remote_of(client)->mover = *mover;
	blx__role_check_init(&remote_of(client)->role_check, &remote_of(client)->desk);
}

/* Also frees an env of which some parts were not started. */
static void env_finish(struct remote *remote)
{
	blx__free(remote->near);
	blx__secure_finish(&remote->secure);
	if (remote->env != NULL) {
		blx__desk_finish(&remote->desk);
	}
	if (remote->loop != NULL) {
		remote->loop->release(remote->loop);
	} else if (remote->env != NULL) {
		blx__uv_env_destroy(remote->env);
	}
}

static void remote_free(struct remote *remote)
{
	env_finish(remote);
	blx__client_finish(&remote->client);
	blx__table_finish(&remote->calls);
	blx__buf_finish(&remote->scratch);
	blx__opening_finish(&remote->opening);
	blx__addresses_finish(&remote->addresses);
	blx__free(remote->address);
	blx__free(remote);
}

/* The functions of blx_async() need the loop for their last calls. */
static void tasks_join(struct remote *remote)
{
	struct timespec until = {0};

	blx__tasks_close(&remote->client.tasks);
	if (!remote->client.is_in_host_loop) {
		(void)blx__tasks_wait(&remote->client.tasks, NULL);
		return;
	}
	take_host_loop(remote);
	while (!blx__tasks_wait(&remote->client.tasks, &until)) {
		blx__uv_env_process(remote->env);
		until = blx__deadline_in(TASKS_STEP_MS);
	}
}

static void loop_join(struct remote *remote)
{
	if (remote->loop != NULL) {
		remote->loop->join(remote->loop);
		return;
	}
	if (remote->client.is_in_host_loop) {
		blx__uv_env_run(remote->env);
	} else {
		(void)pthread_join(remote->thread, NULL);
	}
	/* Run what the connection may have posted last. */
	blx__uv_env_process(remote->env);
}

static void remote_close(blx_client *client)
{
	struct remote *remote = remote_of(client);

	if (blx__client_forked(client)) {
		/* The loop, its thread and its socket belong to the parent. Another thread
		 * may have been changing the memory at the fork, so it is not freed. */
		return;
	}
	if (is_in_callback(remote) || blx__tasks_inside(client) ||
		check_thread(remote, NULL) != 0) {
		blx__log(BLX__LOG_ERROR, "client",
			"close %s: not allowed in a callback or an asynchronous function of this "
			"handle; it stays open",
			remote->address);
		return;
	}
	atomic_store(&client->closing, true);
	if (remote->mover.stop != NULL) {
		remote->mover.stop(remote->mover.data);
	}
	tasks_join(remote);
	blx__env_post(remote->env, &remote->close_post);
	loop_join(remote);
	if (remote->mover.free != NULL) {
		remote->mover.free(remote->mover.data);
	}
	remote_free(remote);
}

static const struct blx__client_ops remote_ops = {
	.submit = remote_submit,
	.withdraw = remote_withdraw,
	.on_loop = remote_on_loop,
	.time_ms = remote_time_ms,
	.close = remote_close,
};

static void *loop_thread(void *data)
{
	struct remote *remote = data;

	blx__uv_env_run(remote->env);
	return NULL;
}

/* ---- creation ---- */

static void on_hosts(void *data)
{
	struct remote *remote = data;

	if (!remote->only_given) {
		/* Without memory, the known addresses stay. */
		(void)blx__addresses_know(&remote->addresses, &remote->secure.client.hosts);
	}
}

static void on_members(const json_t *members, void *data)
{
	blx__near_learn(data, members);
}

static void on_idle(void *data)
{
	blx__remote_stop_if_done(data);
}

static const struct blx__secure_cbs secure_cbs = {
	.on_hosts = on_hosts, .on_members = on_members, .on_idle = on_idle};

/* Spreads the clients over the members. All handles of one client start with the same member, so
 * that a new handle finds what an earlier one has written. */
static void choose_first(struct blx__addresses *addresses, const char *client)
{
	uint64_t skip = blx__table_hash(client, strlen(client)) % addresses->count;

	while (skip-- > 0) {
		blx__addresses_next(addresses);
	}
}

/* Prepares for members of other hosts. */
static int secure_begin(struct remote *remote, const char *credentials, blx_error *error)
{
	const struct blx__enrolled *client = &remote->secure.client;
	int rv = blx__secure_init(
		&remote->secure, &remote->desk, credentials, &secure_cbs, remote, error);

	if (rv != 0) {
		return rv;
	}
	memcpy(remote->cluster_id, client->cluster_id, sizeof remote->cluster_id);
	remote->has_cluster = blx__secure_knows(&remote->secure);
	if (!remote->only_given && blx__addresses_know(&remote->addresses, &client->hosts) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory", remote->address);
	}
	if (remote->addresses.count == 0) {
		return blx__error_set(error, BLX_EINVAL,
			"open %.150s: the credentials name no member; pass an address",
			credentials);
	}
	if (remote->addresses.given_len == 0) {
		choose_first(&remote->addresses, client->name);
	}
	return 0;
}

static int parts_begin(
	struct remote *remote, const char *address, const blx_client_opts *opts, blx_error *error)
{
	int rv = blx__addresses_init(&remote->addresses, address, error);

	remote->only_given = opts->only_address != 0;
	if (rv == 0 && remote->addresses.is_encrypted != (opts->credentials != NULL)) {
		rv = blx__error_set(error, BLX_EINVAL,
			opts->credentials == NULL ? "open %.150s: a member of another host needs "
						    "credentials; \"blixard client enroll\" makes "
						    "them"
						  : "open %.150s: credentials are for tls:// only",
			address);
	}
	if (rv == 0 && remote->loop != NULL) {
		remote->env = remote->loop->env;
	} else if (rv == 0) {
		rv = blx__uv_env_create(&remote->env, error);
	}
	if (rv == 0 && (opts->flags & BLX_CLIENT_HOST_LOOP) != 0) {
		PRE(remote->loop == NULL);
		remote->client.is_in_host_loop = true;
		blx__uv_env_limit_threads(remote->env, BLX__UV_THREADS_LOOKUP);
	}
	if (rv == 0) {
		blx__desk_init(&remote->desk, &desk_ops, remote->env, remote->address);
		rv = opts->credentials != NULL ? secure_begin(remote, opts->credentials, error) : 0;
	}
	if (rv == 0 && opts->zone != NULL) {
		rv = blx__near_begin(remote, opts->zone, error);
	}
	return rv == 0 ? blx__client_init(&remote->client, &remote_ops, &remote->desk,
				 opts->writes_max, error)
		       : rv;
}

/* The other half of the timeout is for the last attempt, whose error has the reason. */
static uint64_t patience_ns(const blx_client_opts *opts)
{
	enum { PATIENCE_MAX_MS = 30000 };
	uint64_t ms = opts->connect_timeout_ms / 2;

	return (ms < PATIENCE_MAX_MS ? ms : PATIENCE_MAX_MS) * BLX__NS_PER_MS;
}

static void on_dial_post(struct blx__post *post)
{
	blx__remote_dial(&((struct remote *)post->data)->redial);
}

static int remote_create(const char *address, const blx_client_opts *opts,
	struct blx__remote_loop *loop, struct remote **ret_remote, blx_error *error)
{
	struct remote *remote = blx__calloc(1, sizeof *remote);
	int rv;

	if (remote != NULL) {
		remote->address = blx__strdup(address != NULL ? address : opts->credentials);
	}
	if (remote == NULL || remote->address == NULL) {
		blx__free(remote);
		if (loop != NULL) {
			loop->release(loop);
		}
		return blx__error_set(error, BLX_ENOMEM, "open a client: out of memory");
	}
	remote->loop = loop;
	rv = parts_begin(remote, address, opts, error);
	if (rv != 0) {
		env_finish(remote);
		blx__addresses_finish(&remote->addresses);
		blx__free(remote->address);
		blx__free(remote);
		return rv;
	}
	remote->backoff_ms = BLX__REMOTE_REDIAL_MIN_MS;
	remote->patient_ns = blx__mono_ns(remote->env) + patience_ns(opts);
	remote->time_offset_ms = blx__wall_ms(remote->env) - (int64_t)blx__mono_ms(remote->env);
	remote->holder.forget = blx__remote_forget;
	blx_error_init(&remote->why);
	blx__buf_init(&remote->scratch);
	blx__opening_init(&remote->opening);
	blx__post_init(&remote->dial_post, on_dial_post, remote);
	blx__post_init(&remote->close_post, on_close_post, remote);
	blx__post_init(&remote->move_post, on_move_post, remote);
	blx__timer_init(&remote->redial, blx__remote_dial, remote);
	blx__remote_probe_init(remote);
	blx__desk_open(&remote->desk);
	*ret_remote = remote;
	return 0;
}

/* Closes the handle if it must wait for a connection, and gets none. */
static int await_open(struct remote *remote, const blx_client_opts *opts, blx_client **ret_client,
	blx_error *error)
{
	int rv = (opts->flags & (BLX_CLIENT_HOST_LOOP | BLX_CLIENT_NO_WAIT)) != 0
			 ? 0
			 : blx__opening_wait(&remote->opening, remote->address,
				   opts->connect_timeout_ms, error);

	if (rv != 0) {
		remote_close(&remote->client);
		return rv;
	}
	*ret_client = &remote->client;
	return 0;
}

int blx__client_remote_open(
	const char *address, const blx_client_opts *opts, blx_client **ret_client, blx_error *error)
{
	struct remote *remote = NULL;
	int rv = remote_create(address, opts, NULL, &remote, error);

	if (rv != 0) {
		return rv;
	}
	if (remote->client.is_in_host_loop) {
		take_host_loop(remote);
		blx__env_post(remote->env, &remote->dial_post);
	} else {
		(void)blx__timer_start_ms(remote->env, &remote->redial, 0);
		rv = blx__thread_start(&remote->thread, "blixard-client", loop_thread, remote);
	}
	if (rv != 0) {
		remote_free(remote);
		return blx__error_set(
			error, BLX_EBUSY, "open a client: start a thread: %s", strerror(rv));
	}
	return await_open(remote, opts, ret_client, error);
}

int blx__client_remote_open_on(const char *address, const blx_client_opts *opts,
	struct blx__remote_loop *loop, blx_client **ret_client, blx_error *error)
{
	struct remote *remote = NULL;
	int rv = remote_create(address, opts, loop, &remote, error);

	if (rv != 0) {
		return rv;
	}
	blx__env_post(remote->env, &remote->dial_post);
	return await_open(remote, opts, ret_client, error);
}
