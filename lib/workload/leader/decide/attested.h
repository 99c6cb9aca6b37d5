/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Judges the attestations of a host (service/attestation.h), in leader time.
 * The last one must be younger than the host's lease, and must cover each group that has a leader.
 * A group without a leader needs no cover, because every replica of it soon counts as outdated.
 * Pure.
 */
#ifndef BLX_PLAN_ATTESTED_H
#define BLX_PLAN_ATTESTED_H

#include "store/record/service/attestation.h"
#include "workload/leader/decide/health.h"

/* What a leader remembers of a host. Zeroed: it has attested nothing. */
struct blx__attester {
	struct blx__attestation last;
	bool has_attested; /* to this leader */
	uint64_t heard_ns; /* when it last did, or else from when on it could have */
	struct blx__attestation_gap gap;
};

/* Sets attested and lagging_group of heard, whose lease_fault is set. lease_ms 0: it is no host. */
void blx__attester_judge(const struct blx__attester *attester, int64_t lease_ms, uint64_t now_ns,
	struct blx__node_heard *heard);

#endif
