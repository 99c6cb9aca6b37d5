/* SPDX-License-Identifier: Apache-2.0 */
/* svc rm, vm rm and svc release: they take a unit away from the cluster. */
#include "cli.h"

/* The unit that keeps its gate after a removal. */
struct gated {
	char unit[BLX_UNIT_NAME_SIZE]; /* empty: there is none */
	char manager[BLX_NAME_SIZE];
};

/* Lists the members that are nodes, which are those that blx_service_release() asks. */
static void list_nodes(const struct ctx *ctx, char *text, size_t size)
{
	blx_read_opts opts = ctx_read_opts(ctx);
	json_t *status = NULL;
	const json_t *member;
	size_t i;

	(void)status_read(ctx->client, ctx_left_ms(ctx), &status, NULL);
	(void)snprintf(text, size, "%s", status != NULL ? "" : "all nodes");
	json_array_foreach(json_object_get(status, "members"), i, member)
	{
		const char *name = status_text(member, "name");
		blx_record *node = NULL;
		size_t len = strlen(text);

		if (blx_record_get(ctx->client, BLX_RECORD_HOST, name, &opts, &node, NULL) !=
			BLX_ENOENT) {
			(void)snprintf(text + len, size - len, "%s%s", len > 0 ? ", " : "", name);
		}
		blx_record_free(node);
	}
	json_decref(status);
}

/* Any valid name can be released, so only this line shows a wrong one. */
static void say_released(const struct ctx *ctx, const char *name, const char *node)
{
	const char *suffix = strrchr(name, '.');
	char nodes[1024] = "";

	if (node == NULL && !ctx->json) {
		list_nodes(ctx, nodes, sizeof nodes);
	}
	hint(ctx, "released %s%s on %s", name,
		suffix != NULL && strcmp(suffix, ".service") == 0 ? "" : ".service",
		node != NULL       ? node
		: nodes[0] != '\0' ? nodes
				   : "no node: the cluster has none");
}

static int release(struct ctx *ctx, const char *name, const char *manager)
{
	const char *node = opt_text(&ctx->args, "node");
	blx_error error = BLX_ERROR_INIT;

	progress_begin(ctx);
	if (blx_service_release(ctx->client, name, manager, node, ctx_left_ms(ctx), &error) != 0) {
		return fail(ctx, &error);
	}
	say_released(ctx, name, node);
	return EXIT_OK;
}

static int svc_release(struct ctx *ctx)
{
	int rv = release(ctx, ctx->args.words[0], opt_text(&ctx->args, "manager"));

	return rv == EXIT_OK ? out_done(ctx) : rv;
}

static const struct opt opts_release[] = {
	{"manager", 0, "user|user:UID", "the unit's service manager (the system's)"},
	{"node", 0, "NODE", "release it on this node only"},
	{0},
};

const struct verb verb_svc_release = {"svc", "release", "NAME|UNIT", 1, 1, VERB_CONNECTED,
	.summary = "give the unit of a removed service back to the hosts",
	.notes = "The opposite of \"svc adopt\": each node removes the unit's gate. NAME stands "
		 "for\n"
		 "NAME.service. Exit 5: a service has the unit. Exit 6: the named nodes have not\n"
		 "answered; repeat the command when they are back.\n",
	.opts = opts_release, .run = svc_release};

/* Follows a removal. */
static int release_or_hint(struct ctx *ctx, const struct gated *gated)
{
	const char *name = ctx->args.words[0];
	const char *option = gated->manager[0] != '\0' ? " --manager " : "";
	int rv;

	if (gated->unit[0] == '\0') {
		return out_done(ctx);
	}
	if (!opt_flag(&ctx->args, "release")) {
		hint(ctx,
			"%s is removed. If it was ever started, %s stays gated and cannot start; "
			"to give it back to the hosts: blixard svc release %s%s%s",
			name, gated->unit, gated->unit, option, gated->manager);
		return out_done(ctx);
	}
	rv = release(ctx, gated->unit, gated->manager);
	if (rv != EXIT_OK) {
		hint(ctx,
			"%s is removed, but the release is not complete. Once the cause is gone, "
			"finish it with: blixard svc release %s%s%s",
			name, gated->unit, option, gated->manager);
	}
	return rv == EXIT_OK ? out_done(ctx) : rv;
}

static int fail_removal(const struct ctx *ctx, const blx_error *error)
{
	int rv = fail(ctx, error);

	if (error->code == BLX_ENOENT && opt_flag(&ctx->args, "release")) {
		hint(ctx, "if it is removed already, release its unit: blixard svc release UNIT");
	}
	return rv;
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
	if ((blx_record_integer(service, "shared") && !opt_flag(&ctx->args, "release")) ||
		strncmp(blx_record_text(service, "manager"), "driver:", strlen("driver:")) == 0) {
		gated->unit[0] = '\0';
	}
	(void)snprintf(
		gated->manager, sizeof gated->manager, "%s", blx_record_text(service, "manager"));
}

static int svc_rm(struct ctx *ctx)
{
	const char *name = ctx->args.words[0];
	blx_error error = BLX_ERROR_INIT;
	struct gated gated = {.unit = ""};
	blx_record *service = NULL;
	blx_read_opts opts = ctx_read_opts(ctx);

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
		       : fail_removal(ctx, &error);
}

static const struct opt opts_svc_rm[] = {
	{"release", 0, NULL, "also give its unit back to the hosts, as \"svc release\" does"},
	{0},
};

const struct verb verb_svc_rm = {"svc", "rm", "NAME", 1, 1, VERB_CONNECTED,
	.summary = "remove a stopped service",
	.notes = "Its unit stays gated, and starts on no host until it is released.\n",
	.opts = opts_svc_rm, .run = svc_rm};

static int vm_rm(struct ctx *ctx)
{
	const char *name = ctx->args.words[0];
	blx_error error = BLX_ERROR_INIT;
	struct gated gated = {.manager = ""};

	(void)snprintf(gated.unit, sizeof gated.unit, "microvm@%s.service", name);
	return blx_vm_remove(ctx->client, name, ctx_left_ms(ctx), &error) == 0
		       ? release_or_hint(ctx, &gated)
		       : fail_removal(ctx, &error);
}

const struct verb verb_vm_rm = {"vm", "rm", "NAME", 1, 1, VERB_CONNECTED,
	.summary = "remove a stopped VM, and free its addresses",
	.notes = "Its runner and its disks stay on the nodes, and its unit stays gated.\n",
	.opts = opts_svc_rm, .run = vm_rm};
