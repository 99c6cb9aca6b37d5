/* SPDX-License-Identifier: Apache-2.0 */
/* kv import: checks the whole input, then writes it in batches. */
#include "cli.h"

#define INPUT_MAX (1u << 30)

static json_t *status_json(const blx_import_status *status, json_t *skipped)
{
	return json_pack("{s:I, s:I, s:I, s:o, s:I, s:I, s:I, s:I, s:I, s:O}", "entries",
		(json_int_t)status->entries, "written", (json_int_t)status->written, "unknown",
		(json_int_t)status->unknown, "next", out_json_or_null(status->next_path), "folders",
		(json_int_t)status->folders, "leased", (json_int_t)status->leased, "flagged",
		(json_int_t)status->flagged, "kept", (json_int_t)status->kept, "escaped",
		(json_int_t)status->escaped, "skipped", skipped);
}

static int print_result(const struct ctx *ctx, const blx_import_status *status, json_t *skipped)
{
	bool is_dry = opt_flag(&ctx->args, OPT_DRY_RUN);
	size_t count = is_dry ? status->entries : status->written - status->kept;

	if (ctx->json) {
		return out_json(ctx, status_json(status, skipped));
	}
	if (is_dry || status->next_path == NULL) {
		printf("%s %zu value%s\n", is_dry ? "would write" : "wrote", count,
			count == 1 ? "" : "s");
	} else {
		out_printf("wrote the first %zu of %zu values, all before %s in line %zu\n",
			status->written, status->entries, status->next_path, status->next_line);
	}
	if (status->kept > 0) {
		printf("kept %zu existing value%s\n", status->kept, status->kept == 1 ? "" : "s");
	}
	if (status->unknown > 0) {
		printf("the next %zu may have been written, all or none\n", status->unknown);
	}
	return EXIT_OK;
}

static void hint_count(const struct ctx *ctx, const char *what, size_t count)
{
	if (count > 0) {
		hint(ctx, "blixard: %s: %zu", what, count);
	}
}

static void hint_losses(const struct ctx *ctx, const blx_import_status *status)
{
	if (status->entries == 0 && status->invalid == 0) {
		hint(ctx, "blixard: the input has no values; did its export fail?");
	}
	if (status->is_keys_only) {
		hint(ctx, "blixard: all values are empty, so existing values stay; was the export "
			  "made with --keys-only?");
	}
	hint_count(ctx, "keys with a / that becomes %2F, as in a//b", status->escaped);
	hint_count(ctx, "empty folders are skipped", status->folders);
	hint_count(ctx, "keys that had a lease become permanent", status->leased);
	hint_count(ctx, "keys that lose their flags", status->flagged);
}

/* Lists the keys that cannot be imported. */
static json_t *skip_invalid(const struct ctx *ctx, blx_import *import)
{
	json_t *skipped = json_array();
	blx_error error = {.size = sizeof error, .outcome = BLX_OUTCOME_NOT_APPLIED};
	const char *first = NULL;
	const char *cause;
	size_t count = 0;
	int code;

	for (; blx_import_skip(import, &cause, &code) == 0; count++) {
		hint(ctx, "blixard: cannot import %s", cause);
		skipped = out_json_append(skipped, out_json_text(cause));
		first = count == 0 ? cause : first;
		error.code = count == 0 ? code : error.code;
	}
	KEEP(ctx, skipped);
	if (count == 0 || opt_flag(&ctx->args, OPT_SKIP_INVALID)) {
		return skipped;
	}
	(void)snprintf(error.message, sizeof error.message,
		"%.160s; invalid keys: %zu; --skip-invalid imports the others", first, count);
	quit(ctx, fail(ctx, &error));
}

static int write_all(struct ctx *ctx, blx_import *import, json_t *skipped)
{
	blx_import_status status = BLX_IMPORT_STATUS_INIT;
	bool is_dry = opt_flag(&ctx->args, OPT_DRY_RUN);
	int rv = EXIT_OK;
	size_t leased;
	int printed;

	(void)blx_import_status_get(import, &status, NULL);
	hint_losses(ctx, &status);
	leased = status.leased;
	ctx_restart(ctx);
	if (!is_dry) {
		ctx_connect(ctx);
	}
	while (!is_dry && rv == EXIT_OK && status.written < status.entries) {
		progress_set(status.written, status.entries, "values");
		ctx_restart(ctx);
		if (TRY(ctx, blx_import_write, import, ctx_left_ms(ctx)) != 0) {
			rv = fail(ctx, ctx->error);
		}
		(void)blx_import_status_get(import, &status, NULL);
	}
	progress_end();
	hint_count(ctx, "overwritten values that lost their expiry, and are now permanent",
		status.leased - leased);
	printed = print_result(ctx, &status, skipped);
	return rv != EXIT_OK ? rv : printed;
}

VERB(kv_import, VERB_MEMBER | VERB_LONG)
{
	const char *prefix = opt_text(&ctx->args, OPT_PREFIX);
	blx_import *import = NULL;
	struct input input;

	REFUSE_IF(ctx, prefix != NULL && (prefix[0] != '/' || strlen(prefix) >= BLX_PATH_LEN_MAX),
		"--prefix \"%.80s\": must be a path, such as /old", prefix);
	input = input_text(ctx, arg_word(ctx, 0, "-"), INPUT_MAX);
	progress_begin(ctx);
	must(ctx, blx_import_create(input.bytes, input.len, prefix, &import, ctx->error));
	run_release(ctx); /* the input may be large */
	return write_all(ctx, import, skip_invalid(ctx, KEEP(ctx, import)));
}
