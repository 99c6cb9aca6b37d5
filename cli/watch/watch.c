/* SPDX-License-Identifier: Apache-2.0 */
/* watch: prints a line for each event, or runs a program for it. */
#include "cli.h"

static const char *kind_text(const blx_event *event)
{
	static const char *const kinds[] = {[BLX_EVENT_PUT] = "put",
		[BLX_EVENT_DELETE] = "delete",
		[BLX_EVENT_COMPACTED] = "compacted",
		[BLX_EVENT_SYNCED] = "synced"};

	return (size_t)event->kind < COUNT(kinds) && kinds[event->kind] != NULL ? kinds[event->kind]
										: "progress";
}

static bool is_change(const blx_event *event)
{
	return event->kind == BLX_EVENT_PUT || event->kind == BLX_EVENT_DELETE;
}

/* ---- positions ------------------------------------------------------------------- */

static blx_watch_opts opts_from(const struct ctx *ctx)
{
	const char *from = opt_text(&ctx->args, OPT_FROM);
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;

	if (from != NULL && strchr(from, ':') != NULL) {
		opts.from_position = from;
	} else if (from != NULL && blx_parse_quantity(from, BLX_QUANTITY_COUNT, 1, UINT64_MAX,
					   &opts.from_revision, NULL, ctx->error) != 0) {
		quit(ctx, fail_usage(ctx, "--from %s, or a position that --position has printed",
				  ctx->error->message));
	}
	return opts;
}

/* The text is empty while the watch reports its present values. */
static const char *position_of(blx_watch *watch, char ret_text[BLX_WATCH_POSITION_SIZE])
{
	ret_text[0] = '\0';
	(void)blx_watch_position(watch, ret_text, BLX_WATCH_POSITION_SIZE, NULL);
	return ret_text;
}

json_t *watch_json_place(
	const struct ctx *ctx, json_t *root, blx_watch *watch, const blx_event *event)
{
	char position[BLX_WATCH_POSITION_SIZE];

	root = event->group != 0 ? out_json_add_number(root, "group", event->group) : root;
	if (!opt_flag(&ctx->args, OPT_POSITION)) {
		return root;
	}
	return out_add_text(ctx, root, "position",
		position_of(watch, position)[0] != '\0' ? position
		: ctx->json                             ? NULL
							: "-");
}

void changes_print(const json_t *changes, bool is_new)
{
	const char *separator = ":";

	FOREACH_FIELD (field, change, changes) {
		out_printf("%s %s ", separator, field);
		if (!is_new) {
			out_fill(change,
				status_has(change, "from") ? "{from:json} -> " : "none -> ");
		}
		out_fill(change, status_has(change, "to") ? "{to:json}" : "none");
		separator = ",";
	}
}

/* ---- a line for each ------------------------------------------------------------ */

static json_t *event_json(const blx_event *event)
{
	json_t *root = json_pack(
		"{s:s, s:I}", "event", kind_text(event), "revision", (json_int_t)event->revision);

	if (is_change(event)) {
		root = out_json_add_text(root, "path", event->path);
		root = out_json_add_number(root, "create_revision", event->create_revision);
		root = out_json_add_number(root, "version", event->version);
		root = out_json_add_number(root, "prev_revision", event->prev_revision);
		root = out_json_add(root, "more", json_boolean(event->more));
	}
	if (event->value != NULL) {
		root = out_json_add_value(root, event->value, event->value_len);
	}
	if (event->prev_value != NULL) {
		root = out_json_add(root, "prev",
			out_json_add_value(
				json_object(), event->prev_value, event->prev_value_len));
	}
	root = out_json_add_text(root, "cause", event->cause);
	return out_json_add_text(root, "request", event->request);
}

static void print_part(const char *before, const void *bytes, size_t len, const char *after)
{
	if (bytes != NULL) {
		(void)fputs(before, stdout);
		out_printable(stdout, bytes, len);
		(void)fputs(after, stdout);
	}
}

/* A line from the JSON would take five times as long. */
static int print_event(const struct ctx *ctx, blx_watch *watch, const blx_event *event)
{
	char position[BLX_WATCH_POSITION_SIZE];

	if (ctx->json) {
		return out_json(ctx, watch_json_place(ctx, event_json(event), watch, event));
	}
	if (opt_flag(&ctx->args, OPT_POSITION)) {
		printf("%s ", position_of(watch, position)[0] != '\0' ? position : "-");
	}
	printf("%" PRIu64 " %s", event->revision, kind_text(event));
	print_part(" ", event->path, event->path != NULL ? strlen(event->path) : 0, "");
	print_part(" ", event->value, event->value_len, "");
	print_part(" (was ", event->prev_value, event->prev_value_len, ")");
	out_printf(event->cause != NULL ? " (because of %s)\n" : "\n", event->cause);
	return EXIT_OK;
}

