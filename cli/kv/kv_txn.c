/* SPDX-License-Identifier: Apache-2.0 */
/* kv txn. */
#include "cli.h"

/* 4 MiB of values as JSON strings, each byte as \u00NN, and lines of comments. */
#define FILE_SIZE_MAX (32u << 20)

/* Returns NULL if out of memory. */
static json_t *op_json(const char *keyword, const char *path, const blx_txn_op_result *op)
{
	bool is_get = strcmp(keyword, "get") == 0;
	json_t *root;

	if (strcmp(keyword, "rm-tree") == 0) {
		return json_pack("{s:s, s:o, s:I}", "op", keyword, "path", out_json_text(path),
			"count", (json_int_t)op->count);
	}
	if (!is_get || op->existed != 1) {
		return json_pack("{s:s, s:o, s:b, s:o*}", "op", keyword, "path",
			out_json_text(path), "existed", op->existed == 1, "directory",
			is_get ? json_boolean(op->existed == 2) : NULL);
	}
	root = json_pack("{s:s, s:o, s:b, s:I, s:I, s:I}", "op", keyword, "path",
		out_json_text(path), "existed", true, "revision", (json_int_t)op->revision,
		"create_revision", (json_int_t)op->create_revision, "version",
		(json_int_t)op->version);
	return out_json_add_value(root, op->value, op->value_len);
}

static void print_op(const char *keyword, const char *path, const blx_txn_op_result *op)
{
	out_printf("%s %s", keyword, path);
	if (strncmp(keyword, "put", 3) == 0) {
		printf(" %s\n", op->existed ? "replaced" : "created");
	} else if (strcmp(keyword, "rm") == 0) {
		printf(" %s\n", op->existed ? "removed" : "absent");
	} else if (strcmp(keyword, "rm-tree") == 0) {
		printf(" %" PRIu64 " removed\n", op->count);
	} else if (op->existed != 1) {
		printf(" %s\n", op->existed == 2 ? "directory" : "absent");
	} else {
		printf(" revision %" PRIu64 " ", op->revision);
		out_printable(stdout, op->value, op->value_len);
		printf("\n");
	}
}

static int print_result(
	const struct ctx *ctx, const blx_txnfile *file, const blx_txn_result *result)
{
	bool succeeded = blx_txn_result_succeeded(result) != 0;
	json_t *ops = ctx->json ? json_array() : NULL;
	blx_txn_op_result op = {.size = sizeof op};
	const char *keyword;
	const char *path;

	if (!ctx->json) {
		printf("succeeded %s\nrevision %" PRIu64 "\n", succeeded ? "yes" : "no",
			blx_txn_result_revision(result));
	}
	for (size_t i = 0; blx_txn_result_at(result, i, &op) == 0 &&
			   blx_txnfile_op(file, result, i, &keyword, &path) == 0;
		i++) {
		if (!ctx->json) {
			print_op(keyword, path, &op);
		} else {
			ops = out_json_append(ops, op_json(keyword, path, &op));
		}
	}
	return !ctx->json ? EXIT_OK
			  : out_json(ctx,
				    json_pack("{s:b, s:I, s:o}", "succeeded", succeeded, "revision",
					    (json_int_t)blx_txn_result_revision(result), "results",
					    ops));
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
	ctx_restart(ctx);
	ctx_connect(ctx);
	must(ctx, blx_txnfile_commit(ctx->client, file, WRITE_OPTS(ctx), &result, ctx->error));
	rv = print_result(ctx, file, result);
	blx_txn_result_free(result);
	return rv;
}
