/* SPDX-License-Identifier: Apache-2.0 */
/* svc logs, vm logs: print the journal of a unit from its node, and follow it to the next node. */
#include "child.h"
#include "cli.h"

#include <poll.h>

/* Interval between two looks at the node of the service. */
#define LOOK_MS 250

/* A new channel begins this much earlier than it must, because a replica may lag. */
#define OVERLAP_MS 1000

struct logs {
	struct ctx *ctx; /* borrowed */
	int kind;        /* BLX_RECORD_SERVICE or BLX_RECORD_VM */
	blx_logs_opts opts;
	blx_channel *channel;     /* owned; NULL: it is to be opened again */
	char node[BLX_NAME_SIZE]; /* of the channel */
	int64_t looked_ms;        /* when the record last named no other node */
	int64_t read_ms;          /* earlier entries of the node are printed */
	bool is_in_line;          /* the output does not end with a newline */
	blx_error error;
};

static int read_record(struct logs *logs, blx_record **ret_record)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;

	opts.timeout_ms = logs->ctx->timeout_ms;
	return blx_record_get(logs->ctx->client, logs->kind, logs->ctx->args.words[0], &opts,
		ret_record, &logs->error);
}

static const char *node_of(const struct logs *logs, const blx_record *record)
{
	return blx_record_text(record, logs->kind == BLX_RECORD_VM ? "host_node" : "node");
}

/* ---- without a helper ------------------------------------------------------------ */

static int run_journalctl(const struct logs *logs, const char *name, const char *manager)
{
	bool is_user = strcmp(manager, "user") == 0;
	bool is_other = strncmp(manager, "user:", 5) == 0;
	char unit[BLX_UNIT_NAME_SIZE + 32];
	char uid[BLX_NAME_SIZE + 8];
	char lines[16];
	const char *argv[] = {"journalctl", "-n", lines, "--no-pager", "-o",
		logs->ctx->json ? "json" : "short", unit, NULL, NULL, NULL};
	const char *const vars[] = {NULL};
	struct child_spec spec = {.argv = argv, .vars = vars, .own_input = true};
	size_t argc = 7;
	int status = 0;
	int rv;

	(void)snprintf(lines, sizeof lines, "%u", (unsigned)logs->opts.lines);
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
	if ((logs->opts.flags & BLX_LOGS_FOLLOW) != 0) {
		argv[argc++] = "-f";
	}
	rv = child_run(&spec, &status);
	return rv != 0 ? fail_with(logs->ctx, BLX_ENOENT, "journalctl: %s", strerror(-rv)) : status;
}

static bool is_this_host(const struct ctx *ctx, const char *node)
{
	json_t *status;
	bool is;

	if (ctx->credentials != NULL ||
		status_read(ctx->client, ctx->timeout_ms, &status, NULL) != 0) {
		return false;
	}
	is = strcmp(status_text(status, "name"), node) == 0;
	json_decref(status);
	return is;
}

/* The node has no helper. If it is this host, the user may be able to read the journal. */
static int print_here(struct logs *logs)
{
	blx_error no_helper = logs->error;
	const char *node = logs->opts.node;
	char unit[BLX_UNIT_NAME_SIZE];
	blx_record *record;
	int rv;

	if (read_record(logs, &record) != 0) {
		return fail(logs->ctx, &no_helper);
	}
	node = node != NULL ? node : node_of(logs, record);
	if (node[0] == '\0' && logs->kind == BLX_RECORD_SERVICE) {
		node = blx_record_text(record, "seen_node");
	}
	if (!is_this_host(logs->ctx, node)) {
		rv = fail(logs->ctx, &no_helper);
	} else if (logs->kind == BLX_RECORD_VM) {
		(void)snprintf(unit, sizeof unit, "microvm@%s.service", logs->ctx->args.words[0]);
		rv = run_journalctl(logs, unit, "");
	} else {
		rv = run_journalctl(
			logs, blx_record_text(record, "unit"), blx_record_text(record, "manager"));
	}
	blx_record_free(record);
	return rv;
}

/* ---- by a channel ---------------------------------------------------------------- */

static int open_channel(struct logs *logs)
{
	int rv = (logs->kind == BLX_RECORD_VM ? blx_vm_logs_open : blx_service_logs_open)(
		logs->ctx->client, logs->ctx->args.words[0], &logs->opts, &logs->channel,
		&logs->error);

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
		(void)putchar('\n');
		logs->is_in_line = false;
	}
}

/* Prints what one read gives. Closes the channel at its end. */
static int print_some(struct logs *logs, uint32_t timeout_ms)
{
	char bytes[65536];
	size_t len = 0;
	int rv = blx_channel_read(
		logs->channel, bytes, sizeof bytes, timeout_ms, &len, &logs->error);

	if (len > 0) {
		(void)fwrite(bytes, 1, len, stdout); /* the caller checks ferror() */
		(void)fflush(stdout);
		logs->is_in_line = bytes[len - 1] != '\n';
	}
	if (rv == BLX_ETIMEOUT || len > 0) {
		logs->read_ms = ctx_now_ms();
	} else if (rv != BLX_ECONNECT) {
		close_channel(logs);
	}
	return rv;
}

static bool goes_on(void)
{
	return stopper_signal() == 0 && !ferror(stdout);
}

