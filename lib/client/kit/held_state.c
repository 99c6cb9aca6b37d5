/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state of a held lease, and the three ways in which the program learns of it: on_change, the
 * descriptor, and on_lost.
 *
 * The loop decides that a lease is lost. If the loop is blocked or has ended, an alarm decides that
 * instead, because the holder of a lock may work on another thread. A member without threads has no
 * alarms, so its descriptor is a timer that each renewal sets again.
 */
#include "client/kit/held.h"

#include "core/base/time.h"
#include "core/os/fd.h"
#include "core/os/thread.h"
#include "core/os/uv_env.h"

#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

/* An alarm that is late shows that the whole process was paused. The loop then gets as long again,
 * but at most this time, to find out that the lease lives. */
#define GRACE_MAX_NS (500 * BLX__NS_PER_MS)

static bool lease_is_threadless(const blx_lease *lease)
{
	return blx__uv_env_is_threadless(lease->sequence.client->desk->env);
}

/* ---- with the lock held ---------------------------------------------------------- */

/* A promoted or restored cluster may have the lease, but not the locks that were bound to it. */
static uint32_t lease_alive_ms(const blx_lease *lease)
{
	uint64_t now = blx__client_now_ns();

	return now >= lease->until_ns || atomic_load(&lease->sequence.client->moves) != lease->moves
		       ? 0
		       : (uint32_t)((lease->until_ns - now) / BLX__NS_PER_MS);
}

static uint32_t lease_take_revocation(blx_lease *lease, uint64_t *ret_id)
{
	uint32_t ms = lease_alive_ms(lease);

	lease->until_ns = 0;
	*ret_id = atomic_load(&lease->id);
	return ms;
}

static bool lease_has_timer(const blx_lease *lease)
{
	return lease->fd >= 0 && lease_is_threadless(lease);
}

static void lease_fd_update(blx_lease *lease)
{
	if (lease_has_timer(lease)) {
		struct itimerspec when = {
			.it_value = blx__deadline(
				lease->was_lost || lease->until_ns == 0 ? 1 : lease->until_ns)};

		(void)timerfd_settime(lease->fd, TFD_TIMER_ABSTIME, &when, NULL);
	} else if (lease->fd >= 0 && lease->was_lost) {
		(void)eventfd_write(lease->fd, 1);
	}
}

static bool lease_lose(blx_lease *lease)
{
	if (!lease->is_held) {
		return false;
	}
	lease->is_held = false;
	lease->was_lost = true;
	lease_fd_update(lease);
	if (lease->opts.on_lost != NULL && !lease->is_freed) {
		blx__alarm_advance(lease->sequence.client, &lease->alarm, 0);
	}
	return true;
}

/* Loses the lease if the loop has failed to decide, or else sets the alarm for the next check. */
static void lease_check_overdue(blx_lease *lease)
{
	blx_client *client = lease->sequence.client;
	uint64_t now = blx__client_now_ns();
	uint64_t late_ns = now > lease->until_ns ? now - lease->until_ns : 0;

	if (lease_alive_ms(lease) > 0) {
		blx__alarm_advance(client, &lease->alarm, lease->until_ns);
	} else if (!lease->has_ended && lease->overdue_ns != lease->until_ns) {
		lease->overdue_ns = lease->until_ns;
		blx__alarm_advance(client, &lease->alarm,
			now + (late_ns < GRACE_MAX_NS ? late_ns : GRACE_MAX_NS));
	} else {
		(void)lease_lose(lease);
		blx__op_cancel(&lease->sequence.op);
	}
}

/* ---- on_lost --------------------------------------------------------------------- */

/* Has a reference. The alarm then joins the thread, whose stack would stay until the lease is
 * freed.
 */
