/* SPDX-License-Identifier: Apache-2.0 */
#include "quote.h"

#include "cli.h"

#include "../../lib/ops/base/entry.h"

#include <ctype.h>

#define TIMEOUT_MS     3000 /* for each step */
#define ENTRIES        200  /* are read, because most of systemd's own are left out */
#define SHOWN_MAX      10
#define TRACE_MAX      40 /* with an error that precedes them */
#define BYTES_MAX      (4U << 20)
#define LINE_MAX_BYTES 400

/* The clocks of the leader and of a host may differ by this much. */
#define SKEW_US   5000000

#define READ_SOON (&(blx_read_opts){sizeof(blx_read_opts), .timeout_ms = TIMEOUT_MS})

/* ---- whose lines ---------------------------------------------------------------- */

struct origin {
	char name[BLX_NAME_SIZE];
	char node[BLX_NAME_SIZE];
	bool is_vm;
	/* Of the copy of a failed version: when that was made. Otherwise 0. */
	int64_t version_us;
	bool is_gone; /* so other copies may have had its unit before and since */
};

static bool has_failed_by_itself(const blx_record *service)
{
	const char *job = blx_record_text(service, "job_state");

	return strcmp(job, "Failed") == 0 ||
	       (blx_record_integer(service, "wanted") == BLX_SERVICE_RUNNING &&
		       (blx_record_integer(service, "seen") == BLX_SERVICE_FAILED ||
			       blx_record_integer(service, "reload_failed") > 0 ||
			       is_among(blx_record_text(service, "reason"),
				       "UnitFailed StartFailed CheckFailed")));
}

static bool origin_of_service(const struct ctx *ctx, const char *name, struct origin *ret_origin)
{
	blx_record *service = NULL;
	bool has_failed = blx_record_get(ctx->client, BLX_RECORD_SERVICE, name, READ_SOON, &service,
				  NULL) == 0 &&
			  has_failed_by_itself(service);

	if (has_failed) {
		*ret_origin = (struct origin){.is_vm = blx_record_integer(service, "vm") == 1};
		(void)snprintf(ret_origin->name, sizeof ret_origin->name, "%s", name);
		(void)snprintf(ret_origin->node, sizeof ret_origin->node, "%s",
			blx_record_text(service, "seen_node"));
	}
	blx_record_free(service);
	return has_failed;
}

/* Takes a time in UTC, such as 2026-11-25T14:30:00Z. 1: it is none. */
static int64_t time_us(const char *text)
{
	struct tm tm = {0};

	return strptime(text, "%Y-%m-%dT%H:%M:%S", &tm) != NULL ? (int64_t)timegm(&tm) * 1000000
								: 1;
}

static bool origin_of_version(const json_t *status, struct origin *ret_origin)
{
	const json_t *failed = NULL;

	FOREACH_ITEM (version, json_object_get(status, "versions")) {
		failed = status_is(version, "state", "Failed") ? version : failed;
	}
	if (!status_has_text(status, "failure") || !status_has_text(failed, "failed_copy")) {
		return false;
	}
	*ret_origin =
		(struct origin){.is_vm = status_flag(json_object_get(failed, "service"), "vm"),
			.version_us = time_us(status_text(failed, "created_at")),
			.is_gone = true};
	FOREACH_ITEM (copy, json_object_get(status, "copies")) { /* after a failed reload */
		ret_origin->is_gone = ret_origin->is_gone &&
				      !status_is(copy, "name", status_text(failed, "failed_copy"));
	}
	(void)snprintf(ret_origin->name, sizeof ret_origin->name, "%s",
		status_text(failed, "failed_copy"));
	(void)snprintf(ret_origin->node, sizeof ret_origin->node, "%s",
		status_text(failed, "failed_node"));
	return true;
}

static bool origin_of_deployment(const struct ctx *ctx, const char *name, struct origin *ret_origin)
{
	bool is_found = false;
	char *text = NULL;
	json_t *status;

	(void)blx_deployment_status(ctx->client, name, READ_SOON, &text, NULL);
	status = status_take(text);
	FOREACH_ITEM (copy, json_object_get(status, "copies")) {
		is_found = is_found ||
			   (status_is(copy, "verdict", "Down") &&
				   origin_of_service(ctx, status_text(copy, "name"), ret_origin));
	}
	is_found = is_found || origin_of_version(status, ret_origin);
	json_decref(status);
	return is_found;
}

/* A subject that may not read the node's record tries it anyway. */
static bool may_answer(const struct ctx *ctx, const char *node)
{
	blx_record *host = NULL;
	int rv = blx_record_get(ctx->client, BLX_RECORD_HOST, node, READ_SOON, &host, NULL);
	bool may = rv == BLX_EPERM ||
		   (rv == 0 && blx_record_integer(host, "health") == BLX_HEALTH_HEALTHY);

	blx_record_free(host);
	return may;
}

/* ---- which lines ---------------------------------------------------------------- */

static bool is_of_check(const json_t *entry)
{
	return strcmp(blx__entry_field(entry, "SYSLOG_IDENTIFIER"), "blixard-check") == 0;
}

