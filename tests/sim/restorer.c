/* SPDX-License-Identifier: Apache-2.0 */
#include "restorer.h"

#include "cluster/group/stats.h"
#include "cluster/member/impl.h"
#include "cluster/offline/rebuild.h"
#include "core/base/assert.h"
#include "sim/world/inode.h"

#define DIR_NAME "blixard"

enum step { CHOOSE, STOP, RESTORE, CHECK };

/* ---- what it does to a member ---- */

void sim_image_take(struct sim_member *member)
{
	if (member->image != NULL) {
		sim_inode_unref(member->image);
	}
	member->image = sim_inode_copy(sim_inode_child(member->env.disk.root, DIR_NAME));
}

void sim_image_restore(struct sim_member *member)
{
	struct sim_inode *root = member->env.disk.root;

	PRE(member->node == NULL && member->image != NULL);

	sim_inode_unlink(root, DIR_NAME);
	sim_inode_link(root, DIR_NAME, member->image);
	sim_inode_sync_names(root);
	sim_inode_unref(member->image);
	member->image = NULL;
	member->went_back = true;
	sim_tell(member->env.world, member->name, "has an old image of its disk");
}

int sim_rebuild(struct sim_member *member, bool is_forced)
{
	int rv;

	PRE(member->node == NULL);

	sim_env_enter(&member->env, true);
	rv = blx__rebuild(&member->env.env, "/" DIR_NAME, is_forced, NULL);
	sim_env_leave(&member->env);
	sim_tell(member->env.world, member->name, "is rebuilt: %s", blx_strerror(rv));
	return rv;
}

bool sim_replicas_agree(struct sim_cluster *cluster)
{
	struct blx__machine_stats first = {0};
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		struct blx__machine_stats stats;

		if (!sim_member_is_up(&cluster->members[i])) {
			continue;
		}
		blx__machine_stats_get(blx__node_machine(cluster->members[i].node), &stats);
		if (first.index != 0 && (stats.index != first.index || stats.hash != first.hash)) {
			return false;
		}
		first = stats;
	}
	return true;
}

/* ---- in random runs ---- */

void sim_plan_restores(struct sim_plan *plan)
{
	plan->restores = true;
	plan->members = plan->members < 3 ? 3 : plan->members;
	plan->faults &= ~(unsigned)(SIM_FAULT_MEMBERS | SIM_FAULT_WIPE | SIM_FAULT_GHOST |
				    SIM_FAULT_DISK | SIM_FAULT_FULL);
	if (plan->seed % 2 == 0) {
		plan->faults = 0;
	}
}

/* Returns whether some replica of the group counts the member as a voter. */
static bool is_voter_of(const struct sim_member *member, unsigned group)
{
	const struct sim_cluster *cluster = member->cluster;
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		const struct sim_member *other = &cluster->members[i];
		const struct blx__replica *replica =
			sim_member_is_up(other) ? blx__shards_replica(&other->node->shards, group)
						: NULL;
		const struct blx__member *listed =
			replica != NULL
				? blx__group_member(replica->group, member->node->identity.id)
				: NULL;

		if (listed != NULL && listed->role == BLX__VOTER) {
			return true;
		}
	}
	return false;
}

/* A rebuilt member opens its emptied replicas only after it has caught up in the system group. */
static bool is_whole_in(const struct sim_member *member, unsigned group)
{
	const struct blx__shards *shards = &member->node->shards;
	const struct blx__replica *replica = blx__shards_replica(shards, group);

	if (replica == NULL) {
		return shards->remains[group].floor.index == 0 || !is_voter_of(member, group);
	}
	return blx__group_info(replica->group)->caught_up &&
	       !blx__group_is_below_floor(replica->group);
}

/* Returns whether the member runs, and has all that it once had, in each group. */
static bool is_whole(const struct sim_member *member)
{
	unsigned i;

	for (i = 0; sim_member_is_up(member) && i < BLX__GROUPS_MAX; i++) {
		if (!is_whole_in(member, i)) {
			return false;
		}
	}
	return sim_member_is_up(member);
}

/* As the nemesis leaves each group a majority in the end, this leaves it a complete replica. A
 * group without one waits for a recovery, which the story rebuilt-last-replica has. */
static struct sim_member *choose(struct sim_restorer *restorer)
{
	struct sim_cluster *cluster = restorer->cluster;
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		if (!is_whole(&cluster->members[i])) {
			return NULL;
		}
	}
	return &cluster->members[blx__rng_below(&restorer->rng, cluster->count)];
}

