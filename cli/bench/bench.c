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
	rv = TRY(ctx, blx_bench_run, load, stopper_fd(), &result);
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

static blx_bench_opts options(struct ctx *ctx)
{
	uint64_t size = arg_quantity(ctx, OPT_SIZE, BLX_QUANTITY_BYTES, 0, BLX_VALUE_LEN_MAX, 256);
	uint64_t fitting = size > 0 ? BLX_BENCH_BYTES_MAX / size : BLX_BENCH_WRITERS_MAX;
	uint64_t writers = arg_number(
		ctx, OPT_WRITERS, 1, BLX_BENCH_WRITERS_MAX, fitting < WRITERS ? fitting : WRITERS);

	REFUSE_IF(ctx, writers > fitting,
		"--writers %" PRIu64 ": at most %" PRIu64 " with values of %" PRIu64 " bytes",
		writers, fitting, size);
	return (blx_bench_opts){sizeof(blx_bench_opts), .writers = (uint32_t)writers,
		.value_len = (uint32_t)size,
		.duration_ms = arg_duration(ctx, OPT_DURATION, 1, 5000),
		.reads = opt_flag(&ctx->args, OPT_READS)};
}

static void print_result(const struct ctx *ctx, const json_t *result)
{
	out_fill(result, "{per_s:f0} {operation}s/s at {member} ");
	printf("(%s), ", status_flag(result, "leads") ? "the leader" : "not the leader");
	out_fill(result, "{writers} at a time, {bytes} bytes each\n");
	out_fill(result, "half within {p50_us:ms2} ms, 99 % within {p99_us:ms2} ms, all {done} "
			 "within {max_us:ms2} ms\n");
}

VERB(bench, VERB_MEMBER | VERB_LONG)
{
	blx_bench_opts load = options(ctx);
	const json_t *status = load_connect(ctx, &load);
	blx_bench_result result = load_run(ctx, &load);
	const char *name = status_text(status, "name");

	return out_show(ctx,
		json_pack("{s:s, s:s, s:b, s:I, s:I, s:I, s:I, s:f, s:I, s:I, s:I}", "operation",
			load.reads ? "get" : "put", "member", name, "leads",
			status_is(status, "leader", name), "writers", (json_int_t)load.writers,
			"bytes", (json_int_t)load.value_len, "duration_ms",
			(json_int_t)load.duration_ms, "done", (json_int_t)result.done, "per_s",
			(double)result.done * 1e6 / (double)result.took_us, "p50_us",
			(json_int_t)result.p50_us, "p99_us", (json_int_t)result.p99_us, "max_us",
			(json_int_t)result.max_us),
		print_result);
}

/* ---- check perf ----------------------------------------------------------------- */

static void add_check(
	const struct ctx *ctx, json_t *checks, const char *name, blx_bench_result result)
{
	ctx_append_new(ctx, checks,
		json_pack("{s:s, s:b, s:I, s:I, s:I, s:I, s:I}", "name", name, "ok",
			result.p99_us <= result.limit_us, "done", (json_int_t)result.done, "p50_us",
			(json_int_t)result.p50_us, "p99_us", (json_int_t)result.p99_us, "max_us",
			(json_int_t)result.max_us, "limit_us", (json_int_t)result.limit_us));
}

static const char *remedy_of(const json_t *check)
{
	if (status_is(check, "name", "disk")) {
		return "see what else writes to the disk of this host";
	}
	if (status_is(check, "name", "read")) {
		return "a linearizable read uses no disk: see the network between the members, and "
		       "the load of their hosts";
	}
	return "if reads are ok, a majority has slow disks: repeat this on each host with "
	       "--data-dir";
}

static void add_result(struct out_table *table, const json_t *check)
{
	out_table_add(table, status_flag(check, "ok") ? "ok" : "slow");
}

static int tell_checks(const struct ctx *ctx, json_t *checks)
{
	static const struct status_column columns[] = {{"CHECK", "name"},
		{"P50 MS", "{p50_us:ms2}"}, {"P99 MS", "{p99_us:ms2}"},
		{"LIMIT MS", "{limit_us:ms2}"}, {"RESULT", .add = add_result}, {0}};
	bool is_ok = true;
	int rv;

	FOREACH_ITEM (check, checks) {
		is_ok = is_ok && status_flag(check, "ok");
	}
	rv = status_show_rows(
		ctx, json_pack("{s:b, s:O}", "ok", is_ok, "checks", checks), "checks", columns);
	FOREACH_ITEM (check, checks) {
		if (!status_flag(check, "ok")) {
			hint(ctx, "slow %s: %s", status_text(check, "name"), remedy_of(check));
		} else if (status_integer(check, "done") < ENOUGH) {
			hint_fill(ctx, check,
				"{name}: only {done} operations were timed; give a longer "
				"--duration");
		}
	}
	return exit_unless(rv, is_ok);
}

VERB(check_perf, VERB_MEMBER | VERB_LONG)
{
	blx_bench_opts load = {sizeof load, .writers = 1, .value_len = 256,
		.duration_ms = arg_duration(ctx, OPT_DURATION, 1, CHECK_DURATION_MS), .reads = 1};
	const char *given = opt_text(&ctx->args, OPT_DATA_DIR);
	blx_bench_result disk = BLX_BENCH_RESULT_INIT;
	json_t *checks = KEEP(ctx, json_array());

	REFUSE_IF(ctx, given != NULL && given[0] == '\0', "--data-dir must not be empty");
	if (given != NULL || opt_flag(&ctx->args, OPT_DISK_ONLY)) {
		must_locally(ctx,
			blx_bench_disk(ctx_data_dir(ctx), load.duration_ms, &disk, ctx->error));
		add_check(ctx, checks, "disk", disk);
	} else {
		hint(ctx, "the disk of this host is not checked; name it with --data-dir");
	}
	if (!opt_flag(&ctx->args, OPT_DISK_ONLY)) {
		ctx_restart(ctx); /* the disk has taken its time */
		(void)load_connect(ctx, &load);
		add_check(ctx, checks, "read", load_run(ctx, &load));
		load.reads = 0;
		add_check(ctx, checks, "write", load_run(ctx, &load));
	}
	return tell_checks(ctx, checks);
}
