/* SPDX-License-Identifier: Apache-2.0 */
#include "outcomes.h"

#include "availability.h"
#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "core/base/format.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/outcome.h"
#include "store/record/service/retry.h"
#include "systemd.h"

/* Only a request that has left the list may lose its result. */
static void judge_final(struct sim_cluster *cluster, const char *name,
	const struct blx__requests *before, const struct blx__requests *after)
{
	for (size_t i = 0; i < before->outcomes_count; i++) {
		const struct blx__outcome *was = &before->outcomes[i];
		const struct blx__outcome *is = blx__requests_find(after, was->last);

		if (is == NULL || (is->last != 0 && is->result != was->result)) {
			sim_fail(cluster->world, "outcomes: that of request %lld of %s has changed",
				(long long)was->last, name);
		}
	}
}

/* Returns whether the change makes a request for that state done. */
static bool becomes_done(
	const struct blx__service *before, const struct blx__service *after, int wanted)
{
	int64_t number = blx__requests_open(&before->requests, wanted);
	const struct blx__outcome *outcome =
		number != 0 ? blx__requests_find(&after->requests, number) : NULL;

	return outcome != NULL && outcome->result == BLX__RESULT_DONE;
}

void sim_outcomes_see(struct sim_outcomes *outcomes, struct sim_cluster *cluster, const char *name,
	const struct blx__service *before, const struct blx__service *after)
{
	int unit = cluster->copies.kind->number(after->unit);
	struct sim_member *owner = sim_host_named(cluster, after->owner);
	uint64_t *restart_ns = unit >= 0 ? &outcomes->restart_ns[unit] : NULL;

	if (unit < 0 || after->vm || after->copy_of[0] != '\0' ||
		blx__manager_driver(after->manager) != NULL) {
		return;
	}
	judge_final(cluster, name, &before->requests, &after->requests);
	if (becomes_done(before, after, BLX_SERVICE_STOPPED) && !after->shared &&
		sim_copies_outlive_stop(&cluster->copies, (unsigned)unit)) {
		sim_fail(cluster->world, "outcomes: the stop of %s is done, but it runs", name);
	}
	/* A host that has booted since its report has forgotten the process. */
	if (becomes_done(before, after, BLX_SERVICE_RUNNING) && owner != NULL &&
		owner->manager.list[unit].has_process &&
		owner->manager.list[unit].began_ns < *restart_ns) {
		sim_fail(cluster->world,
			"outcomes: the restart of %s is done, but %s has the old process", name,
			owner->name);
	}
	if (blx__requests_open(&after->requests, BLX_SERVICE_RUNNING) == 0) {
		*restart_ns = 0;
	} else if (after->restart > before->restart &&
		   after->restart_digest != blx__retry_digest(after->restart)) {
		*restart_ns = cluster->world->now_ns;
	}
}

bool sim_request_is_open(const struct sim_member *member, const struct blx__service *service)
{
	int64_t last = blx__requests_last(&service->requests);

	return blx__group_version(member->node->group) >= BLX__FORMAT_OUTCOMES && last != 0 &&
	       blx__requests_find(&service->requests, last) == NULL;
}
