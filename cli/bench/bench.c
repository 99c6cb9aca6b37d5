/* SPDX-License-Identifier: Apache-2.0 */
/* bench: how fast this cluster writes and reads. check perf: whether disks and network are fast
 * enough for a cluster, and which of them is not. */
#include "cli.h"

#define WRITERS           64
#define CHECK_DURATION_MS 3000

/* With fewer operations, the 99th percentile means little. */
#define ENOUGH 100

/* The member that gets the load. */
struct load_member {
	char name[BLX_NAME_SIZE];
	bool leads;
};

static void warn_of_absent(const struct ctx *ctx, const json_t *status)
{
	const json_t *members = json_object_get(status, "members");
	size_t i;

	for (i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (status_is(member, "role", "voter") &&
			json_is_false(json_object_get(member, "connected"))) {
			hint(ctx, "%s does not reach the voter %s, so the figures are without it",
				status_text(status, "name"), status_text(member, "name"));
		}
	}
}

static int load_connect(struct ctx *ctx, const blx_bench_opts *load, struct load_member *ret_member)
{
	json_t *status;
	int rv;

	ctx->writes_max = load->writers;
	rv = ctx_connect_stoppable(ctx);
	rv = rv != EXIT_OK ? rv : status_get(ctx, &status);
	if (rv != EXIT_OK) {
		return rv;
	}
	(void)snprintf(
		ret_member->name, sizeof ret_member->name, "%s", status_text(status, "name"));
	ret_member->leads = strcmp(ret_member->name, status_text(status, "leader")) == 0;
	warn_of_absent(ctx, status);
	json_decref(status);
	return EXIT_OK;
}

static int load_run(struct ctx *ctx, blx_bench_opts *load, blx_bench_result *ret_result)
{
	blx_error error = BLX_ERROR_INIT;
	int rv;

	*ret_result = (blx_bench_result)BLX_BENCH_RESULT_INIT;
	load->timeout_ms = ctx->timeout_ms;
	progress_begin(ctx);
	rv = blx_bench_run(ctx->client, load, stopper_fd(), ret_result, &error);
	progress_end();
	if (rv != 0) {
		rv = stopper_signal() != 0 ? EXIT_BY_SIGNAL + stopper_signal() : fail(ctx, &error);
	}
	if (ret_result->left[0] != '\0') {
		hint(ctx, "its values may be left; remove them with \"blixard kv rm -r %s\"",
			ret_result->left);
	}
	return rv;
}

/* ---- bench ---------------------------------------------------------------------- */

static int tell(const struct ctx *ctx, const blx_bench_opts *load, const struct load_member *member,
	const blx_bench_result *result)
{
	const char *what = load->reads ? "get" : "put";
	double per_s = (double)result->done * 1e6 / (double)result->took_us;

	if (ctx->json) {
		return out_json(ctx,
			json_pack("{s:s, s:s, s:b, s:I, s:I, s:I, s:I, s:f, s:I, s:I, s:I}",
				"operation", what, "member", member->name, "leads", member->leads,
				"writers", (json_int_t)load->writers, "bytes",
				(json_int_t)load->value_len, "duration_ms",
				(json_int_t)load->duration_ms, "done", (json_int_t)result->done,
				"per_s", per_s, "p50_us", (json_int_t)result->p50_us, "p99_us",
				(json_int_t)result->p99_us, "max_us", (json_int_t)result->max_us));
	}
	printf("%.0f %ss/s at %s (%s), %llu at a time, %llu bytes each\n", per_s, what,
		member->name, member->leads ? "the leader" : "not the leader",
		(unsigned long long)load->writers, (unsigned long long)load->value_len);
	printf("half within %.2f ms, 99 %% within %.2f ms, all %llu within %.2f ms\n",
		result->p50_us / 1000.0, result->p99_us / 1000.0, (unsigned long long)result->done,
		result->max_us / 1000.0);
	return EXIT_OK;
}

static int options(struct ctx *ctx, blx_bench_opts *load)
{
	uint64_t size = 256;
	uint64_t fitting;
	uint64_t writers;

	if (ctx_quantity(ctx, "size", BLX_QUANTITY_BYTES, 0, BLX_VALUE_LEN_MAX, &size) != 0) {
		return EXIT_USAGE;
	}
	fitting = size > 0 ? BLX_BENCH_BYTES_MAX / size : BLX_BENCH_WRITERS_MAX;
	writers = fitting < WRITERS ? fitting : WRITERS;
	if (ctx_number(ctx, "writers", 1, BLX_BENCH_WRITERS_MAX, &writers) != 0) {
		return EXIT_USAGE;
	}
	if (writers > fitting) {
		return fail_usage(ctx,
			"--writers %" PRIu64 ": at most %" PRIu64 " with values of %" PRIu64
			" bytes",
			writers, fitting, size);
	}
	load->writers = (uint32_t)writers;
	load->value_len = (uint32_t)size;
	return ctx_duration(ctx, "duration", 1, &load->duration_ms);
}

