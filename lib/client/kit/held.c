/* SPDX-License-Identifier: Apache-2.0 */
/* Creates and frees held leases. A call without on_change waits for the same sequence. */
#include "client/kit/held.h"

#include "client/kit/deadline.h"
#include "client/kit/lease.h"
#include "client/kit/stop.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/uv_env.h"

#include <stdio.h>

void(blx_lease_opts_init)(blx_lease_opts *opts)
{
	blx__opts_init_first(opts, offsetof(blx_lease_opts, flags));
}

/* Returns what is wrong with the combination of options. NULL: nothing. */
static const char *opts_conflict(const blx_lease_opts *opts, blx_client *client, bool is_lock)
{
	bool needs_thread = opts->on_lost != NULL || (is_lock && opts->stop_fd > 0);
	bool resumes = (opts->flags & BLX_LEASE_RESUME) != 0;

	if (resumes && opts->on_change == NULL) {
		return "BLX_LEASE_RESUME needs opts.on_change";
	}
	if (resumes && opts->timeout_ms != 0 && opts->timeout_ms != BLX_FOREVER) {
		return "BLX_LEASE_RESUME waits without limit, so opts.timeout_ms must be 0";
	}
	if (!resumes && !is_lock && opts->timeout_ms == BLX_FOREVER) {
		return "opts.timeout_ms must be finite";
	}
	if (needs_thread && opts->on_change != NULL) {
		return "opts.on_change takes neither on_lost nor stop_fd; it reports a loss, and "
		       "freeing the handle ends a wait";
	}
	if (needs_thread && blx__uv_env_is_threadless(client->desk->env)) {
		return "opts.on_lost and stop_fd need a thread, and the handle has "
		       "BLX_NODE_NO_THREADS or BLX_CLIENT_HOST_LOOP; use opts.on_change";
	}
	if (opts->on_change == NULL && client->ops->on_loop(client)) {
		return "a blocking call on the library's loop thread would wait for ever; set "
		       "opts.on_change";
	}
	return NULL;
}

int blx__lease_opts_take(blx_lease_opts *opts, const blx_lease_opts *user_opts, blx_client *client,
	bool is_lock, blx_error *error)
{
	const char *conflict;

	if (BLX__OPTS(opts, user_opts, BLX_LEASE_OPTS_INIT, error) != 0 ||
		blx__flags_check(opts->flags, BLX_LOCK_FAIR | BLX_LEASE_RESUME, "blx_lease_opts",
			BLX_OUTCOME_NONE, error) != 0) {
		return BLX_EINVAL;
	}
	if (blx__client_forked(client)) {
		return blx__client_may_wait(client, error); /* returns BLX_EFORK with its message */
	}
	conflict = opts_conflict(opts, client, is_lock);
	if (conflict != NULL) {
		return blx__error_set(error, BLX_EINVAL, "lease: %s", conflict);
	}
	opts->ttl_ms = opts->ttl_ms != 0 ? opts->ttl_ms : BLX_LEASE_TTL_DEFAULT_MS;
	if ((opts->flags & BLX_LEASE_RESUME) != 0) {
		opts->timeout_ms = BLX_FOREVER;
	}
	return blx__lease_check_grant(opts->ttl_ms, opts->holder, error);
}

void blx__lease_init(blx_lease *lease, blx_client *client, const blx_lease_opts *opts,
	const struct blx__lock_spec *claim)
{
	blx__sequence_init(&lease->sequence, client, &blx__lease_sequence_ops);
	blx__lease_state_init(lease);
	blx_error_init(&lease->child_error);
	(void)snprintf(lease->holder, sizeof lease->holder, "%s",
		opts->holder != NULL ? opts->holder : "");
	lease->opts = *opts;
	lease->opts.holder = lease->holder;
	lease->claim = claim;
	lease->deadline_ns = opts->timeout_ms == BLX_FOREVER ? BLX__NO_DEADLINE
							     : blx__until_ns(opts->timeout_ms);
}

static int lease_await(blx_lease *lease, blx_error *error)
{
	const struct blx__lock_spec *claim = lease->claim;
	struct blx__stop stop;
	int rv = blx__stop_begin(&stop, claim != NULL ? lease->opts.stop_fd : 0, error);

	if (rv != 0) {
		return rv;
	}
	rv = blx__sequence_run(&lease->sequence, lease->opts.timeout_ms, error);
	if (rv == 0 && blx__sequence_is_canceled(&lease->sequence)) { /* nothing would renew it */
		(void)blx__cancel_take();
		rv = blx__error_set(error, BLX_ECANCELED, "the call was canceled");
	}
	if (claim != NULL && (rv == 0 || rv == BLX_ECANCELED) && blx__stop_is_due(&stop)) {
		rv = blx__error_set(error, BLX_ECANCELED, "%s %s: the wait was stopped",
			claim->what, claim->name);
	}
	blx__stop_end(&stop);
	if (rv == 0 && lease->opts.on_lost != NULL && blx__lease_monitor(lease) != 0) {
		rv = blx__error_set(
			error, BLX_ENOMEM, "lease: no thread could be started for on_lost");
	}
	return rv;
}

int blx__lease_start(blx_lease *lease, blx_error *error)
{
	int rv = lease->opts.on_change != NULL
			 ? blx__sequence_start(&lease->sequence, 0, NULL, error)
			 : lease_await(lease, error);

	if (rv != 0) {
		/* also removes the place in a queue, and a value that was put without notice */
		blx_lease_free(lease);
	}
	return rv;
}

int blx_lease_hold(blx_client *client, const blx_lease_opts *user_opts, blx_lease **ret_lease,
	blx_error *error)
{
	BLX__ENTER_WRITE(error);

	blx_lease_opts opts;
	blx_lease *lease;
	int rv;

	if (client == NULL || ret_lease == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "lease: client and ret_lease must not be NULL");
	}
	rv = blx__lease_opts_take(&opts, user_opts, client, false, error);
	if (rv != 0) {
		return rv;
	}
	lease = blx__calloc(1, sizeof *lease);
	if (lease == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "lease: out of memory");
	}
	blx__lease_init(lease, client, &opts, NULL);
	if (opts.on_change != NULL) {
		*ret_lease = lease; /* on_change may run before the start returns */
	}
	rv = blx__lease_start(lease, error);
	if ((rv == 0) == (opts.on_change == NULL)) {
		*ret_lease = rv == 0 ? lease : NULL;
	}
	return rv;
}

uint64_t blx_lease_id(const blx_lease *lease)
{
	return lease != NULL ? atomic_load(&lease->id) : 0;
}

void blx_lease_free(blx_lease *lease)
{
	uint32_t ms;
	uint64_t id;

	if (lease == NULL || blx__client_forked(lease->sequence.client)) {
		return; /* a child has no loop, and must not revoke the parent's lease */
	}
	ms = blx__lease_set_freed(lease, &id);
	blx__lease_give_up(lease->sequence.client, id, ms);
	blx__op_unref(&lease->sequence.op);
}
