/* SPDX-License-Identifier: Apache-2.0 */
/* svc logs, vm logs: print the journal of a unit from its node, and follow it to the next node. */
#include "cli.h"

#include <signal.h>
#include <unistd.h>

/* Replaces this process. */
static int run_journalctl(
	const struct ctx *ctx, const blx_logs_opts *opts, const char *name, const char *manager)
{
	bool is_user = strcmp(manager, "user") == 0;
	bool is_other = strncmp(manager, "user:", 5) == 0;
	char unit[BLX_UNIT_NAME_SIZE + 32];
	char uid[BLX_NAME_SIZE + 8];
	char lines[16];
	const char *argv[] = {"journalctl", "-n", lines, "--no-pager", "-o",
		ctx->json ? "json" : "short", unit, NULL, NULL, NULL};
	size_t argc = 7;
	sigset_t none;

	(void)snprintf(lines, sizeof lines, "%u", (unsigned)opts->lines);
	/* --user-unit selects units of the calling user only. */
	(void)snprintf(unit, sizeof unit, "%s%s",
		is_other  ? "_SYSTEMD_USER_UNIT="
		: is_user ? "--user-unit="
			  : "--unit=",
		name);
	if (is_other) {
		(void)snprintf(uid, sizeof uid, "_UID=%s", manager + 5);
		argv[argc++] = uid;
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
	json_t *status;
	bool is;

	if (ctx->credentials != NULL ||
		status_read(ctx->client, ctx->timeout_ms, &status, NULL) != 0) {
		return false;
	}
	is = status_is(status, "name", node);
	json_decref(status);
	return is;
}

/* The node has no helper. If it is this host, the user may be able to read the journal. */
static int print_here(const struct ctx *ctx, const blx_logs_opts *opts, const blx_error *no_helper)
{
	bool is_vm = ctx->verb->record == BLX_RECORD_VM;
	blx_read_opts how = {.size = sizeof how, .timeout_ms = ctx->timeout_ms};
	const char *node = opts->node;
	char unit[BLX_UNIT_NAME_SIZE];
	blx_record *record;
	int rv;

	if (blx_record_get(
		    ctx->client, ctx->verb->record, ctx->args.words[0], &how, &record, NULL) != 0) {
		return fail(ctx, no_helper);
	}
	node = node != NULL ? node : blx_record_text(record, is_vm ? "host_node" : "node");
	if (node[0] == '\0' && !is_vm) {
		node = blx_record_text(record, "seen_node");
	}
	if (!is_this_host(ctx, node)) {
		rv = fail(ctx, no_helper);
	} else if (is_vm) {
		(void)snprintf(unit, sizeof unit, "microvm@%s.service", ctx->args.words[0]);
		rv = run_journalctl(ctx, opts, unit, "");
	} else {
		rv = run_journalctl(ctx, opts, blx_record_text(record, "unit"),
			blx_record_text(record, "manager"));
	}
	blx_record_free(record);
	return rv;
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
		.node = opt_text(&ctx->args, "node"),
		.flags = (opt_flag(&ctx->args, "follow") ? BLX_LOGS_FOLLOW : 0u) |
			 (ctx->json ? BLX_LOGS_JSON : 0u),
		.timeout_ms = ctx->timeout_ms};
	struct output output = {.ctx = ctx};
	blx_error error = BLX_ERROR_INIT;
	uint64_t lines = 100;
	int rv = ctx_number(ctx, "lines", 0, INT32_MAX, &lines);

	/* A killed command would leave its channel open. */
	rv = rv != 0 ? rv : ctx_connect_stoppable(ctx);
	if (rv != 0) {
		return rv;
	}
	opts.lines = (uint32_t)lines;
	rv = blx_logs_read(ctx->client, ctx->verb->record, ctx->args.words[0], &opts, stopper_fd(),
		on_bytes, &output, &error);
	if (rv == BLX_ENOSYS && !output.has_begun) {
		return print_here(ctx, &opts, &error);
	}
	return rv != 0 ? fail(ctx, &error) : EXIT_OK;
}

static const struct opt opts_logs[] = {
	{"follow", 'f', NULL, "keep printing new entries, also from the next node"},
	{"lines", 'n', "N", "print the last N entries first (100)"},
	{"node", 0, "NODE", "read the journal of this node only"},
	{0},
};

const struct verb verb_svc_logs = {"svc", "logs", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "print the journal of a service, from its node", .opts = opts_logs,
	.run = print_logs, .record = BLX_RECORD_SERVICE};

const struct verb verb_vm_logs = {"vm", "logs", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "print the journal of a VM, from its node", .opts = opts_logs, .run = print_logs,
	.record = BLX_RECORD_VM};
