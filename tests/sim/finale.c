/* SPDX-License-Identifier: Apache-2.0 */
#include "finale.h"

#include "cluster/member/impl.h"
#include "colocator.h"
#include "comeback.h"
#include "meddler.h"
#include "operators.h"
#include "shutdown.h"
#include "sim/world/memory.h"
#include "store/record/table/fields.h"
#include "store/record/service/health_check.h"

#include <stdio.h>
#include <stdlib.h>

/* A later finale would not end within the time that a run has. */
#define BEGIN_UNTIL_NS (60 * SIM_S)

/* For all moves of a restore or a fill. */
#define COMEBACK_MS 10000

/* Returns the host that runs the service of the unit; NULL: none. */
static struct sim_member *host_of(struct sim_cluster *cluster, unsigned unit)
{
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		const struct sim_unit *copy = &cluster->members[i].manager.list[unit];

		if (copy->has_process && !copy->is_foreign) {
			return &cluster->members[i];
		}
	}
	return NULL;
}

/* The host of a former member may still have a process, until the fence. But it is no node: nobody
 * can drain it, and no service returns to it. Nor is a new member that has never caught up. */
static bool is_node(const struct sim_member *host, const struct sim_member *leader)
{
	struct blx__host *info = sim_alloc(sizeof *info);
	uint64_t id = blx__group_member_id(leader->node->group, host->name);
	bool is = id != 0 && sim_record_read(leader, BLX_RECORD_HOST, host->name, info) != 0 &&
		  (uint64_t)info->member == id;

	free(info);
	return is;
}

/* Returns another host that can run the unit, and those that must move with it; NULL: none. */
static struct sim_member *other_host(
	const struct sim_member *host, const struct sim_member *leader, unsigned unit)
{
	struct sim_cluster *cluster = leader->cluster;
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		if (i != host->number && is_node(&cluster->members[i], leader) &&
			sim_colocator_fits(&cluster->members[i], leader, unit)) {
			return &cluster->members[i];
		}
	}
	return NULL;
}

/* Free the result with free(). It is zeroed if there is no such service. */
static struct blx__service *service_read(const struct sim_member *member, unsigned unit)
{
	struct blx__service *service = sim_alloc(sizeof *service);
	char name[16];

	(void)snprintf(name, sizeof name, "u%u", unit);
	(void)sim_record_read(member, BLX_RECORD_SERVICE, name, service);
	return service;
}

/* ---- checks --------------------------------------------------------------------- */

/* After more failures, the pauses before its restarts would outlast the run. */
#define FAILURES_MAX 2

static void begin_failing(struct sim_finale *finale, const struct sim_member *leader, bool hangs)
{
	struct sim_cluster *cluster = leader->cluster;
	struct blx__service *service = service_read(leader, finale->unit);

	finale->target = other_host(finale->host, leader, finale->unit);
	if (finale->target != NULL && blx__check_has_probe(&service->check) &&
		service->failures <= FAILURES_MAX && (!hangs || service->failures_max > 0)) {
		const struct sim_member *host = hangs ? finale->host : finale->target;

		sim_tell(cluster->world, host->name, "fails the probes of u%u at last",
			finale->unit);
		cluster->copies.failing_on[finale->unit] = 1U << host->number;
		finale->stage = hangs ? SIM_FINALE_HANG : SIM_FINALE_MIGRATE;
	}
	free(service);
}

static bool is_removed(const struct sim_member *host, const struct sim_member *leader)
{
	return host != NULL && blx__group_member_id(leader->node->group, host->name) == 0;
}

/* A replica that needs one snapshot after the other may cost a host its lease. The judge of harm
 * asks for that reason. */
static bool lacks_lease(const struct sim_member *host, const struct sim_member *leader)
{
	struct blx__host *info = sim_alloc(sizeof *info);
	bool lacks = sim_record_read(leader, BLX_RECORD_HOST, host->name, info) != 0 &&
		     info->status == BLX_HOST_FAILED;

	free(info);
	return lacks;
}

/* A removal that was requested during the faults may take effect after the finale has begun. No
 * service can move to a former member, or roll back to it or to a host without a lease. */
