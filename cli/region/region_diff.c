/* SPDX-License-Identifier: Apache-2.0 */
/* region diff, replay: the writes that an old primary has and its successor lacks. */
#include "ctx.h"
#include "input.h"
#include "out.h"
#include "status.h"

#include <openssl/crypto.h>
#include <string.h>

#define FILE_SIZE_MAX ((size_t)1 << 30)

/* The table shows this many bytes of a value. */
#define SHOWN_BYTES 60

static bool has(const json_t *entry, const char *flag)
{
	return json_is_true(json_object_get(entry, flag));
}

/* ---- diff ------------------------------------------------------------------------- */

static void add_row(struct out_table *table, const json_t *entry)
{
	const json_t *value = json_object_get(entry, "value");
	size_t len = json_string_length(value);

	out_table_add(table, has(entry, "kept")         ? "kept"
			     : has(entry, "uncertain")  ? "unknown"
			     : has(entry, "superseded") ? "superseded"
							: "lost");
	status_add_cell(table, json_object_get(entry, "path"));
	status_add_cell(table, json_object_get(entry, "revision"));
	if (value != NULL) {
		out_table_add_bytes(
			table, json_string_value(value), len < SHOWN_BYTES ? len : SHOWN_BYTES);
	} else {
		out_table_add(table, has(entry, "removed") ? "(removed)"
				     : has(entry, "kept")  ? "-"
							   : "(binary)");
	}
}

/* Prints the list of a page as JSON, or adds it to the table. Returns 0 or the exit code. */
static int show(const struct ctx *ctx, struct out_table *table, const json_t *list, bool is_kept)
{
	int rv = 0;
	size_t i;

	for (i = 0; rv == 0 && i < json_array_size(list); i++) {
		json_t *entry = json_array_get(list, i);

		if (json_object_set_new(entry, "kept", json_boolean(is_kept)) != 0) {
			rv = fail_with(ctx, BLX_ENOMEM, "out of memory");
		} else if (ctx->json) {
			rv = out_json(ctx, json_incref(entry));
		} else {
			add_row(table, entry);
		}
	}
	return rv;
}

/* Replaces the page by the next one; NULL by the first. Returns 0 or the exit code. */
static int turn_page(struct ctx *ctx, json_t **page)
{
	blx_error error = BLX_ERROR_INIT;
	char *text;
	int rv;

	ctx_restart(ctx);
	if (blx_region_diff(ctx->client, json_string_value(json_object_get(*page, "next")),
		    ctx_left_ms(ctx), &text, &error) != 0) {
		return fail(ctx, &error);
	}
	json_decref(*page);
	*page = NULL;
	rv = status_parse(ctx, text, page);
	blx_free(text);
	return rv;
}

static int region_diff(struct ctx *ctx)
{
	static const char *const heads[] = {"FATE", "PATH", "REVISION", "VALUE"};
	struct out_table table;
	json_t *page = NULL;
	int written;
	int rv = ctx_connect(ctx);

	rv = rv != 0 ? rv : turn_page(ctx, &page);
	if (rv != 0) {
		return rv;
	}
	if (!has(page, "exact")) {
		hint(ctx, "the state at which the clusters parted is not fully known, so this "
			  "lists all that may be lost; check each line");
	}
	if (!ctx->json) {
		out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	}
	while (rv == 0) {
		rv = show(ctx, &table, json_object_get(page, "lost"), false);
		rv = rv != 0 ? rv : show(ctx, &table, json_object_get(page, "kept"), true);
		if (rv != 0 || !json_is_string(json_object_get(page, "next"))) {
			break;
		}
		rv = turn_page(ctx, &page);
	}
	json_decref(page);
	written = ctx->json ? 0 : out_table_finish(ctx, &table);
	return rv != 0 ? rv : written;
}

const struct verb verb_region_diff = {"region", "diff", "", 0, 0, VERB_MEMBER,
	.summary = "list the writes that the new primary lacks",
	.notes = "For a follower in the state \"diverged\". -o json prints whole values, as the "
		 "input\n"
		 "of \"region replay\". Exit 5: the state is another.\n",
	.run = region_diff};

/* ---- replay ----------------------------------------------------------------------- */

/* A line of "region diff -o json". */
struct write {
	const char *path;  /* borrowed */
	const void *value; /* borrowed; NULL: a removal */
	size_t len;
	unsigned char *raw; /* owned; the value, if the line has it in hexadecimal digits */
};

/* Returns false if the entry is malformed. */
static bool write_init(struct write *write, const json_t *entry)
{
	const char *hex = json_string_value(json_object_get(entry, "value_hex"));
	const json_t *value = json_object_get(entry, "value");
	long len = 0;

	*write = (struct write){.path = status_text(entry, "path"),
		.value = json_string_value(value),
		.len = json_string_length(value)};
	if (hex != NULL) {
		write->raw = OPENSSL_hexstr2buf(hex, &len);
		write->value = write->raw;
		write->len = (size_t)len;
	}
	return write->path[0] == '/' &&
	       (has(entry, "kept") ||
		       (has(entry, "removed") == (write->value == NULL) &&
			       json_is_integer(json_object_get(entry, "source_revision"))));
}

