/* SPDX-License-Identifier: Apache-2.0 */
/* bench: how fast this cluster writes and reads. check perf: whether disks and network are fast
 * enough for a cluster, and which of them is not. */
#include "cli.h"

#define WRITERS           64
#define CHECK_DURATION_MS 3000

/* With fewer operations, the 99th percentile means little. */
#define ENOUGH 100

/* Returns the status of the member that gets the load. */
static const json_t *load_connect(struct ctx *ctx, const blx_bench_opts *load)
{
	const json_t *status;

	ctx->writes_max = load->writers;
	ctx_connect_stoppable(ctx);
	status = status_get(ctx);
	FOREACH_ITEM (member, json_object_get(status, "members")) {
		if (status_is(member, "role", "voter") &&
			json_is_false(json_object_get(member, "connected"))) {
			hint(ctx, "%s does not reach the voter %s, so the figures are without it",
				status_text(status, "name"), status_text(member, "name"));
		}
	}
	return status;
}

static blx_bench_result load_run(struct ctx *ctx, blx_bench_opts *load)
{
	blx_bench_result result = BLX_BENCH_RESULT_INIT;
	int rv;

	load->timeout_ms = ctx->timeout_ms;
	progress_begin(ctx);
	rv = blx_bench_run(ctx->client, load, stopper_fd(), &result, ctx->error);
	progress_end();
	if (rv != 0) {
		rv = stopper_signal() != 0 ? EXIT_BY_SIGNAL + stopper_signal()
					   : fail(ctx, ctx->error);
	}
	if (result.left[0] != '\0') {
		hint(ctx, "its values may be left; remove them with \"blixard kv rm -r %s\"",
			result.left);
	}
	if (rv != EXIT_OK) {
		quit(ctx, rv);
	}
	return result;
}

/* ---- bench ---------------------------------------------------------------------- */

static int tell(const struct ctx *ctx, const blx_bench_opts *load, const json_t *status,
	const blx_bench_result *result)
{
	const char *name = status_text(status, "name");
	bool leads = status_is(status, "leader", name);
	const char *what = load->reads ? "get" : "put";
	double per_s = (double)result->done * 1e6 / (double)result->took_us;

	if (ctx->json) {
		return out_json(ctx,
			json_pack("{s:s, s:s, s:b, s:I, s:I, s:I, s:I, s:f, s:I, s:I, s:I}",
				"operation", what, "member", name, "leads", leads, "writers",
				(json_int_t)load->writers, "bytes", (json_int_t)load->value_len,
				"duration_ms", (json_int_t)load->duration_ms, "done",
				(json_int_t)result->done, "per_s", per_s, "p50_us",
				(json_int_t)result->p50_us, "p99_us", (json_int_t)result->p99_us,
				"max_us", (json_int_t)result->max_us));
	}
	printf("%.0f %ss/s at %s (%s), %llu at a time, %llu bytes each\n", per_s, what, name,
		leads ? "the leader" : "not the leader", (unsigned long long)load->writers,
		(unsigned long long)load->value_len);
	printf("half within %.2f ms, 99 %% within %.2f ms, all %llu within %.2f ms\n",
		result->p50_us / 1000.0, result->p99_us / 1000.0, (unsigned long long)result->done,
		result->max_us / 1000.0);
	return EXIT_OK;
}

static blx_bench_opts options(struct ctx *ctx)
{
	uint64_t size = arg_quantity(ctx, "size", BLX_QUANTITY_BYTES, 0, BLX_VALUE_LEN_MAX, 256);
	uint64_t fitting = size > 0 ? BLX_BENCH_BYTES_MAX / size : BLX_BENCH_WRITERS_MAX;
	uint64_t writers = arg_number(
		ctx, "writers", 1, BLX_BENCH_WRITERS_MAX, fitting < WRITERS ? fitting : WRITERS);

	REFUSE_IF(ctx, writers > fitting,
		"--writers %" PRIu64 ": at most %" PRIu64 " with values of %" PRIu64 " bytes",
		writers, fitting, size);
	return (blx_bench_opts){sizeof(blx_bench_opts), .writers = (uint32_t)writers,
		.value_len = (uint32_t)size, .duration_ms = arg_duration(ctx, "duration", 1, 5000),
		.reads = opt_flag(&ctx->args, "reads")};
}

