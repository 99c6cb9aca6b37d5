/* SPDX-License-Identifier: Apache-2.0 */
/* Hands out the events of a watch, one by one: to blx_watch_next(), or by callback. */
#include "client/api/watch_impl.h"

#include "core/os/cancel.h"
#include "client/handle/root.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "core/os/fd.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/timerfd.h>
#include <time.h>

#define NEVER UINT64_MAX

/* The present values that on_event gets in one turn of the loop. An event counts as its value and
 * EVENT_BYTES. */
#define PORTION_BYTES ((size_t)256 * 1024)
#define EVENT_BYTES   128

/* ---- the next event ---------------------------------------------------------------- */

static void reading_next(blx_watch *watch)
{
	struct blx__list *link;

	if (watch->reading != NULL && watch->reading->left > 0) {
		return;
	}
	if (watch->reading != NULL) {
		watch->batched -= watch->reading->len;
		blx__free(watch->reading);
		watch->reading = NULL;
	}
	link = blx__list_pop_front(&watch->batches);
	if (link != NULL) {
		watch->reading = blx__container_of(link, struct blx__batch, link);
	}
}

/* Fills the fields for the audit. Their texts belong to the watch. */
static void take_audit(blx_watch *watch, const struct blx__watch_event *from, blx_event *event)
{
	event->time_ms = from->time_ms;
	event->request = from->has_subject ? watch->request : NULL;
	watch->request[0] = '\0';
	if (from->has_subject && (watch->spec.flags & BLX__WATCH_AUDIT) != 0) {
		event->subject = blx__subject_text(&from->subject, watch->subject);
		event->origin = blx__subject_origin(&from->subject, watch->origin);
	}
	if (from->session != 0) {
		(void)snprintf(watch->request, sizeof watch->request, "%016" PRIx64 "-%" PRIu64,
			from->session, from->seq);
	}
	if (from->denial != 0) {
		(void)snprintf(watch->operation, sizeof watch->operation, "%.*s",
			(int)from->operation_len, from->operation);
		(void)snprintf(watch->refusal, sizeof watch->refusal, "%.*s", (int)from->why_len,
			from->why);
		event->kind = BLX_EVENT_REFUSED;
		event->revision = from->prev_revision;
		event->prev_revision = 0;
		event->operation = watch->operation;
		event->refusal = watch->refusal;
		event->path = NULL;
	}
}

static void event_take(blx_watch *watch, blx_event *event)
{
	struct blx__batch *batch = watch->reading;
	struct blx__reader reader = blx__reader_of(batch->bytes, batch->len);
	struct blx__watch_event from;
	int rv;

	reader.at = batch->at;
	rv = blx__watch_event_get(&reader, &from);
	INVARIANT(rv == 0); /* events_are_sound() has decoded it */
	batch->at = reader.at;
	batch->left--;
	batch->mark.revision = from.revision + (!from.more && from.denial == 0);
	event->group = batch->mark.group;
	(void)blx__root_format(&watch->root, from.key, from.key_len, watch->path);
	event->path = watch->path;
	event->kind = from.is_delete ? BLX_EVENT_DELETE : BLX_EVENT_PUT;
	event->more = from.more;
	event->value = from.value;
	event->value_len = from.value_len;
	event->prev_value = from.prev;
	event->prev_value_len = from.prev_len;
	event->revision = from.revision;
	event->create_revision = from.create_revision;
	event->version = from.version;
	event->prev_revision = from.prev_revision;
	if (from.cause != NULL &&
		blx__root_format(&watch->root, from.cause, from.cause_len, watch->cause)) {
		event->cause = watch->cause;
	}
	take_audit(watch, &from, event);
}

static void resume_or_end(blx_watch *watch)
{
	if (!watch->resumes) {
		blx__watch_end(watch, BLX_ECOMPACTED, watch->last.message);
		return;
	}
	watch->last.code = 0;
	blx__watch_drop_lanes(watch);
	if (blx__watch_open_start(watch, 0) == BLX_EUNAVAILABLE) {
		watch->end.code = BLX_ECANCELED; /* the member has stopped meanwhile */
	}
}

