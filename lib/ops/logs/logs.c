/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/base/stop.h"
#include "ops/base/timeout.h"

#include <blixard/logs.h>
#include <stdbool.h>
#include <stdio.h>
#include <poll.h>

/* Interval between two checks of the node of the service. */
#define POLL_MS 250

/* A new channel begins this much earlier than it must, because a replica may lag. */
#define OVERLAP_MS 1000

struct logs {
	blx_client *client;
	const char *name;
	int kind; /* BLX_RECORD_SERVICE or BLX_RECORD_VM */
	blx_logs_opts opts;
	blx_channel *channel;     /* owned; NULL: it is to be opened again */
	char node[BLX_NAME_SIZE]; /* of the channel */
	int64_t polled_ms;        /* when the record last named no other node */
	int64_t read_ms;          /* earlier entries of the node are delivered */
	bool is_in_line;          /* the output does not end with a newline */
	bool is_ended;            /* by the callback */
	int stop_fd;
	blx_logs_cb cb;
	void *data;
	blx_error error;
};

static int read_record(struct logs *logs, blx_record **ret_record)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;

	opts.timeout_ms = logs->opts.timeout_ms;
	return blx_record_get(
		logs->client, logs->kind, logs->name, &opts, ret_record, &logs->error);
}

static const char *node_of(const struct logs *logs, const blx_record *record)
{
	return blx_record_text(record, logs->kind == BLX_RECORD_VM ? "host_node" : "node");
}

static void deliver(struct logs *logs, const char *bytes, size_t len, bool is_note)
{
	logs->is_ended = logs->is_ended || logs->cb(bytes, len, is_note, logs->data) != 0;
}

static int open_channel(struct logs *logs)
{
	int rv = (logs->kind == BLX_RECORD_VM ? blx_vm_logs_open : blx_service_logs_open)(
		logs->client, logs->name, &logs->opts, &logs->channel, &logs->error);

	if (rv == 0) {
		(void)snprintf(
			logs->node, sizeof logs->node, "%s", blx_channel_node(logs->channel));
	}
	return rv;
}

static void close_channel(struct logs *logs)
{
	blx_channel_free(logs->channel);
	logs->channel = NULL;
	if (logs->is_in_line) {
		deliver(logs, "\n", 1, false);
		logs->is_in_line = false;
	}
}

/* Delivers what one read gives. Closes the channel at its end. */
static int deliver_some(struct logs *logs, uint32_t timeout_ms)
{
	char bytes[16384];
	size_t len = 0;
	int rv = blx_channel_read(
		logs->channel, bytes, sizeof bytes, timeout_ms, &len, &logs->error);

	if (len > 0) {
		deliver(logs, bytes, len, false);
		logs->is_in_line = bytes[len - 1] != '\n';
	}
	if (rv == BLX_ETIMEOUT || len > 0) {
		logs->read_ms = blx__timeout_clock_ms();
	} else if (rv != BLX_ECONNECT) {
		close_channel(logs);
	}
	return rv;
}

static bool goes_on(const struct logs *logs)
{
	return !logs->is_ended && !blx__is_readable(logs->stop_fd);
}

static int deliver_all(struct logs *logs)
{
	int rv = 0;

	while (rv == 0 && logs->channel != NULL && goes_on(logs)) {
		rv = deliver_some(logs, logs->opts.timeout_ms);
	}
	return rv;
}

/* Leaves the node if the record names another one. */
static int check_node(struct logs *logs)
{
	int64_t now_ms = blx__timeout_clock_ms();
	blx_record *record;
	char note[3 * BLX_NAME_SIZE + 256];
	const char *node;
	int rv = read_record(logs, &record);

	if (rv != 0) {
		return rv;
	}
	node = node_of(logs, record);
	if (node[0] != '\0' && strcmp(node, logs->node) != 0) {
		/* The last words of the old node. A unit that still runs there may have no last. */
		while (logs->channel != NULL && blx__timeout_clock_ms() - now_ms < OVERLAP_MS &&
			deliver_some(logs, POLL_MS) == 0) {
		}
		close_channel(logs);
		(void)snprintf(note, sizeof note, "%s has moved from %s to %s", logs->name,
			logs->node, node);
		deliver(logs, note, strlen(note), true);
		(void)snprintf(logs->node, sizeof logs->node, "%s", node);
		logs->read_ms = logs->polled_ms;
	}
	logs->polled_ms = now_ms;
	blx_record_free(record);
	return 0;
}

