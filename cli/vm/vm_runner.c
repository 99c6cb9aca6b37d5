/* SPDX-License-Identifier: Apache-2.0 */
/* vm create and import-runner. */
#include "cli.h"

#include <sys/stat.h>

/* One more than the library takes, so that it refuses too many. */
#define DEVICES_MAX 9

/* Follows the call that has made the runner, or has set ctx->error. */
static int print_runner(const struct ctx *ctx, const blx_runner *runner)
{
	REFUSE_IF(ctx, ctx->error->code == BLX_EINVAL, "%s", ctx->error->message);
	must_locally(ctx, ctx->error->code);
	if (runner->is_foreign) {
		hint(ctx, "another user owns the machines, so only the units of microvm.nix start "
			  "them");
	}
	return out_result(ctx,
		json_pack("{s:s, s:o, s:o}", "name", runner->name, "hash",
			out_json_text(runner->hash), "dir", out_json_text(runner->home)),
		"%s\n", runner->hash);
}

VERB(vm_create, 0)
{
	const char *images[DEVICES_MAX];
	const char *networks[DEVICES_MAX];
	blx_runner_opts opts = {sizeof opts, opt_text(&ctx->args, OPT_DIR),
		opt_text(&ctx->args, OPT_KERNEL), opt_text(&ctx->args, OPT_INITRD),
		opt_text(&ctx->args, OPT_APPEND), 0, 0, opt_flag(&ctx->args, OPT_NOTIFY), images,
		opt_values(&ctx->args, OPT_IMAGE, images, DEVICES_MAX), networks,
		opt_values(&ctx->args, OPT_NET, networks, DEVICES_MAX)};
	blx_runner runner = BLX_RUNNER_INIT;
	mode_t mask;

	opts.memory = (uint32_t)arg_quantity(ctx, OPT_MEMORY, BLX_QUANTITY_MIB, 32, 1 << 22, 0);
	opts.cpu = (uint32_t)arg_quantity(ctx, OPT_CPU, BLX_QUANTITY_MILLICPUS, 1, 255000, 0);
	mask = umask(022); /* the directory of all machines must be readable */
	(void)blx_runner_create(ctx->args.words[0], &opts, &runner, ctx->error);
	(void)umask(mask);
	return print_runner(ctx, &runner);
}

VERB(vm_import_runner, 0)
{
	const char *name = opt_text(&ctx->args, OPT_NAME);
	blx_runner found = BLX_RUNNER_INIT;
	blx_runner runner = BLX_RUNNER_INIT;
	mode_t mask;

	must_locally(ctx, blx_runner_check(ctx->args.words[0], &found, ctx->error));
	REFUSE_IF(ctx, name == NULL && found.name[0] == '\0',
		"the runner does not name its machine; use --name");
	if (!found.can_shut_down) {
		hint(ctx, "the runner has no bin/microvm-shutdown, so a stop cuts the power");
	}
	mask = umask(022);
	(void)blx_runner_import(name != NULL ? name : found.name, ctx->args.words[0],
		opt_text(&ctx->args, OPT_DIR), &runner, ctx->error);
	(void)umask(mask);
	return print_runner(ctx, &runner);
}
