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

/* The lines cannot say it, because an import of release 0.4 refuses unknown fields. */
static void hint_expiring(struct ctx *ctx, const char *path)
{
	static const char query[] = "SELECT count(*) FROM kv WHERE expires AND "
				    "(path = ?1 OR (path > ?1 || '/' AND path < ?1 || '0')) AND "
				    "(?1 != '' OR substr(path, 1, 2) != '/:')";
	char root[BLX_PATH_LEN_MAX + 1] = "";
	const char *params[] = {root};
	blx_sql_opts opts = {.size = sizeof opts,
		.timeout_ms = ctx_left_ms(ctx),
		.consistency = BLX_READ_LINEARIZABLE,
		.params = params,
		.params_count = 1};
	blx_sql *rows = NULL;

	memcpy(root, path, strlen(path) - (path[strlen(path) - 1] == '/'));
	if (blx_sql_query(ctx->client, query, &opts, &rows, NULL) != 0 || blx_sql_next(rows) != 1) {
		hint(ctx, "blixard: the export has no expiries: an import makes each value "
			  "permanent");
	} else if (blx_sql_integer(rows, 0) > 0) {
		hint(ctx,
			"blixard: exported values that lose their expiry, and that an import makes "
			"permanent: %" PRId64,
			blx_sql_integer(rows, 0));
	}
	blx_sql_free(rows);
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
	(void)KEEP(ctx, values);
	hint_expiring(ctx, path);
	return print_values(ctx, values);
}
