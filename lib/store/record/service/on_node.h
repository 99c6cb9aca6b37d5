/* SPDX-License-Identifier: Apache-2.0 */
/* Answers which member a node belongs to, and whether services may run on it. Pure. */
#ifndef BLX_RECORD_ON_NODE_H
#define BLX_RECORD_ON_NODE_H

#include "store/kv/tree.h"
#include "store/record/table/structs.h"

#include <stdbool.h>
#include <stdint.h>

/* Returns whether the record was written by another member that had this name before. The
 * host of that member may run services until the leader has removed the record. */
bool blx__node_is_of_another(const struct blx__host *node, uint64_t member);

/* Returns whether a shared service has left the node, which may still be running it. */
bool blx__service_has_left(const struct blx__service *service, const char *node);

/* Returns whether the service does not run on its node and will not before it gets a new
 * owner, according to its host's reports. */
bool blx__service_has_ended(const struct blx__service *service);
/* Returns whether, in addition, the service cannot run on any node that it left before. */
bool blx__service_is_at_rest(const struct blx__service *service);

/* Returns false if the name is nowhere in the record. That saves decoding it. */
bool blx__record_may_name(const struct blx__item *item, const char *node);

/* Sets *ret_may to whether the node may be running a service that is not shared. If so, the
 * host lease in the node's record tells when the service must have stopped. Returns 0 or
 * BLX_ENOMEM. */
int blx__node_may_run(const struct blx__tree *tree, const char *node, bool *ret_may);

/* Sets *ret_may to whether the member may write the node's record as its own. record: the present
 * one, zeroed if there is none. While a service may run on the host of an earlier member of this
 * name, a new member may not: the leader moves the service first. Returns 0 or BLX_ENOMEM. */
int blx__node_may_claim(const struct blx__tree *tree, const char *node,
	const struct blx__host *record, uint64_t member, bool *ret_may);

#endif