static void *lease_call_on_lost(void *data)
{
	blx_lease *lease = data;

	lease->opts.on_lost(lease->opts.data);
	(void)pthread_mutex_lock(&lease->lock);
	lease->has_on_lost_returned = true;
	if (!lease->is_freed) {
		blx__alarm_advance(lease->sequence.client, &lease->alarm, 0);
	}
	(void)pthread_mutex_unlock(&lease->lock);
	blx__op_unref(&lease->sequence.op);
	return NULL;
}

/* on_lost may block, so it gets a thread. If there is none, it delays the other alarms. */
static void lease_on_alarm(struct blx__alarm *alarm)
{
	blx_lease *lease = blx__container_of(alarm, blx_lease, alarm);
	bool must_call = false;
	bool must_join;

	(void)pthread_mutex_lock(&lease->lock);
	if (lease->is_held && !lease->is_freed) {
		lease_check_overdue(lease);
	}
	if (lease->was_lost && lease->opts.on_lost != NULL && !lease->has_told_loss &&
		!lease->is_freed) {
		lease->has_told_loss = true;
		blx__sequence_ref(&lease->sequence);
		lease->has_thread = blx__thread_start(&lease->thread, "blixard-lost",
					    lease_call_on_lost, lease) == 0;
		must_call = !lease->has_thread;
	}
	must_join = lease->has_thread && lease->has_on_lost_returned;
	(void)pthread_mutex_unlock(&lease->lock);
	if (must_call) {
		(void)lease_call_on_lost(lease);
	} else if (must_join) {
		(void)pthread_join(lease->thread, NULL);
		lease->has_thread = false;
	}
}

int blx__lease_monitor(blx_lease *lease)
{
	int rv = 0;

	if (!lease_is_threadless(lease)) {
		(void)pthread_mutex_lock(&lease->lock);
		rv = blx__alarm_add(lease->sequence.client, &lease->alarm,
			lease->is_held ? lease->until_ns : 0);
		(void)pthread_mutex_unlock(&lease->lock);
	}
	return rv;
}

/* ---- changes --------------------------------------------------------------------- */

void blx__lease_state_init(blx_lease *lease)
{
	lease->fd = -1;
	lease->alarm.cb = lease_on_alarm;
	(void)pthread_mutex_init(&lease->lock, NULL);
	blx__cond_init(&lease->returned);
}

void blx__lease_state_finish(blx_lease *lease)
{
	(void)pthread_cond_destroy(&lease->returned);
	(void)pthread_mutex_destroy(&lease->lock);
}

void blx__lease_set_granted(blx_lease *lease, uint64_t id, uint64_t until_ns)
{
	(void)pthread_mutex_lock(&lease->lock);
	atomic_store(&lease->id, id);
	lease->until_ns = until_ns;
	lease->moves = atomic_load(&lease->sequence.client->moves);
	(void)pthread_mutex_unlock(&lease->lock);
}

void blx__lease_set_renewed(blx_lease *lease, uint64_t until_ns)
{
	(void)pthread_mutex_lock(&lease->lock);
	if (lease_has_timer(lease) && lease_alive_ms(lease) == 0) {
		(void)lease_lose(lease);   /* the descriptor has told that already */
	} else if (lease->until_ns != 0) { /* otherwise its revocation has begun */
		lease->until_ns = until_ns;
		lease_fd_update(lease);
	}
	(void)pthread_mutex_unlock(&lease->lock);
}

void blx__lease_set_held(blx_lease *lease)
{
	(void)pthread_mutex_lock(&lease->lock);
	lease->is_held = true;
	(void)pthread_mutex_unlock(&lease->lock);
}

bool blx__lease_set_lost(blx_lease *lease)
{
	bool was_held;

	(void)pthread_mutex_lock(&lease->lock);
	was_held = lease_lose(lease);
	(void)pthread_mutex_unlock(&lease->lock);
	return was_held;
}

/* The lease of a member that has stopped is still valid for a while. But no loop could call
 * on_change when that time is over. */
