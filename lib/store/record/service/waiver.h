/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The waiver of a service: whether its owner may run it without a host lease. While it may, no time
 * proves that the service has stopped. docs/models/stay.pml has the protocol. Pure.
 *
 *	    the record asks for it        its host has unbound the unit
 *	None -------------------> Granted -----------------------------> InEffect
 *	 ^                           |                                      |
 *	 +---------------------------+--------------------------------------+
 *	        its host has bound the unit again, or the service runs nowhere
 *
 * The owner writes these steps. The leader writes the waiver when it gives or takes the service.
 * A recovery or a promotion makes it Untraced: any host of the former cluster may run the service.
 * An operator ends each wait with HostOff, after which the fence by time counts again.
 */
#ifndef BLX_RECORD_WAIVER_H
#define BLX_RECORD_WAIVER_H

#include "store/record/table/structs.h"

#include <stdbool.h>

static inline bool blx__waiver_is_granted(int waiver)
{
	return waiver == BLX_WAIVER_GRANTED || waiver == BLX_WAIVER_IN_EFFECT;
}

/* Returns whether the cluster does nothing to the service by itself. A run of a job ends
 * in any case. */
static inline bool blx__service_is_suspended(const struct blx__service *service)
{
	return !blx__service_is_job(service) && (service->maintenance || service->node_maintenance);
}

/* Returns whether operators want the service to run without a lease. A shared one always does, and
 * a run of a job never. */
static inline bool blx__waiver_is_asked(const struct blx__service *service)
{
	return !service->shared && !blx__service_is_job(service) &&
	       (service->without_quorum == BLX_WITHOUT_QUORUM_STAY ||
		       blx__service_is_suspended(service));
}

/* Returns whether only a report of its host, or an operator, can tell that the service has
 * stopped. */
static inline bool blx__waiver_awaits_host(const struct blx__service *service)
{
	return service->waiver == BLX_WAIVER_NONE
		       ? blx__waiver_is_asked(service)
		       : !service->shared && service->waiver != BLX_WAIVER_HOST_OFF;
}

/* Notes that the record may be older than the last start of the service. */
static inline void blx__waiver_lose_trace(struct blx__service *service)
{
	if (blx__waiver_is_asked(service) || blx__waiver_awaits_host(service)) {
		service->waiver = BLX_WAIVER_UNTRACED;
	}
}

#endif
