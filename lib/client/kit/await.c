/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/await.h"

#include "client/handle/client.h"
#include "client/handle/retry.h"
#include "client/kit/change.h"
#include "core/base/assert.h"
#include "core/base/backoff.h"
#include "core/base/error.h"
#include "core/os/cancel.h"
#include "store/record/table/value.h"

#include <blixard/watch.h>
#include <stdbool.h>
#include <string.h>

#define PAUSE_MIN_MS 20

/* The longest pause between two checks while a watch is open. */
#define RECHECK_MS 1000

/* The last check on the timer begins this long before the deadline, so that it can finish. */
#define LAST_MS 50

/* The timeout for opening a watch. A watch of sharded keys cannot open while their slot moves. */
#define OPEN_MS 1000

/* The member keeps the request of a freed watch until its next report of progress. Without such
 * reports it keeps the request for minutes, and many short waits would reach its limit. */
#define PROGRESS_MS 5000

/* The watch of the awaited record. Access rules can hide its events without an error, so the wait
 * relies on the watch only after a first event. */
struct alarm {
	blx_watch *watch; /* owned; NULL: none */
	char path[BLX__PATH_TEXT_SIZE];
	bool has_failed;   /* the rest of the wait polls */
	uint64_t opened;   /* the revision of the record when the watch was opened */
	uint64_t reported; /* the revision of the last event; 0: none */
	uint64_t checked;  /* the revision that the previous check has read */
	uint32_t pause_ms;
};

void blx__await_record(struct blx__await *await, int kind, const char *name, uint64_t revision)
{
	if (blx__record_path(kind, name, await->path, NULL) != 0) {
		await->path[0] = '\0';
	}
	await->revision = revision;
}

/* Returns BLX_ECANCELED if that is the code. Any other failure only ends the watching. */
static int fail_alarm(struct alarm *alarm, int code, blx_error *error)
{
	blx_watch_free(alarm->watch);
	alarm->watch = NULL;
	alarm->has_failed = true;
	return code == BLX_ECANCELED ? blx__error_set(error, code, "the call was canceled") : 0;
}

static int open_alarm(struct alarm *alarm, const struct blx__await *await, blx_error *error)
{
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	uint32_t left_ms = blx__left_ms(await->until_ns) / 2 + 1;
	int rv;

	blx_watch_free(alarm->watch);
	*alarm = (struct alarm){.opened = await->revision, .pause_ms = PAUSE_MIN_MS};
	memcpy(alarm->path, await->path, sizeof alarm->path);
	opts.flags = BLX_WATCH_NO_VALUES;
	opts.progress_ms = PROGRESS_MS;
	opts.timeout_ms = left_ms < OPEN_MS ? left_ms : OPEN_MS;
	rv = blx_watch_open(await->client, alarm->path, &opts, &alarm->watch, NULL);
	return rv != 0 ? fail_alarm(alarm, rv, error) : 0;
}

/* Returns the time until the next check, unless an event comes first. */
static uint32_t next_pause_ms(struct alarm *alarm, const struct blx__await *await)
{
	bool is_silent =
		alarm->watch == NULL || (alarm->reported == 0 && await->revision != alarm->opened);

	if (await->revision != alarm->checked) {
		alarm->checked = await->revision;
		alarm->pause_ms = PAUSE_MIN_MS;
	}
	/* With shards, the replica that a check reads can be behind the watched replica. */
	if (!is_silent && alarm->reported != 0 && await->revision >= alarm->reported) {
		return RECHECK_MS;
	}
	return blx__backoff_next(&alarm->pause_ms, is_silent ? await->poll_ms : RECHECK_MS);
}

/* Waits until the record is newer than this revision, or for ms. Returns 0 if the next check is due
 * early, BLX_ETIMEOUT after ms, or BLX_ECANCELED. */
static int wait_alarm(struct alarm *alarm, uint64_t revision, uint32_t ms, blx_error *error)
{
	uint64_t until_ns = blx__until_ns(ms);
	blx_event event = BLX_EVENT_INIT;
	bool is_newer = false;
	int rv;

	if (alarm->watch == NULL) {
		return blx__pause(ms, error) != 0 ? BLX_ECANCELED : BLX_ETIMEOUT;
	}
	/* Takes all events that have arrived, because one check covers them. */
	while ((rv = blx_watch_next(
			alarm->watch, is_newer ? 0 : blx__left_ms(until_ns), &event, NULL)) == 0) {
		if (event.kind == BLX_EVENT_PUT || event.kind == BLX_EVENT_DELETE) {
			alarm->reported = event.revision;
			alarm->pause_ms = PAUSE_MIN_MS;
			is_newer = is_newer || event.revision > revision;
		}
	}
	if (rv != BLX_ETIMEOUT) {
		return fail_alarm(alarm, rv, error);
	}
	return is_newer ? 0 : BLX_ETIMEOUT;
}

/* Returns 0 when the next check is due, BLX_ETIMEOUT at the deadline, or BLX_ECANCELED. */
static int wait_turn(struct alarm *alarm, const struct blx__await *await, blx_error *error)
{
	uint32_t left_ms = blx__left_ms(await->until_ns);
	uint32_t ms;
	int rv;

	if (blx__client_now_ns() >= await->until_ns) {
		return BLX_ETIMEOUT;
	}
	if (!alarm->has_failed && strcmp(alarm->path, await->path) != 0 && await->path[0] != '\0') {
		return open_alarm(alarm, await, error); /* the next check covers the gap */
	}
	if (left_ms <= LAST_MS) {
		return wait_alarm(alarm, await->revision, left_ms + 1, error);
	}
	ms = next_pause_ms(alarm, await);
	rv = wait_alarm(
		alarm, await->revision, ms < left_ms - LAST_MS ? ms : left_ms - LAST_MS, error);
	return rv == BLX_ETIMEOUT ? 0 : rv;
}

int blx__await(struct blx__await *await, blx_error *error)
{
	struct alarm alarm = {.pause_ms = PAUSE_MIN_MS};
	blx_error result = BLX_ERROR_INIT;
	bool is_waiting = false;
	int rv;

	PRE(await->poll_ms >= PAUSE_MIN_MS);

	do {
		blx_error why = BLX_ERROR_INIT;

		rv = await->check(await, &why);
		INVARIANT(rv != BLX__AWAIT_PENDING || why.code < 0);
		/* A check that has run out of time says less than the one before. */
		if (rv != BLX_ETIMEOUT || result.code == 0) {
			result = why;
			result.code = rv == BLX__AWAIT_PENDING ? why.code : rv;
		}
		is_waiting = rv == BLX__AWAIT_PENDING ||
			     (is_waiting && blx__client_may_recover(await->client, rv));
	} while (is_waiting && wait_turn(&alarm, await, &result) == 0);
	blx_watch_free(alarm.watch);
	if (result.code != 0) {
		blx__error_copy(error, &result);
	}
	return result.code;
}
