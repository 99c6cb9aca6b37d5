/* SPDX-License-Identifier: Apache-2.0 */
#include "replacer.h"

#include "cluster/group/group.h"
#include "cluster/member/impl.h"
#include "store/request/protocol.h"

#include <string.h>

/* With disks lost, the others may be needed. */
#define LOSSES (SIM_FAULT_WIPE | SIM_FAULT_GHOST)

static void cut_off(struct sim_replacer *replacer, const struct sim_member *member)
{
	unsigned i;

	for (i = 0; i < replacer->cluster->count; i++) {
		if (i != member->number) {
			sim_net_cut(&replacer->cluster->net, member->number, i, true);
			sim_net_cut(&replacer->cluster->net, i, member->number, true);
		}
	}
}

/* Returns whether the member's configuration has another present member than the target. */
static bool knows_another(
	struct blx__group *group, struct blx__group *leader, const struct sim_member *target)
{
	const struct blx__members *present = blx__group_members(leader);

	for (unsigned i = 0; i < present->count; i++) {
		uint64_t id = present->list[i].id;

		if (id != blx__group_own_id(group) &&
			id != blx__group_own_id(target->node->group) &&
			blx__group_member(group, id) != NULL) {
			return true;
		}
	}
	return false;
}

/* A member that lags cannot return once all members that it knows are replaced
 * (docs/operate/hosts.md). One that is down may have missed any earlier replacement. */
static bool would_strand(const struct sim_replacer *replacer, const struct sim_member *leader,
	const struct sim_member *target)
{
	for (unsigned i = 0; i < leader->cluster->count; i++) {
		const struct sim_member *other = &leader->cluster->members[i];

		if (replacer->replaced > 0 && !sim_member_is_up(other) && !other->removed &&
			blx__group_member_id(leader->node->group, other->name) != 0) {
			return true;
		}
		if (other != target && other != leader && sim_member_is_up(other) &&
			blx__group_member(leader->node->group,
				blx__group_own_id(other->node->group)) != NULL &&
			blx__group_member(other->node->group,
				blx__group_own_id(target->node->group)) != NULL &&
			!knows_another(other->node->group, leader->node->group, target)) {
			return true;
		}
	}
	return false;
}

static void remove_one(struct sim_replacer *replacer)
{
	struct sim_cluster *cluster = replacer->cluster;
	struct sim_member *leader = sim_cluster_leader(cluster);
	struct sim_member *target =
		&cluster->members[blx__rng_below(&replacer->rng, cluster->count)];

	if (leader == NULL || target == leader || !sim_member_is_up(target) ||
		sim_cluster_spare(cluster) == NULL || would_strand(replacer, leader, target) ||
		!sim_admin_ask(replacer->admin, leader, BLX__OP_REMOVE, target)) {
		return;
	}
	replacer->leaving = target;
	if (sim_chance(&replacer->rng, 500)) {
		cut_off(replacer, target);
	}
}

/* Under the name of the one that left, which nobody asks for by its own any more. */
static void join_as(struct sim_replacer *replacer, struct sim_member *via)
{
	struct sim_member *before = replacer->leaving;
	struct sim_member *target = sim_cluster_spare(replacer->cluster);

	if (target != NULL) {
		memcpy(target->name, before->name, sizeof target->name);
		before->name[0] = (char)('a' + before->number);
		replacer->cluster->count++;
		replacer->replaced++;
		sim_tell(replacer->cluster->world, target->name, "is to be a new host, number %u",
			target->number);
		(void)sim_admin_ask(replacer->admin, via, BLX__OP_JOIN, target);
	}
	replacer->leaving = NULL;
}

static void on_next(struct sim_event *event)
{
	struct sim_replacer *replacer = event->data;
	struct sim_member *leader = sim_cluster_leader(replacer->cluster);
	uint64_t wait_ms = sim_spread(&replacer->rng, 10, 300);

	if (!sim_admin_busy(replacer->admin) && leader != NULL) {
		if (replacer->leaving == NULL) {
			remove_one(replacer);
		} else if (replacer->leaving->removed) {
			join_as(replacer, leader);
			wait_ms = sim_spread(&replacer->rng, 500, 4000);
		} else {
			replacer->leaving = NULL; /* that was refused */
		}
	}
	sim_event_after(replacer->cluster->world, &replacer->next, wait_ms * SIM_MS);
}

void sim_replacer_init(
	struct sim_replacer *replacer, struct sim_cluster *cluster, struct sim_admin *admin)
{
	*replacer = (struct sim_replacer){.cluster = cluster, .admin = admin};
	sim_world_rng(cluster->world, "replacer", 0, &replacer->rng);
	sim_event_init(&replacer->next, on_next, replacer);
}

void sim_replacer_begin(struct sim_replacer *replacer)
{
	const struct sim_plan *plan = replacer->cluster->plan;

	/* The restorer would give the new member the disk of the one that it has replaced. */
	if (plan->restores && plan->faults == 0) {
		return;
	}
	if ((plan->operators > 0 || (plan->vms > 0 && !plan->crowd)) && !plan->upgrade &&
		(plan->faults & LOSSES) == 0 && sim_chance(&replacer->rng, 500)) {
		sim_event_after(replacer->cluster->world, &replacer->next,
			sim_spread(&replacer->rng, 500, 4000) * SIM_MS);
	}
}

void sim_replacer_end(struct sim_replacer *replacer)
{
	sim_event_cancel(replacer->cluster->world, &replacer->next);
}
