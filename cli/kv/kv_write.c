/* SPDX-License-Identifier: Apache-2.0 */
/* kv put, kv cas, kv rm. */
#include "cli.h"
#include "kv_read.h"
#include "leases.h"

#include <unistd.h>

/* clang-format off */
#define OPT_LEASE {"lease", 0, "ID", "remove the value when this lease ends"}
#define OPT_VALUE_TTL {"ttl", 0, "TIME", "remove the value after this time, 100ms to 24h"}
/* clang-format on */

/* Reads --lease and --ttl. Returns 0 or the exit code. */
static int binding_options(const struct ctx *ctx, blx_write_opts *ret_opts)
{
	const char *lease = opt_text(&ctx->args, "lease");
	const char *ttl = opt_text(&ctx->args, "ttl");

	if (lease != NULL && ttl != NULL) {
		return fail_usage(ctx, "--lease and --ttl exclude each other");
	}
	if (lease != NULL && !lease_parse_id(lease, &ret_opts->lease_id)) {
		return fail_usage(ctx, "--lease \"%.40s\": must be 16 hexadecimal digits", lease);
	}
	return ctx_duration(ctx, "ttl", BLX_LEASE_TTL_MIN_MS, &ret_opts->ttl_ms);
}

static int put(struct ctx *ctx, const struct input *value, blx_write_opts *opts)
{
	const char *path = ctx->args.words[0];
	bool if_absent = opt_flag(&ctx->args, "if-absent");
	blx_error error = BLX_ERROR_INIT;
	blx_value *met = NULL;
	uint64_t revision = 0;
	int rv;

	opts->timeout_ms = ctx_left_ms(ctx);
	opts->ret_current = if_absent ? &met : NULL;
	rv = (if_absent ? blx_put_if_absent : blx_put)(
		ctx->client, path, value->bytes, value->len, opts, &revision, &error);
	rv = rv == 0 ? out_revision(ctx, path, revision) : fail_met(ctx, &error, met);
	blx_value_free(met);
	return rv;
}

/* Reads the options and the value, and connects. Returns 0 or the exit code. */
static int write_begin(struct ctx *ctx, blx_write_opts *opts, struct input *ret_value)
{
	const char *word = ctx->args.words_count > 1 ? ctx->args.words[1] : NULL;
	int rv = binding_options(ctx, opts);

	/* Consul and curl read the file. */
	if (rv == 0 && word != NULL && word[0] == '@' && access(word + 1, F_OK) == 0) {
		hint(ctx,
			"blixard: warning: the value is \"%s\" itself; for the content of the "
			"file, "
			"write - <%s",
			word, word + 1);
	}
	/* Read the value before the timeout starts: typing may take longer. */
	rv = rv != 0 ? rv : input_value(ctx, word, ret_value);
	ctx_restart(ctx);
	return rv != 0 ? rv : ctx_connect(ctx);
}

static int kv_put(struct ctx *ctx)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	struct input value = {0};
	int rv = write_begin(ctx, &opts, &value);

	rv = rv != 0 ? rv : put(ctx, &value, &opts);
	input_finish(&value);
	return rv;
}

static const struct opt opts_put[] = {
	{"if-absent", 0, NULL, "exit 5 if the path has a value"},
	OPT_LEASE,
	OPT_VALUE_TTL,
	{0},
};

const struct verb verb_kv_put = {"kv", "put", "PATH [VALUE|-]", 1, 2, VERB_MEMBER,
	.summary = "set a value",
	.notes = "Without VALUE, or with -, the value is read from standard input.\n",
	.opts = opts_put, .run = kv_put};

static int cas(struct ctx *ctx, const char *expect, uint64_t expect_revision,
	const struct input *value, blx_write_opts *opts)
{
	const char *path = ctx->args.words[0];
	blx_error error = BLX_ERROR_INIT;
	blx_value *met = NULL;
	uint64_t revision = 0;
	int rv;

	opts->timeout_ms = ctx_left_ms(ctx);
	opts->ret_current = &met;
	if (expect != NULL) {
		rv = blx_cas(ctx->client, path, expect, strlen(expect), value->bytes, value->len,
			opts, &revision, &error);
	} else {
		rv = blx_cas_revision(ctx->client, path, expect_revision, value->bytes, value->len,
			opts, &revision, &error);
	}
	rv = rv == 0 ? out_revision(ctx, ctx->args.words[0], revision) : fail_met(ctx, &error, met);
	blx_value_free(met);
	return rv;
}

