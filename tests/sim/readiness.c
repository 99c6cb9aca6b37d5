/* SPDX-License-Identifier: Apache-2.0 */
#include "readiness.h"

#include "meddler.h"
#include "store/record/service/health_check.h"
#include "store/record/service/ready.h"

#include <stdio.h>
#include <string.h>

/* Different operators define their services. */
#define FIRST_UNIT  0
#define SECOND_UNIT 3

void sim_readiness_begin(struct sim_readiness *readiness, struct sim_cluster *cluster)
{
	struct blx__rng rng;

	*readiness = (struct sim_readiness){.cluster = cluster};
	sim_world_rng(cluster->world, "readiness", 0, &rng);
	for (unsigned i = 0; cluster->plan->checks && i < SIM_SERVICES; i++) {
		if (sim_chance(&rng, 400)) {
			cluster->copies.failing_on[i] = 1U << blx__rng_below(&rng, cluster->count);
		}
	}
}

void sim_readiness_calm(struct sim_readiness *readiness)
{
	for (unsigned i = 0; i < SIM_SERVICES; i++) {
		readiness->cluster->copies.failing_on[i] = 0;
	}
}

void sim_readiness_define(struct blx__rng *rng, struct blx__service *service, unsigned unit)
{
	struct blx__check *check = &service->check;

	*check = (struct blx__check){.command_count = 1, .command = "/bin/probe"};
	check->every = (int64_t)sim_spread(rng, 100, 400);
	check->rise = (int64_t)sim_between(rng, 1, 2);
	check->fall = (int64_t)sim_between(rng, 1, 3);
	check->grace = (int64_t)sim_spread(rng, 500, 2000);
	check->restart_after = (int64_t)sim_spread(rng, 100, 1000);
	if (unit == SECOND_UNIT) {
		service->after_count = 1;
		(void)snprintf(service->after[0], sizeof service->after[0], "u%u", FIRST_UNIT);
	}
}

void sim_readiness_define_port(struct blx__rng *rng, struct blx__service *service, unsigned unit)
{
	service->ports_count = 1;
	service->ports[0] =
		(struct blx__port){.name = "main", .number = (uint16_t)(SIM_FIRST_PORT + unit)};
	if (sim_chance(rng, 500)) {
		service->check.command_count = 0;
		memset(service->check.command, 0, sizeof service->check.command);
		memcpy(service->check.tcp, service->ports[0].name, sizeof service->check.tcp);
	}
}

/* It draws no random number: the stop timeout decides. */
void sim_readiness_assign_port(const struct sim_plan *plan, struct blx__service *service)
{
	if (!plan->upgrade && service->address[0] == '\0' && service->stop_timeout % 3 != 0) {
		service->ports[0].number = 0;
	}
}

/* A host goes by its own replica, which has at least the change that gave it the token. The changes
 * of several groups have no order, so with sharded services it may have any earlier state. */
static void follow_order(struct sim_readiness *readiness, unsigned unit,
	const struct blx__service *before, const struct blx__service *after)
{
	struct sim_copies *copies = &readiness->cluster->copies;

	if (unit == FIRST_UNIT) {
		readiness->is_first_ready = blx__service_is_ready(after) ||
					    (readiness->is_first_ready &&
						    readiness->cluster->plan->has_sharded_services);
	}
	if (readiness->is_first_ready ||
		(unit == SECOND_UNIT && (after->migration[0] != '\0' || after->after_count == 0))) {
		copies->waiting_epoch[SECOND_UNIT] = 0;
	} else if (unit == SECOND_UNIT && after->epoch != before->epoch &&
		   copies->running[unit] == 0) {
		copies->waiting_epoch[unit] = (uint64_t)after->epoch;
	}
}

void sim_readiness_see(struct sim_readiness *readiness, unsigned unit,
	const struct blx__service *before, const struct blx__service *after)
{
	struct sim_cluster *cluster = readiness->cluster;
	bool arrives = before->state == BLX_SERVICE_MIGRATING &&
		       after->state == BLX_SERVICE_RUNNING && after->migration[0] != '\0';

	follow_order(readiness, unit, before, after);
	/* A member that replaces another has its name, but not its number. */
	for (unsigned i = 0; arrives && blx__check_has_probe(&after->check) && i < cluster->count;
		i++) {
		const struct sim_member *host = &cluster->members[i];

		if (strcmp(host->name, after->node) == 0 && host->manager.list[unit].has_process &&
			(cluster->copies.failing_on[unit] >> i & 1) != 0) {
			sim_fail(cluster->world,
				"u%u has migrated to %s, where it never gets ready", unit,
				after->node);
		}
	}
}
