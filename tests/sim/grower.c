/* SPDX-License-Identifier: Apache-2.0 */
#include "grower.h"

#include "cluster/member/impl.h"
#include "cluster/raft/libraft.h"
#include "store/request/protocol.h"

#include <stddef.h>

static struct sim_member *member_of(struct sim_cluster *cluster, const struct blx__member *member)
{
	if (member->name[0] < 'A' || member->name[0] >= 'A' + SIM_HOSTS_MAX) {
		return NULL;
	}
	return &cluster->members[member->name[0] - 'A'];
}

/* One with the role, any of them alike; NULL: there is none. */
static struct sim_member *pick(
	struct sim_grower *grower, const struct blx__members *members, bool voter)
{
	unsigned first = (unsigned)blx__rng_below(&grower->rng, members->count);
	unsigned i;

	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[(first + i) % members->count];

		if ((member->role == BLX__VOTER) == voter) {
			return member_of(grower->cluster, member);
		}
	}
	return NULL;
}

static void join(struct sim_grower *grower, struct sim_member *via)
{
	struct sim_member *target = sim_cluster_spare(grower->cluster);

	if (target != NULL && sim_admin_ask(grower->admin, via, BLX__OP_JOIN, target)) {
		grower->cluster->count++;
		sim_tell(grower->cluster->world, target->name, "asks %s to be let in", via->name);
	}
}

static void grow(
	struct sim_grower *grower, struct sim_member *via, const struct blx__members *members)
{
	struct sim_member *target = pick(grower, members, false);

	if (target == NULL) {
		join(grower, via);
	} else {
		(void)sim_admin_ask(grower->admin, via, BLX__OP_PROMOTE, target);
	}
}

/* Who is removed does not come back, so while there are slots left for others only. */
static void shrink(
	struct sim_grower *grower, struct sim_member *via, const struct blx__members *members)
{
	struct sim_member *target = pick(grower, members, true);
	bool removes = grower->cluster->count < SIM_HOSTS_MAX && sim_chance(&grower->rng, 400);

	if (target != NULL) {
		(void)sim_admin_ask(
			grower->admin, via, removes ? BLX__OP_REMOVE : BLX__OP_DEMOTE, target);
	}
}

/* Members also move and get other keys, voters as well as learners. */
static bool update(
	struct sim_grower *grower, struct sim_member *via, const struct blx__members *members)
{
	struct sim_member *target = pick(grower, members, sim_chance(&grower->rng, 700));

	return target != NULL && sim_admin_ask(grower->admin, via, BLX__OP_UPDATE, target);
}

static void count(struct sim_grower *grower, unsigned voters)
{
	grower->grown += grower->voters == 1 && voters == 2;
	grower->shrunk += grower->voters == 2 && voters == 1;
	grower->voters = voters;
	if (voters == grower->wanted) {
		grower->wanted = voters > 1 ? 1 : 2 + (unsigned)blx__rng_below(&grower->rng, 2);
	}
}

static void steer(struct sim_grower *grower)
{
	struct sim_member *leader = sim_cluster_leader(grower->cluster);
	struct sim_member *via = sim_cluster_any(grower->cluster, &grower->rng);
	const struct blx__members *members;

	if (leader == NULL || via == NULL) {
		return;
	}
	members = blx__group_members(leader->node->group);
	if (blx__raft_inner(blx__group_raft(leader->node->group))
			->configuration_uncommitted_index == 0) {
		count(grower, blx__members_voters(members));
	}
	if (sim_admin_busy(grower->admin) ||
		(sim_chance(&grower->rng, 300) && update(grower, via, members))) {
		return;
	}
	if (blx__members_voters(members) < grower->wanted) {
		grow(grower, via, members);
	} else if (blx__members_voters(members) > grower->wanted) {
		shrink(grower, via, members);
	}
}

static void again(struct sim_grower *grower)
{
	sim_event_after(grower->cluster->world, &grower->next,
		sim_spread(&grower->rng, 5 * SIM_MS, 200 * SIM_MS));
}

static void on_next(struct sim_event *event)
{
	struct sim_grower *grower = event->data;

	steer(grower);
	again(grower);
}

void sim_grower_init(
	struct sim_grower *grower, struct sim_cluster *cluster, struct sim_admin *admin)
{
	*grower = (struct sim_grower){.cluster = cluster, .admin = admin, .wanted = 2};
	sim_world_rng(cluster->world, "grower", 0, &grower->rng);
	sim_event_init(&grower->next, on_next, grower);
}

void sim_grower_begin(struct sim_grower *grower)
{
	if (grower->cluster->plan->grow) {
		again(grower);
	}
}

void sim_grower_end(struct sim_grower *grower)
{
	sim_event_cancel(grower->cluster->world, &grower->next);
}
