/* SPDX-License-Identifier: Apache-2.0 */
/* job logs: prints the entries that the journal of a run's node has from the time of that run. */
#include "job.h"

#include "cli.h"

#include <time.h>

/* The node counts the age of entries from the moment at which its helper runs. */
#define SLACK_MS 30000

struct output {
	const struct ctx *ctx;
	int64_t from_us;
	int64_t to_us;
	char *line; /* owned: what has come of the next entry, as JSON */
	size_t len;
	bool has_failed;
};

/* The time is that of blx_job_status(). 0: it is empty. */
static int64_t us_of(const char *time)
{
	struct tm tm = {0};
	const char *rest = strptime(time, "%Y-%m-%dT%H:%M:%S.", &tm);

	return rest != NULL ? ((int64_t)timegm(&tm) * 1000 + strtol(rest, NULL, 10)) * 1000 : 0;
}

/* journalctl has a message that is no plain text as a list of bytes, and a long one as null. */
static void print_entry(const json_t *entry, int64_t us)
{
	const json_t *message = json_object_get(entry, "MESSAGE");
	const char *text = json_is_null(message) ? "[a long line; see \"svc logs\"]"
						 : status_text(entry, "MESSAGE");
	time_t seconds = (time_t)(us / 1000000);
	char time[32];
	struct tm tm;

	(void)strftime(time, sizeof time, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&seconds, &tm));
	out_printf("%s %s: ", time, status_text(entry, "SYSLOG_IDENTIFIER"));
	out_lines(stdout, text);
	for (size_t i = 0; i < json_array_size(message); i++) {
		char byte = (char)json_integer_value(json_array_get(message, i));

		out_printable(stdout, &byte, 1);
	}
	if (text[0] == '\0') { /* out_lines() has ended any other */
		printf("\n");
	}
}

/* False: the entry is of a later run. */
static bool take_line(const struct output *output)
{
	json_t *entry = json_loadb(output->line, output->len, 0, NULL);
	int64_t us = strtoll(status_text(entry, "__REALTIME_TIMESTAMP"), NULL, 10);

	if (us >= output->from_us && us < output->to_us && output->ctx->json) {
		(void)fwrite(output->line, 1, output->len, stdout);
	} else if (us >= output->from_us && us < output->to_us) {
		print_entry(entry, us);
	}
	json_decref(entry);
	return us < output->to_us;
}

static int on_bytes(const void *bytes, size_t len, int is_note, void *data)
{
	struct output *output = data;
	char *grown = realloc(output->line, output->len + len + 1);

	output->has_failed = grown == NULL;
	output->line = grown != NULL ? grown : output->line;
	for (size_t i = 0; grown != NULL && !is_note && i < len; i++) {
		grown[output->len++] = ((const char *)bytes)[i];
		if (grown[output->len - 1] == '\n') {
			if (!take_line(output)) {
				return 1;
			}
			output->len = 0;
		}
	}
	return output->has_failed || fflush(stdout) != 0;
}

/* number 0: the last run that had a node. Its entries end where the next run starts. */
static const json_t *find_run(const json_t *runs, uint64_t number, struct output *output)
{
	output->to_us = INT64_MAX;
	for (size_t i = json_array_size(runs); i-- > 0;) {
		const json_t *run = json_array_get(runs, i);

		output->from_us = us_of(status_text(run, "started_at"));
		if (number != 0 ? (uint64_t)json_integer_value(json_object_get(run, "number")) ==
					  number
				: status_text(run, "node")[0] != '\0') {
			return run;
		}
		output->to_us = output->from_us != 0 ? output->from_us : output->to_us;
	}
	return NULL;
}

static int print_run(struct ctx *ctx, const char *node, struct output *output)
{
	int64_t age_ms = (int64_t)time(NULL) * 1000 - output->from_us / 1000;
	blx_logs_opts opts = {.size = sizeof opts,
		.node = node,
		.flags = BLX_LOGS_JSON,
		.timeout_ms = ctx->timeout_ms};
	blx_error error = BLX_ERROR_INIT;
	int code;

	if (age_ms < (int64_t)UINT32_MAX - SLACK_MS) {
		opts.age_ms = (uint32_t)(age_ms > 0 ? age_ms : 0) + SLACK_MS;
	} else {
		opts.lines = INT32_MAX;
	}
	code = blx_logs_read(ctx->client, BLX_RECORD_SERVICE, ctx->args.words[0], &opts,
		stopper_fd(), on_bytes, output, &error);
	free(output->line);
	if (output->has_failed) {
		return fail_with(ctx, BLX_ENOMEM, "read the journal");
	}
	return code != 0 ? fail(ctx, &error) : EXIT_OK;
}

static int job_logs(struct ctx *ctx)
{
	struct output output = {.ctx = ctx};
	uint64_t number = 0;
	json_t *job = NULL;
	const json_t *run;
	int rv = ctx_number(ctx, "run", 1, INT64_MAX, &number);

	rv = rv != EXIT_OK ? rv : ctx_connect_stoppable(ctx);
	rv = rv != EXIT_OK ? rv : job_read(ctx, &job);
	if (rv != EXIT_OK) {
		return rv;
	}
	run = find_run(json_object_get(job, "runs"), number, &output);
	rv = status_text(run, "node")[0] != '\0'
		     ? print_run(ctx, status_text(run, "node"), &output)
		     : fail_with(ctx, BLX_ENOENT, "%s; see \"blixard job status %s\"",
			       run != NULL   ? "that run has been on no node"
			       : number != 0 ? "the history has no such run"
					     : "no run has been on a node",
			       ctx->args.words[0]);
	json_decref(job);
	return rv;
}

static const struct opt opts_logs[] = {{"run", 0, "N", "the number of the run (the latest)"}, {0}};

const struct verb verb_job_logs = {"job", "logs", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "print the journal of one run, from its node",
	.notes = "\"svc logs NAME --follow\" follows the runs from node to node.\n",
	.opts = opts_logs, .run = job_logs};
