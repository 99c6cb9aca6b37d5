/* SPDX-License-Identifier: Apache-2.0 */
/* vm balloon, vm copy-disks: verbs that act on the hosts of a VM. */
#include "cli.h"

#define MIB (1024 * 1024)

/* Interval between two lines of progress. */
#define PROGRESS_MS 2000

VERB(vm_balloon, VERB_MEMBER)
{
	uint64_t size = arg_parse(ctx, "SIZE", ctx->args.words[1], BLX_QUANTITY_MIB, 0, INT32_MAX);

	CALL(ctx, blx_vm_balloon, ctx->args.words[0], (uint32_t)size, ctx_left_ms(ctx));
	return out_done(ctx);
}

struct progress {
	const struct ctx *ctx; /* borrowed */
	int64_t told_ms;
};

static uint64_t mib_of(uint64_t bytes)
{
	return (bytes + MIB - 1) / MIB;
}

static void on_progress(const char *path, uint64_t done, uint64_t size, uint64_t sent, void *data)
{
	struct progress *progress = data;

	progress_set(mib_of(done), mib_of(size), "MiB");
	if (done == size || ctx_now_ms() - progress->told_ms >= PROGRESS_MS) {
		progress->told_ms = ctx_now_ms();
		hint(progress->ctx, "%s: %" PRIu64 " of %" PRIu64 " MiB done, %" PRIu64 " MiB sent",
			path, mib_of(done), mib_of(size), mib_of(sent));
	}
}

VERB(vm_copy_disks, VERB_MEMBER | VERB_LONG)
{
	struct progress progress = {.ctx = ctx_for_callback(ctx), .told_ms = ctx_now_ms()};
	blx_copy_disks_opts opts = {sizeof opts,
		.flags = opt_flag(&ctx->args, OPT_REPLACE) ? BLX_COPY_DISKS_REPLACE : 0,
		.timeout_ms = opt_flag(&ctx->args, OPT_TIMEOUT) ? ctx->timeout_ms : 0,
		.progress = on_progress, .data = &progress};
	const char *to = opt_text(&ctx->args, OPT_TO);

	REFUSE_IF(ctx, to == NULL, "--to is required");
	CALL_SLOW(ctx, blx_vm_copy_disks, ctx->args.words[0], to, &opts);
	return out_done(ctx);
}