/* ---- a program for each ----------------------------------------------------------- */

/* before: the position before the event. A message must not cut it off. */
static int fail_run(const struct ctx *ctx, const blx_event *event, int status, const char *before)
{
	if (before[0] == '\0') {
		return fail_with(ctx, BLX_ECANCELED,
			"%.40s: exit code %d for %.80s; start again with --initial",
			ctx->args.words[1], status, event->path);
	}
	if (before[0] == 'w') { /* in several groups, so no revision can stand for it */
		return fail_with(ctx, BLX_ECANCELED,
			"%.40s: exit code %d for %.60s; resume with --from %s", ctx->args.words[1],
			status, event->path,
			strlen(before) < BLX_ERROR_MESSAGE_SIZE - 150
				? before
				: "and the BLX_POSITION of the last successful run");
	}
	return fail_with(ctx, BLX_ECANCELED, "%s: exit code %d for %s; resume with --from %" PRIu64,
		ctx->args.words[1], status, event->path, event->revision);
}

/* watch may be NULL. Returns 0 and the status of the program, or the exit code. */
static int run_child(
	const struct ctx *ctx, blx_watch *watch, const blx_event *event, int *ret_status)
{
	char position[BLX_WATCH_POSITION_SIZE];
	blx_error error = BLX_ERROR_INIT;

	(void)fflush(stdout);
	return blx_command_run_event(event, watch != NULL ? position_of(watch, position) : NULL,
		       ctx->args.words + 1, ret_status, &error) == 0
		       ? 0
		       : fail_with(ctx, error.code, "%s", error.message);
}

/* ---- with acknowledgements ---------------------------------------------------------- */

struct handler {
	const struct ctx *ctx;
	blx_trigger_opts opts;
	uint64_t left; /* changes until the end; 0: no limit */
	int exit_code;
};

static int handle_event(const struct ctx *ctx, const blx_event *event)
{
	int status = 0;
	int rv;

	if (!opt_flag(&ctx->args, OPT_EXEC)) {
		rv = print_event(ctx, NULL, event);
		return rv == EXIT_OK && fflush(stdout) != 0 ? EXIT_FAILED : rv;
	}
	rv = run_child(ctx, NULL, event, &status);
	return rv != 0 || status == 0 ? rv
				      : fail_with(ctx, BLX_ECANCELED,
						"%.40s: exit code %d for %.80s; the next consumer "
						"gets the event again",
						ctx->args.words[1], status,
						is_change(event) ? event->path : kind_text(event));
}

static int on_event(const blx_event *event, void *data)
{
	struct handler *handler = data;

	handler->exit_code = handle_event(handler->ctx, event);
	if (handler->exit_code != EXIT_OK) {
		return BLX_TRIGGER_FAIL;
	}
	return is_change(event) && handler->left > 0 && --handler->left == 0 ? BLX_TRIGGER_LAST
									     : BLX_TRIGGER_ACK;
}

static int consume(blx_client *client, void *data, blx_error *error)
{
	const struct handler *handler = data;
	const struct opt_args *args = &handler->ctx->args;

	return blx_trigger_run(client, opt_text(args, OPT_ACK), args->words[0], &handler->opts,
		on_event, data, error);
}

/* After a signal the handler may finish. The lock is then released for the next consumer. */
static int watch_acked(struct ctx *ctx, uint32_t flags, uint64_t count)
{
	struct handler handler = {.ctx = ctx_for_callback(ctx), .left = count};
	blx_watch_opts from = opts_from(ctx);
	blx_lease_opts lease;
	int rv;

	REFUSE_IF(ctx,
		from.from_revision != 0 || from.from_position != NULL ||
			opt_flag(&ctx->args, OPT_POSITION),
		"--ack keeps the position itself, and takes no --from or --position");
	lease = lease_options(ctx);
	ctx_connect_stoppable(ctx);
	handler.opts = (blx_trigger_opts){sizeof handler.opts, .flags = flags,
		.ttl_ms = lease.ttl_ms, .holder = lease.holder};
	rv = stopper_run(ctx->client, consume, &handler, ctx->error);
	if (handler.exit_code != EXIT_OK) {
		return handler.exit_code;
	}
	return rv == 0 || (rv == BLX_ECANCELED && stopper_signal() != 0) ? EXIT_OK
									 : fail(ctx, ctx->error);
}