/* The node counts the age from the moment at which its helper runs. If that took longer than was
 * allowed for, the channel may begin too late, and is opened once more. */
static int open_again(struct logs *logs)
{
	int64_t allowed_ms = OVERLAP_MS / 2;

	(void)poll(NULL, 0, POLL_MS); /* a node that fails at once is not asked in a tight loop */
	for (;;) {
		int64_t asked_ms = blx__timeout_clock_ms();
		int64_t age_ms = asked_ms - logs->read_ms + OVERLAP_MS / 2 + allowed_ms;
		int rv;

		logs->opts.age_ms = age_ms < UINT32_MAX ? (uint32_t)age_ms : UINT32_MAX;
		logs->opts.node = logs->node;
		rv = open_channel(logs);
		if (rv != 0 || blx__timeout_clock_ms() - asked_ms <= allowed_ms) {
			return rv;
		}
		allowed_ms = 2 * (blx__timeout_clock_ms() - asked_ms);
		close_channel(logs);
	}
}

/* A member that stops also cancels calls. Without stop_fd, a cancel may be the caller's. */
static bool is_passing(const struct logs *logs, int code)
{
	return code == 0 || blx_err_is_temporary(code) ||
	       (code == BLX_ECANCELED && logs->stop_fd >= 0);
}

static int follow(struct logs *logs)
{
	bool moves = logs->opts.node == NULL;
	bool was_lost = false;
	int rv = 0;

	while (is_passing(logs, rv) && goes_on(logs)) {
		bool is_lost;

		rv = logs->channel != NULL ? deliver_some(logs, POLL_MS) : open_again(logs);
		is_lost = rv != 0 && rv != BLX_ETIMEOUT && is_passing(logs, rv);
		if (is_lost && !was_lost) {
			char note[BLX_ERROR_MESSAGE_SIZE + 16];

			(void)snprintf(note, sizeof note, "%s; trying again", logs->error.message);
			deliver(logs, note, strlen(note), true);
		}
		was_lost = is_lost;
		if (is_passing(logs, rv) && moves &&
			blx__timeout_clock_ms() - logs->polled_ms >= POLL_MS) {
			rv = check_node(logs);
		}
	}
	return is_passing(logs, rv) ? 0 : rv;
}

int blx_logs_read(blx_client *client, int kind, const char *name, const blx_logs_opts *opts,
	int stop_fd, blx_logs_cb cb, void *data, blx_error *error)
{
	struct logs logs = {.client = client,
		.name = name,
		.kind = kind,
		.stop_fd = stop_fd,
		.cb = cb,
		.data = data,
		.error = BLX_ERROR_INIT};
	int rv;

	BLX__ENTER(error);
	if (cb == NULL || (kind != BLX_RECORD_SERVICE && kind != BLX_RECORD_VM)) {
		return blx__error_set(error, BLX_EINVAL,
			"read a journal: cb is NULL, or kind %d is neither a service nor a VM",
			kind);
	}
	if (BLX__OPTS(&logs.opts, opts, BLX_LOGS_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	logs.polled_ms = logs.read_ms = blx__timeout_clock_ms();
	rv = open_channel(&logs);
	if (rv == 0) {
		rv = (logs.opts.flags & BLX_LOGS_FOLLOW) != 0 ? follow(&logs) : deliver_all(&logs);
	}
	close_channel(&logs);
	if (rv != 0) {
		blx__error_copy(error, &logs.error);
	}
	return rv;
}
