/* SPDX-License-Identifier: Apache-2.0 */
#include "unknown.h"

#include "cli.h"

static bool is_absent(const struct ctx *ctx, int kind, const char *name)
{
	blx_read_opts opts = ctx_read_opts(ctx);
	blx_record *record = NULL;
	int rv;

	opts.consistency = BLX_READ_LINEARIZABLE;
	rv = blx_record_get(ctx->client, kind, name, &opts, &record, NULL);
	blx_record_free(record);
	return rv == BLX_ENOENT;
}

/* For placement, a VM or a reservation is on a node as a service is. */
static bool lacks_service(const struct ctx *ctx, const char *name)
{
	return is_absent(ctx, BLX_RECORD_SERVICE, name) && is_absent(ctx, BLX_RECORD_VM, name) &&
	       is_absent(ctx, BLX_RECORD_RESERVATION, name);
}

static void warn_of(const struct ctx *ctx, const json_t *constraint, const char *name)
{
	const char *kind = status_text(constraint, "kind");
	bool is_on = status_is(constraint, "kind", "node");

	if ((is_on || status_is(constraint, "kind", "not-node")) &&
		is_absent(ctx, BLX_RECORD_HOST, name)) {
		hint(ctx, "blixard: warning: --%s: there is no node %s", is_on ? "on" : "not-on",
			name);
	} else if (status_is(constraint, "kind", "apart-from") && lacks_service(ctx, name)) {
		hint(ctx, "blixard: warning: --%s: there is no service or VM %s", kind, name);
	} else if (status_is(constraint, "kind", "together-with") && lacks_service(ctx, name)) {
		hint(ctx,
			"blixard: warning: --%s: there is no service or VM %s; until it runs, %s "
			"cannot be placed or fail over",
			kind, name, ctx->args.words[0]);
	}
}

void unknown_warn(const struct ctx *ctx, const blx_record *record)
{
	json_t *root = ctx->json ? NULL : record_whole(record);
	const json_t *constraint;
	const json_t *value;
	size_t i;
	size_t k;

	json_array_foreach(json_object_get(root, "constraints"), i, constraint)
	{
		json_array_foreach(json_object_get(constraint, "values"), k, value)
		{
			warn_of(ctx, constraint, json_string_value(value));
		}
	}
	json_decref(root);
}
