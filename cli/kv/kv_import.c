/* SPDX-License-Identifier: Apache-2.0 */
/* kv import: checks the whole input, then writes it in batches. */
#include "ctx.h"
#include "import_file.h"
#include "input.h"
#include "out.h"
#include "progress.h"

#include <stdio.h>
#include <string.h>

#define INPUT_MAX (1u << 30)

/* A batch of this size keeps other writers waiting only briefly. */
#define BATCH_BYTES (1024 * 1024)

/* Returns the index after the batch that begins at first. */
static size_t batch_end(const struct import_file *file, size_t first)
{
	size_t bytes = 0;
	size_t records = 0;
	size_t i;

	for (i = first; i < file->count && i - first < BLX_TXN_OPS_MAX; i++) {
		const struct import_entry *entry = &file->entries[i];

		bytes += strlen(entry->path) + entry->len;
		records += entry->path[1] == ':' ? entry->len : 0;
		if (i > first && (bytes > BATCH_BYTES || records > BLX_TXN_RECORDS_MAX)) {
			break;
		}
	}
	return i;
}

static int write_batch(
	struct ctx *ctx, const struct import_entry *entries, size_t count, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_batch *batch = NULL;
	size_t i;
	int rv = blx_batch_create(&batch);

	if (rv != 0) {
		*error = (blx_error){sizeof *error, rv, BLX_OUTCOME_NOT_APPLIED};
		return rv;
	}
	for (i = 0; i < count; i++) {
		/* The commit returns the first error. */
		(void)blx_batch_put(batch, entries[i].path, entries[i].value, entries[i].len);
	}
	ctx_restart(ctx);
	opts.timeout_ms = ctx_left_ms(ctx);
	rv = blx_batch_commit(ctx->client, batch, &opts, NULL, error);
	blx_batch_free(batch);
	return rv;
}

/* written are the first entries; the next doubtful ones may all have been written. */
static int print_result(
	const struct ctx *ctx, const struct import_file *file, size_t written, size_t doubtful)
{
	const struct import_entry *next = written < file->count ? &file->entries[written] : NULL;
	bool is_dry = opt_flag(&ctx->args, "dry-run");

	if (ctx->json) {
		return out_json(ctx,
			json_pack("{s:I, s:I, s:I, s:o, s:I, s:I, s:I}", "entries",
				(json_int_t)file->count, "written", (json_int_t)written, "unknown",
				(json_int_t)doubtful, "next",
				next != NULL ? out_json_text(next->path) : json_null(), "folders",
				(json_int_t)file->folders, "leased", (json_int_t)file->leased,
				"flagged", (json_int_t)file->flagged));
	}
	if (is_dry) {
		printf("would write %zu value%s\n", file->count, file->count == 1 ? "" : "s");
	} else if (next == NULL) {
		printf("wrote %zu value%s\n", written, written == 1 ? "" : "s");
	} else {
		printf("wrote the first %zu of %zu values, all before ", written, file->count);
		out_text(stdout, next->path);
		printf(" in line %zu\n", next->line);
	}
	if (doubtful > 0) {
		printf("the next %zu may have been written, all or none\n", doubtful);
	}
	return EXIT_OK;
}

static int write_all(struct ctx *ctx, const struct import_file *file)
{
	blx_error error = BLX_ERROR_INIT;
	size_t done = 0;

	while (done < file->count) {
		size_t count = batch_end(file, done) - done;

		progress_set(done, file->count, "values");
		if (write_batch(ctx, file->entries + done, count, &error) != 0) {
			int rv = fail(ctx, &error);

			(void)print_result(
				ctx, file, done, error.outcome == BLX_OUTCOME_UNKNOWN ? count : 0);
			return rv;
		}
		done += count;
	}
	progress_end();
	return print_result(ctx, file, done, 0);
}

static void hint_losses(const struct ctx *ctx, const struct import_file *file)
{
	if (file->count == 0) {
		hint(ctx, "blixard: the input has no values; did its export fail?");
	}
	/* Such an export looks like one of empty values, so it cannot be refused. */
	if (file->has_etcd && file->count > 0 && file->filled == 0) {
		hint(ctx, "blixard: all values are empty; was the export made with --keys-only?");
	}
	if (file->folders > 0) {
		hint(ctx, "blixard: empty folders are skipped: %zu", file->folders);
	}
	if (file->leased > 0) {
		hint(ctx, "blixard: keys that had a lease become permanent: %zu", file->leased);
	}
	if (file->flagged > 0) {
		hint(ctx, "blixard: keys that lose their flags: %zu", file->flagged);
	}
}

static int read_file(const struct ctx *ctx, const char *prefix, struct import_file *ret_file)
{
	const char *name = ctx->args.words_count > 0 ? ctx->args.words[0] : "-";
	char fault[IMPORT_FAULT_SIZE];
	struct input input;
	int rv = input_read(ctx, name, INPUT_MAX, &input);

	if (rv != EXIT_OK) {
		return rv;
	}
	progress_begin(ctx);
	rv = import_file_parse(input.bytes, input.len, prefix, ret_file, fault);
	input_finish(&input);
	if (rv != 0) {
		blx_error error = {sizeof error, rv, BLX_OUTCOME_NOT_APPLIED};

		(void)snprintf(error.message, sizeof error.message, "%s", fault);
		return fail(ctx, &error);
	}
	return EXIT_OK;
}

static int kv_import(struct ctx *ctx)
{
	const char *given = opt_text(&ctx->args, "prefix");
	char prefix[BLX_PATH_LEN_MAX] = "";
	struct import_file file = {0};
	int rv;

	if (given != NULL && (given[0] != '/' || strlen(given) >= sizeof prefix)) {
		return fail_usage(ctx, "--prefix \"%.80s\": must be a path, such as /old", given);
	}
	if (given != NULL) {
		memcpy(prefix, given, strlen(given) - (given[strlen(given) - 1] == '/'));
	}
	rv = read_file(ctx, prefix, &file);
	if (rv != EXIT_OK) {
		return rv;
	}
	hint_losses(ctx, &file);
	ctx_restart(ctx);
	if (opt_flag(&ctx->args, "dry-run")) {
		progress_end();
		rv = print_result(ctx, &file, 0, 0);
	} else {
		rv = ctx_connect(ctx);
		rv = rv != EXIT_OK ? rv : write_all(ctx, &file);
	}
	import_file_finish(&file);
	return rv;
}

static const struct opt opts_import[] = {
	{"prefix", 0, "PREFIX", "put the values below this path"},
	{"dry-run", 0, NULL, "only check the input"},
	{0},
};

const struct verb verb_kv_import = {"kv", "import", "[FILE|-]", 0, 1, VERB_MEMBER | VERB_LONG,
	.summary = "import the values of an export from blixard, etcd or Consul",
	.notes = "Reads the output of \"kv export\", \"etcdctl get --prefix -w json\" or \"consul "
		 "kv\n"
		 "export\". Checks all of it first. Then writes it in batches, and overwrites "
		 "existing\n"
		 "values. If a batch fails, it prints what was written. --timeout limits each "
		 "batch.\n",
	.opts = opts_import, .run = kv_import};