static void end_if_removed(struct sim_finale *finale, const struct sim_member *leader)
{
	if (finale->stage != SIM_FINALE_OVER && finale->stage != SIM_FINALE_SHUTDOWN &&
		(is_removed(finale->host, leader) || is_removed(finale->target, leader) ||
			(finale->stage == SIM_FINALE_ROLL_BACK &&
				lacks_lease(finale->host, leader)))) {
		sim_tell(leader->cluster->world, NULL, "the finale has lost a member, and ends");
		leader->cluster->copies.failing_on[finale->unit] = 0;
		finale->stage = SIM_FINALE_OVER;
	}
}

void sim_finale_see(struct sim_finale *finale, unsigned unit, const struct blx__service *before,
	const struct blx__service *after)
{
	if (finale->host == NULL || unit != finale->unit || after->owner[0] == '\0' ||
		after->owner[0] == before->owner[0]) {
		return;
	}
	if (after->owner[0] == finale->host->name[0]) {
		if (finale->stage == SIM_FINALE_ROLL_BACK) {
			/* A later failover to the target must not meet this fault. */
			finale->host->cluster->copies.failing_on[unit] = 0;
			finale->stage = SIM_FINALE_OVER;
		}
	} else if (finale->stage == SIM_FINALE_HANG) {
		finale->stage = SIM_FINALE_OVER;
	} else if (finale->stage == SIM_FINALE_MIGRATE) {
		finale->stage = SIM_FINALE_ROLL_BACK;
	} else if (finale->stage == SIM_FINALE_ROLL_BACK) {
		/* The source may have its lease again before the next poll. */
		const struct sim_member *leader = sim_cluster_leader(finale->host->cluster);

		if (leader != NULL) {
			end_if_removed(finale, leader);
		}
	}
}

/* A request at each turn would be a load, under which a target that lags cannot catch up, and would
 * queue more migrations than a run has time for. */
bool sim_finale_move(
	const struct sim_finale *finale, const struct sim_member *leader, struct sim_call *call)
{
	static const char *const dirs[] = {":migrations", NULL};
	bool is_fill = finale->stage == SIM_FINALE_FILL;
	char text[64];

	if ((!is_fill && finale->stage != SIM_FINALE_RESTORE &&
		    finale->stage != SIM_FINALE_MIGRATE) ||
		!sim_dirs_are_empty(leader, dirs, text, sizeof text)) {
		return false;
	}
	if (finale->stage == SIM_FINALE_MIGRATE) {
		(void)snprintf(text, sizeof text, "u%u", finale->unit);
		return sim_call_at(call, SIM_SERVICE_MIGRATE, text, finale->target->name);
	}
	call->timeout_ms = COMEBACK_MS;
	return sim_call_on(call, is_fill ? SIM_HOST_FILL : SIM_HOST_RESTORE, finale->target->name);
}

/* ---- coming back ---------------------------------------------------------------- */

static void note_natives(struct sim_finale *finale, const struct sim_member *leader)
{
	for (unsigned i = 0; i < SIM_SERVICES; i++) {
		struct blx__service *service = service_read(leader, i);

		if (host_of(leader->cluster, i) == finale->host && service->moved_from[0] == '\0') {
			finale->natives |= 1U << i;
		}
		free(service);
	}
}

static bool lacks_service(const struct sim_finale *finale, const struct sim_member *leader,
	char *ret_why, size_t size)
{
	for (unsigned i = 0; finale->host != NULL && i < SIM_SERVICES; i++) {
		const char *node = finale->host->name;
		const struct sim_member *host = host_of(leader->cluster, i);

		if (finale->stage == SIM_FINALE_RESTORE && (finale->natives >> i & 1) != 0 &&
			host != finale->host) {
			(void)snprintf(ret_why, size, "u%u does not return to %s", i, node);
			return true;
		}
		if (finale->stage == SIM_FINALE_FILL && host != NULL &&
			sim_host_can_run(finale->host, leader, i) &&
			sim_comeback_load(leader, host->name) >
				sim_comeback_load(leader, node) + 1) {
			(void)snprintf(ret_why, size, "%s lacks its share, and %s has u%u", node,
				host->name, i);
			return true;
		}
	}
	return false;
}

/* ---- the whole ------------------------------------------------------------------ */

