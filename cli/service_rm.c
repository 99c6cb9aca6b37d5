/* SPDX-License-Identifier: Apache-2.0 */
/* svc rm, vm rm and svc release: they take a unit away from the cluster. */
#include "ctx.h"
#include "out.h"
#include "progress.h"

#include <stdio.h>
#include <string.h>

/* The unit that keeps its gate after a removal. */
struct gated {
	char unit[BLX_UNIT_NAME_SIZE]; /* empty: there is none */
	char manager[BLX_NAME_SIZE];
};

static int release(struct ctx *ctx, const char *name, const char *manager)
{
	blx_error error = BLX_ERROR_INIT;

	progress_begin(ctx);
	return blx_service_release(ctx->client, name, manager, opt_text(&ctx->args, "node"),
		       ctx_left_ms(ctx), &error) == 0
		       ? EXIT_OK
		       : fail(ctx, &error);
}

int svc_release(struct ctx *ctx)
{
	int rv = ctx_connect(ctx);

	rv = rv != EXIT_OK ? rv : release(ctx, ctx->args.words[0], opt_text(&ctx->args, "manager"));
	return rv == EXIT_OK ? out_done(ctx) : rv;
}

/* Follows a removal. */
static int release_or_hint(struct ctx *ctx, const struct gated *gated)
{
	bool releases = opt_flag(&ctx->args, "release");
	int rv = EXIT_OK;

	if (gated->unit[0] != '\0' && releases) {
		rv = release(ctx, gated->unit, gated->manager);
	}
	if (gated->unit[0] != '\0' && (!releases || rv != EXIT_OK)) {
		hint(ctx,
			"%s is removed. If it was ever started, %s stays gated and cannot start; "
			"to give it back to the hosts: blixard svc release %s%s%s",
			ctx->args.words[0], gated->unit, gated->unit,
			gated->manager[0] != '\0' ? " --manager " : "", gated->manager);
	}
	return rv == EXIT_OK ? out_done(ctx) : rv;
}

/* A shared service has a gate only if it was exclusive before, which its record does not tell. So
 * it gets no hint, but --release covers it. */
static void take_gated(const struct ctx *ctx, const blx_record *service, struct gated *gated)
{
	const char *unit = blx_record_text(service, "unit");
	const char *suffix = strrchr(unit, '.');

	if (suffix == NULL) {
		(void)snprintf(gated->unit, sizeof gated->unit, "%s.service", ctx->args.words[0]);
	} else if (strcmp(suffix, ".service") == 0) {
		(void)snprintf(gated->unit, sizeof gated->unit, "%s", unit);
	}
	if (blx_record_integer(service, "shared") && !opt_flag(&ctx->args, "release")) {
		gated->unit[0] = '\0';
	}
	(void)snprintf(
		gated->manager, sizeof gated->manager, "%s", blx_record_text(service, "manager"));
}

int svc_rm(struct ctx *ctx)
{
	const char *name = ctx->args.words[0];
	blx_error error = BLX_ERROR_INIT;
	struct gated gated = {.unit = ""};
	blx_record *service = NULL;
	int rv = ctx_connect(ctx);
	blx_read_opts opts = ctx_read_opts(ctx);

	if (rv != EXIT_OK) {
		return rv;
	}
	/* Only --release depends on this read. Otherwise the removal reports what is wrong. */
	opts.consistency = opt_flag(&ctx->args, "release") ? BLX_READ_LINEARIZABLE : BLX_READ_LOCAL;
	if (blx_record_get(ctx->client, BLX_RECORD_SERVICE, name, &opts, &service, &error) == 0) {
		take_gated(ctx, service, &gated);
		blx_record_free(service);
	} else if (opt_flag(&ctx->args, "release") && error.code != BLX_ENOENT) {
		return fail(ctx, &error);
	}
	return blx_service_remove(ctx->client, name, ctx_left_ms(ctx), &error) == 0
		       ? release_or_hint(ctx, &gated)
		       : fail(ctx, &error);
}

int vm_rm(struct ctx *ctx)
{
	const char *name = ctx->args.words[0];
	blx_error error = BLX_ERROR_INIT;
	struct gated gated = {.manager = ""};
	int rv = ctx_connect(ctx);

	if (rv != EXIT_OK) {
		return rv;
	}
	(void)snprintf(gated.unit, sizeof gated.unit, "microvm@%s.service", name);
	return blx_vm_remove(ctx->client, name, ctx_left_ms(ctx), &error) == 0
		       ? release_or_hint(ctx, &gated)
		       : fail(ctx, &error);
}
