/* SPDX-License-Identifier: Apache-2.0 */
/* kv txn. */
#include "cli.h"
#include "former.h"

/* 4 MiB of values as JSON strings, each byte as \u00NN, and lines of comments. */
#define FILE_SIZE_MAX (32u << 20)

/* Returns NULL if out of memory. */
static json_t *op_json(
	const struct ctx *ctx, const char *keyword, const char *path, const blx_txn_op_result *op)
{
	json_t *root = out_add_text(ctx, json_pack("{s:s}", "op", keyword), "path", path);

	if (strcmp(keyword, "rm-tree") == 0) {
		return out_json_add_number(root, "count", op->count);
	}
	root = out_json_add(root, "existed", json_boolean(op->existed == 1));
	if (strcmp(keyword, "get") != 0) {
		return root;
	}
	if (op->existed != 1) {
		return out_json_add(root, "directory", json_boolean(op->existed == 2));
	}
	root = out_json_add_number(root, "revision", op->revision);
	root = out_json_add_number(root, "create_revision", op->create_revision);
	return out_add_value(
		ctx, out_json_add_number(root, "version", op->version), op->value, op->value_len);
}

static void print_op(const json_t *op)
{
	bool has_existed = status_flag(op, "existed");

	out_fill(op, "{op} {path} ");
	if (status_is(op, "op", "rm-tree")) {
		out_fill(op, "{count:f0} removed\n");
	} else if (status_is(op, "op", "rm")) {
		puts(has_existed ? "removed" : "absent");
	} else if (!status_is(op, "op", "get")) {
		puts(has_existed ? "replaced" : "created");
	} else if (has_existed) {
		out_fill(op, "revision {revision} {value}\n");
	} else {
		puts(status_flag(op, "directory") ? "directory" : "absent");
	}
}

static int print_result(
	const struct ctx *ctx, const blx_txnfile *file, const blx_txn_result *result)
{
	json_t *ops = json_array();
	blx_txn_op_result op = {.size = sizeof op};
	const char *keyword;
	const char *path;
	int rv;

	for (size_t i = 0; blx_txn_result_at(result, i, &op) == 0 &&
			   blx_txnfile_op(file, result, i, &keyword, &path) == 0;
		i++) {
		ops = out_json_append(ops, op_json(ctx, keyword, path, &op));
	}
	rv = out_say(ctx,
		json_pack("{s:b, s:I, s:O}", "succeeded", blx_txn_result_succeeded(result),
			"revision", (json_int_t)blx_txn_result_revision(result), "results", ops),
		"succeeded {succeeded}\nrevision {revision}\n");
	FOREACH_ITEM (one, ctx->json ? NULL : ops) {
		print_op(one);
	}
	json_decref(ops);
	return rv;
}

VERB(kv_txn, VERB_MEMBER)
{
	const char *name = arg_word(ctx, 0, "-");
	struct input input = input_text(ctx, name, FILE_SIZE_MAX);
	blx_txn_result *result = NULL;
	blx_txnfile *file = NULL;
	int rv = blx_txnfile_create(input.bytes, input.len, &file, ctx->error);

	REFUSE_IF(ctx, rv == BLX_EINVAL, "%s: %s", input_name(name), ctx->error->message);
	must(ctx, rv);
	KEEP(ctx, file);
	former_warn_txn(ctx, name, input);
	ctx_restart(ctx);
	CALL(ctx, blx_txnfile_commit, file, WRITE_OPTS(ctx), &result);
	rv = print_result(ctx, file, result);
	blx_txn_result_free(result);
	return rv;
}