/* Takes the next event. Returns false if there is none. */
static bool take(blx_watch *watch, blx_event *event)
{
	reading_next(watch);
	if (watch->initial != NULL) {
		blx__initial_take(watch, event);
	} else if (watch->reading != NULL) {
		event_take(watch, event);
	} else if (watch->progress != 0) {
		event->kind = BLX_EVENT_PROGRESS;
		event->revision = watch->progress;
		event->group = watch->group;
		watch->progress = 0;
	} else if (watch->compacted != 0) {
		event->kind = BLX_EVENT_COMPACTED;
		event->revision = watch->compacted;
		event->group = watch->group;
		watch->compacted = 0;
		resume_or_end(watch);
	} else {
		return false;
	}
	return true;
}

/* ---- by callback ------------------------------------------------------------------- */

/* Releases the lock during the call. */
static void call(blx_watch *watch, const blx_error *error, const blx_event *event)
{
	watch->calling = true;
	watch->caller = pthread_self();
	(void)pthread_mutex_unlock(&watch->lock);
	watch->on_event(error->code, error, event, watch->data);
	(void)pthread_mutex_lock(&watch->lock);
	watch->calling = false;
	(void)pthread_cond_broadcast(&watch->changed);
}

/* Returns whether another answer is sure to come, after which the delivery continues. */
static bool may_yield(blx_watch *watch)
{
	unsigned i;

	(void)blx__watch_ask(watch);
	for (i = 0; i < watch->lanes_count; i++) {
		if (watch->lanes[i].asking) {
			return watch->end.code == 0 && watch->compacted == 0;
		}
	}
	return false;
}

void blx__watch_deliver(blx_watch *watch)
{
	size_t bytes = 0;

	/* The callback may free the watch. The request whose answer is being handled still
	 * holds a reference. */
	while (!watch->closed && !watch->has_told_end) {
		blx_event event = BLX_EVENT_INIT;
		blx_error none = BLX_ERROR_INIT;

		if (watch->initial != NULL && bytes >= PORTION_BYTES && may_yield(watch)) {
			return;
		}
		if (take(watch, &event)) {
			bytes += EVENT_BYTES + event.value_len;
			call(watch, &none, &event);
		} else if (watch->end.code != 0) {
			watch->has_told_end = true; /* other lanes may still get answers */
			call(watch, &watch->end, NULL);
		} else if (blx__watch_ask(watch) == 0) { /* the buffer may have space again */
			return;
		}
	}
}

/* ---- by blx_watch_next() ------------------------------------------------------------- */

static bool has_something(const blx_watch *watch)
{
	return watch->initial != NULL || !blx__list_empty(&watch->batches) ||
	       watch->progress != 0 || watch->compacted != 0 || watch->end.code != 0 ||
	       (watch->reading != NULL && watch->reading->left > 0);
}

/* The descriptor is a timer, which has expired while there is something to read. */
void blx__watch_fd_update(blx_watch *watch)
{
	struct itimerspec when = {{0}, {0}};

	if (watch->fd >= 0) {
		when.it_value.tv_nsec = has_something(watch) ? 1 : 0; /* in the past, or never */
		(void)timerfd_settime(watch->fd, TFD_TIMER_ABSTIME, &when, NULL);
	}
}

/* A reader that waits. */
struct reader {
	struct blx__wait wait;
	blx_watch *watch;
	bool canceled; /* under the watch's lock */
};

static void on_cancel(struct blx__wait *wait)
{
	struct reader *reader = blx__container_of(wait, struct reader, wait);

	(void)pthread_mutex_lock(&reader->watch->lock);
	reader->canceled = true;
	(void)pthread_cond_broadcast(&reader->watch->changed);
	(void)pthread_mutex_unlock(&reader->watch->lock);
}

/* Waits for an answer, a cancel or the deadline. */
static void wait_until(blx_watch *watch, uint64_t deadline_ns)
{
	struct timespec until = blx__deadline(deadline_ns);

	if (deadline_ns == NEVER) {
		(void)pthread_cond_wait(&watch->changed, &watch->lock);
	} else {
		(void)pthread_cond_timedwait(&watch->changed, &watch->lock, &until);
	}
}

