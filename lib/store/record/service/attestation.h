/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A host's statement that its stored reports still hold. Pure.
 *
 * A service's record changes only when its host writes, so an old report looks like a current one.
 * Each renewal of the host lease therefore attests the reports, for all services of a raft group at
 * once. Without a recent attestation, none of the host's services counts as ready
 * (leader/decide/attested.h). The host need not name a cause, or even know one.
 */
#ifndef BLX_RECORD_ATTESTATION_H
#define BLX_RECORD_ATTESTATION_H

#include "core/base/groups.h"

#include <stdbool.h>
#include <stdint.h>

/* Zeroed: it attests nothing. */
struct blx__attestation {
	struct blx__group_set covered; /* the groups in which the reports hold */
	struct blx__group_set led;     /* the groups with services whose leader the host hears */
};

/* What a host knows of its reports. Zeroed: nothing. */
struct blx__evidence {
	bool has_lease;   /* it is valid and has reached the guard, so the agent may report */
	bool is_watching; /* the lease has not lapsed, and the agent has compared its units lately
			   */
	struct blx__group_set current; /* the replica is confirmed, and not outdated */
	struct blx__group_set open;    /* a unit's status or a withdrawal of readiness is pending */
	struct blx__group_set overdue; /* such a withdrawal has taken longer than a write should */
};

/* Updates the covered groups. A group needs complete evidence to enter, and tolerates a pending
 * write afterwards. */
void blx__attestation_update(
	struct blx__attestation *attestation, const struct blx__evidence *evidence);

/* Returns the first of these groups that is not covered. BLX__GROUPS_MAX: all are. */
unsigned blx__attestation_find_gap(
	const struct blx__attestation *attestation, const struct blx__group_set *groups);

/* Since when an attestation has left out a group. Zeroed: it has not. */
struct blx__attestation_gap {
	uint64_t since_ns;
	unsigned group;
};

/* Call on each tick, with the groups that need cover. */
void blx__attestation_gap_follow(struct blx__attestation_gap *gap,
	const struct blx__attestation *attestation, const struct blx__group_set *groups,
	uint64_t now_ns);

/* Hosts learn of an election or of a new group at different times. So a gap counts only when it has
 * lasted this long. */
#define BLX__ATTESTATION_GRACE_NS UINT64_C(1000000000)

static inline bool blx__attestation_gap_counts(
	const struct blx__attestation_gap *gap, uint64_t now_ns)
{
	return gap->since_ns != 0 && now_ns >= gap->since_ns + BLX__ATTESTATION_GRACE_NS;
}

#endif