static int print_all(struct logs *logs)
{
	int rv = 0;

	while (rv == 0 && logs->channel != NULL && goes_on()) {
		rv = print_some(logs, logs->ctx->timeout_ms);
	}
	return rv;
}

/* Leaves the node if the record names another one. */
static int look(struct logs *logs)
{
	int64_t now_ms = ctx_now_ms();
	blx_record *record;
	const char *node;
	int rv = read_record(logs, &record);

	if (rv != 0) {
		return rv;
	}
	node = node_of(logs, record);
	if (node[0] != '\0' && strcmp(node, logs->node) != 0) {
		/* The last words of the old node. A unit that still runs there may have no last. */
		while (logs->channel != NULL && ctx_now_ms() - now_ms < OVERLAP_MS &&
			print_some(logs, LOOK_MS) == 0) {
		}
		close_channel(logs);
		hint(logs->ctx, "%s has moved from %s to %s", logs->ctx->args.words[0], logs->node,
			node);
		(void)snprintf(logs->node, sizeof logs->node, "%s", node);
		logs->read_ms = logs->looked_ms;
	}
	logs->looked_ms = now_ms;
	blx_record_free(record);
	return 0;
}

/* The node counts the age from the moment at which its helper runs. If that took longer than was
 * allowed for, the channel may begin too late, and is opened once more. */
static int open_again(struct logs *logs)
{
	int64_t allowed_ms = OVERLAP_MS / 2;

	(void)poll(NULL, 0, LOOK_MS); /* a node that fails at once is not asked in a tight loop */
	for (;;) {
		int64_t asked_ms = ctx_now_ms();
		int64_t age_ms = asked_ms - logs->read_ms + OVERLAP_MS / 2 + allowed_ms;
		int rv;

		logs->opts.age_ms = age_ms < UINT32_MAX ? (uint32_t)age_ms : UINT32_MAX;
		logs->opts.node = logs->node;
		rv = open_channel(logs);
		if (rv != 0 || ctx_now_ms() - asked_ms <= allowed_ms) {
			return rv;
		}
		allowed_ms = 2 * (ctx_now_ms() - asked_ms);
		close_channel(logs);
	}
}

/* A signal cancels the call, and ends the command without an error. */
static bool may_pass(int code)
{
	return code == 0 || code == BLX_ECANCELED || blx_err_is_temporary(code);
}

static int follow(struct logs *logs)
{
	bool moves = logs->opts.node == NULL;
	bool was_lost = false;
	int rv = 0;

	while (may_pass(rv) && goes_on()) {
		bool is_lost;

		rv = logs->channel != NULL ? print_some(logs, LOOK_MS) : open_again(logs);
		is_lost = rv != 0 && rv != BLX_ETIMEOUT && may_pass(rv);
		if (is_lost && !was_lost) {
			hint(logs->ctx, "%s; trying again", logs->error.message);
		}
		was_lost = is_lost;
		if (may_pass(rv) && moves && ctx_now_ms() - logs->looked_ms >= LOOK_MS) {
			rv = look(logs);
		}
	}
	return may_pass(rv) ? 0 : rv;
}

static int print_logs(struct ctx *ctx, int kind)
{
	struct logs logs = {ctx, kind, BLX_LOGS_OPTS_INIT, .error = BLX_ERROR_INIT};
	bool follows = opt_flag(&ctx->args, "follow");
	uint64_t lines = 100;
	int rv;

	if (ctx_number(ctx, "lines", 0, INT32_MAX, &lines) != 0) {
		return EXIT_USAGE;
	}
	rv = ctx_connect_stoppable(ctx, NULL); /* a killed command would leave its channel open */
	if (rv != EXIT_OK) {
		return rv;
	}
	logs.opts.node = opt_text(&ctx->args, "node");
	logs.opts.lines = (uint32_t)lines;
	logs.opts.flags = (follows ? BLX_LOGS_FOLLOW : 0u) | (ctx->json ? BLX_LOGS_JSON : 0u);
	logs.opts.timeout_ms = ctx->timeout_ms;
	logs.looked_ms = logs.read_ms = ctx_now_ms();
	rv = open_channel(&logs);
	if (rv == BLX_ENOSYS) {
		return print_here(&logs);
	}
	if (rv == 0) {
		rv = follows ? follow(&logs) : print_all(&logs);
	}
	close_channel(&logs);
	return rv != 0 ? fail(ctx, &logs.error) : EXIT_OK;
}

static int svc_logs(struct ctx *ctx)
{
	return print_logs(ctx, BLX_RECORD_SERVICE);
}

static const struct opt opts_logs[] = {
	{"follow", 'f', NULL, "keep printing new entries, also from the next node"},
	{"lines", 'n', "N", "print the last N entries first (100)"},
	{"node", 0, "NODE", "read the journal of this node only"},
	{0},
};

const struct verb verb_svc_logs = {"svc", "logs", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "print the journal of a service, from its node", .opts = opts_logs,
	.run = svc_logs};

static int vm_logs(struct ctx *ctx)
{
	return print_logs(ctx, BLX_RECORD_VM);
}

const struct verb verb_vm_logs = {"vm", "logs", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "print the journal of a VM, from its node", .opts = opts_logs, .run = vm_logs};
