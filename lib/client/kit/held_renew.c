/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The life of a held lease, on the loop thread. An attempt grants a lease, and then renews it until
 * the attempt ends. For a lock, a child runs beside the renewals: it first waits for the lock, and
 * then watches it. With BLX_LEASE_RESUME another attempt follows.
 *
 * A waiter outlasts an outage. Nothing relies on its lease yet, so it still renews that lease
 * beyond its time to live, and keeps its place in a queue if the cluster still has the lease.
 * Otherwise another attempt follows. The waiter holds the lock only with a recent renewal.
 */
#include "client/kit/held.h"

#include "client/kit/deadline.h"
#include "client/kit/lease.h"
#include "client/kit/lock_watch.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"

#include <inttypes.h>

/* Number of renewals within the time to live. */
#define RENEWALS_PER_TTL 3

/* Minimum timeout of a renewal. Otherwise the timeout is the time left. */
#define RENEW_TIMEOUT_MIN_MS 20

/* Pauses after a failed request, and between two attempts. */
#define RETRY_MS  50
#define RESUME_MS 100

/* The pause after a failed renewal of a waiter whose time to live has passed. */
#define OUTAGE_MS 250

static blx_lease *lease_of(struct blx__sequence *sequence)
{
	return blx__container_of(sequence, blx_lease, sequence);
}

static uint64_t ttl_ns_of(const blx_lease *lease)
{
	return lease->opts.ttl_ms * BLX__NS_PER_MS;
}

static bool lease_has_moved(const blx_lease *lease)
{
	return atomic_load(&lease->sequence.client->moves) != lease->moves;
}

/* Returns whether it wants a lock that it does not hold yet, and has time for another step. */
static bool lease_is_waiting(const blx_lease *lease)
{
	return lease->claim != NULL && !lease->is_acquired &&
	       (lease->has_waited || lease->deadline_ns == BLX__NO_DEADLINE) &&
	       blx__until_ns(2 * RESUME_MS) < lease->deadline_ns;
}

static void lease_revoke(blx_lease *lease)
{
	uint64_t id;
	uint32_t ms = blx__lease_take_revocation(lease, &id);

	blx__lease_give_up(lease->sequence.client, id, ms);
}

/* ---- the end of an attempt ------------------------------------------------------- */

static void attempt_begin(struct blx__sequence *sequence);

static void attempt_stop(blx_lease *lease)
{
	lease->is_granted = false;
	blx_op_cancel(lease->child);
}

/* BLX_ECLUSTER is final, unless the handle has just moved to a promoted cluster. A waiter's lease
 * that ends before its time was revoked, which ends the wait. */
static bool attempt_may_repeat(blx_lease *lease, int code)
{
	bool resumes = (lease->opts.flags & BLX_LEASE_RESUME) != 0;

	if (!resumes && !lease_is_waiting(lease)) {
		return false;
	}
	if (code == BLX_ENOENT) {
		return resumes || lease_has_moved(lease) ||
		       blx__client_now_ns() >= lease->confirmed_ns + ttl_ns_of(lease);
	}
	return blx__client_may_recover(lease->sequence.client, code) ||
	       (code == BLX_ECLUSTER && lease_has_moved(lease));
}

/* No step may be in flight. The program learns of a loss before the lock can pass to another. */
static void attempt_end(blx_lease *lease, const blx_error *cause)
{
	blx_error error = *cause;
	bool was_held = error.code != BLX_ECANCELED && blx__lease_set_lost(lease);

	attempt_stop(lease);
	if (!attempt_may_repeat(lease, error.code)) {
		blx__sequence_end(&lease->sequence, &error);
		return;
	}
	if (was_held) {
		error.code = BLX_ENOENT;
		blx__lease_tell(lease, &error);
	}
	lease_revoke(lease);
	blx__sequence_pause(&lease->sequence, RESUME_MS, attempt_begin);
}

static void attempt_lose(blx_lease *lease, const char *cause)
{
	const struct blx__lock_spec *claim = lease->claim;
	blx_error error = BLX_ERROR_INIT;

	if (claim == NULL) {
		(void)blx__error_set(&error, BLX_ENOENT, "lease %016" PRIx64 ": it is lost: %.200s",
			atomic_load(&lease->id), cause);
	} else {
		(void)blx__error_set(&error, BLX_ENOENT, "%s %.60s: %s lease has ended: %.150s",
			claim->what, claim->name,
			lease->is_acquired ? "the holder's" : "the waiter's", cause);
	}
	attempt_end(lease, &error);
}