static int bench(struct ctx *ctx)
{
	blx_bench_opts load = {
		.size = sizeof load, .duration_ms = 5000, .reads = opt_flag(&ctx->args, "reads")};
	struct load_member member;
	blx_bench_result result;
	int rv = options(ctx, &load);

	rv = rv != EXIT_OK ? rv : load_connect(ctx, &load, &member);
	rv = rv != EXIT_OK ? rv : load_run(ctx, &load, &result);
	return rv != EXIT_OK ? rv : tell(ctx, &load, &member, &result);
}

static const struct opt opts_bench[] = {
	{"writers", 0, "N", "number of writes in flight (64; fewer for large values)"},
	{"size", 0, "BYTES", "length of each value (256)"},
	{"duration", 0, "TIME", "duration of the run (5s)"},
	{"reads", 0, NULL, "measure linearizable reads instead of writes"},
	{0},
};

const struct verb verb_bench = {"bench", NULL, "", 0, 0, VERB_MEMBER | VERB_LONG,
	.summary = "measure how fast the cluster writes or reads",
	.notes = "Loads the cluster, so \"doctor\" may then report a surge. --timeout limits each\n"
		 "operation. The values are below /blixard-bench, and are removed at the end.\n",
	.opts = opts_bench, .run = bench};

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

static int print_checks(const struct ctx *ctx, const json_t *root)
{
	static const struct status_column columns[] = {{"CHECK", "name"},
		{"P50 MS", "p50_us", add_ms}, {"P99 MS", "p99_us", add_ms},
		{"LIMIT MS", "limit_us", add_ms}, {"RESULT", "ok", add_verdict}, {0}};

	return status_print_rows(ctx, json_object_get(root, "checks"), columns);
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
	json_t *list = json_array();
	size_t slow = 0;
	size_t i;
	int rv;

	for (i = 0; i < count; i++) {
		slow += !is_ok(&checks[i]);
		list = out_json_append(list, check_json(&checks[i]));
	}
	rv = out_show(ctx, json_pack("{s:b, s:o}", "ok", slow == 0, "checks", list), print_checks);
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
static int measure_disk(const struct ctx *ctx, uint32_t duration_ms, blx_bench_result *result)
{
	const char *given = opt_text(&ctx->args, "data-dir");
	blx_error error = BLX_ERROR_INIT;

	if (given != NULL && given[0] == '\0') {
		return fail_usage(ctx, "--data-dir must not be empty");
	}
	if (given == NULL && !opt_flag(&ctx->args, "disk-only")) {
		hint(ctx, "the disk of this host is not checked; name it with --data-dir");
		return EXIT_OK;
	}
	result->size = sizeof *result;
	return blx_bench_disk(ctx_data_dir(ctx), duration_ms, result, &error) == 0
		       ? EXIT_OK
		       : fail_with(ctx, error.code, "%s", error.message);
}

static int check_perf(struct ctx *ctx)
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
		.duration_ms = CHECK_DURATION_MS, .reads = 1};
	struct load_member member;
	int rv = ctx_duration(ctx, "duration", 1, &load.duration_ms);

	rv = rv != EXIT_OK ? rv : measure_disk(ctx, load.duration_ms, &checks[0].result);
	if (rv != EXIT_OK || opt_flag(&ctx->args, "disk-only")) {
		return rv != EXIT_OK ? rv : tell_checks(ctx, checks, 1);
	}
	ctx_restart(ctx); /* the disk has taken its time */
	rv = load_connect(ctx, &load, &member);
	rv = rv != EXIT_OK ? rv : load_run(ctx, &load, &checks[1].result);
	load.reads = 0;
	rv = rv != EXIT_OK ? rv : load_run(ctx, &load, &checks[2].result);
	if (rv != EXIT_OK) {
		return rv;
	}
	return checks[0].result.size != 0 ? tell_checks(ctx, checks, 3)
					  : tell_checks(ctx, checks + 1, 2);
}

static const struct opt opts_check[] = {
	{"duration", 0, "TIME", "how long each part takes (3s)"},
	{"data-dir", 0, "DIR", "also check the disk of this directory"},
	{"disk-only", 0, NULL, "check only the disk, which needs no member"},
	{0},
};

const struct verb verb_check_perf = {"check", "perf", "", 0, 0, VERB_MEMBER | VERB_LONG,
	.summary = "check that disks and network are fast enough",
	.notes = "Writes and reads one value at a time, below /blixard-bench. An operation in a\n"
		 "hundred may take longer than the limit. Exit 1: more of them do.\n"
		 "--timeout limits each operation.\n",
	.opts = opts_check, .run = check_perf};
