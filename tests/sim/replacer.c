/* SPDX-License-Identifier: Apache-2.0 */
#include "replacer.h"

#include "cluster/group/group.h"
#include "cluster/member/impl.h"
#include "datasets.h"
#include "scenarios.h"
#include "store/request/protocol.h"

#include <stdio.h>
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

static void remove_one(struct sim_replacer *replacer)
{
	struct sim_cluster *cluster = replacer->cluster;
	struct sim_member *leader = sim_cluster_leader(cluster);
	struct sim_member *target =
		cluster->plan->scenario == SIM_SCENARIO_REUSE
			? sim_datasets_pick_writer(cluster, &replacer->rng)
			: &cluster->members[blx__rng_below(&replacer->rng, cluster->count)];

	if (leader == NULL || target == NULL || target == leader || !sim_member_is_up(target) ||
		sim_cluster_spare(cluster) == NULL ||
		!sim_admin_ask(replacer->admin, leader, BLX__OP_REMOVE, target)) {
		return;
	}
	replacer->leaving = target;
	if (sim_chance(&replacer->rng, 500)) {
		cut_off(replacer, target);
	}
}

/* Nobody asks for the one that left by its own name any more. */
static void name_pass(
	struct sim_replacer *replacer, struct sim_member *before, struct sim_member *target)
{
	memcpy(target->name, before->name, sizeof target->name);
	before->name[0] = (char)('a' + before->number);
	replacer->cluster->count++;
	sim_tell(replacer->cluster->world, target->name, "is to be a new host, number %u",
		target->number);
}

static void join_as(struct sim_replacer *replacer, struct sim_member *via)
{
	struct sim_member *before = replacer->leaving;
	struct sim_member *target = sim_cluster_spare(replacer->cluster);

	if (target != NULL) {
		name_pass(replacer, before, target);
		replacer->replaced++;
		(void)sim_admin_ask(replacer->admin, via, BLX__OP_JOIN, target);
		replacer->joining = target;
	}
	replacer->leaving = NULL;
}

/* ---- the scenario of reused names ---- */

/* Returns a host that has lost its disk, and has no successor yet. NULL: there is none. */
static struct sim_member *find_lost(struct sim_cluster *cluster)
{
	for (unsigned i = 0; i < cluster->count; i++) {
		struct sim_member *host = &cluster->members[i];

		if (host->damaged && (host->ghost || host->state == SIM_MEMBER_GONE) &&
			host->name[0] <= 'Z') {
			return host;
		}
	}
	return NULL;
}

/* Other data needs another disk, and so a boot. */
static struct sim_member *successor_make(struct sim_replacer *replacer, struct sim_member *before)
{
	struct sim_cluster *cluster = replacer->cluster;
	struct sim_member *spare = sim_cluster_spare(cluster);
	struct sim_member *host = spare == NULL || sim_chance(&replacer->rng, 500) ? before : spare;
	enum sim_heritage what = (enum sim_heritage)blx__rng_below(&replacer->rng, SIM_HERITAGES);

	cluster->scenario_counts[SIM_NAMES_LOST] += before->damaged;
	cluster->scenario_counts[SIM_NAMES_IN_PLACE] += host == before;
	sim_tell(cluster->world, before->name, "is replaced, with %s",
		what == SIM_HERITAGE_NONE   ? "no data"
		: what == SIM_HERITAGE_SAME ? "the same data"
					    : "old data");
	if (host != before) {
		name_pass(replacer, before, host);
	} else if (what != SIM_HERITAGE_SAME) {
		sim_manager_on_end(&host->manager, true);
	}
	before->ghost = before->damaged = before->has_rotted = false;
	sim_datasets_inherit(cluster->copies.datasets, before->number, host->number, what);
	replacer->replaced++;
	return host;
}

/* An attempt that has failed may have left a member of that name. */
static void join_step(struct sim_replacer *replacer, struct sim_member *leader)
{
	struct sim_member *host = replacer->joining;

	if (host->state != SIM_MEMBER_GONE && host->state != SIM_MEMBER_NONE) {
		host->removed = host->manager.written_off = false;
		replacer->joining = NULL;
		replacer->cluster->scenario_counts[SIM_NAMES_REUSED]++;
	} else if (blx__group_member_id(leader->node->group, host->name) != 0) {
		(void)sim_admin_ask(replacer->admin, leader, BLX__OP_REMOVE, host);
	} else {
		sim_disk_wipe(&host->env.disk);
		(void)sim_admin_ask(replacer->admin, leader, BLX__OP_JOIN, host);
	}
}

