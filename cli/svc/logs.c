/* SPDX-License-Identifier: Apache-2.0 */
/* logs, svc logs, vm logs, job logs: print the journals of units from their nodes. */
#include "cli.h"
#include "logs.h"

#include "../../lib/ops/base/entry.h"

/* ---- options -------------------------------------------------------------------- */

#define SINCE_MAX_MS (49 * (uint64_t)CTX_DAY_MS) /* the age in a request has 32 bits */

/* Parses what may follow the seconds. Returns false if the text is something else. */
static bool parse_time_end(const char *rest, struct tm *tm, int64_t *ret_ms)
{
	int64_t ms = 0;
	long offset;

	if (*rest == '.') {
		for (int unit = 100; *++rest >= '0' && *rest <= '9'; unit /= 10) {
			ms += (int64_t)(*rest - '0') * unit;
		}
	}
	if (*rest == '\0') {
		tm->tm_isdst = -1;
		*ret_ms = (int64_t)mktime(tm) * 1000 + ms;
		return true;
	}
	rest = strptime(strcmp(rest, " UTC") == 0 ? "Z" : rest, "%z", tm);
	offset = tm->tm_gmtoff;
	*ret_ms = ((int64_t)timegm(tm) - offset) * 1000 + ms;
	return rest != NULL && *rest == '\0';
}

/* As for journalctl, a time without a zone is local, and one without a date is today's. */
static bool parse_time(const char *text, int64_t *ret_ms)
{
	static const char *const formats[] = {"%Y-%m-%dT%H:%M:%S", "%Y-%m-%dT%H:%M",
		"%Y-%m-%d %H:%M:%S", "%Y-%m-%d %H:%M", "%Y-%m-%d", "%H:%M:%S", "%H:%M"};
	time_t now = time(NULL);

	for (size_t i = 0; i < COUNT(formats); i++) {
		struct tm tm;
		const char *rest;

		(void)localtime_r(&now, &tm);
		tm.tm_hour = tm.tm_min = tm.tm_sec = 0;
		rest = strptime(text, formats[i], &tm);
		if (rest != NULL && parse_time_end(rest, &tm, ret_ms)) {
			return true;
		}
	}
	return false;
}

static void take_since(const struct ctx *ctx, struct logs_query *query)
{
	const char *text = opt_text(&ctx->args, OPT_SINCE);
	int64_t now_ms = blx__utc_now_ms();
	uint64_t age_ms = 0;

	if (text == NULL) {
		return;
	}
	query->is_since_time = parse_time(text, &query->since_ms);
	if (query->is_since_time) {
		REFUSE_IF(
			ctx, query->since_ms > now_ms, "--since \"%.40s\": is in the future", text);
		age_ms = (uint64_t)(now_ms - query->since_ms);
	} else {
		REFUSE_IF(ctx,
			blx_parse_quantity(text, BLX_QUANTITY_DURATION, 1, INT64_MAX, &age_ms, NULL,
				NULL) != 0,
			"--since \"%.40s\": must be a duration such as 10m, or a time such as "
			"14:30 "
			"or 2026-11-25T14:30:00Z",
			text);
		query->since_ms = now_ms - (int64_t)age_ms;
	}
	REFUSE_IF(ctx, age_ms > SINCE_MAX_MS,
		"--since \"%.40s\": must be at most 49 days ago; --lines reaches older entries",
		text);
	query->opts.age_ms = age_ms > 0 ? (uint32_t)age_ms : 1;
}

/* Reads the options, and connects. */
static struct logs_query take_query(struct ctx *ctx)
{
	struct logs_query query = {.name = ctx->args.words[0],
		.opts = {.size = sizeof query.opts,
			.node = opt_text(&ctx->args, OPT_NODE),
			.flags = (opt_flag(&ctx->args, OPT_FOLLOW) ? BLX_LOGS_FOLLOW : 0u) |
				 (ctx->json ? BLX_LOGS_JSON : 0u),
			.timeout_ms = ctx->timeout_ms}};

	query.opts.lines = (uint32_t)arg_number(ctx, OPT_LINES, 0, INT32_MAX, 100);
	arg_exclude(ctx, OPT_SINCE, OPT_LINES);
	take_since(ctx, &query);
	ctx_connect_stoppable(ctx); /* a killed command would leave its channel open */
	return query;
}

/* ---- without a helper ----------------------------------------------------------- */

static const char *match_of(const struct ctx *ctx, const char *unit, const char *manager)
{
	bool is_user = strcmp(manager, "user") == 0;
	bool is_other = strncmp(manager, "user:", 5) == 0;

	/* --user-unit selects units of the calling user only. */
	return ctx_format(ctx, "%s=%s",
		is_other  ? "_SYSTEMD_USER_UNIT"
		: is_user ? "--user-unit"
			  : "--unit",
		unit);
}

