/* SPDX-License-Identifier: Apache-2.0 */
#include "shutdown.h"

#include "cluster.h"
#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "core/base/format.h"
#include "meddler.h"
#include "sim/world/memory.h"
#include "store/record/table/fields.h"
#include "workload/member/module.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define POLL_NS (20 * SIM_MS)

/* A member that is further behind gets no host lease, and rightly leaves it to a failover. */
#define BEHIND_MS 2000

/* By the member's own replica, no service waits for this host's fence. */
static void check_handed_over(struct sim_member *member)
{
	struct blx__service *service = sim_alloc(sizeof *service);
	char name[8];
	unsigned i;

	for (i = 0; i < SIM_SERVICES; i++) {
		(void)snprintf(name, sizeof name, "u%u", i);
		if (sim_record_read(member, BLX_RECORD_SERVICE, name, service) != 0 &&
			(strcmp(service->owner, member->name) == 0 ||
				(strcmp(service->seen_node, member->name) == 0 &&
					service->seen != BLX_SERVICE_STOPPED &&
					service->seen != BLX_SERVICE_FAILED))) {
			sim_fail(member->env.world,
				"%s shuts down without faults, and has not handed %s over",
				member->name, name);
		}
	}
	free(service);
}

/* Or the next boot would wait for a fence. A host that was still waiting has nothing to end. */
static void check_boot_ended(struct sim_member *member)
{
	const struct blx__steward *steward = &blx__migration_add(member->node)->steward;

	if (steward->recorded_boot == steward->boot.id && steward->agent.lease_until_ns != 0 &&
		steward->boot.state != BLX__BOOT_ENDED) {
		sim_fail(member->env.world,
			"%s shuts down without faults, and has not ended its boot", member->name);
	}
}

static void member_stop(struct sim_member *member, struct sim_event *event)
{
	bool must_wait;

	if (!sim_env_wake(&member->env, event)) {
		return;
	}
	must_wait = blx__node_hands_over(member->node);
	/* A member whose join has failed holds the cluster version back (docs/compatibility.md). */
	if (!blx__node_current_within(member->node, BEHIND_MS) ||
		blx__group_version(member->node->group) < BLX__FORMAT_HOST_REPORTS) {
		member->manager.shutdown.is_judged = false;
	}
	sim_env_leave(&member->env);
	if (must_wait) {
		return;
	}
	if (member->manager.shutdown.is_judged) {
		check_handed_over(member);
		check_boot_ended(member);
	}
	sim_member_stop(member);
}

static bool has_active_unit(const struct sim_manager *manager)
{
	unsigned i;

	for (i = 0; i < manager->copies->count; i++) {
		if (sim_unit_is_active(&manager->list[i])) {
			return true;
		}
	}
	return false;
}

static void on_poll(struct sim_event *event)
{
	struct sim_member *member = event->data;
	struct sim_world *world = member->env.world;

	sim_event_after(world, event, POLL_NS);
	if (member->state == SIM_MEMBER_UP) {
		member_stop(member, event);
	}
	if (member->node != NULL && member->state != SIM_MEMBER_GONE) {
		return;
	}
	sim_event_cancel(world, &member->restart);
	if (has_active_unit(&member->manager)) {
		return;
	}
	sim_tell(world, member->name, "has shut down");
	sim_manager_on_end(&member->manager, true);
	if (!member->cluster->over) {
		sim_member_start_after(
			member, sim_spread(&member->manager.rng, 200 * SIM_MS, 2 * SIM_S));
	}
}

bool sim_shutdown_begin(struct sim_member *member, bool is_judged)
{
	struct sim_manager *manager = &member->manager;
	struct sim_world *world = member->env.world;
	unsigned i;

	if (!sim_member_is_up(member) || sim_manager_shuts_down(manager) ||
		world->now_ns < manager->jobs.busy_until_ns) {
		return false;
	}
	sim_tell(world, member->name, "shuts down");
	/* Without its bus, a member cannot tell a shutdown from its own stop. */
	manager->shutdown.is_judged = is_judged && world->now_ns >= manager->lost_until_ns;
	sim_event_init(&manager->shutdown.poll, on_poll, member);
	sim_event_after(
		world, &manager->shutdown.poll, sim_spread(&manager->rng, SIM_US, 50 * SIM_MS));
	sim_unit_tell_soon(&manager->shutdown.target);
	for (i = 0; i < manager->copies->count; i++) {
		manager->copies->kind->shut_down(&manager->list[i]);
	}
	return true;
}
