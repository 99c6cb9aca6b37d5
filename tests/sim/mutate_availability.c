/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults for the three rules of availability.h; see mutate.h. */
#include "mutate.h"

#include "cluster/group/group.h"
#include "store/record/service/attestation.h"
#include "workload/host/decide/lease_fault.h"
#include "workload/host/decide/fitness.h"
#include "workload/leader/decide/colocation/members.h"
#include "workload/leader/decide/health.h"
#include "systemd/units/list_choice.h"

#include <string.h>

__typeof__(blx__lease_may_renew) __real_blx__lease_may_renew;
__typeof__(blx__lease_may_renew) __wrap_blx__lease_may_renew;

bool __wrap_blx__lease_may_renew(const struct blx__lease_facts *facts)
{
	return sim_mutations.which == SIM_MUTATE_IDLE_LEASE || __real_blx__lease_may_renew(facts);
}

__typeof__(blx__attestation_update) __real_blx__attestation_update;
__typeof__(blx__attestation_update) __wrap_blx__attestation_update;

void __wrap_blx__attestation_update(
	struct blx__attestation *attestation, const struct blx__evidence *evidence)
{
	__real_blx__attestation_update(attestation, evidence);
	if (sim_mutations.which == SIM_MUTATE_UNTOLD_LAG) {
		memset(&attestation->covered, UINT8_MAX, sizeof attestation->covered);
	}
}

__typeof__(blx__group_age_ms) __real_blx__group_age_ms;
__typeof__(blx__group_age_ms) __wrap_blx__group_age_ms;

uint64_t __wrap_blx__group_age_ms(struct blx__group *group)
{
	return sim_mutations.which == SIM_MUTATE_AGELESS ? 0 : __real_blx__group_age_ms(group);
}

__typeof__(blx__group_replica_age_ms) __real_blx__group_replica_age_ms;
__typeof__(blx__group_replica_age_ms) __wrap_blx__group_replica_age_ms;

uint64_t __wrap_blx__group_replica_age_ms(struct blx__group *group)
{
	return sim_mutations.which == SIM_MUTATE_AGELESS ? 0
							 : __real_blx__group_replica_age_ms(group);
}

__typeof__(blx__health_unkept) __real_blx__health_unkept;
__typeof__(blx__health_unkept) __wrap_blx__health_unkept;

/* Only the deciders call this from another file, so the node's record is still right. */
bool __wrap_blx__health_unkept(
	const struct blx__health_limits *limits, int64_t lease_ms, int64_t kept_ago_ns)
{
	return sim_mutations.which != SIM_MUTATE_HEARD_HOST &&
	       __real_blx__health_unkept(limits, lease_ms, kept_ago_ns);
}

__typeof__(blx__fitness_note) __real_blx__fitness_note;
__typeof__(blx__fitness_note) __wrap_blx__fitness_note;

void __wrap_blx__fitness_note(struct blx__fitness *fitness, unsigned lacks, uint64_t now_ns)
{
	if (sim_mutations.which == SIM_MUTATE_ANY_CARRIER) {
		lacks &= ~(unsigned)BLX__UNIT_LACKS_CARRIER;
	}
	__real_blx__fitness_note(fitness, lacks, now_ns);
}

__typeof__(blx__list_choose) __real_blx__list_choose;
__typeof__(blx__list_choose) __wrap_blx__list_choose;

enum blx__list_choice __wrap_blx__list_choose(enum blx__list_state file, bool has_kept)
{
	return __real_blx__list_choose(
		file, has_kept && sim_mutations.which != SIM_MUTATE_NO_KEPT_LIST);
}

__typeof__(blx__colocation_fits) __real_blx__colocation_fits;
__typeof__(blx__colocation_fits) __wrap_blx__colocation_fits;

bool __wrap_blx__colocation_fits(struct blx__colocation *colocation, struct blx__colocation_fit fit,
	char ret_node[BLX_NAME_SIZE], struct blx__why *ret_why)
{
	if (sim_mutations.which == SIM_MUTATE_NO_COMMON_HOST) {
		*ret_why = (struct blx__why){BLX_REASON_NO_PLACE, "no node fits its colocation"};
		return false;
	}
	return __real_blx__colocation_fits(colocation, fit, ret_node, ret_why);
}

__typeof__(blx__colocation_end) __real_blx__colocation_end;
__typeof__(blx__colocation_end) __wrap_blx__colocation_end;

void __wrap_blx__colocation_end(struct blx__colocation *colocation, struct blx__hand *hand)
{
	BLX__COLOCATION_FOREACH (member, colocation) {
		if (sim_mutations.which == SIM_MUTATE_EAGER_JOIN && !member->is_changed &&
			member->entry->owner[0] != '\0') {
			blx__service_revoke(member->hand.service);
			member->is_changed = true;
		}
	}
	__real_blx__colocation_end(colocation, hand);
}
