/* SPDX-License-Identifier: Apache-2.0 */
/* Claims the node's lease for this boot (run/boot.h), and ends the boot of an idle host. */
#include "workload/host/run/steward.h"

#include "cluster/group/clone_v5.h"
#include "cluster/group/group.h"
#include "core/base/format.h"
#include "core/base/log.h"
#include "core/os/boot_id.h"
#include "store/machine/region/region.h"
#include "store/record/cluster/settings.h"
#include "workload/host/run/workloads.h"

void blx__steward_open_boot(struct blx__steward *steward)
{
	struct blx__group *group = steward->group;
	const char *data_dir = blx__group_info(group)->data_dir;
	bool is_known = blx__boot_open(
		&steward->boot, blx__group_env(group), data_dir, steward->workloads == NULL);

	if (steward->boot.kernel == 0) {
		blx__log(BLX__LOG_WARN, "agent",
			"%s: cannot read " BLX__BOOT_ID_PATH ", so a clone of this host may get "
			"its lease; add Environment=" BLX__BOOT_ID_VARIABLE "=%%b to its unit",
			blx__group_own_name(group));
	} else if (!is_known) {
		blx__log(BLX__LOG_WARN, "agent",
			"%s: cannot read its file boot-ended, so it waits for its host lease as "
			"after a crash",
			blx__group_own_name(group));
	}
	steward->agent.boot = steward->boot.id;
}

bool blx__steward_names_boot(const struct blx__steward *steward)
{
	return blx__setting_of(blx__group_inside(steward->group).tree, BLX__SETTING_VERSION) >=
	       BLX__FORMAT_BOOTS;
}

/* A cluster that was never the primary has granted no lease. It names no boot, so that no earlier
 * crash delays a host at the promotion. Neither does a member without the kernel's boot id, whose
 * restarts would all count as crashes. */
static bool may_replace(const struct blx__steward *steward, int64_t recorded)
{
	if (steward->units == NULL || steward->agent.is_retired) {
		return false;
	}
	if (recorded != 0) {
		return recorded == steward->boot.ended;
	}
	return blx__steward_names_boot(steward) && steward->boot.kernel != 0 &&
	       blx__machine_is_primary(blx__group_machine(steward->group)) &&
	       !blx__clone_is_suspected(steward->group);
}

bool blx__steward_may_claim_boot(const struct blx__steward *steward)
{
	return may_replace(steward, steward->recorded_boot);
}

int64_t blx__steward_boot_to_record(
	const struct blx__steward *steward, const struct blx__host *record)
{
	bool is_own = record->member == (int64_t)blx__group_own_id(steward->group);
	int64_t recorded = is_own ? record->lease_boot : 0;

	if (!blx__steward_names_boot(steward)) {
		return record->lease_boot; /* a client may have written a field of that name */
	}
	return may_replace(steward, recorded) ? steward->boot.id : recorded;
}

/* A lease from before the cluster version has risen goes on meanwhile. */
bool blx__steward_awaits_claim(const struct blx__steward *steward)
{
	return blx__steward_may_claim_boot(steward) &&
	       (steward->recorded_boot != 0 || steward->agent.lease_until_ns == 0);
}

bool blx__steward_is_other_boot(const struct blx__steward *steward)
{
	return steward->recorded_boot != 0 && steward->recorded_boot != steward->boot.id;
}

/* The file must keep the id of an earlier boot while the record names that one. The directory of a
 * member that has failed may be another one by now. */
void blx__steward_note_stop(struct blx__steward *steward)
{
	bool has_units = steward->workloads == NULL || steward->workloads->host_units != NULL;

	steward->may_end_boot = steward->recorded_boot == steward->boot.id &&
				!blx__group_info(steward->group)->failed &&
				!blx__group_info(steward->group)->removed &&
				(!has_units || blx__shutdown_leaves_no_unit(&steward->shutdown));
}

void blx__steward_release(struct blx__steward *steward)
{
	bool have_runs_ended =
		steward->workloads == NULL || blx__workloads_finish_runs(steward->workloads);

	if (steward->may_end_boot && have_runs_ended && steward->boot.state == BLX__BOOT_RUNNING) {
		blx__boot_end_now(&steward->boot);
	}
}
