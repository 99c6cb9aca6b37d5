/* SPDX-License-Identifier: Apache-2.0 */
/* The steps by which a member leaves its cluster. They have no state and use only public calls,
 * because libblixard-ops has its own copy. */
#ifndef BLX_KIT_LEAVE_H
#define BLX_KIT_LEAVE_H

#include <blixard/node.h>

/* blx_host_drain() and blx_host_drain_wait(), which libblixard-store lacks. */
struct blx__drain_calls {
	int (*begin)(blx_client *client, const char *node, uint32_t deadline_ms,
		uint32_t timeout_ms, blx_error *error);
	int (*wait)(blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error);
};

/* As blx_member_leave(). drain NULL: the member is not a node. */
int blx__leave(blx_client *client, const blx_leave_opts *opts, const struct blx__drain_calls *drain,
	blx_error *error);

#endif