/* ---- the lock -------------------------------------------------------------------- */

static void lease_hold(blx_lease *lease)
{
	static const blx_error none = BLX_ERROR_INIT;

	lease->is_acquired = true;
	atomic_store(&lease->fence, lease->won_fence);
	blx__lease_set_held(lease);
	blx__sequence_answer(&lease->sequence);
	blx__lease_tell(lease, &none);
}

/* rv is the result of its start. */
static int child_adopt(blx_lease *lease, int rv)
{
	if (rv == 0) {
		blx__sequence_ref(&lease->sequence);
	}
	return rv;
}

/* Returns whether the result of the child still matters. A failure then ends the attempt. */
static bool child_finish(blx_lease *lease, const blx_error *error)
{
	blx_op_free(lease->child);
	lease->child = NULL;
	if (lease->is_granted && error->code != 0) {
		blx__error_copy(&lease->child_error, error);
		blx__sequence_wake(&lease->sequence);
	}
	return lease->is_granted && error->code == 0;
}

static void lock_on_lost(int code, const blx_error *error, void *data)
{
	blx_lease *lease = data;

	PRE(code != 0);

	(void)child_finish(lease, error);
	blx__op_unref(&lease->sequence.op);
}

static void lock_on_acquired(const blx_error *error, uint64_t fence, void *data)
{
	blx_lease *lease = data;
	struct blx__lock_watch_opts watch = {.lock = lease->claim,
		.fence = fence,
		.check_ms = lease->opts.ttl_ms / RENEWALS_PER_TTL,
		.cb = lock_on_lost,
		.data = lease};

	if (child_finish(lease, error)) {
		lease->won_fence = fence;
		if (child_adopt(lease, blx__lock_watch_start(lease->sequence.client, &watch,
					       &lease->child, &lease->child_error)) != 0) {
			blx__sequence_wake(&lease->sequence);
		} else if (blx__lease_alive_ms(lease) >= lease->opts.ttl_ms / 2) {
			lease_hold(lease); /* otherwise a renewal is due, and does that */
		}
	}
	blx__op_unref(&lease->sequence.op);
}

static int lock_wait(blx_lease *lease)
{
	struct blx__lock_wait_opts wait = {.lock = lease->claim,
		.lease_id = atomic_load(&lease->id),
		.until_ns = lease->deadline_ns,
		.cb = lock_on_acquired,
		.data = lease};

	lease->has_waited = true;
	return child_adopt(lease, blx__lock_wait_start(lease->sequence.client, &wait, &lease->child,
					  &lease->child_error));
}

/* ---- renewals -------------------------------------------------------------------- */

static void renewal_send(struct blx__sequence *sequence);

static void renewal_plan(blx_lease *lease)
{
	blx__sequence_pause(&lease->sequence,
		blx__left_ms(lease->sent_ns + ttl_ns_of(lease) / RENEWALS_PER_TTL), renewal_send);
}

/* Returns whether a waiter renews its lease again, although the time to live has passed. */
static bool renewal_may_lag(const blx_lease *lease, int code)
{
	bool has_time = lease->won_fence == 0 || /* the child keeps the deadline */
			blx__client_now_ns() < lease->deadline_ns;

	return lease->claim != NULL && !lease->is_acquired && has_time && !lease_has_moved(lease) &&
	       (code == 0 || blx__client_may_recover(lease->sequence.client, code));
}

static void renewal_on_answer(int code, const blx_error *error, uint64_t id, void *data)
{
	blx_lease *lease = data;
	uint32_t left_ms;

	(void)id;
	lease->confirmed_ns = code == 0 ? lease->sent_ns : lease->confirmed_ns;
	if (code == 0 || code == BLX_ENOENT) {
		blx__lease_set_renewed(lease, code == 0 ? lease->sent_ns + ttl_ns_of(lease) : 0);
	}
	left_ms = blx__lease_alive_ms(lease);
	if (blx__sequence_stops(&lease->sequence, NULL)) {
		return;
	}
	if (lease->child_error.code != 0) {
		attempt_end(lease, &lease->child_error);
	} else if (left_ms == 0 && renewal_may_lag(lease, code)) {
		blx__sequence_pause(&lease->sequence, OUTAGE_MS, renewal_send);
	} else if (left_ms == 0) {
		attempt_lose(lease, code != 0
					    ? error->message
					    : "its renewal came too late, or from another cluster");
	} else if (code == 0) {
		if (lease->won_fence != 0 && !lease->is_acquired) {
			lease_hold(lease);
		}
		renewal_plan(lease);
	} else {
		blx__sequence_pause(&lease->sequence,
			left_ms < RETRY_MS ? left_ms / 2 + 1 : RETRY_MS, renewal_send);
	}
}

