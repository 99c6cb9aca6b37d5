/* SPDX-License-Identifier: Apache-2.0 */
/* Asks a node for its list of allowed units. */
#ifndef BLX_API_ALLOW_ASK_H
#define BLX_API_ALLOW_ASK_H

#include "systemd/units/allow_rules.h"

#include <blixard/client.h>

struct blx__host_list {
	char fault[4 * BLX_ERROR_MESSAGE_SIZE + 1]; /* of its file, escaped; empty: none */
	char *text;                                 /* owned; as in struct blx__list_rules */
	struct blx__allow_rules rules;
};

/* The cluster version must be at least 5. Fails as blx_allow_list_ask() does; there is nothing to
 * finish then. */
int blx__host_list_read(blx_client *client, const char *node, uint32_t timeout_ms,
	struct blx__host_list *ret_list, blx_error *error);
void blx__host_list_finish(struct blx__host_list *list);

#endif
