/* SPDX-License-Identifier: Apache-2.0 */
/* Tells what the leader waits for on behalf of a service. Loop thread only. */
#ifndef BLX_HOST_EXPLAIN_H
#define BLX_HOST_EXPLAIN_H

#include "workload/leader/decide/service/awaited.h"
#include "workload/leader/loop/reconcile.h"

#include <jansson.h>

/* Brings the scene up to date, and decides nothing. BLX_EBUSY: this member has made no pass as the
 * leader of the system group yet. BLX_ENOENT: it knows no such service. BLX_ENOMEM. */
int blx__reconcile_explain(
	struct blx__reconcile *reconcile, const char *name, struct blx__service_wait *ret_wait);

/* The same for the hosts of a former cluster. The caller owns *ret_wait, which is a "service_wait"
 * of docs/schema/common.json, or an empty object if no service waits for them. */
int blx__reconcile_explain_recovery(struct blx__reconcile *reconcile, json_t **ret_wait);

#endif