static void renewal_send(struct blx__sequence *sequence)
{
	blx_lease *lease = lease_of(sequence);
	uint32_t timeout_ms = blx__lease_alive_ms(lease);

	if (lease->child_error.code != 0) {
		attempt_end(lease, &lease->child_error);
		return;
	}
	if (timeout_ms > lease->opts.ttl_ms / 2 || lease_is_waiting(lease)) {
		timeout_ms = lease->opts.ttl_ms / 2;
	}
	timeout_ms = timeout_ms > RENEW_TIMEOUT_MIN_MS ? timeout_ms : RENEW_TIMEOUT_MIN_MS;
	lease->sent_ns = blx__client_now_ns();
	if (blx__sequence_try(sequence,
		    blx_lease_renew_async(sequence->client, atomic_load(&lease->id), timeout_ms,
			    renewal_on_answer, lease, &sequence->next, &sequence->error)) != 0) {
		blx_error error = sequence->error;

		renewal_on_answer(error.code, &error, 0, lease);
	}
}

/* ---- the grant ------------------------------------------------------------------- */

static void grant_on_answer(int code, const blx_error *error, uint64_t id, void *data)
{
	blx_lease *lease = data;
	uint64_t now = blx__client_now_ns();

	if (code == 0) {
		lease->confirmed_ns = lease->sent_ns;
		blx__lease_set_granted(lease, id, lease->sent_ns + ttl_ns_of(lease));
	} else if (code == BLX_ECANCELED && error->outcome == BLX_OUTCOME_UNKNOWN) {
		blx__lease_set_granted(
			lease, id, now + BLX__LEASE_CANCELED_REVOKE_MS * BLX__NS_PER_MS);
	}
	if (blx__sequence_stops(&lease->sequence, NULL)) {
		return;
	}
	lease->is_granted = code == 0;
	if ((code == BLX_EEXIST || blx__write_was_deferred(error)) && now < lease->deadline_ns) {
		blx__sequence_pause(&lease->sequence, RETRY_MS, attempt_begin);
	} else if (code != 0) {
		attempt_end(lease, error);
	} else if (lease->claim == NULL) {
		lease_hold(lease);
		renewal_plan(lease);
	} else if (lock_wait(lease) != 0) {
		attempt_end(lease, &lease->child_error);
	} else {
		renewal_plan(lease);
	}
}

static void attempt_begin(struct blx__sequence *sequence)
{
	blx_lease *lease = lease_of(sequence);
	uint32_t timeout_ms =
		lease->deadline_ns != BLX__NO_DEADLINE ? blx__left_ms(lease->deadline_ns) : 0;

	if (lease->child != NULL) { /* that of the attempt before has not ended yet */
		blx__sequence_pause(sequence, RETRY_MS, attempt_begin);
		return;
	}
	blx_error_init(&lease->child_error);
	blx__lease_set_granted(lease, atomic_load(&lease->id), 0);
	lease->is_acquired = false;
	lease->won_fence = 0;
	lease->sent_ns = blx__client_now_ns();
	if (blx__sequence_try(sequence, blx_lease_grant_async(sequence->client, lease->opts.ttl_ms,
						lease->opts.holder, timeout_ms, grant_on_answer,
						lease, &sequence->next, &sequence->error)) != 0) {
		blx_error error = sequence->error;

		grant_on_answer(error.code, &error, 0, lease);
	}
}

/* ---- the sequence ---------------------------------------------------------------- */

/* Without on_change, blx_lease_free() revokes the lease, because it can wait for that. */
static void lease_end(struct blx__sequence *sequence)
{
	blx_lease *lease = lease_of(sequence);
	bool is_freed;

	attempt_stop(lease);
	is_freed = blx__lease_set_ended(lease);
	blx__lease_tell(lease, &sequence->error);
	if (is_freed || lease->opts.on_change != NULL) {
		lease_revoke(lease);
	}
}

static void lease_destroy(struct blx__sequence *sequence)
{
	blx__lease_state_finish(lease_of(sequence));
	blx__free(lease_of(sequence));
}

const struct blx__sequence_ops blx__lease_sequence_ops = {
	.begin = attempt_begin, .end = lease_end, .destroy = lease_destroy};