static int kv_cas(struct ctx *ctx)
{
	const char *expect = opt_text(&ctx->args, "expect");
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	uint64_t expect_revision = 0;
	struct input value = {0};
	int rv;

	if ((expect != NULL) == opt_flag(&ctx->args, "rev")) {
		return fail_usage(ctx, "needs one of --expect VALUE and --rev N");
	}
	rv = ctx_number(ctx, "rev", 0, UINT64_MAX, &expect_revision);
	rv = rv != 0 ? rv : write_begin(ctx, &opts, &value);
	rv = rv != 0 ? rv : cas(ctx, expect, expect_revision, &value, &opts);
	input_finish(&value);
	return rv;
}

static const struct opt opts_cas[] = {
	{"expect", 0, "VALUE", "the expected value"},
	{"rev", 0, "N", "the expected revision of the last change; 0: no value"},
	OPT_LEASE,
	OPT_VALUE_TTL,
	{0},
};

const struct verb verb_kv_cas = {"kv", "cas", "PATH NEW|-", 2, 2, VERB_MEMBER,
	.summary = "set a value if the current one is as expected",
	.notes = "Needs one of --expect and --rev. Exit 5: another value or revision.\n",
	.opts = opts_cas, .run = kv_cas};

/* Returns whether the subtree is in several groups, and is to be removed in parts. */
static bool is_sharded(const struct ctx *ctx, const char *path)
{
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_list *list = NULL;
	bool is;

	if (path[strspn(path, "/")] == '\0') {
		return false; /* the root has the cluster's own records, and the rules of shards */
	}
	opts.flags = BLX_LIST_NO_VALUES;
	opts.limit = 1;
	opts.timeout_ms = ctx_left_ms(ctx);
	opts.consistency = BLX_READ_LINEARIZABLE;
	is = blx_list_children(ctx->client, path, &opts, &list, NULL) == 0 &&
	     blx_list_revisions_count(list) > 0;
	blx_list_free(list);
	return is;
}

static bool has_only_children(const struct ctx *ctx, const char *path)
{
	blx_read_opts opts = {.size = sizeof opts,
		.timeout_ms = ctx_left_ms(ctx),
		.consistency = BLX_READ_LINEARIZABLE};
	blx_value *value = NULL;
	int rv = blx_get(ctx->client, path, &opts, &value, NULL, NULL);

	blx_value_free(value);
	return rv == BLX_ENOVALUE;
}

int kv_rm(struct ctx *ctx)
{
	blx_error error = BLX_ERROR_INIT;
	bool tree = opt_flag(&ctx->args, "recursive");
	uint64_t revision = 0;
	int rv = ctx_connect(ctx);
	blx_write_opts opts = ctx_write_opts(ctx);

	if (rv != 0) {
		return rv;
	}
	opts.flags = tree ? (uint32_t)BLX_DELETE_TREE : 0u;
	rv = blx_delete(ctx->client, ctx->args.words[0], &opts, &revision, &error);
	if (tree &&
		(rv == BLX_ETOOBIG || (rv == BLX_EINVAL && is_sharded(ctx, ctx->args.words[0])))) {
		hint(ctx, "blixard: %s %s; removing it in parts", ctx->args.words[0],
			rv == BLX_ETOOBIG ? "has more keys than one transaction may remove"
					  : "is in several groups");
		rv = blx_delete_in_parts(
			ctx->client, ctx->args.words[0], ctx_left_ms(ctx), &revision, &error);
	}
	if (!tree && rv == BLX_ENOENT && has_only_children(ctx, ctx->args.words[0])) {
		(void)snprintf(error.message, sizeof error.message,
			"delete %.160s: no value there, only children; -r removes them",
			ctx->args.words[0]);
	}
	return rv == 0 ? out_revision(ctx, ctx->args.words[0], revision) : fail(ctx, &error);
}

static const struct opt opts_rm[] = {
	{"recursive", 'r', NULL, "also remove everything below the path"},
	{0},
};

const struct verb verb_kv_rm = {"kv", "rm", "PATH", 1, 1, VERB_MEMBER, .summary = "remove a value",
	.opts = opts_rm, .run = kv_rm};
