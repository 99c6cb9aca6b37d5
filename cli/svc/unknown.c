/* SPDX-License-Identifier: Apache-2.0 */
#include "definition.h"

#include "cli.h"

#include "../../lib/ops/base/members.h"

static bool is_absent(const struct ctx *ctx, int kind, const char *name)
{
	return ctx_record(ctx, kind, name, READ_LATEST(ctx)) == NULL &&
	       ctx->error->code == BLX_ENOENT;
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
		hint(ctx,
			blx__is_member(ctx->client, name, ctx_left_ms(ctx))
				? "blixard: warning: --%s: the member %s runs no services"
				: "blixard: warning: --%s: there is no node %s",
			is_on ? "on" : "not-on", name);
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
	FOREACH_ITEM (constraint, ctx->json ? NULL : record_get(ctx, record, "constraints")) {
		FOREACH_ITEM (value, json_object_get(constraint, "values")) {
			warn_of(ctx, constraint, json_string_value(value));
		}
	}
}
