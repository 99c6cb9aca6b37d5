/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster.h"

#include "systemd.h"
#include "mutate.h"
#include "vms.h"
#include "cluster/member/impl.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"

#include <stdio.h>
#include <stdlib.h>

void sim_cluster_link_all(struct sim_cluster *cluster)
{
	unsigned from;
	unsigned to;

	for (from = 0; from < SIM_HOSTS_MAX; from++) {
		for (to = 0; to < SIM_HOSTS_MAX; to++) {
			struct sim_link *link = &cluster->net.links[from][to];
			bool is_near =
				sim_cluster_side(cluster, from) == sim_cluster_side(cluster, to) ||
				from == SIM_CLIENT_HOST || to == SIM_CLIENT_HOST;

			link->latency_ns = is_near ? sim_plan_latency_ns(cluster->plan, from, to)
						   : cluster->plan->far_ns;
			link->jitter_ns = cluster->plan->jitter_ns;
			link->loss = 0;
			sim_net_cut(&cluster->net, from, to, false);
		}
	}
}

bool sim_cluster_create(
	struct sim_cluster *cluster, struct sim_world *world, const struct sim_plan *plan)
{
	unsigned i;

	cluster->world = world;
	cluster->plan = plan;
	cluster->count = plan->members;
	sim_net_init(&cluster->net, world);
	cluster->net.give_up_ns = plan->give_up_ns;
	/* A follower cluster pipelines its requests only if it knows that its source is far. */
	cluster->net.tells_trips =
		plan->apart_ns != 0 || (plan->far_ns != 0 && plan->seed % 5 == 0);
	sim_checks_init(&cluster->checks, world);
	sim_checks_init(&cluster->far_checks, world);
	sim_copies_init(&cluster->copies, world);
	if (plan->has_vip) {
		cluster->copies.count = SIM_UNITS;
	} else if (plan->site) {
		cluster->copies.count = plan->has_data ? SIM_DATA_END : SIM_DATA_UNITS;
	} else if (cluster->vms != NULL) {
		cluster->copies.kind = &sim_vm_units;
		cluster->copies.count = cluster->vms->count;
		cluster->copies.data = cluster->vms;
	}
	for (i = 0; i < SIM_HOSTS_MAX; i++) {
		sim_member_init(&cluster->members[i], cluster, i);
	}
	sim_cluster_link_all(cluster);
	for (i = 0; i < plan->members; i++) {
		if (!sim_member_found(&cluster->members[i], plan->members)) {
			return false;
		}
		cluster->members[i].env.disk.lying = sim_mutations.which == SIM_MUTATE_LYING_DISK;
		if (!sim_member_start(&cluster->members[i])) {
			return false;
		}
	}
	return true;
}

void sim_cluster_finish(struct sim_cluster *cluster)
{
	unsigned i;

	for (i = 0; i < SIM_HOSTS_MAX; i++) {
		sim_member_finish(&cluster->members[i]);
	}
	sim_copies_finish(&cluster->copies);
	sim_net_finish(&cluster->net);
	sim_checks_finish(&cluster->checks);
	sim_checks_finish(&cluster->far_checks);
}

struct sim_member *sim_cluster_leader(struct sim_cluster *cluster)
{
	struct sim_member *leader = NULL;
	uint64_t term = 0;
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		struct sim_member *member = &cluster->members[i];

		if (sim_member_is_up(member) && !member->ghost &&
			blx__group_is_leader(member->node->group) &&
			blx__group_term(member->node->group) > term) {
			leader = member;
			term = blx__group_term(member->node->group);
		}
	}
	return leader;
}

struct sim_member *sim_cluster_any(struct sim_cluster *cluster, struct blx__rng *rng)
{
	unsigned first = (unsigned)blx__rng_below(rng, cluster->count);
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		struct sim_member *member = &cluster->members[(first + i) % cluster->count];

		if (sim_member_is_up(member)) {
			return member;
		}
	}
	return NULL;
}

/* Without keys anybody may pose as a member. With shards, a copy would lead each group that has a
 * single voter. A copy with the key is refused only while the member runs. */
struct sim_member *sim_cluster_impostor(struct sim_cluster *cluster)
{
	const struct sim_plan *plan = cluster->plan;

	return plan->rules && plan->keys_shown && plan->groups == 0 && !plan->is_rolling
		       ? &cluster->members[SIM_HOSTS_MAX - 1]
		       : NULL;
}

struct sim_member *sim_cluster_spare(struct sim_cluster *cluster)
{
	struct sim_member *spare = &cluster->members[cluster->count];
	unsigned max = cluster->handles != NULL ? SIM_CLIENT_HOST : SIM_HOSTS_MAX;

	return cluster->count < max && spare != sim_cluster_impostor(cluster) ? spare : NULL;
}

static const struct blx__member *listed(
	struct sim_cluster *cluster, const struct sim_member *member)
{
	struct sim_member *leader = sim_cluster_leader(cluster);

