/* SPDX-License-Identifier: Apache-2.0 */
/* kv export: prints the values at and below a path, as they were at one moment. */
#include "cli.h"

#include <unistd.h>

/* The default of --timeout: a large store takes longer than other reads. */
#define EXPORT_MS 60000

static int print_values(const struct ctx *ctx, blx_export *values)
{
	blx_error error = BLX_ERROR_INIT;
	const char *line = NULL;
	uint64_t count = 0;

	if (isatty(STDOUT_FILENO)) {
		progress_end(); /* the lines would run into the bar */
	}
	while (!ferror(stdout) && blx_export_next(values, &line, &error) == 0 && line != NULL) {
		progress_set(count++, blx_export_total(values), "values");
		printf("%s\n", line);
	}
	progress_end();
	if (error.code != 0) {
		return fail(ctx, &error);
	}
	if (ferror(stdout) || fflush(stdout) != 0) {
		return EXIT_FAILED; /* out_finish() says why */
	}
	if (blx_export_revision(values) > 0) {
		hint(ctx, "values exported: %" PRIu64 ", at revision %" PRIu64, count,
			blx_export_revision(values));
	} else {
		hint(ctx, "values exported: %" PRIu64, count);
	}
	return EXIT_OK;
}

static int kv_export(struct ctx *ctx)
{
	const char *path = ctx->args.words_count > 0 ? ctx->args.words[0] : "/";
	blx_error error = BLX_ERROR_INIT;
	blx_export *values = NULL;
	int rv;

	if (path[0] != '/' || strlen(path) > BLX_PATH_LEN_MAX) {
		return fail_usage(
			ctx, "a path begins with /, and has at most %d bytes", BLX_PATH_LEN_MAX);
	}
	rv = ctx_connect(ctx);
	if (rv != EXIT_OK) {
		return rv;
	}
	if (opt_text(&ctx->args, "timeout") == NULL) {
		ctx->timeout_ms = EXPORT_MS;
		ctx_restart(ctx);
	}
	progress_begin(ctx);
	rv = blx_export_open(ctx->client, path, ctx_left_ms(ctx), &values, &error) == 0
		     ? print_values(ctx, values)
		     : fail(ctx, &error);
	blx_export_free(values);
	return rv;
}

const struct verb verb_kv_export = {"kv", "export", "[PATH]", 0, 1, VERB_MEMBER | VERB_LONG,
	.summary = "print all values at and below a path, as JSON lines",
	.notes = "The values are of one revision, or of one consistent cut of the shards. The "
		 "whole\n"
		 "store leaves out the system's paths below /: unless PATH names them. Takes up "
		 "to\n"
		 "1m unless --timeout says otherwise.\n",
	.run = kv_export};
