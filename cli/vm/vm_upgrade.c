/* SPDX-License-Identifier: Apache-2.0 */
/* vm upgrade. */
#include "cli.h"

struct steps {
	const struct ctx *ctx; /* borrowed */
	json_t *done;          /* of the run: by name, what was changed or would be */
};

static void on_step(const char *name, const char *hash, int restarts, void *data)
{
	struct steps *steps = data;

	(void)json_object_set_new(
		steps->done, name, json_pack("{s:s, s:b}", "runner", hash, "restart", restarts));
	if (!steps->ctx->json) {
		out_printf("%s: %s %s\n", name, restarts ? "restarts on" : "gets", hash);
	}
}

static void on_notice(const char *text, void *data)
{
	hint(((struct steps *)data)->ctx, "%s", text);
}

VERB(vm_upgrade, VERB_MEMBER | VERB_LONG | VERB_SAME)
{
	struct steps steps = {ctx_for_callback(ctx), KEEP(ctx, json_object())};
	blx_vm_upgrade_opts opts = {.size = sizeof opts,
		.timeout_ms = ctx->timeout_ms,
		.wait_ms = opt_flag(&ctx->args, OPT_TIMEOUT) ? ctx->timeout_ms : 0,
		.no_restart = opt_flag(&ctx->args, OPT_NO_RESTART),
		.dry_run = opt_flag(&ctx->args, OPT_DRY_RUN),
		.names = ctx->args.words,
		.names_count = ctx->args.words_count,
		.on_step = on_step,
		.on_notice = on_notice,
		.data = &steps};

	opts.parallel = (uint32_t)arg_number(ctx, OPT_PARALLEL, 1, BLX_VM_UPGRADE_PARALLEL_MAX, 1);
	CALL(ctx, blx_vm_upgrade, &opts);
	return ctx->json ? out_json(ctx, json_incref(steps.done)) : EXIT_OK;
}