VERB(bench, VERB_MEMBER | VERB_LONG)
{
	blx_bench_opts load = options(ctx);
	const json_t *status = load_connect(ctx, &load);
	blx_bench_result result = load_run(ctx, &load);

	return tell(ctx, &load, status, &result);
}

/* ---- check perf ----------------------------------------------------------------- */

struct check {
	const char *name;
	const char *remedy; /* if it is slow */
	blx_bench_result result;
};

static bool is_ok(const struct check *check)
{
	return check->result.p99_us <= check->result.limit_us;
}

static void add_ms(struct out_table *table, const json_t *us)
{
	out_table_addf(table, "%.2f", json_number_value(us) / 1000);
}

static void add_verdict(struct out_table *table, const json_t *is_ok)
{
	out_table_add(table, json_is_true(is_ok) ? "ok" : "slow");
}

static json_t *check_json(const struct check *check)
{
	const blx_bench_result *result = &check->result;

	return json_pack("{s:s, s:b, s:I, s:I, s:I, s:I, s:I}", "name", check->name, "ok",
		is_ok(check), "done", (json_int_t)result->done, "p50_us",
		(json_int_t)result->p50_us, "p99_us", (json_int_t)result->p99_us, "max_us",
		(json_int_t)result->max_us, "limit_us", (json_int_t)result->limit_us);
}

static int tell_checks(const struct ctx *ctx, const struct check *checks, size_t count)
{
	static const struct status_column columns[] = {{"CHECK", "name"},
		{"P50 MS", "p50_us", add_ms}, {"P99 MS", "p99_us", add_ms},
		{"LIMIT MS", "limit_us", add_ms}, {"RESULT", "ok", add_verdict}, {0}};
	json_t *list = json_array();
	size_t slow = 0;
	size_t i;
	int rv;

	for (i = 0; i < count; i++) {
		slow += !is_ok(&checks[i]);
		list = out_json_append(list, check_json(&checks[i]));
	}
	rv = status_show_rows(
		ctx, json_pack("{s:b, s:o}", "ok", slow == 0, "checks", list), "checks", columns);
	for (i = 0; i < count; i++) {
		if (!is_ok(&checks[i])) {
			hint(ctx, "slow %s: %s", checks[i].name, checks[i].remedy);
		} else if (checks[i].result.done < ENOUGH) {
			hint(ctx, "%s: only %llu operations were timed; give a longer --duration",
				checks[i].name, (unsigned long long)checks[i].result.done);
		}
	}
	return rv == EXIT_OK && slow > 0 ? EXIT_FAILED : rv;
}

/* Sets result->size only if the options name a disk. */
static void measure_disk(const struct ctx *ctx, uint32_t duration_ms, blx_bench_result *result)
{
	const char *given = opt_text(&ctx->args, "data-dir");

	REFUSE_IF(ctx, given != NULL && given[0] == '\0', "--data-dir must not be empty");
	if (given == NULL && !opt_flag(&ctx->args, "disk-only")) {
		hint(ctx, "the disk of this host is not checked; name it with --data-dir");
		return;
	}
	result->size = sizeof *result;
	must_locally(ctx, blx_bench_disk(ctx_data_dir(ctx), duration_ms, result, ctx->error));
}

VERB(check_perf, VERB_MEMBER | VERB_LONG)
{
	struct check checks[] = {
		{"disk", "see what else writes to the disk of this host"},
		{"read", "a linearizable read uses no disk: see the network between the members, "
			 "and the load of their hosts"},
		{"write",
			"if reads are ok, a majority has slow disks: repeat this on each host with "
			"--data-dir"},
	};
	blx_bench_opts load = {sizeof load, .writers = 1, .value_len = 256,
		.duration_ms = arg_duration(ctx, "duration", 1, CHECK_DURATION_MS), .reads = 1};

	measure_disk(ctx, load.duration_ms, &checks[0].result);
	if (opt_flag(&ctx->args, "disk-only")) {
		return tell_checks(ctx, checks, 1);
	}
	ctx_restart(ctx); /* the disk has taken its time */
	(void)load_connect(ctx, &load);
	checks[1].result = load_run(ctx, &load);
	load.reads = 0;
	checks[2].result = load_run(ctx, &load);
	return checks[0].result.size != 0 ? tell_checks(ctx, checks, 3)
					  : tell_checks(ctx, checks + 1, 2);
}
