/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator who runs exclusive services at whichever cluster is the primary. service_unit.c
 * judges the copies on the hosts of both clusters: one at a time, with tokens that only grow.
 *
 * That holds after a forced promotion, too, because the faults end before its wait does. The old
 * primary is fenced by then. An old primary that stays unreachable is promised nothing.
 */
#include "regions.h"

#include "cluster/member/impl.h"
#include "meddler.h"
#include "operators.h"
#include "sim/world/memory.h"
#include "store/record/table/structs.h"

#include <stdlib.h>
#include <string.h>

#define SERVICES 3

static bool service_change(struct blx__rng *rng, struct sim_member *member, struct sim_call *call)
{
	struct blx__service *service = sim_alloc(sizeof *service);
	uint64_t what = blx__rng_below(rng, 6);
	char name[8];

	(void)snprintf(name, sizeof name, "u%u", (unsigned)blx__rng_below(rng, SERVICES));
	if (sim_record_read(member, BLX_RECORD_SERVICE, name, service) == 0 || what == 0) {
		memset(service, 0, sizeof *service);
		sim_service_set_unit(service, name);
		service->stop_timeout = (int64_t)sim_spread(rng, 20, 600);
		(void)sim_call_with_record(
			call, SIM_SERVICE_DEFINE, name, BLX_RECORD_SERVICE, service);
		call->then = SIM_SERVICE_START;
	} else if (what == 1) {
		(void)sim_call_on(call, SIM_SERVICE_RESTART, name);
	} else {
		(void)sim_call_on(call, what == 2 ? SIM_SERVICE_STOP : SIM_SERVICE_START, name);
	}
	free(service);
	return true;
}

/* Each cluster has settings of its own. The second one must be empty when it first follows. */
static bool on_choose(struct sim_user *user, struct sim_member *member, struct sim_call *call)
{
	struct sim_regions *regions = blx__container_of(user, struct sim_regions, deployer);
	unsigned side = sim_cluster_side(member->cluster, member->number);
	struct blx__rng *rng = &user->guest.rng;

	if (regions->is_calm) {
		return false;
	}
	if (regions->sides[side].region.role == BLX__REGION_PRIMARY &&
		(side == 0 || regions->sides[1].has_followed) && sim_chance(rng, 700)) {
		return service_change(rng, member, call);
	}
	sim_put_timing(rng, member->cluster->plan, &call->txn);
	return true;
}

static uint64_t on_result(struct sim_user *user, const struct sim_call *call, int code)
{
	return sim_spread(&user->guest.rng, 20 * SIM_MS, 600 * SIM_MS);
}

void sim_region_services_init(struct sim_regions *regions, struct sim_guests *guests)
{
	regions->deployer =
		(struct sim_user){.choose = on_choose, .take = on_result, .idle_ns = SIM_S};
	sim_user_init(&regions->deployer, guests, "deployer", 0);
}

const char *sim_region_services_miss(struct sim_regions *regions, unsigned primary)
{
	const struct sim_member *leader = sim_regions_leader(regions, primary);
	const struct sim_copies *copies = &regions->cluster->copies;
	struct blx__service *service = sim_alloc(sizeof *service);
	const char *why = leader == NULL ? "the primary has no leader" : NULL;
	char name[8];
	unsigned i;

	for (i = 0; why == NULL && i < SERVICES; i++) {
		(void)snprintf(name, sizeof name, "u%u", i);
		if (sim_record_read(leader, BLX_RECORD_SERVICE, name, service) == 0 ||
			service->wanted != BLX_SERVICE_RUNNING) {
			why = copies->running[i] > 0 ? "a service runs that is not wanted" : NULL;
		} else if (copies->running[i] != 1 || service->seen != BLX_SERVICE_RUNNING ||
			   sim_cluster_side(regions->cluster, copies->where[i]) != primary) {
			why = "a service does not run at the primary";
		}
	}
	free(service);
	return why;
}
