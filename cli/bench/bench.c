/* SPDX-License-Identifier: Apache-2.0 */
/* bench: how fast this cluster writes and reads. */
#include "cli.h"
#include "load.h"

#define WRITERS 64

static int tell(const struct ctx *ctx, const struct load *load, const struct load_member *member,
	const struct load_result *result)
{
	const char *what = load->reads ? "get" : "put";

	if (ctx->json) {
		return out_json(ctx,
			json_pack("{s:s, s:s, s:b, s:I, s:I, s:I, s:I, s:f, s:I, s:I, s:I}",
				"operation", what, "member", member->name, "leads", member->leads,
				"writers", (json_int_t)load->writers, "bytes",
				(json_int_t)load->size, "duration_ms",
				(json_int_t)load->duration_ms, "done", (json_int_t)result->done,
				"per_s", result->per_s, "p50_us", (json_int_t)result->p50_us,
				"p99_us", (json_int_t)result->p99_us, "max_us",
				(json_int_t)result->max_us));
	}
	printf("%.0f %ss/s at %s (%s), %llu at a time, %llu bytes each\n", result->per_s, what,
		member->name, member->leads ? "the leader" : "not the leader",
		(unsigned long long)load->writers, (unsigned long long)load->size);
	printf("half within %.2f ms, 99 %% within %.2f ms, all %llu within %.2f ms\n",
		result->p50_us / 1000.0, result->p99_us / 1000.0, (unsigned long long)result->done,
		result->max_us / 1000.0);
	return EXIT_OK;
}

static int options(struct ctx *ctx, struct load *load)
{
	uint64_t fitting;

	if (ctx_number(ctx, "size", 0, BLX_VALUE_LEN_MAX, &load->size) != 0) {
		return EXIT_USAGE;
	}
	fitting = load->size > 0 ? LOAD_BYTES_MAX / load->size : LOAD_WRITERS_MAX;
	load->writers = fitting < WRITERS ? fitting : WRITERS;
	if (ctx_number(ctx, "writers", 1, LOAD_WRITERS_MAX, &load->writers) != 0) {
		return EXIT_USAGE;
	}
	if (load->writers > fitting) {
		return fail_usage(ctx, "--writers %llu: at most %llu with values of %llu bytes",
			(unsigned long long)load->writers, (unsigned long long)fitting,
			(unsigned long long)load->size);
	}
	return load_duration(ctx, load);
}

static int bench(struct ctx *ctx)
{
	struct load load = {
		.size = 256, .duration_ms = 5000, .reads = opt_flag(&ctx->args, "reads")};
	struct load_member member;
	struct load_result result;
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
