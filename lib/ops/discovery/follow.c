/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/discovery/follow.h"

#include "core/base/opts.h"
#include "ops/base/stop.h"
#include "ops/base/timeout.h"
#include "ops/discovery/endpoints.h"

#include <blixard/blixard.h>
#include <stdio.h>

/* The longest wait for an event before stop_fd is checked. A poll() could not be canceled. */
#define WAIT_MS 100

/* Only services are watched. A pass at this interval finds changes of nodes and members, and
 * retries what has failed. */
#define PASS_MS 2000

/* The least time between two passes, so that a burst of changes makes few. */
#define GAP_MS 50

struct follower {
	char pattern[BLX_NAME_SIZE + 16];
	blx_watch *watch; /* NULL: it must be opened */
};

/* Returns when a pass is due, or stop_fd is readable. */
static int await_change(struct follower *follower, int stop_fd, blx_error *error)
{
	int64_t due_ms = blx__timeout_clock_ms() + PASS_MS;
	blx_event event = BLX_EVENT_INIT;

	while (!blx__is_readable(stop_fd) && blx__timeout_clock_ms() < due_ms) {
		uint32_t left_ms = blx__timeout_left(due_ms);
		int rv = blx_watch_next(
			follower->watch, left_ms < WAIT_MS ? left_ms : WAIT_MS, &event, error);

		if (rv == 0 && left_ms > GAP_MS) {
			due_ms = blx__timeout_clock_ms() + GAP_MS;
		} else if (rv != 0 && rv != BLX_ETIMEOUT) {
			blx_watch_free(follower->watch);
			follower->watch = NULL;
			return rv == BLX_ECOMPACTED ? 0 : rv;
		}
	}
	return 0;
}

int blx__endpoints_follow(blx_client *client, const char *name, int stop_fd, follow_pass pass,
	void *data, blx_error *error)
{
	static const blx_watch_opts opts = {.size = sizeof opts, .flags = BLX_WATCH_NO_VALUES};
	struct follower follower = {.watch = NULL};
	blx_error why = BLX_ERROR_INIT;
	bool has_passed = false;
	int rv = 0;

	(void)snprintf(follower.pattern, sizeof follower.pattern, "/:services/%.*s*",
		name != NULL ? (int)strcspn(name, "*/") : 0, name != NULL ? name : "");
	while (rv == 0 && !blx__is_readable(stop_fd)) {
		if (follower.watch == NULL) {
			rv = blx_watch_open(client, follower.pattern, &opts, &follower.watch, &why);
		}
		rv = rv != 0 ? rv : pass(data, &why);
		has_passed = has_passed || rv == 0;
		/* A member that starts together with the caller has yet to catch up. */
		if (rv < 0 && (has_passed || rv == BLX_ENOQUORUM || rv == BLX_EBUSY) &&
			blx_err_is_temporary(rv)) {
			rv = 0;
		}
		if (rv == 0 && follower.watch == NULL) {
			(void)poll(&(struct pollfd){.fd = stop_fd, .events = POLLIN}, 1, PASS_MS);
		} else if (rv == 0) {
			rv = await_change(&follower, stop_fd, &why);
		}
	}
	blx_watch_free(follower.watch);
	if (rv < 0) {
		blx__error_copy(error, &why);
	}
	return rv < 0 ? rv : 0;
}

/* ---- one name ------------------------------------------------------------------- */

struct watcher {
	struct resolver resolver;
	const char *name;
	const char *port_name;
	blx_endpoints_cb cb;
	void *data;
	blx_endpoints *last; /* owned; NULL: cb has got none */
};

static int report(void *data, blx_error *error)
{
	struct watcher *watcher = data;
	blx_endpoints *now;
	bool is_same;
	int rv = blx__resolve_any(
		&watcher->resolver, watcher->name, watcher->port_name, &now, error);

	if (rv != 0) {
		return rv;
	}
	is_same = watcher->last != NULL && json_equal(watcher->last->rows, now->rows);
	blx_endpoints_free(watcher->last);
	watcher->last = now;
	return !is_same && watcher->cb(now, watcher->data) != 0;
}

int blx_endpoints_watch(blx_client *client, const char *name, const char *port_name, int stop_fd,
	blx_endpoints_cb cb, void *data, blx_error *error)
{
	struct watcher watcher = {.resolver = {.client = client},
		.name = name,
		.port_name = port_name,
		.cb = cb,
		.data = data};
	int rv;

	BLX__ENTER(error);
	if (client == NULL || cb == NULL) {
		return blx__error_set(error, BLX_EINVAL, "watch endpoints: client or cb is NULL");
	}
	rv = blx__endpoints_follow(client, name, stop_fd, report, &watcher, error);
	blx_endpoints_free(watcher.last);
	blx__resolver_finish(&watcher.resolver);
	return rv;
}
