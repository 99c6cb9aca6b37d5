/* SPDX-License-Identifier: Apache-2.0 */
/* Hands requests to the parts, and counts those that the group must wait for. */
#include "cluster/group/impl.h"
#include "cluster/group/membership/majority.h"
#include "core/base/assert.h"

void blx__group_read(struct blx__group *group, struct blx__request *request)
{
	blx__reads_add(&group->reads, request);
}

void blx__group_change(struct blx__group *system, struct blx__request *request)
{
	if (blx__majority_check(system, request) == BLX__MAJORITY_ADMITS) {
		blx__changes_add(&system->changes, request);
	}
}

void blx__group_join(struct blx__group *system, struct blx__request *request)
{
	blx__joins_add(&system->joins, request);
}

void blx__group_pump_writes(struct blx__group *group)
{
	blx__proposals_pump(&group->proposals);
}

void blx__group_pump_reads(struct blx__group *group)
{
	blx__reads_pump(&group->reads);
}

void blx__group_forward_begun(struct blx__group *group)
{
	group->calls++;
	group->counters.forwarded++;
}

void blx__group_forward_done(struct blx__group *group)
{
	INVARIANT(group->calls > 0);
	group->calls--;
}

void blx__group_refuse_reads(struct blx__group *group,
	void (*refuse)(struct blx__group *group, struct blx__request *request))
{
	struct blx__list *link;
	struct blx__list *tmp;

	blx__list_foreach_safe (link, tmp, &group->reads.wanted) {
		refuse(group, blx__container_of(link, struct blx__request, link));
	}
}

void blx__group_fail_requests(struct blx__group *group, int code, const char *text)
{
	blx__proposals_fail(&group->proposals, code, text);
	blx__requests_fail(&group->reads.wanted, code, text);
	blx__requests_fail(&group->reads.round, code, text);
	blx__requests_fail(&group->info.desk->waiting, code, text);
	blx__requests_fail(&group->info.desk->forwarded, code, text);
	blx__requests_fail(&group->info.desk->applying, code, text);
	blx__requests_fail(&group->info.desk->working, code, text);
}

bool blx__group_current_within(struct blx__group *group, uint64_t max_age_ms)
{
	return blx__reads_current_within(&group->reads, max_age_ms);
}

bool blx__group_lease_holds(struct blx__group *group)
{
	return blx__read_lease_holds(&group->read_lease);
}
