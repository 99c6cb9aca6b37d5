/* SPDX-License-Identifier: Apache-2.0 */
/* The handle of a member in this process. */
#ifndef BLX_EMBED_LOCAL_H
#define BLX_EMBED_LOCAL_H

#include "client/handle/client.h"
#include "cluster/embed/root_drop.h"
#include "cluster/member/node.h"

#include <stdbool.h>
#include <stdint.h>

/* node and data are borrowed until blx__client_local_destroy(). on_loop returns whether the
 * calling thread runs the loop and must not block. */
struct blx__local_opts {
	struct blx__node *node;
	bool (*on_loop)(void *data);
	void *data;
	struct blx__root_drop *root_drop; /* borrowed; may be NULL */
	uint32_t writes_max;              /* of blx_node_opts */
};
int blx__client_local_create(
	const struct blx__local_opts *opts, blx_client **ret_client, blx_error *error);
void blx__client_local_destroy(blx_client *client); /* NULL is allowed */

#endif