static int timed_out(const blx_watch *watch, uint32_t timeout_ms, blx_error *error)
{
	if (watch->last.code != 0) {
		return blx__error_set(error, BLX_ETIMEOUT,
			"watch %.60s: no event within %u ms; the watch keeps trying to reconnect: "
			"%.120s",
			watch->spec.text, (unsigned)timeout_ms, watch->last.message);
	}
	return blx__error_set(error, BLX_ETIMEOUT, "watch %.100s: no event within %u ms",
		watch->spec.text, (unsigned)timeout_ms);
}

/* Releases the lock while waiting. */
static int next_or_wait(
	const struct reader *reader, uint32_t timeout_ms, blx_event *event, blx_error *error)
{
	blx_watch *watch = reader->watch;
	uint64_t deadline_ns = timeout_ms == BLX_FOREVER
				       ? NEVER
				       : blx__client_now_ns() + timeout_ms * BLX__NS_PER_MS;

	for (;;) {
		if (reader->canceled) {
			return blx__error_set(error, BLX_ECANCELED,
				"watch %.100s: the call was canceled", watch->spec.text);
		}
		if (take(watch, event)) {
			return 0;
		}
		if (watch->end.code != 0) {
			blx__error_copy(error, &watch->end);
			return watch->end.code;
		}
		if (blx__watch_ask(watch) != 0) {
			continue; /* the watch has ended */
		}
		if (timeout_ms == 0 || blx__client_now_ns() >= deadline_ns) {
			return timed_out(watch, timeout_ms, error);
		}
		wait_until(watch, deadline_ns);
	}
}

/* Does what blx_watch_next() does, with checked arguments. */
static int next(blx_watch *watch, uint32_t timeout_ms, blx_event *event, blx_error *error)
{
	struct reader reader = {.wait = {.wake = on_cancel}, .watch = watch};
	int rv = 0;

	if (timeout_ms != 0) {
		blx__wait_begin(&reader.wait);
	}
	(void)pthread_mutex_lock(&watch->lock);
	if (watch->client != NULL && timeout_ms != 0) {
		rv = blx__client_may_wait(watch->client, error);
	}
	if (rv == 0) {
		rv = next_or_wait(&reader, timeout_ms, event, error);
	}
	(void)blx__watch_ask(watch); /* the buffer may have space again */
	blx__watch_fd_update(watch);
	(void)pthread_mutex_unlock(&watch->lock);
	if (timeout_ms != 0) {
		blx__wait_end(&reader.wait);
	}
	if (rv == BLX_ECANCELED && reader.canceled) {
		(void)blx__cancel_take();
	}
	return rv;
}

int blx_watch_next(blx_watch *watch, uint32_t timeout_ms, blx_event *ret_event, blx_error *error)
{
	BLX__ENTER(error);

	blx_event event = BLX_EVENT_INIT;
	int rv;

	if (watch == NULL || ret_event == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "watch: watch and ret_event must not be NULL");
	}
	if (BLX__OUT_CHECK(ret_event, BLX_EVENT_INIT, error) != 0) {
		return BLX_EINVAL; /* checked first, so that no event is lost */
	}
	if (watch->on_event != NULL) {
		return blx__error_set(error, BLX_EINVAL, "watch %.100s: its events go to on_event",
			watch->spec.text);
	}
	if (watch->forks != blx__forks()) {
		return blx__error_set(error, BLX_EFORK,
			"this watch was opened before a fork(); open another one in the child");
	}
	rv = next(watch, timeout_ms, &event, error);
	if (rv == 0) {
		BLX__OUT(ret_event, &event);
	}
	return rv;
}

int blx_watch_fd(blx_watch *watch)
{
	int fd;

	if (watch == NULL || watch->on_event != NULL) {
		return BLX_EINVAL;
	}
	if (watch->forks != blx__forks()) {
		return BLX_EFORK;
	}
	(void)pthread_mutex_lock(&watch->lock);
	if (watch->fd < 0) {
		BLX__RESERVE_STDIO;

		watch->fd =
			blx__fd_raise(timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC));
	}
	fd = watch->fd;
	blx__watch_fd_update(watch);
	(void)pthread_mutex_unlock(&watch->lock);
	return fd >= 0 ? fd : BLX_EBUSY;
}