static int on_bytes(const void *bytes, size_t len, int is_note, void *data)
{
	FILE *to = data;

	return !is_note && (fwrite(bytes, 1, len, to) != len || ftell(to) > (long)BYTES_MAX);
}

/* Returns the entries that say something about a failure. NULL: out of memory. */
static json_t *entries_read(const struct ctx *ctx, const struct origin *origin)
{
	blx_logs_opts opts = {sizeof opts, origin->node, ENTRIES, .flags = BLX_LOGS_JSON,
		.timeout_ms = TIMEOUT_MS};
	json_t *entries = json_array();
	char *text = NULL;
	size_t len = 0;
	FILE *to = open_memstream(&text, &len);

	if (to == NULL) {
		return entries;
	}
	(void)blx_logs_read(ctx->client, origin->is_vm ? BLX_RECORD_VM : BLX_RECORD_SERVICE,
		origin->name, &opts, -1, on_bytes, to, NULL);
	for (char *rest = fclose(to) == 0 && len <= BYTES_MAX ? text : NULL; rest != NULL;) {
		json_t *entry = json_loads(strsep(&rest, "\n"), 0, NULL);

		if (entry != NULL && !blx__entry_is_routine(entry) &&
			blx__entry_us(entry) >= origin->version_us - SKEW_US) {
			(void)json_array_append(entries, entry);
		}
		json_decref(entry);
	}
	free(text);
	return entries;
}

/* What follows the last failure of a copy that is gone is of another copy. */
static size_t entries_end(const json_t *entries, const struct origin *origin)
{
	for (size_t i = json_array_size(entries); origin->is_gone && i > 0; i--) {
		const json_t *entry = json_array_get(entries, i - 1);

		if (is_of_check(entry) || strcmp(blx__entry_field(entry, "_PID"), "1") == 0) {
			return i;
		}
	}
	return json_array_size(entries);
}

static void entry_print(const struct ctx *ctx, const json_t *entry)
{
	char message[4096];
	char time[UTC_SIZE];
	size_t len = blx__entry_message(entry, "[a long line]", message, sizeof message - 1);

	message[len] = '\0';
	for (char *rest = message; rest != NULL;) {
		const char *line = strsep(&rest, "\n");

		hint(ctx, "    %s %.40s: %.*s", blx__utc_text(blx__entry_us(entry) / 1000, time),
			blx__entry_field(entry, "SYSLOG_IDENTIFIER"), LINE_MAX_BYTES, line);
	}
}

static bool has_error(const json_t *entry)
{
	static const char *const words[] = {
		"error", "exception", "panic", "fatal", "[alert]", "[emerg]"};
	char message[LINE_MAX_BYTES];

	message[blx__entry_message(entry, "", message, sizeof message - 1)] = '\0';
	for (char *at = message; *at != '\0'; at++) {
		*at = (char)tolower((unsigned char)*at);
	}
	for (size_t i = 0; message[0] != ' ' && message[0] != '\t' && i < COUNT(words); i++) {
		if (out_says(message, words[i])) {
			return !is_of_check(entry);
		}
	}
	return false;
}

/* Many runtimes print an error before its stack trace, whose lines are indented. So if the last
 * lines name no error, the quote begins at the last lines that do. */
static size_t entries_begin(const json_t *entries, size_t end)
{
	size_t usual = end > SHOWN_MAX ? end - SHOWN_MAX : 0;

	for (size_t i = end; i-- > 0 && end - i <= TRACE_MAX;) {
		if (has_error(json_array_get(entries, i))) {
			while (i > 0 && end - i < TRACE_MAX &&
				has_error(json_array_get(entries, i - 1))) {
				i--;
			}
			return i < usual ? i : usual;
		}
	}
	return usual;
}

/* The last failure of a check is shown however much the service has written since. */
static void entries_print(const struct ctx *ctx, const json_t *entries, const struct origin *origin)
{
	size_t end = entries_end(entries, origin);
	size_t begin = entries_begin(entries, end);
	size_t check = end;

	if (end == 0) {
		return;
	}
	for (size_t i = 0; i < end; i++) {
		check = is_of_check(json_array_get(entries, i)) ? i : check;
	}
	(void)fflush(stdout); /* the lines follow a table, also in a pipe */
	hint(ctx, "the last lines of %s on %s (\"blixard logs %s\" has more):", origin->name,
		origin->node, origin->name);
	for (size_t i = 0; i < end; i++) {
		const json_t *entry = json_array_get(entries, i);

		if (is_of_check(entry) ? i == check : i >= begin) {
			entry_print(ctx, entry);
		}
	}
}

void quote_failure(const struct ctx *ctx, const char *name)
{
	struct origin origin;
	json_t *entries;

	if (ctx->json || stopper_signal() != 0 ||
		!(origin_of_service(ctx, name, &origin) ||
			origin_of_deployment(ctx, name, &origin)) ||
		!may_answer(ctx, origin.node)) {
		return;
	}
	entries = entries_read(ctx, &origin);
	entries_print(ctx, entries, &origin);
	json_decref(entries);
}

int quote_after_wait(const struct ctx *ctx, const char *name, int code)
{
	if (code == BLX_EFAILED || code == BLX_ETIMEOUT) {
		quote_failure(ctx, name);
	}
	return code;
}
