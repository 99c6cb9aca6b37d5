/* SPDX-License-Identifier: Apache-2.0 */
/* The nodes that a deployment leaves out, because of their hosts. */
#ifndef BLX_API_DEPLOYMENT_SKIPPED_H
#define BLX_API_DEPLOYMENT_SKIPPED_H

#include "placement/model.h"
#include "store/record/deployment/deployment.h"

/* Returns the row in which the node's host says that it cannot run a copy; NULL: there is none. */
const struct blx__unit_row *blx__deployment_fault_on(
	const blx_place_model *model, const struct blx__plan_node *node, const char *deployment);

/* Returns [{"node", "cause"}], and leaves out what the client cannot read. copies is as in a
 * status. NULL: out of memory. */
json_t *blx__deployment_skipped(blx_client *client, uint64_t until_ns, const char *name,
	const struct blx__deployment *record, const json_t *copies);

/* Returns the nodes without a copy on which the target has failed (service/failed_nodes.h). NULL:
 * out of memory. */
json_t *blx__deployment_failed_nodes(const struct blx__deployment *record, const json_t *copies);

#endif
