/* SPDX-License-Identifier: Apache-2.0 */
/* svc logs, vm logs: print the journal of a unit from its node, and follow it to the next node. */
#include "cli.h"

/* Replaces this process. */
static int run_journalctl(
	const struct ctx *ctx, const blx_logs_opts *opts, const char *name, const char *manager)
{
	bool is_user = strcmp(manager, "user") == 0;
	bool is_other = strncmp(manager, "user:", 5) == 0;
	/* --user-unit selects units of the calling user only. */
	const char *match = is_other ? "_SYSTEMD_USER_UNIT" : is_user ? "--user-unit" : "--unit";
	const char *argv[] = {"journalctl", "-n", ctx_format(ctx, "%u", (unsigned)opts->lines),
		"--no-pager", "-o", ctx->json ? "json" : "short",
		ctx_format(ctx, "%s=%s", match, name), NULL, NULL, NULL};
	size_t argc = 7;
	sigset_t none;

	if (is_other) {
		argv[argc++] = ctx_format(ctx, "_UID=%s", manager + 5);
	}
	if ((opts->flags & BLX_LOGS_FOLLOW) != 0) {
		argv[argc++] = "-f";
	}
	(void)sigemptyset(&none);
	(void)pthread_sigmask(SIG_SETMASK, &none, NULL);
	(void)signal(SIGPIPE, SIG_DFL);
	(void)execvp(argv[0], (char *const *)argv);
	return fail_with(ctx, BLX_ENOENT, "journalctl: %s", strerror(errno));
}

static bool is_this_host(const struct ctx *ctx, const char *node)
{
	const json_t *status = ctx->credentials == NULL ? status_try(ctx) : NULL;

	return status != NULL && status_is(status, "name", node);
}

/* The node has no helper. If it is this host, the user may be able to read the journal. */
static int print_here(const struct ctx *ctx, const blx_logs_opts *opts, blx_error no_helper)
{
	const blx_record *record =
		ctx_record(ctx, ctx->verb->code->record, ctx->args.words[0], READ_OPTS(ctx));
	bool is_vm = ctx->verb->code->record == BLX_RECORD_VM;
	const char *node = opts->node;

	if (record == NULL) {
		return fail(ctx, &no_helper);
	}
	node = node != NULL ? node : blx_record_text(record, is_vm ? "host_node" : "node");
	if (node[0] == '\0' && !is_vm) {
		node = blx_record_text(record, "seen_node");
	}
	if (!is_this_host(ctx, node)) {
		return fail(ctx, &no_helper);
	}
	if (is_vm) {
		return run_journalctl(
			ctx, opts, ctx_format(ctx, "microvm@%s.service", ctx->args.words[0]), "");
	}
	return run_journalctl(
		ctx, opts, blx_record_text(record, "unit"), blx_record_text(record, "manager"));
}

struct output {
	const struct ctx *ctx;
	bool has_begun;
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
	blx_logs_opts opts = {.size = sizeof opts,
		.node = opt_text(&ctx->args, OPT_NODE),
		.flags = (opt_flag(&ctx->args, OPT_FOLLOW) ? BLX_LOGS_FOLLOW : 0u) |
			 (ctx->json ? BLX_LOGS_JSON : 0u),
		.timeout_ms = ctx->timeout_ms};
	struct output output = {.ctx = ctx_for_callback(ctx)};
	int rv;

	opts.lines = (uint32_t)arg_number(ctx, OPT_LINES, 0, INT32_MAX, 100);
	ctx_connect_stoppable(ctx); /* a killed command would leave its channel open */
	rv = TRY(ctx, blx_logs_read, ctx->verb->code->record, ctx->args.words[0], &opts,
		stopper_fd(), on_bytes, &output);
	if (rv == BLX_ENOSYS && !output.has_begun) {
		ctx_restart(ctx);
		return print_here(ctx, &opts, *ctx->error);
	}
	return rv != 0 ? fail(ctx, ctx->error) : EXIT_OK;
}

VERB_BY(svc_logs, print_logs, VERB_MEMBER | VERB_LONG, .record = BLX_RECORD_SERVICE);
VERB_BY(vm_logs, print_logs, VERB_MEMBER | VERB_LONG, .record = BLX_RECORD_VM);
