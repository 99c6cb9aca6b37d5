/* SPDX-License-Identifier: Apache-2.0 */
/* vm balloon, vm copy-disks: verbs that act on the hosts of a VM. */
#include "cli.h"

#define MIB (1024 * 1024)

/* Interval between two lines of progress. */
#define PROGRESS_MS 2000

static int vm_balloon(struct ctx *ctx)
{
	uint64_t size = arg_parse(ctx, "SIZE", ctx->args.words[1], BLX_QUANTITY_MIB, 0, INT32_MAX);

	ctx_connect(ctx);
	must(ctx, blx_vm_balloon(ctx->client, ctx->args.words[0], (uint32_t)size, ctx_left_ms(ctx),
			  ctx->error));
	return out_done(ctx);
}

const struct verb verb_vm_balloon = {"vm", "balloon", "NAME SIZE", 2, 2, VERB_MEMBER,
	.summary = "set the memory balloon of a VM",
	.notes =
		"SIZE is the memory that the guest is to have: 512M, 1.5GiB, or a number of MiB.\n",
	.run = vm_balloon};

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

static int vm_copy_disks(struct ctx *ctx)
{
	struct progress progress = {.ctx = ctx, .told_ms = ctx_now_ms()};
	blx_copy_disks_opts opts = BLX_COPY_DISKS_OPTS_INIT;
	const char *to = opt_text(&ctx->args, "to");

	REFUSE_IF(ctx, to == NULL, "--to is required");
	ctx_connect(ctx);
	opts.flags = opt_flag(&ctx->args, "replace") ? BLX_COPY_DISKS_REPLACE : 0;
	opts.timeout_ms = opt_text(&ctx->args, "timeout") != NULL ? ctx->timeout_ms : 0;
	opts.progress = on_progress;
	opts.data = &progress;
	progress_begin(ctx);
	must(ctx, blx_vm_copy_disks(ctx->client, ctx->args.words[0], to, &opts, ctx->error));
	return out_done(ctx);
}

static const struct opt opts_copy_disks[] = {
	{"to", 0, "NODE", "the new home"},
	{"replace", 0, NULL, "replace different images that the node has"},
	{0},
};

const struct verb verb_vm_copy_disks = {"vm", "copy-disks", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "copy the local disks of a stopped VM to a new home",
	.notes = "Repeat the command to resume a copy. The images at the old home stay. --timeout\n"
		 "limits each step, not the whole copy (1m).\n",
	.opts = opts_copy_disks, .run = vm_copy_disks};