/* Replaces this process. */
static int run_journalctl(
	const struct ctx *ctx, const struct logs_query *query, const json_t *sources)
{
	const char **argv =
		(const char **)ctx_alloc(ctx, (2 * json_array_size(sources) + 8) * sizeof *argv);
	size_t argc = 0;
	sigset_t none;

	argv[argc++] = "journalctl";
	argv[argc++] = "--no-pager";
	argv[argc++] = ctx->json ? "--output=json" : "--output=short";
	if (query->since_ms != 0) {
		argv[argc++] = "--lines=all";
		argv[argc++] = ctx_format(ctx, "--since=@%" PRId64 ".%03d", query->since_ms / 1000,
			(int)(query->since_ms % 1000));
	} else {
		argv[argc++] = ctx_format(ctx, "--lines=%u", (unsigned)query->opts.lines);
	}
	if ((query->opts.flags & BLX_LOGS_FOLLOW) != 0) {
		argv[argc++] = "--follow";
	}
	FOREACH_ITEM (source, sources) {
		const char *manager = status_text(source, "manager");

		argv[argc++] = match_of(ctx, status_text(source, "unit"), manager);
		if (strncmp(manager, "user:", 5) == 0) {
			argv[argc++] = ctx_format(ctx, "_UID=%s", manager + 5);
		}
	}
	(void)sigemptyset(&none);
	(void)pthread_sigmask(SIG_SETMASK, &none, NULL);
	(void)signal(SIGPIPE, SIG_DFL);
	(void)execvp(argv[0], (char *const *)argv);
	return fail_with(ctx, BLX_ENOENT, "journalctl: %s", strerror(errno));
}

/* No node has a helper. If all is on this host, the user may be able to read the journal. */
static int print_here(struct ctx *ctx, const struct logs_query *query)
{
	blx_error no_helper = *ctx->error;
	json_t *sources = KEEP(ctx, json_array());
	const json_t *status;

	ctx_restart(ctx);
	status = ctx->credentials == NULL ? status_try(ctx) : NULL;
	if (status == NULL || logs_sources(ctx, query, false, sources, ctx->error) != 0 ||
		json_array_size(sources) == 0) {
		return fail(ctx, &no_helper);
	}
	FOREACH_ITEM (source, sources) {
		const char *name = status_text(source, "name");
		bool is_vm = status_flag(source, "vm");
		const blx_record *record = ctx_record(
			ctx, is_vm ? BLX_RECORD_VM : BLX_RECORD_SERVICE, name, READ_OPTS(ctx));

		if (record == NULL || !status_is(status, "name", status_text(source, "node"))) {
			return fail(ctx, &no_helper);
		}
		ctx_set(ctx, source, "unit",
			KEEP(ctx, json_string(is_vm ? ctx_format(ctx, "microvm@%s.service", name)
						    : blx_record_text(record, "unit"))));
		ctx_set(ctx, source, "manager",
			KEEP(ctx, json_string(is_vm ? "" : blx_record_text(record, "manager"))));
	}
	return run_journalctl(ctx, query, sources);
}

/* ---- all journals of a name ----------------------------------------------------- */

static int merge_sources(struct ctx *ctx, const struct logs_query *query)
{
	json_t *sources = KEEP(ctx, json_array());
	bool is_on_a_node = false;

	must(ctx, logs_sources(ctx, query, true, sources, ctx->error));
	FOREACH_ITEM (source, sources) {
		is_on_a_node = is_on_a_node || !status_flag(source, "former");
	}
	if (!is_on_a_node && (query->opts.flags & BLX_LOGS_FOLLOW) != 0 && !query->is_by_copy) {
		hint(ctx, "%s has not started yet; waiting for it", query->name);
	}
	return logs_merge(ctx, query, sources);
}

static int print_merged(struct ctx *ctx, struct logs_query *query)
{
	const char *node = query->opts.node;
	int rv = merge_sources(ctx, query);

	if (rv == LOGS_NOTHING && query->kind == KIND_DEPLOYMENT) {
		query->is_by_copy = true;
		rv = merge_sources(ctx, query);
	}
	if (rv == LOGS_NOTHING) {
		return fail_with(ctx, BLX_ENOENT,
			"read the logs of %s: it is %s%s; see \"blixard %s status %s\"",
			query->name, node != NULL ? "not on " : "on no node",
			node != NULL ? node : "", name_kinds[query->kind].noun, query->name);
	}
	return rv == LOGS_NO_HELPER ? print_here(ctx, query) : rv;
}

