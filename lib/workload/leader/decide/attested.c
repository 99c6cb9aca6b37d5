/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/attested.h"

#include "core/base/time.h"

void blx__attester_judge(const struct blx__attester *attester, int64_t lease_ms, uint64_t now_ns,
	struct blx__node_heard *heard)
{
	uint64_t until_ns = attester->heard_ns + (uint64_t)lease_ms * BLX__NS_PER_MS +
			    BLX__ATTESTATION_GRACE_NS;

	heard->lagging_group = 0;
	if (lease_ms == 0) {
		heard->attested = BLX__ATTESTED_YES;
	} else if (heard->lease_fault != NULL || now_ns >= until_ns) {
		heard->attested = BLX__ATTESTED_NO;
	} else if (!attester->has_attested) {
		heard->attested = BLX__ATTESTED_UNKNOWN;
	} else if (blx__attestation_gap_counts(&attester->gap, now_ns)) {
		heard->attested = BLX__ATTESTED_NO;
		heard->lagging_group = attester->gap.group;
	} else {
		heard->attested =
			attester->gap.since_ns == 0 ? BLX__ATTESTED_YES : BLX__ATTESTED_UNKNOWN;
	}
}