/* The answer to a removal may be lost. */
static void lost_step(
	struct sim_replacer *replacer, struct sim_member *leader, struct sim_member *lost)
{
	if (blx__group_member_id(leader->node->group, lost->name) != 0) {
		(void)sim_admin_ask(replacer->admin, leader, BLX__OP_REMOVE, lost);
		return;
	}
	sim_member_end(lost, SIM_END_POWER);
	sim_manager_on_end(&lost->manager, true);
	lost->state = SIM_MEMBER_GONE;
	lost->removed = true;
	replacer->joining = successor_make(replacer, lost);
}

static void on_reuse(struct sim_event *event)
{
	struct sim_replacer *replacer = event->data;
	struct sim_cluster *cluster = replacer->cluster;
	struct sim_member *leader = sim_cluster_leader(cluster);
	struct sim_member *leaving = replacer->leaving;

	sim_event_after(cluster->world, event, sim_spread(&replacer->rng, 10, 1000) * SIM_MS);
	if (sim_admin_busy(replacer->admin) || leader == NULL) {
		return;
	}
	replacer->leaving = NULL;
	if (replacer->joining != NULL) {
		join_step(replacer, leader);
	} else if (leaving != NULL && leaving->removed) {
		replacer->joining = successor_make(replacer, leaving);
	} else if (find_lost(cluster) != NULL) {
		lost_step(replacer, leader, find_lost(cluster));
	} else if (!replacer->is_calm && (cluster->plan->faults & LOSSES) == 0 &&
		   cluster->world->now_ns > 3 * SIM_S && sim_chance(&replacer->rng, 300)) {
		remove_one(replacer);
	}
}

bool sim_replacer_done(const struct sim_replacer *replacer, char *ret_why, size_t size)
{
	const struct sim_member *host = replacer->joining != NULL   ? replacer->joining
					: replacer->leaving != NULL ? replacer->leaving
								    : find_lost(replacer->cluster);

	if (replacer->cluster->plan->scenario != SIM_SCENARIO_REUSE || host == NULL) {
		return true;
	}
	(void)snprintf(ret_why, size, "no host can join under the name %s", host->name);
	return false;
}

/* ---- the whole ---- */

static void on_next(struct sim_event *event)
{
	struct sim_replacer *replacer = event->data;
	struct sim_member *leader = sim_cluster_leader(replacer->cluster);
	uint64_t wait_ms = sim_spread(&replacer->rng, 10, 300);

	if (replacer->joining != NULL && sim_member_is_up(replacer->joining)) {
		replacer->cluster->scenario_counts[SIM_NAMES_REUSED]++;
		replacer->joining = NULL;
	}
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
	sim_event_init(&replacer->next,
		cluster->plan->scenario == SIM_SCENARIO_REUSE ? on_reuse : on_next, replacer);
}

void sim_replacer_begin(struct sim_replacer *replacer)
{
	const struct sim_plan *plan = replacer->cluster->plan;

	/* The restorer would give the new member the disk of the one that it has replaced. */
	if ((plan->restores && plan->faults == 0) || plan->scenario == SIM_SCENARIO_CLONE) {
		return;
	}
	if (plan->scenario == SIM_SCENARIO_REUSE) {
		sim_event_after(replacer->cluster->world, &replacer->next, SIM_S);
		return;
	}
	if ((plan->operators > 0 || (plan->vms > 0 && !plan->crowd)) && !plan->upgrade &&
		!plan->liveness && (plan->faults & LOSSES) == 0 &&
		sim_chance(&replacer->rng, 500)) {
		sim_event_after(replacer->cluster->world, &replacer->next,
			sim_spread(&replacer->rng, 500, 4000) * SIM_MS);
	}
}

void sim_replacer_end(struct sim_replacer *replacer)
{
	replacer->is_calm = true;
	if (replacer->cluster->plan->scenario != SIM_SCENARIO_REUSE) {
		sim_event_cancel(replacer->cluster->world, &replacer->next);
	}
}
