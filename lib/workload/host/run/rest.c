/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/rest.h"

#include "cluster/group/group.h"
#include "core/base/log.h"
#include "workload/host/run/steward.h"
#include "workload/host/run/workload_records.h"
#include "workload/host/run/workloads.h"

/* A leader may grant leases for this number of election timeouts after it has lost its majority. */
#define ELECTIONS 3

/* This member may get its own signal in a moment, and then hands over instead. The end is for a
 * voter that has announced its stop, but keeps running. */
static bool is_due(struct blx__steward *steward, enum blx__majority majority, uint64_t now)
{
	struct blx__rest *rest = &steward->rest;

	if (majority != BLX__MAJORITY_ENDS) {
		rest->since_ns = 0;
		rest->until_ns = 0;
		return false;
	}
	rest->since_ns = rest->since_ns != 0 ? rest->since_ns : now;
	if (rest->until_ns == 0 && now - rest->since_ns >= BLX__GRACE_NS) {
		rest->until_ns = now + blx__workloads_patience_ns(steward->group);
	}
	return now < rest->until_ns;
}

static void set_resting(struct blx__steward *steward, bool rests)
{
	if (steward->agent.rests != rests) {
		blx__log(BLX__LOG_INFO, "agent", "%s: %s", steward->agent.node,
			rests ? "stops its workloads, so that they can save: the majority ends"
			      : "starts its workloads again: the cluster has a majority");
		steward->agent.rests = rests;
		steward->workloads->rests = rests;
	}
}

void blx__rest_tick(struct blx__steward *steward)
{
	uint64_t now = blx__group_now_ns(steward->group);
	uint64_t doubt_ns = ELECTIONS * blx__group_timeout_ns(steward->group);
	enum blx__majority majority;

	if (steward->agent.shuts_down) {
		return;
	}
	majority = blx__workloads_majority(steward->group);
	if (is_due(steward, majority, now)) {
		steward->rest.due_ns = now;
		set_resting(steward, true);
	} else if (majority == BLX__MAJORITY_STAYS ||
		   steward->length.renewed_ns > steward->rest.due_ns + doubt_ns) {
		set_resting(steward, false);
	}
}