bool blx__lease_set_ended(blx_lease *lease)
{
	bool is_freed;

	(void)pthread_mutex_lock(&lease->lock);
	lease->has_ended = true;
	if (lease->opts.on_change != NULL) {
		(void)lease_lose(lease);
	}
	is_freed = lease->is_freed;
	(void)pthread_mutex_unlock(&lease->lock);
	return is_freed;
}

uint32_t blx__lease_take_revocation(blx_lease *lease, uint64_t *ret_id)
{
	uint32_t ms;

	(void)pthread_mutex_lock(&lease->lock);
	ms = lease_take_revocation(lease, ret_id);
	(void)pthread_mutex_unlock(&lease->lock);
	return ms;
}

void blx__lease_tell(blx_lease *lease, const blx_error *error)
{
	(void)pthread_mutex_lock(&lease->lock);
	if (lease->opts.on_change != NULL && !lease->is_freed) {
		lease->is_calling = true;
		lease->caller = pthread_self();
		(void)pthread_mutex_unlock(&lease->lock);
		lease->opts.on_change(error->code, error, lease->opts.data);
		(void)pthread_mutex_lock(&lease->lock);
		lease->is_calling = false;
		(void)pthread_cond_broadcast(&lease->returned);
	}
	(void)pthread_mutex_unlock(&lease->lock);
}

uint32_t blx__lease_set_freed(blx_lease *lease, uint64_t *ret_id)
{
	uint32_t ms;

	(void)pthread_mutex_lock(&lease->lock);
	lease->is_freed = true;
	ms = lease_take_revocation(lease, ret_id);
	while (lease->is_calling && pthread_equal(lease->caller, pthread_self()) == 0) {
		(void)pthread_cond_wait(&lease->returned, &lease->lock);
	}
	(void)pthread_mutex_unlock(&lease->lock);
	blx__op_cancel(&lease->sequence.op);
	blx__alarm_remove(lease->sequence.client, &lease->alarm);
	if (lease->has_thread && pthread_equal(lease->thread, pthread_self()) != 0) {
		(void)pthread_detach(lease->thread); /* on_lost has called exit() */
	} else if (lease->has_thread) {
		(void)pthread_join(lease->thread, NULL);
	}
	(void)pthread_mutex_lock(&lease->lock);
	if (lease->fd >= 0) {
		(void)close(lease->fd);
		lease->fd = -1;
	}
	(void)pthread_mutex_unlock(&lease->lock);
	return ms;
}

/* ---- questions ------------------------------------------------------------------- */

uint32_t blx__lease_alive_ms(blx_lease *lease)
{
	uint32_t ms;

	(void)pthread_mutex_lock(&lease->lock);
	ms = lease_alive_ms(lease);
	(void)pthread_mutex_unlock(&lease->lock);
	return ms;
}

uint32_t blx_lease_left_ms(blx_lease *lease)
{
	uint32_t ms;

	if (lease == NULL || blx__client_forked(lease->sequence.client)) {
		return 0; /* the lease belongs to the parent */
	}
	(void)pthread_mutex_lock(&lease->lock);
	ms = lease->is_held ? lease_alive_ms(lease) : 0;
	(void)pthread_mutex_unlock(&lease->lock);
	return ms;
}

int blx_lease_fd(blx_lease *lease)
{
	int fd;

	if (lease == NULL || lease->opts.on_change != NULL) {
		return BLX_EINVAL;
	}
	if (blx__client_forked(lease->sequence.client)) {
		return BLX_EFORK;
	}
	if (blx__lease_monitor(lease) != 0) {
		return BLX_EBUSY;
	}
	(void)pthread_mutex_lock(&lease->lock);
	if (lease->fd < 0) {
		BLX__RESERVE_STDIO;

		lease->fd = blx__fd_raise(
			lease_is_threadless(lease)
				? timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC)
				: eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
		lease_fd_update(lease);
	}
	fd = lease->fd;
	(void)pthread_mutex_unlock(&lease->lock);
	return fd >= 0 ? fd : BLX_EBUSY;
}
