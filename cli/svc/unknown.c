/* SPDX-License-Identifier: Apache-2.0 */
#include "unknown.h"

#include "records.h"
#include "status.h"

#include <string.h>

struct lookup {
	blx_client *client;
	const blx_read_opts *opts;
};

static bool is_kind(const json_t *constraint, const char *kind)
{
	return strcmp(status_text(constraint, "kind"), kind) == 0;
}

static bool is_absent(const struct lookup *lookup, int kind, const char *name)
{
	blx_record *record = NULL;
	int rv = blx_record_get(lookup->client, kind, name, lookup->opts, &record, NULL);

	blx_record_free(record);
	return rv == BLX_ENOENT;
}

static bool lacks_node(const struct lookup *lookup, const char *name)
{
	return is_absent(lookup, BLX_RECORD_HOST, name);
}

/* For placement, a VM or a reservation is on a node as a service is. */
static bool lacks_service(const struct lookup *lookup, const char *name)
{
	return is_absent(lookup, BLX_RECORD_SERVICE, name) &&
	       is_absent(lookup, BLX_RECORD_VM, name) &&
	       is_absent(lookup, BLX_RECORD_RESERVATION, name);
}

static void warn_of(const struct ctx *ctx, const json_t *constraint, const char *name)
{
	blx_read_opts opts = ctx_read_opts(ctx);
	struct lookup lookup = {.client = ctx->client, .opts = &opts};
	const char *kind = status_text(constraint, "kind");
	bool is_on = is_kind(constraint, "node");

	opts.consistency = BLX_READ_LINEARIZABLE;
	if ((is_on || is_kind(constraint, "not-node")) && lacks_node(&lookup, name)) {
		hint(ctx, "blixard: warning: --%s: there is no node %s", is_on ? "on" : "not-on",
			name);
	} else if (is_kind(constraint, "apart-from") && lacks_service(&lookup, name)) {
		hint(ctx, "blixard: warning: --%s: there is no service or VM %s", kind, name);
	} else if (is_kind(constraint, "together-with") && lacks_service(&lookup, name)) {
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
