/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BLX_CLI_SVC_FAILED_NODES_H
#define BLX_CLI_SVC_FAILED_NODES_H

#include "cli.h"

/* Adds a row for each of the "failed_nodes" of a service, a job or a deployment. */
static inline void failed_nodes_add(
	const struct ctx *ctx, struct out_table *table, const json_t *status)
{
	FOREACH_ITEM (failed, json_object_get(status, "failed_nodes")) {
		out_table_add_field(table, "failed on",
			ctx_fill(ctx, failed,
				status_has_text(failed, "detail")
					? "{node} at {failed_at}: {detail}"
					: "{node} at {failed_at}"));
	}
}

#endif
