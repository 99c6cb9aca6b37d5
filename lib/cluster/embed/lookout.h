/* SPDX-License-Identifier: Apache-2.0 */
/* Listens at the address of a member that does not exist yet, and reports who dials it. */
#ifndef BLX_EMBED_LOOKOUT_H
#define BLX_EMBED_LOOKOUT_H

#include "core/os/stream.h"

#include <blixard/node.h>
#include <stdbool.h>
#include <stdint.h>

/* A member or a client. A connection that sends nothing is a probe of the port, and no caller. */
struct blx__caller {
	bool has_called;
	struct blx__far_end far_end;
};

/* Blocks for listen_ms, or until the first caller. Fails if the member cannot listen there.
 * BLX_ECANCELED: see os/cancel.h. */
int blx__lookout_listen(const blx_node_opts *opts, uint32_t listen_ms,
	struct blx__caller *ret_caller, blx_error *error);

#endif
