/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides whether the hosts of a cluster that is no longer the primary have stopped all exclusive
 * services. Its successor then need not wait for the longest lease. Pure.
 *
 * Such a cluster renews no host lease. A host is halted if it has reported that its gate is closed
 * and its units are down, or if its last lease must have ended (blx__fence_ns()). No time ends a
 * service with a waiver (service/waiver.h).
 */
#ifndef BLX_PLAN_HALT_H
#define BLX_PLAN_HALT_H

#include "store/kv/tree.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__halt {
	bool (*has_reported)(const char *node, void *data);
	void *data;
	int64_t stop_ms; /* the longest time that a service has to stop; 0: not read yet */
};

/* Returns whether a lease that was renewed ago_ns ago has ended, and any service under it is dead.
 * False if out of memory. */
bool blx__halt_has_expired(
	struct blx__halt *halt, const struct blx__tree *tree, int64_t lease_ms, int64_t ago_ns);

/* ago_ns: for how long no lease has been renewed. Returns false if out of memory. */
bool blx__plan_is_halted(struct blx__halt *halt, const struct blx__tree *tree, int64_t ago_ns);

#endif