/* ---- both ----------------------------------------------------------------------------
 */

static int show(const struct ctx *ctx, blx_watch *watch, const blx_event *event, const char *before)
{
	if (opt_flag(&ctx->args, OPT_EXEC) && is_change(event)) {
		int status = 0;
		int rv = run_child(ctx, watch, event, &status);

		return rv != 0 || status == 0 ? rv : fail_run(ctx, event, status, before);
	}
	return print_event(ctx, watch, event);
}

blx_watch *watch_open(struct ctx *ctx, const char *pattern, uint32_t flags)
{
	blx_watch_opts opts = opts_from(ctx);
	blx_watch *watch;

	opts.flags = flags;
	opts.timeout_ms = ctx_connect_left_ms(ctx);
	CALL(ctx, blx_watch_open, pattern, &opts, &watch);
	return KEEP(ctx, watch);
}

void watch_next(const struct ctx *ctx, blx_watch *watch, blx_event *event)
{
	int code = blx_watch_next(watch, 0, event, ctx->error);

	if (code == BLX_ETIMEOUT) {
		if (fflush(stdout) != 0) {
			quit(ctx, EXIT_FAILED); /* out_finish() reports it */
		}
		code = blx_watch_next(watch, BLX_FOREVER, event, ctx->error);
	}
	must(ctx, code);
}

static int watch_all(const struct ctx *ctx, blx_watch *watch, uint64_t count)
{
	blx_event event = BLX_EVENT_INIT;
	char before[BLX_WATCH_POSITION_SIZE] = "";
	uint64_t seen = 0;
	int rv = EXIT_OK;

	while (rv == EXIT_OK && (count == 0 || seen < count)) {
		if (opt_flag(&ctx->args, OPT_EXEC)) {
			(void)position_of(watch, before);
		}
		watch_next(ctx, watch, &event);
		seen += is_change(&event);
		rv = show(ctx, watch, &event, before);
	}
	return rv;
}

static uint32_t flags_of(const struct ctx *ctx)
{
	REFUSE_IF(ctx, opt_flag(&ctx->args, OPT_INITIAL) && opt_flag(&ctx->args, OPT_FROM),
		"--initial begins with the present values, and takes no --from");
	return (opt_flag(&ctx->args, OPT_PREV) ? BLX_WATCH_PREV_VALUE : 0u) |
	       (opt_flag(&ctx->args, OPT_NO_VALUES) ? BLX_WATCH_NO_VALUES : 0u) |
	       (opt_flag(&ctx->args, OPT_INITIAL) ? BLX_WATCH_INITIAL : 0u);
}

/* Other tools watch a prefix, so say that the path of a directory does not. */
static void hint_children(const struct ctx *ctx, const char *pattern)
{
	if (strchr(pattern, '*') == NULL &&
		ctx_probe(ctx, pattern, READ_OPTS(ctx)) == BLX_ENOVALUE) {
		hint(ctx,
			"blixard: %s has only children, which this does not watch; did you mean "
			"'%s%s**'?",
			pattern, pattern, strchr(pattern, '\0')[-1] == '/' ? "" : "/");
	}
}

VERB(watch, VERB_MEMBER | VERB_LONG)
{
	bool exec = opt_flag(&ctx->args, OPT_EXEC);
	bool acks = opt_flag(&ctx->args, OPT_ACK);
	blx_watch *handle;
	uint64_t count;

	REFUSE_IF(
		ctx, exec && ctx->args.words_count < 2, "--exec needs a command after the pattern");
	REFUSE_IF(ctx, !exec && ctx->args.words_count > 1, "one argument too many: \"%s\"",
		ctx->args.words[1]);
	REFUSE_IF(ctx, !acks && (opt_flag(&ctx->args, OPT_TTL) || opt_flag(&ctx->args, OPT_HOLDER)),
		"--ttl and --holder need --ack");
	count = arg_number(ctx, OPT_COUNT, 1, UINT64_MAX, 0);
	if (acks) {
		return watch_acked(ctx, flags_of(ctx), count);
	}
	handle = watch_open(ctx, ctx->args.words[0], flags_of(ctx));
	hint_children(ctx, ctx->args.words[0]);
	return watch_all(ctx, handle, count);
}
