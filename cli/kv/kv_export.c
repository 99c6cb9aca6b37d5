/* SPDX-License-Identifier: Apache-2.0 */
/* kv export: prints the values at and below a path, as they were at one moment. */
#include "cli.h"

/* The default of --timeout: a large store takes longer than other reads. */
#define EXPORT_MS 60000

static int print_values(const struct ctx *ctx, blx_export *values)
{
	const char *line = NULL;
	uint64_t count = 0;

	if (isatty(STDOUT_FILENO)) {
		progress_end(); /* the lines would run into the bar */
	}
	while (!ferror(stdout)) {
		must(ctx, blx_export_next(values, &line, ctx->error));
		if (line == NULL) {
			break;
		}
		progress_set(count++, blx_export_total(values), "values");
		printf("%s\n", line);
	}
	progress_end();
	if (ferror(stdout) || fflush(stdout) != 0) {
		return EXIT_FAILED; /* out_finish() says why */
	}
	hint(ctx, "values exported: %" PRIu64 "%s%.0" PRIu64, count,
		blx_export_revision(values) > 0 ? ", at revision " : "",
		blx_export_revision(values));
	return EXIT_OK;
}

VERB(kv_export, VERB_MEMBER | VERB_LONG)
{
	const char *path = arg_word(ctx, 0, "/");
	blx_export *values = NULL;

	REFUSE_IF(ctx, path[0] != '/' || strlen(path) > BLX_PATH_LEN_MAX,
		"a path begins with /, and has at most %d bytes", BLX_PATH_LEN_MAX);
	ctx_connect(ctx);
	ctx_default_timeout(ctx, EXPORT_MS);
	progress_begin(ctx);
	CALL(ctx, blx_export_open, path, ctx_left_ms(ctx), &values);
	return print_values(ctx, KEEP(ctx, values));
}