static bool is_of_kind(const struct ctx *ctx, int kind, const char *name)
{
	const char *path = ctx_format(ctx, "%s/%s", name_kinds[kind].directory, name);

	return ctx_probe(ctx, path, READ_OPTS(ctx)) == 0;
}

static bool is_removed_copy(const struct ctx *ctx, const char *name)
{
	char deployment[BLX_NAME_SIZE];

	return logs_deployment_of(name, deployment) && !is_of_kind(ctx, KIND_SERVICE, name) &&
	       is_of_kind(ctx, KIND_DEPLOYMENT, deployment);
}

VERB(logs, VERB_MEMBER | VERB_LONG)
{
	struct logs_query query = take_query(ctx);

	query.is_removed = is_removed_copy(ctx, query.name);
	query.kind = query.is_removed ? KIND_SERVICE : (int)(kind_of_argument(ctx) - name_kinds);
	return print_merged(ctx, &query);
}

/* ---- one journal, as journalctl prints it --------------------------------------- */

struct output {
	const struct ctx *ctx;
	bool has_begun;
	int64_t since_ms;
};

static int on_bytes(const void *bytes, size_t len, int is_note, void *data)
{
	struct output *output = data;

	output->has_begun = true;
	if (is_note) {
		hint(output->ctx, "%s", (const char *)bytes);
		return 0;
	}
	return fwrite(bytes, 1, len, stdout) != len || fflush(stdout) != 0;
}

static int print_logs(struct ctx *ctx)
{
	struct logs_query query = take_query(ctx);
	struct output output = {.ctx = ctx_for_callback(ctx)};
	int kind = ctx->verb->code->record;
	int rv;

	query.kind = kind == BLX_RECORD_VM ? KIND_VM : KIND_SERVICE;
	if (kind == BLX_RECORD_SERVICE && !is_of_kind(ctx, KIND_SERVICE, query.name) &&
		is_of_kind(ctx, KIND_DEPLOYMENT, query.name)) {
		query.kind = KIND_DEPLOYMENT;
		return print_merged(ctx, &query);
	}
	if (kind == BLX_RECORD_SERVICE && query.opts.node == NULL &&
		is_removed_copy(ctx, query.name)) {
		query.is_removed = true;
		return print_merged(ctx, &query);
	}
	rv = TRY(
		ctx, blx_logs_read, kind, query.name, &query.opts, stopper_fd(), on_bytes, &output);
	if (rv == BLX_ENOSYS && !output.has_begun) {
		return print_here(ctx, &query);
	}
	return rv != 0 ? fail(ctx, ctx->error) : EXIT_OK;
}

VERB_BY(svc_logs, print_logs, VERB_MEMBER | VERB_LONG, .record = BLX_RECORD_SERVICE);
VERB_BY(vm_logs, print_logs, VERB_MEMBER | VERB_LONG, .record = BLX_RECORD_VM);

/* ---- one run of a job ----------------------------------------------------------- */

/* As text, an entry begins with its time in whole seconds of UTC. */
static bool is_too_old(const struct output *output, const char *bytes, size_t len)
{
	json_t *entry = output->ctx->json ? json_loadb(bytes, len, 0, NULL) : NULL;
	int64_t ms = blx__entry_us(entry) / 1000;
	char since[UTC_SIZE];

	json_decref(entry);
	return output->ctx->json ? ms < output->since_ms
				 : strncmp(bytes, blx__utc_text(output->since_ms, since),
					   strlen("2026-11-25T14:30:00")) < 0;
}

/* An entry has one or more whole lines. */
static int print_entry(const void *bytes, size_t len, int is_note, void *data)
{
	const struct output *output = data;
	const char *text = bytes;
	const char *end;

	if (output->since_ms != 0 && is_too_old(output, bytes, len)) {
		return 0;
	}
	if (output->ctx->json) {
		return fwrite(bytes, 1, len, stdout) != len;
	}
	for (; (end = memchr(text, '\n', len)) != NULL; text = end + 1) {
		out_printable(stdout, text, (size_t)(end - text));
		printf("\n");
		len -= (size_t)(end + 1 - text);
	}
	return ferror(stdout) != 0;
}

VERB(job_logs, VERB_MEMBER | VERB_LONG)
{
	uint64_t run = arg_number(ctx, OPT_RUN, 1, INT64_MAX, 0);
	struct logs_query query = {0};
	struct output output;

	take_since(ctx, &query);
	ctx_connect_stoppable(ctx);
	output = (struct output){ctx_for_callback(ctx), .since_ms = query.since_ms};
	(void)stale_report(ctx, "/:jobs");
	CALL(ctx, blx_job_logs_read, ctx->args.words[0], run, ctx->json ? BLX_LOGS_JSON : 0,
		ctx->timeout_ms, stopper_fd(), print_entry, &output);
	return EXIT_OK;
}