/* The write applies only to what the primary had when the list was made. A transaction keeps its
 * first error for the commit. */
static void build(blx_txn *txn, const struct write *write, const json_t *entry, bool is_forced)
{
	uint64_t revision = (uint64_t)json_integer_value(json_object_get(entry, "source_revision"));

	if (!is_forced) {
		(void)(revision != 0 ? blx_txn_if_revision(txn, write->path, revision)
				     : blx_txn_if_absent(txn, write->path));
	}
	(void)(write->value != NULL ? blx_txn_put(txn, write->path, write->value, write->len)
				    : blx_txn_delete(txn, write->path));
}

/* Returns whether the primary has what the write would leave. */
static bool is_present(const struct ctx *ctx, const struct write *write)
{
	blx_read_opts opts = ctx_read_opts(ctx);
	blx_value *value = NULL;
	bool is;
	int rv;

	opts.consistency = BLX_READ_LINEARIZABLE;
	rv = blx_get(ctx->client, write->path, &opts, &value, NULL, NULL);
	if (rv != 0) {
		return write->value == NULL && (rv == BLX_ENOENT || rv == BLX_ENOVALUE);
	}
	is = write->value != NULL && blx_value_len(value) == write->len &&
	     memcmp(blx_value_data(value), write->value, write->len) == 0;
	blx_value_free(value);
	return is;
}

/* BLX_ECONFLICT: the primary has changed the path. */
static int apply(
	const struct ctx *ctx, const struct write *write, const json_t *entry, blx_error *error)
{
	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = ctx_left_ms(ctx)};
	bool is_forced = opt_flag(&ctx->args, "force");
	blx_txn *txn = NULL;
	int rv;

	if (has(entry, "superseded") && !is_forced) {
		return BLX_ECONFLICT;
	}
	(void)blx_txn_create(&txn); /* the commit refuses NULL */
	build(txn, write, entry, is_forced);
	rv = blx_txn_commit(ctx->client, txn, &opts, NULL, error);
	blx_txn_free(txn);
	return rv;
}

/* Returns 0 or the exit code. */
static int replay(
	struct ctx *ctx, const struct write *write, const json_t *entry, unsigned *conflicts)
{
	blx_error error = BLX_ERROR_INIT;
	const char *result = "skipped";

	ctx_restart(ctx);
	/* Records of the cluster and values with conditions describe the old primary. */
	if (strncmp(write->path, "/:", 2) != 0 && !has(entry, "conditional")) {
		int rv = apply(ctx, write, entry, &error);

		if (rv != 0 && rv != BLX_ECONFLICT) {
			return fail(ctx, &error);
		}
		result = "applied";
		if (rv != 0) {
			bool is = is_present(ctx, write);

			result = is ? "present" : "conflict";
			*conflicts += !is;
		}
	}
	if (ctx->json) {
		return out_json(
			ctx, json_pack("{s:s, s:s}", "path", write->path, "result", result));
	}
	printf("%-9s", result);
	out_text(stdout, write->path);
	printf("\n");
	return 0;
}

/* Checks all lines; with conflicts, also replays them. Returns 0 or the exit code. */
static int walk(struct ctx *ctx, const struct input *input, unsigned *conflicts)
{
	size_t line = 1;
	size_t at = 0;
	int rv = 0;

	for (; rv == 0 && at < input->len; line++) {
		const char *end = memchr(input->bytes + at, '\n', input->len - at);
		size_t len = end != NULL ? (size_t)(end - input->bytes) - at : input->len - at;
		json_t *entry = json_loadb(input->bytes + at, len, 0, NULL);
		struct write write;

		if (!write_init(&write, entry)) {
			rv = fail_usage(ctx, "line %zu is not from \"region diff -o json\"", line);
		} else if (conflicts != NULL && !has(entry, "kept")) {
			rv = replay(ctx, &write, entry, conflicts);
		}
		OPENSSL_free(write.raw);
		json_decref(entry);
		at += len + 1;
	}
	return rv;
}

static int region_replay(struct ctx *ctx)
{
	unsigned conflicts = 0;
	struct input input;
	int rv = input_read(ctx, ctx->args.words[0], FILE_SIZE_MAX, &input);

	if (rv != 0) {
		return rv;
	}
	rv = walk(ctx, &input, NULL);
	ctx_restart(ctx);
	rv = rv != 0 ? rv : ctx_connect(ctx);
	rv = rv != 0 ? rv : walk(ctx, &input, &conflicts);
	input_finish(&input);
	if (rv == 0 && conflicts > 0) {
		return fail_with(ctx, BLX_ECONFLICT,
			"this cluster has changed %u of the paths, or may have; --force overwrites "
			"them",
			conflicts);
	}
	return rv;
}

static const struct opt opts_region_replay[] = {
	{"force", 0, NULL, "also overwrite what this cluster has changed"},
	{0},
};

const struct verb verb_region_replay = {"region", "replay", "FILE|-", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "apply lost writes at the new primary",
	.notes = "FILE is from \"region diff -o json\". Each line is one write. Records below /: "
		 "and\n"
		 "values with conditions are skipped. Exit 5: this cluster has changed some of "
		 "the\n"
		 "paths since its promotion; these keep their values.\n",
	.opts = opts_region_replay, .run = region_replay};
