/* SPDX-License-Identifier: Apache-2.0 */
/* kv put, kv cas, kv rm. */
#include "cli.h"

/* Reads --lease, --ttl and the value, and connects. */
static struct input write_begin(struct ctx *ctx, blx_write_opts *opts)
{
	const char *lease = opt_text(&ctx->args, OPT_LEASE);
	const char *word = arg_word(ctx, 1, "-");
	struct input value;

	arg_exclude(ctx, OPT_LEASE, OPT_TTL);
	REFUSE_IF(ctx, lease != NULL && !lease_parse_id(lease, &opts->lease_id),
		"--lease \"%.40s\": must be 16 hexadecimal digits", lease);
	opts->ttl_ms = arg_duration(ctx, OPT_TTL, BLX_LEASE_TTL_MIN_MS, 0);
	/* Consul and curl read the file. */
	if (word[0] == '@' && access(word + 1, F_OK) == 0) {
		hint(ctx,
			"blixard: warning: the value is \"%s\" itself; for the content of the "
			"file, write - <%s",
			word, word + 1);
	}
	value = input_value(ctx, word);
	opts->timeout_ms = ctx_connect_left_ms(ctx);
	return value;
}

/* met is the current value after a failed comparison, or NULL. */
static int write_end(const struct ctx *ctx, int code, uint64_t revision, blx_value *met)
{
	KEEP(ctx, met);
	return code == 0 ? out_revision(ctx, ctx->args.words[0], revision)
			 : fail_met(ctx, ctx->error, met);
}

VERB(kv_put, VERB_MEMBER)
{
	const char *path = ctx->args.words[0];
	blx_write_opts opts = {sizeof opts};
	struct input value = write_begin(ctx, &opts);
	blx_value *met = NULL;
	uint64_t revision = 0;
	int code;

	if (opt_flag(&ctx->args, OPT_IF_ABSENT)) {
		opts.ret_current = &met;
		code = TRY(ctx, blx_put_if_absent, path, value.bytes, value.len, &opts, &revision);
	} else {
		code = TRY(ctx, blx_put, path, value.bytes, value.len, &opts, &revision);
	}
	return write_end(ctx, code, revision, met);
}

VERB(kv_cas, VERB_MEMBER)
{
	const char *expect = opt_text(&ctx->args, OPT_EXPECT);
	const char *path = ctx->args.words[0];
	blx_value *met = NULL;
	blx_write_opts opts = {sizeof opts, .ret_current = &met};
	uint64_t expect_revision;
	uint64_t revision = 0;
	struct input value;
	int code;

	REFUSE_IF(ctx, (expect != NULL) == opt_flag(&ctx->args, OPT_REV),
		"needs one of --expect VALUE and --rev N");
	expect_revision = arg_number(ctx, OPT_REV, 0, UINT64_MAX, 0);
	value = write_begin(ctx, &opts);
	if (expect != NULL) {
		code = TRY(ctx, blx_cas, path, expect, strlen(expect), value.bytes, value.len,
			&opts, &revision);
	} else {
		code = TRY(ctx, blx_cas_revision, path, expect_revision, value.bytes, value.len,
			&opts, &revision);
	}
	return write_end(ctx, code, revision, met);
}

/* Returns whether the subtree is in several groups, and is to be removed in parts. */
static bool is_sharded(const struct ctx *ctx, const char *path)
{
	blx_list_opts opts = {sizeof opts, .flags = BLX_LIST_NO_VALUES, .limit = 1,
		.timeout_ms = ctx_left_ms(ctx), .consistency = BLX_READ_LINEARIZABLE};
	blx_list *list = NULL;

	if (path[strspn(path, "/")] == '\0') {
		return false; /* the root has the cluster's own records, and the rules of shards */
	}
	return blx_list_children(ctx->client, path, &opts, &list, NULL) == 0 &&
	       blx_list_revisions_count(KEEP(ctx, list)) > 0;
}

int kv_rm(struct ctx *ctx)
{
	const char *path = ctx->args.words[0];
	bool tree = opt_flag(&ctx->args, IF_DECLARED(OPT_RECURSIVE));
	blx_write_opts opts = {sizeof opts, .flags = tree ? (uint32_t)BLX_DELETE_TREE : 0u};
	uint64_t revision = 0;
	int rv;

	opts.timeout_ms = ctx_connect_left_ms(ctx);
	rv = TRY(ctx, blx_delete, path, &opts, &revision);
	if (tree && (rv == BLX_ETOOBIG || (rv == BLX_EINVAL && is_sharded(ctx, path)))) {
		hint(ctx, "blixard: %s %s; removing it in parts", path,
			rv == BLX_ETOOBIG ? "has more keys than one transaction may remove"
					  : "is in several groups");
		rv = TRY(ctx, blx_delete_in_parts, path, ctx_left_ms(ctx), &revision);
	}
	if (!tree && rv == BLX_ENOENT && ctx_probe(ctx, path, READ_LATEST(ctx)) == BLX_ENOVALUE) {
		(void)snprintf(ctx->error->message, sizeof ctx->error->message,
			"delete %.160s: no value there, only children; -r removes them", path);
	}
	return rv == 0 ? out_revision(ctx, path, revision) : fail(ctx, ctx->error);
}

VERB_BY(kv_rm, kv_rm, VERB_MEMBER);