bool sim_finale_begin(struct sim_finale *finale, const struct sim_member *leader)
{
	struct sim_cluster *cluster = leader->cluster;
	const struct sim_plan *plan = cluster->plan;
	uint64_t choice = plan->seed / 4 % 4;
	unsigned i;

	if (finale->stage != SIM_FINALE_DUE) {
		return false;
	}
	finale->stage = SIM_FINALE_OVER;
	for (i = 0; i < SIM_SERVICES && finale->host == NULL; i++) {
		struct sim_member *host;

		finale->unit = (unsigned)((plan->seed + i) % SIM_SERVICES);
		host = host_of(cluster, finale->unit);
		finale->host = host != NULL && is_node(host, leader) ? host : NULL;
	}
	if (finale->host == NULL || plan->upgrade ||
		cluster->world->now_ns > (plan->site ? 2 : 1) * BEGIN_UNTIL_NS) {
		return false;
	}
	if (choice == 0) {
		sim_tell(cluster->world, finale->host->name, "is drained at last");
		finale->stage = SIM_FINALE_DRAIN;
		note_natives(finale, leader);
	} else if (choice == 1 && !sim_cluster_has_lost_host(cluster) &&
		   sim_shutdown_begin(finale->host, true)) {
		finale->stage = SIM_FINALE_SHUTDOWN;
	} else if (choice >= 2 && plan->checks) {
		begin_failing(finale, leader, choice == 2);
	}
	return finale->stage != SIM_FINALE_OVER;
}

bool sim_finale_is_busy(
	struct sim_finale *finale, const struct sim_member *leader, char *ret_why, size_t size)
{
	const struct sim_plan *plan = leader->cluster->plan;
	unsigned i;

	end_if_removed(finale, leader);
	if (finale->stage == SIM_FINALE_SHUTDOWN &&
		sim_manager_shuts_down(&finale->host->manager)) {
		(void)snprintf(
			ret_why, size, "the shutdown of %s does not end", finale->host->name);
		return true;
	}
	if (finale->stage == SIM_FINALE_HANG) {
		(void)snprintf(ret_why, size, "u%u hangs on %s, and is not moved", finale->unit,
			finale->host->name);
		return true;
	}
	if (finale->stage == SIM_FINALE_MIGRATE || finale->stage == SIM_FINALE_ROLL_BACK) {
		(void)snprintf(ret_why, size, "the migration of u%u to %s does not %s",
			finale->unit, finale->target->name,
			finale->stage == SIM_FINALE_MIGRATE ? "begin" : "roll back");
		return true;
	}
	for (i = 0; finale->stage == SIM_FINALE_DRAIN && i < SIM_SERVICES; i++) {
		const struct sim_member *host = host_of(leader->cluster, i);

		if (host == finale->host && other_host(host, leader, i) != NULL) {
			(void)snprintf(ret_why, size, "the drain of %s does not end: it runs u%u",
				host->name, i);
			return true;
		}
	}
	if (finale->stage == SIM_FINALE_DRAIN && plan->site) {
		finale->stage = plan->seed / 16 % 2 == 0 ? SIM_FINALE_RESTORE : SIM_FINALE_FILL;
		finale->target = finale->host;
	}
	if (lacks_service(finale, leader, ret_why, size)) {
		return true;
	}
	finale->stage = finale->stage == SIM_FINALE_DUE ? SIM_FINALE_DUE : SIM_FINALE_OVER;
	return false;
}

bool sim_finale_drain(
	const struct sim_finale *finale, const struct sim_member *leader, struct sim_call *call)
{
	const char *name = finale->host->name;
	struct blx__host *info = sim_alloc(sizeof *info);
	bool is_due = sim_record_read(leader, BLX_RECORD_HOST, name, info) != 0 &&
		      (!info->draining || info->evicted);
	unsigned i;

	if (is_due) {
		(void)sim_call_on(call, info->evicted ? SIM_HOST_UNDRAIN : SIM_HOST_DRAIN, name);
	}
	free(info);
	for (i = 0; !is_due && i < leader->cluster->count; i++) {
		const char *node = leader->cluster->members[i].name;

		is_due = node[0] != name[0] && sim_change_node(NULL, leader, node, call);
	}
	return is_due;
}
