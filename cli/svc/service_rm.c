/* SPDX-License-Identifier: Apache-2.0 */
/* svc rm, vm rm and svc release: they take a unit away from the cluster. */
#include "cli.h"

/* Lists the members that are nodes, which are those that blx_service_release() asks. */
static const char *list_nodes(const struct ctx *ctx)
{
	const json_t *status = status_try(ctx);
	const char *text = status != NULL ? "" : "all nodes";

	FOREACH_ITEM (member, json_object_get(status, "members")) {
		const char *name = status_text(member, "name");

		if (ctx_record(ctx, BLX_RECORD_HOST, name, READ_OPTS(ctx)) != NULL ||
			ctx->error->code != BLX_ENOENT) {
			text = ctx_format(ctx, "%s%s%s", text, text[0] != '\0' ? ", " : "", name);
		}
	}
	return text[0] != '\0' ? text : "no node: the cluster has none";
}

static int release(struct ctx *ctx, const char *name, const char *manager)
{
	const char *node = opt_text(&ctx->args, IF_DECLARED(OPT_NODE));
	const char *suffix = strrchr(name, '.');

	progress_begin(ctx);
	if (TRY(ctx, blx_service_release, name, manager, node, ctx_left_ms(ctx)) != 0) {
		return fail(ctx, ctx->error);
	}
	/* Any valid name can be released, so only this line shows a wrong one. */
	if (!ctx->json) {
		hint(ctx, "released %s%s on %.1023s", name,
			suffix != NULL && strcmp(suffix, ".service") == 0 ? "" : ".service",
			node != NULL ? node : list_nodes(ctx));
	}
	return out_done(ctx);
}

VERB(svc_release, VERB_CONNECTED)
{
	return release(ctx, ctx->args.words[0], opt_text(&ctx->args, OPT_MANAGER));
}

/* The unit keeps its gate after the removal; NULL: there is none. */
static int remove_by(struct ctx *ctx, verb_call call, const char *unit, const char *manager)
{
	const char *option = manager[0] != '\0' ? " --manager " : "";
	const char *name = ctx->args.words[0];
	int rv;

	if (call(ctx->client, name, ctx_left_ms(ctx), ctx->error) != 0) {
		rv = fail(ctx, ctx->error);
		if (ctx->error->code == BLX_ENOENT && opt_flag(&ctx->args, OPT_RELEASE)) {
			hint(ctx, "if it is removed already, release its unit: blixard svc release "
				  "UNIT");
		}
		return rv;
	}
	if (unit == NULL) {
		return out_done(ctx);
	}
	if (!opt_flag(&ctx->args, OPT_RELEASE)) {
		hint(ctx,
			"%s is removed. If it was ever started, %s stays gated and cannot start; "
			"to give it back to the hosts: blixard svc release %s%s%s",
			name, unit, unit, option, manager);
		return out_done(ctx);
	}
	rv = release(ctx, unit, manager);
	if (rv == EXIT_USAGE) { /* a unit such as dbus.service, which no host gates */
		hint(ctx, "%s is removed, and %s needs no release", name, unit);
	} else if (rv != EXIT_OK) {
		hint(ctx,
			"%s is removed, but the release is not complete. Once the cause is gone, "
			"finish it with: blixard svc release %s%s%s",
			name, unit, option, manager);
	}
	return rv;
}

/* A shared service has a gate only if it was exclusive before, which its record does not tell. So
 * it gets no hint, but --release covers it. */
static const char *gated_unit(const struct ctx *ctx, const blx_record *service)
{
	const char *unit = blx_record_text(service, "unit");
	const char *suffix = strrchr(unit, '.');

	if ((blx_record_integer(service, "shared") && !opt_flag(&ctx->args, OPT_RELEASE)) ||
		record_is_driven(blx_record_text(service, "manager"))) {
		return NULL;
	}
	if (suffix == NULL) {
		return ctx_format(ctx, "%s.service", ctx->args.words[0]);
	}
	return strcmp(suffix, ".service") == 0 ? unit : NULL;
}

VERB(svc_rm, VERB_CONNECTED)
{
	bool releases = opt_flag(&ctx->args, OPT_RELEASE);
	const blx_record *service = ctx_record(ctx, BLX_RECORD_SERVICE, ctx->args.words[0],
		releases ? READ_LATEST(ctx) : READ_OPTS(ctx));

	if (service != NULL) {
		return remove_by(ctx, blx_service_remove, gated_unit(ctx, service),
			blx_record_text(service, "manager"));
	}
	/* Only --release depends on this read. Otherwise the removal reports what is wrong. */
	return releases && ctx->error->code != BLX_ENOENT
		       ? fail(ctx, ctx->error)
		       : remove_by(ctx, blx_service_remove, NULL, "");
}

VERB(vm_rm, VERB_CONNECTED)
{
	return remove_by(
		ctx, blx_vm_remove, ctx_format(ctx, "microvm@%s.service", ctx->args.words[0]), "");
}