/* One of two voters refuses until its log shows that the change to two is committed. */
static void rebuild_victim(struct sim_restorer *restorer)
{
	struct sim_member *victim = restorer->victim;
	bool may_refuse = blx__members_voters(blx__group_members(victim->node->group)) == 2;
	int rv;

	sim_member_end(victim, SIM_END_KILL);
	rv = sim_rebuild(victim, true);
	if (rv == 0) {
		restorer->done++;
	} else if (rv != BLX_ECONFLICT || !may_refuse) {
		sim_fail(victim->env.world, "%s cannot be rebuilt", victim->name);
	}
	sim_member_start_after(victim, sim_spread(&restorer->rng, SIM_MS, 500 * SIM_MS));
}

/* A group with shards may have one voter or two, and then loses writes with such a disk. */
static bool may_restore(const struct sim_plan *plan)
{
	return plan->faults == 0 && plan->groups == 0;
}

static uint64_t committed_of(const struct sim_member *member)
{
	return blx__raft_committed(blx__group_raft(member->node->group));
}

/* Returns the time until the next step, in election timeouts. */
static unsigned take_step(struct sim_restorer *restorer)
{
	struct sim_member *victim = restorer->victim;
	struct sim_member *leader = sim_cluster_leader(restorer->cluster);

	/* There are no other faults, but a host of a site may reset itself or be powered off. */
	if (restorer->step == STOP ? !sim_member_is_up(victim)
				   : restorer->step == RESTORE && victim->node != NULL) {
		restorer->step = CHOOSE;
	}
	switch ((enum step)restorer->step) {
	case CHOOSE:
		restorer->victim = choose(restorer);
		if (restorer->victim != NULL && !may_restore(restorer->cluster->plan)) {
			rebuild_victim(restorer);
		} else if (restorer->victim != NULL) {
			sim_image_take(restorer->victim);
			restorer->step = STOP;
		}
		return 3;
	case STOP:
		restorer->receipt = 0;
		if (leader != NULL && leader != victim) {
			const struct blx__group *group = leader->node->group;
			uint64_t match =
				blx__raft_match(blx__group_raft(group), victim->node->identity.id);

			restorer->receipt =
				match < committed_of(leader) ? match : committed_of(leader);
			restorer->term = blx__group_term(group);
		}
		sim_member_end(victim, SIM_END_KILL);
		restorer->step = RESTORE;
		return 5; /* the others elect their leaders, and commit what it had */
	case RESTORE:
		sim_image_restore(victim);
		if (sim_member_start(victim) &&
			blx__raft_last(blx__group_raft(victim->node->group)) >= restorer->receipt) {
			restorer->receipt = 0;
		}
		restorer->done++;
		restorer->step = CHECK;
		return 3;
	case CHECK:
		if (restorer->receipt != 0 && is_whole(victim) && leader != NULL &&
			blx__group_term(leader->node->group) == restorer->term &&
			!blx__group_disk_stats(victim->node->group).went_back) {
			sim_fail(victim->env.world, "the disk of %s went back unnoticed",
				victim->name);
		}
		restorer->step = CHOOSE;
		return 1;
	}
	IMPOSSIBLE("a step of no known kind");
}

static void on_next(struct sim_event *event)
{
	struct sim_restorer *restorer = event->data;
	uint64_t wait_ns =
		(uint64_t)take_step(restorer) * restorer->cluster->plan->election_ms * SIM_MS;

	sim_event_after(restorer->cluster->world, &restorer->next,
		sim_between(&restorer->rng, wait_ns, wait_ns * 3 / 2));
}

void sim_restorer_init(struct sim_restorer *restorer, struct sim_cluster *cluster)
{
	*restorer = (struct sim_restorer){.cluster = cluster};
	sim_world_rng(cluster->world, "restorer", 0, &restorer->rng);
	sim_event_init(&restorer->next, on_next, restorer);
}

void sim_restorer_begin(struct sim_restorer *restorer)
{
	if (restorer->cluster->plan->restores) {
		sim_event_after(restorer->cluster->world, &restorer->next, SIM_S);
	}
}

/* The nemesis starts a member that is down. */
void sim_restorer_end(struct sim_restorer *restorer)
{
	sim_event_cancel(restorer->cluster->world, &restorer->next);
}
