/* SPDX-License-Identifier: Apache-2.0 */
/* The values of the field "probation" of a node. leader/decide/probation.h has the rules. */
#ifndef BLX_RECORD_PROBATION_H
#define BLX_RECORD_PROBATION_H

#include <stdbool.h>

enum blx__probation {
	BLX__PROBATION_NONE,
	BLX__PROBATION_WARNED,    /* one recent lapse of the lease, which has no effect */
	BLX__PROBATION_FLAPPING,  /* a further lapse goes on, so the services leave */
	BLX__PROBATION_FENCING,   /* likewise, and renewals are refused until they are fenced */
	BLX__PROBATION_RESYNCING, /* the host has a lease, and replicated data is to leave */
	BLX__PROBATION_RECOVERING /* the host must keep its lease for a time */
};

/* Such a node gets a service only if no other node fits. */
static inline bool blx__is_on_probation(int probation)
{
	return probation > BLX__PROBATION_WARNED;
}

/* Such a node gives up all services that a node without probation can take. */
static inline bool blx__is_flapping(int probation)
{
	return probation == BLX__PROBATION_FLAPPING || probation == BLX__PROBATION_FENCING;
}

#endif
