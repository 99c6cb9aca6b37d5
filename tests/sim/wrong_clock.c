/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The wall clock of one member jumps by years, ahead and back, also while the member is down. It
 * may stay wrong after the faults. The time of no group may follow it, unless it is the only voter.
 * A token must work afterwards, and expire (sim_cluster_settled()). Tenants judge the leases.
 */
#include "upkeep.h"

#include "cluster/member/impl.h"
#include "cluster/shard/replica.h"
#include "groups.h"

#define YEAR_MS (INT64_C(365) * 24 * 3600 * 1000)
#define POLL_NS (20 * SIM_MS)

/* A member overrates the time in a hello by as long as the handshake has taken. */
#define AHEAD_MAX_MS 60000

static void check_group(struct sim_upkeep *upkeep, const struct sim_member *member, unsigned group)
{
	struct sim_world *world = upkeep->cluster->world;
	struct blx__replica *replica = sim_groups_replica(member, group);
	int64_t ahead_ms = replica == NULL
				   ? 0
				   : blx__machine_time_ms(blx__group_machine(replica->group)) -
					     SIM_WALL_BASE_MS - (int64_t)(world->now_ns / SIM_MS);

	if (ahead_ms > AHEAD_MAX_MS) {
		sim_fail(world, "wrong clock: the time of group %u is %lld s ahead at %s", group,
			(long long)(ahead_ms / 1000), member->name);
	}
}

static bool is_alone(const struct sim_member *member)
{
	const struct blx__members *members;
	const struct blx__member *own;

	if (!sim_member_is_up(member)) {
		return false;
	}
	members = blx__group_members(member->node->group);
	own = blx__members_find(members, member->node->identity.id);
	return own != NULL && own->role == BLX__VOTER && blx__members_voters(members) == 1;
}

static void on_poll(struct sim_event *event)
{
	struct sim_upkeep *upkeep = event->data;
	struct sim_cluster *cluster = upkeep->cluster;
	unsigned group;
	unsigned i;

	upkeep->was_alone = upkeep->was_alone || is_alone(upkeep->wrong);
	if (upkeep->was_alone) {
		return;
	}
	for (i = 0; i < cluster->count; i++) {
		for (group = 0; group <= cluster->plan->groups; group++) {
			check_group(upkeep, &cluster->members[i], group);
		}
	}
	sim_event_after(cluster->world, event, POLL_NS);
}

static void on_jump(struct sim_event *event)
{
	struct sim_upkeep *upkeep = event->data;
	struct sim_member *member = upkeep->wrong;
	struct sim_member *via = sim_cluster_any(upkeep->cluster, &upkeep->rng);
	int64_t years = (int64_t)sim_spread(&upkeep->rng, 1, 50);
	uint64_t what = blx__rng_below(&upkeep->rng, 4);

	if (upkeep->is_calm) {
		return;
	}
	years = what == 0 ? 0 : what == 1 ? -years : years;
	member->env.wall_offset_ms = years * YEAR_MS;
	upkeep->counters[SIM_UPKEEP_JUMPS]++;
	sim_tell(member->env.world, member->name, "has a wall clock that is off by %lld years",
		(long long)years);
	/* The clock matters most at a start, and in a leader. */
	if (sim_chance(&upkeep->rng, 300)) {
		sim_member_stop(member);
	} else if (via != NULL && sim_chance(&upkeep->rng, 500)) {
		(void)sim_admin_ask(upkeep->admin, via, BLX__OP_TRANSFER, member);
	}
	sim_event_after(
		member->env.world, event, sim_spread(&upkeep->rng, 400 * SIM_MS, 4 * SIM_S));
}

void sim_wrong_clock_init(struct sim_upkeep *upkeep)
{
	struct sim_cluster *cluster = upkeep->cluster;

	upkeep->wrong = &cluster->members[blx__rng_below(&upkeep->rng, cluster->plan->members)];
	sim_event_init(&upkeep->jump, on_jump, upkeep);
	sim_event_init(&upkeep->poll, on_poll, upkeep);
	if (cluster->plan->has_wrong_clock) {
		sim_event_after(cluster->world, &upkeep->poll, 0);
		sim_event_after(
			cluster->world, &upkeep->jump, sim_spread(&upkeep->rng, SIM_MS, 2 * SIM_S));
	}
}

void sim_wrong_clock_check_token(struct sim_upkeep *upkeep)
{
	struct sim_cluster *cluster = upkeep->cluster;
	struct sim_member *joiner = sim_cluster_spare(cluster);
	struct sim_member *via = upkeep->wrong;

	if (!sim_cluster_votes(cluster, via) || sim_chance(&upkeep->rng, 500)) {
		via = sim_upkeep_await_leader(upkeep);
	}
	if (joiner == NULL || via == NULL) {
		return;
	}
	cluster->count++;
	if (sim_upkeep_change(upkeep, via, BLX__OP_JOIN, joiner) == BLX_EPERM &&
		joiner->state == SIM_MEMBER_NONE && !cluster->plan->rules) {
		sim_fail(cluster->world, "wrong clock: a new token of %s is not valid", via->name);
	}
	upkeep->counters[SIM_UPKEEP_TOKENS] += joiner->state != SIM_MEMBER_NONE;
}
