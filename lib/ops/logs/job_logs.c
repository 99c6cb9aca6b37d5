/* SPDX-License-Identifier: Apache-2.0 */
/* Selects the entries of one run from the journal of a job's service. */
#include "core/base/opts.h"
#include "ops/base/entry.h"
#include "ops/base/json.h"

#include <blixard/blixard.h>
#include <blixard/logs.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

/* The node counts the age of entries from the moment at which its helper runs. */
#define SLACK_MS 30000

/* The text of an entry is at most this much longer than its JSON. */
#define ADDED_MAX  128

#define SEE_STATUS "; see \"blixard job status %s\""

struct filter {
	int64_t from_us;
	int64_t to_us;
	bool is_json;
	char if_long[2 * BLX_NAME_SIZE + 64]; /* stands for a message that journalctl omits */
	blx_logs_cb cb;
	void *data;
	char *line; /* owned: what has come of the next entry, as JSON */
	size_t len;
	bool lacked_memory;
};

static int fail_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "read the journal of a job: out of memory");
}

/* ---- entries -------------------------------------------------------------------- */

static size_t entry_format(
	const struct filter *filter, const json_t *entry, int64_t us, char *text, size_t size)
{
	time_t seconds = (time_t)(us / 1000000);
	char time[32];
	struct tm tm;
	size_t len;

	(void)strftime(time, sizeof time, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&seconds, &tm));
	(void)snprintf(text, size, "%s %s: ", time, blx__field_string(entry, "SYSLOG_IDENTIFIER"));
	len = strlen(text);
	len += blx__entry_message(entry, filter->if_long, text + len, size - len - 1);
	text[len] = '\n';
	return len + 1;
}

/* These two return false to end the call. */
static bool filter_pass_text(struct filter *filter, const json_t *entry, int64_t us)
{
	size_t size = filter->len + ADDED_MAX + strlen(filter->if_long);
	char *text = malloc(size);
	bool goes_on = text != NULL && filter->cb(text, entry_format(filter, entry, us, text, size),
					       0, filter->data) == 0;

	filter->lacked_memory = text == NULL;
	free(text);
	return goes_on;
}

static bool filter_take_line(struct filter *filter)
{
	json_t *entry = json_loadb(filter->line, filter->len, 0, NULL);
	int64_t us = blx__entry_us(entry);
	bool goes_on = us < filter->to_us;

	if (goes_on && us >= filter->from_us && !blx__entry_is_routine(entry)) {
		goes_on = filter->is_json
				  ? filter->cb(filter->line, filter->len, 0, filter->data) == 0
				  : filter_pass_text(filter, entry, us);
	}
	json_decref(entry);
	filter->len = 0;
	return goes_on;
}

static int on_bytes(const void *bytes, size_t len, int is_note, void *data)
{
	struct filter *filter = data;
	char *grown = realloc(filter->line, filter->len + len + 1);

	if (grown == NULL) {
		filter->lacked_memory = true;
		return 1;
	}
	filter->line = grown;
	for (size_t i = 0; !is_note && i < len; i++) {
		grown[filter->len++] = ((const char *)bytes)[i];
		if (grown[filter->len - 1] == '\n' && !filter_take_line(filter)) {
			return 1;
		}
	}
	return 0;
}

/* ---- runs ----------------------------------------------------------------------- */

/* number 0: the last run that had a node. Its entries end where the next run starts. */
static const json_t *filter_select(struct filter *filter, const json_t *runs, uint64_t number)
{
	filter->to_us = INT64_MAX;
	for (size_t i = json_array_size(runs); i-- > 0;) {
		const json_t *run = json_array_get(runs, i);

		filter->from_us = blx__field_time_us(run, "started_at");
		if (number != 0 ? (uint64_t)blx__field_number(run, "number") == number
				: !blx__field_is(run, "node", "")) {
			return run;
		}
		filter->to_us = filter->from_us != 0 ? filter->from_us : filter->to_us;
	}
	return NULL;
}

/* Sets the node, which is borrowed from job, and the start in opts. */
static int filter_aim(struct filter *filter, const json_t *job, uint64_t number,
	blx_logs_opts *opts, blx_error *error)
{
	const json_t *run = filter_select(filter, json_object_get(job, "runs"), number);
	int64_t age_ms = (int64_t)time(NULL) * 1000 - filter->from_us / 1000;
	const char *name = blx__field_string(job, "name");

	opts->node = blx__field_string(run, "node");
	if (run == NULL && number == 0) {
		return blx__error_set(error, BLX_ENOENT,
			"job %s: no run has been on a node" SEE_STATUS, name, name);
	}
	if (run == NULL) {
		return blx__error_set(error, BLX_ENOENT,
			"job %s has no run %" PRIu64 " in its history" SEE_STATUS, name, number,
			name);
	}
	if (opts->node[0] == '\0') {
		return blx__error_set(error, BLX_ENOENT,
			"job %s: run %" PRIu64 " has been on no node" SEE_STATUS, name, number,
			name);
	}
	(void)snprintf(filter->if_long, sizeof filter->if_long,
		"[a long line; see \"blixard svc logs %s --node %s\"]", name, opts->node);
	if (age_ms < (int64_t)UINT32_MAX - SLACK_MS) {
		opts->age_ms = (uint32_t)(age_ms > 0 ? age_ms : 0) + SLACK_MS;
	} else {
		opts->lines = INT32_MAX;
	}
	return 0;
}

int blx_job_logs_read(blx_client *client, const char *name, uint64_t run, uint32_t flags,
	uint32_t timeout_ms, int stop_fd, blx_logs_cb cb, void *data, blx_error *error)
{
	struct filter filter = {.is_json = flags == BLX_LOGS_JSON, .cb = cb, .data = data};
	blx_logs_opts opts = {
		.size = sizeof opts, .flags = BLX_LOGS_JSON, .timeout_ms = timeout_ms};
	blx_read_opts read = {.size = sizeof read, .timeout_ms = timeout_ms};
	char *status = NULL;
	json_t *job;
	int rv;

	BLX__ENTER(error);
	if (name == NULL || cb == NULL || (flags != 0 && !filter.is_json)) {
		return blx__error_set(error, BLX_EINVAL,
			"read the journal of a job: name or cb is NULL, or a flag is not "
			"BLX_LOGS_JSON");
	}
	rv = blx_job_status(client, name, &read, &status, error);
	if (rv != 0) {
		return rv;
	}
	job = json_loads(status, 0, NULL);
	blx_free(status);
	rv = job != NULL ? filter_aim(&filter, job, run, &opts, error) : fail_memory(error);
	if (rv == 0) {
		rv = blx_logs_read(
			client, BLX_RECORD_SERVICE, name, &opts, stop_fd, on_bytes, &filter, error);
	}
	free(filter.line);
	json_decref(job);
	return rv == 0 && filter.lacked_memory ? fail_memory(error) : rv;
}