	if (leader == NULL || member->node == NULL) {
		return NULL;
	}
	return blx__members_find(
		blx__group_members(leader->node->group), member->node->identity.id);
}

bool sim_cluster_has(struct sim_cluster *cluster, const struct sim_member *member)
{
	const struct blx__member *found = listed(cluster, member);

	return found != NULL && found->role != BLX__SPARE;
}

bool sim_cluster_votes(struct sim_cluster *cluster, const struct sim_member *member)
{
	const struct blx__member *found = listed(cluster, member);

	return found != NULL && found->role == BLX__VOTER;
}

static bool member_settled(struct sim_cluster *cluster, const struct sim_member *member,
	const struct blx__raft *lead, char *why, size_t size)
{
	const struct blx__raft *raft;

	if (member->state == SIM_MEMBER_GONE || member->state == SIM_MEMBER_NONE || member->ghost) {
		return true;
	}
	if (!sim_member_is_up(member)) {
		(void)snprintf(why, size, "%s is not up", member->name);
		return false;
	}
	if (!sim_cluster_has(cluster, member)) {
		return true; /* removed, or not in yet */
	}
	raft = blx__group_raft(member->node->group);
	if (blx__raft_applied(raft) != blx__raft_applied(lead) ||
		blx__raft_applied(raft) != blx__raft_committed(lead)) {
		(void)snprintf(why, size,
			"%s has applied up to index %llu, the leader up to %llu of %llu",
			member->name, (unsigned long long)blx__raft_applied(raft),
			(unsigned long long)blx__raft_applied(lead),
			(unsigned long long)blx__raft_committed(lead));
		return false;
	}
	if (!blx__members_equal(blx__group_members(member->node->group),
		    blx__group_members(sim_cluster_leader(cluster)->node->group))) {
		(void)snprintf(why, size, "%s knows other members than the leader", member->name);
		return false;
	}
	return true;
}

void sim_cluster_tell_leaderless(const struct sim_cluster *cluster, char *ret_why, size_t size)
{
	size_t len = (size_t)snprintf(ret_why, size, "nobody leads:");
	unsigned i;

	for (i = 0; i < cluster->count && len < size; i++) {
		const struct sim_member *member = &cluster->members[i];

		if (sim_member_is_up(member)) {
			len += (size_t)snprintf(ret_why + len, size - len,
				" %s is %d in term %llu%s", member->name,
				(int)blx__raft_state(blx__group_raft(member->node->group)),
				(unsigned long long)blx__group_term(member->node->group),
				member->ghost ? ", made anew" : "");
		} else {
			len += (size_t)snprintf(ret_why + len, size - len, " %s is not up (%d)",
				member->name, (int)member->state);
		}
	}
}

/* Who used a token is a member by now, or nothing is left of it. Without a right clock, a token may
 * be valid for long. */
static bool joins_settled(const struct sim_member *leader, char *why, size_t size)
{
	static const char dir[] = ":tokens";
	struct blx__image *image = blx__machine_pin(blx__group_machine(leader->node->group));
	struct blx__token *token = calloc(1, sizeof *token);
	struct blx__cursor cursor;
	struct blx__item *item =
		blx__cursor_seek(&cursor, blx__image_tree(image), (const uint8_t *)dir, sizeof dir);
	bool ok = true;

	for (; ok && blx__item_begins(item, dir, sizeof dir); item = blx__cursor_next(&cursor)) {
		(void)blx__record_decode(blx__record_of(BLX_RECORD_TOKEN), blx__item_value(item),
			item->value_len, token, NULL);
		ok = token->state == BLX_TOKEN_JOINED;
		if (!ok) {
			(void)snprintf(why, size, "the token of %.*s is in state %d",
				(int)(item->key_len - sizeof dir), blx__item_key(item) + sizeof dir,
				token->state);
		}
	}
	free(token);
	blx__image_unref(image);
	return ok;
}

bool sim_cluster_settled(struct sim_cluster *cluster, char *ret_why, size_t size)
{
	struct sim_member *leader = sim_cluster_leader(cluster);
	const struct blx__raft *lead;
	unsigned i;

	if (leader == NULL) {
		sim_cluster_tell_leaderless(cluster, ret_why, size);
		return false;
	}
	if ((cluster->plan->faults & (SIM_FAULT_CLOCK | SIM_FAULT_SUSPEND)) == 0 &&
		!joins_settled(leader, ret_why, size)) {
		return false;
	}
	lead = blx__group_raft(leader->node->group);
	if (blx__raft_committed(lead) < cluster->checks.logs[0].last_index ||
		blx__raft_snapshot_index(lead) > blx__raft_committed(lead)) {
		(void)snprintf(ret_why, size, "the leader has committed up to %llu of %llu",
			(unsigned long long)blx__raft_committed(lead),
			(unsigned long long)cluster->checks.logs[0].last_index);
		return false;
	}
	for (i = 0; i < cluster->count; i++) {
		if (!member_settled(cluster, &cluster->members[i], lead, ret_why, size)) {
			return false;
		}
	}
	return true;
}
