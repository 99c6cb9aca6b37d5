/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits what the agent of a node may write: the record of its node, its zone, the observed state
 * of services that run or ran there, the storage of its VMs, and its answers to migrations. A
 * faulty host can thus damage only its own services. Pure.
 */
#ifndef BLX_RECORD_BY_AGENT_H
#define BLX_RECORD_BY_AGENT_H

#include "core/base/error.h"
#include "store/kv/tree.h"

/* Checks one change. old_item and new_item may be NULL, but not both. BLX_EPERM; BLX_ENOMEM. */
int blx__by_agent_check(const char *node, const struct blx__item *old_item,
	const struct blx__item *new_item, blx_error *error);

#endif
