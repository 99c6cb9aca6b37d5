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
#include "store/machine/command.h"
#include "store/record/table/structs.h"

#include <stdlib.h>

#define SERVICES 3

static struct sim_regions *regions_of(struct sim_guest *guest)
{
	return blx__container_of(guest, struct sim_region_guest, guest)->regions;
}

static void service_change(struct sim_guest *guest, struct sim_member *member, struct blx__txn *txn)
{
	struct blx__service *service = sim_alloc(sizeof *service);
	uint64_t what = blx__rng_below(&guest->rng, 6);
	uint64_t revision;
	char name[8];

	(void)snprintf(name, sizeof name, "u%u", (unsigned)blx__rng_below(&guest->rng, SERVICES));
	revision = sim_record_read(member, BLX_RECORD_SERVICE, name, service);
	if (revision == 0) {
		sim_service_set_unit(service, name);
		service->state = BLX_SERVICE_STOPPED;
	}
	if (revision == 0 || what == 0) {
		service->stop_timeout = (int64_t)sim_spread(&guest->rng, 20, 600);
	}
	service->restart += revision != 0 && what == 1;
	service->wanted = what == 2 ? BLX_SERVICE_STOPPED : BLX_SERVICE_RUNNING;
	sim_record_put(txn, BLX_RECORD_SERVICE, name, service, revision);
	free(service);
}

/* Each cluster has settings of its own. The second one must be empty when it first follows. */
static void on_turn(struct sim_guest *guest, struct sim_member *member)
{
	struct sim_regions *regions = regions_of(guest);
	unsigned side = sim_cluster_side(guest->cluster, member->number);
	struct blx__buf body = {0};
	struct blx__txn txn;

	if (regions->is_calm) {
		return;
	}
	blx__txn_init(&txn);
	if (regions->sides[side].region.role == BLX__REGION_PRIMARY &&
		(side == 0 || regions->sides[1].has_followed) && sim_chance(&guest->rng, 700)) {
		service_change(guest, member, &txn);
	} else {
		sim_put_timing(&guest->rng, guest->cluster->plan, &txn);
	}
	blx__command_of_txn(&txn, &body);
	blx__txn_finish(&txn);
	sim_guest_ask(guest, member, BLX__OP_WRITE, &body, 1000);
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	sim_guest_turn_after(guest, sim_spread(&guest->rng, 20 * SIM_MS, 600 * SIM_MS));
}

void sim_region_services_init(struct sim_regions *regions, struct sim_guests *guests)
{
	regions->deployer = (struct sim_region_guest){
		.guest = {.turn = on_turn, .answer = on_answer}, .regions = regions};
	sim_guest_init(&regions->deployer.guest, guests, "deployer", 0);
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
