/* SPDX-License-Identifier: Apache-2.0 */
/* The two clusters as a whole: where faults are aimed, and how a run must end. */
#include "regions.h"

#include "store/machine/machine_impl.h"
#include "sim/world/memory.h"
#include "cluster/member/impl.h"

#include <stdlib.h>

typedef unsigned long long ull;

/* Several orders follow each other, and slots may move back one by one. */
#define SETTLE_NS (90 * SIM_S)

/* A forced promotion waits for the longest lease, and a service that has failed for two minutes. */
#define SERVED_NS (300 * SIM_S)

const char *sim_region_counter_name(unsigned i)
{
	static const char *const names[SIM_REGION_COUNTERS] = {"deals", "over groups", "refused",
		"states of followers", "images", "planned promotions", "forced", "diverged",
		"diffs", "exact", "lost keys", "inherited leases", "aimed faults"};

	return names[i];
}

struct sim_side *sim_regions_here(struct sim_regions *regions)
{
	return &regions->sides[sim_cluster_side(regions->cluster, sim_env_current()->host.number)];
}

struct sim_member *sim_regions_any(struct sim_regions *regions, unsigned side)
{
	struct sim_cluster *cluster = regions->cluster;
	unsigned first = (unsigned)blx__rng_below(&regions->rng, cluster->count);
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		struct sim_member *member = &cluster->members[(first + i) % cluster->count];

		if (sim_cluster_side(cluster, member->number) == side && sim_member_is_up(member)) {
			return member;
		}
	}
	return NULL;
}

struct sim_member *sim_regions_leader(struct sim_regions *regions, unsigned side)
{
	struct sim_cluster *cluster = regions->cluster;
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		struct sim_member *member = &cluster->members[i];

		if (sim_cluster_side(cluster, i) == side && sim_member_is_up(member) &&
			member->leads) {
			return member;
		}
	}
	return NULL;
}

/* Hits a leader or the link, at any moment of the next round trip. */
void sim_regions_aim(struct sim_regions *regions, uint8_t verb)
{
	struct sim_cluster *cluster = regions->cluster;
	const struct sim_plan *plan = cluster->plan;
	struct sim_member *victim;

	if ((plan->aims >> verb & 1) == 0 || regions->is_calm ||
		cluster->world->now_ns < regions->aim_ns || !sim_chance(&regions->rng, 400)) {
		return;
	}
	victim = sim_regions_leader(regions, sim_chance(&regions->rng, 500));
	if (victim == NULL || sim_chance(&regions->rng, 250)) {
		sim_nemesis_sever(regions->nemesis);
	} else {
		sim_nemesis_aim_after(regions->nemesis, victim,
			sim_spread(&regions->rng, 100 * SIM_US, 3 * plan->far_ns));
	}
	regions->counters[SIM_REGION_AIMED]++;
	regions->aim_ns = cluster->world->now_ns + plan->fault_ns;
}

/* ---- the end ---- */

/* The accounts may be in other groups. Their versions are compared elsewhere. */
static bool is_subset(const struct blx__tree *tree, const struct blx__tree *other)
{
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, tree, NULL, 0);

	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		const uint8_t *key = blx__item_key(item);
		const struct blx__item *twin = blx__tree_get(other, key, item->key_len);

		if (!blx__region_key_is_local(key, item->key_len) &&
			!blx__item_begins(item, "acct", 5) &&
			(twin == NULL || twin->mod_revision != item->mod_revision ||
				twin->value_len != item->value_len ||
				memcmp(blx__item_value(twin), blx__item_value(item),
					item->value_len) != 0)) {
			return false;
		}
	}
	return true;
}

static const char *miss_in_data(struct sim_regions *regions, unsigned primary)
{
	const struct sim_side *side = &regions->sides[primary];
	struct sim_member *leader = sim_regions_leader(regions, primary);
	const struct blx__machine *source =
		leader != NULL ? blx__group_machine(leader->node->group) : NULL;
	unsigned i;

	for (i = 0; source != NULL && i < regions->cluster->count; i++) {
		const struct sim_member *member = &regions->cluster->members[i];

		if (!sim_member_is_up(member) ||
			!is_subset(source->tree, blx__group_machine(member->node->group)->tree) ||
			!is_subset(blx__group_machine(member->node->group)->tree, source->tree)) {
			return "a member has other values than the primary's leader";
		}
	}
	for (i = 0; i < SIM_REGION_LEASES; i++) {
		if (side->lease_ns[i] != 0) {
			return "a lease has not ended";
		}
	}
	if (source == NULL || blx__tree_count(source->keeps.kept) > 0) {
		return "the primary has no leader, or a value has outlived its lease";
	}
	return memcmp(side->shows, regions->sides[!primary].shows, sizeof side->shows) != 0
		       ? "the follower has other accounts"
		       : NULL;
}

/* Returns what is missing. NULL: nothing. */
static const char *miss(struct sim_regions *regions)
{
	unsigned primary = regions->sides[1].region.role == BLX__REGION_PRIMARY;
	const struct blx__region *source = &regions->sides[primary].region;
	const struct blx__region *follower = &regions->sides[!primary].region;
	const char *why;
	unsigned i;

	if (source->role != BLX__REGION_PRIMARY || follower->role != BLX__REGION_FOLLOWER ||
		(source->flags & BLX__REGION_TELLING) != 0 ||
		follower->flags != BLX__REGION_BOUND ||
		!blx__region_same_history(&source->position, &follower->position) ||
		regions->admin.must_switch) {
		return "the roles are not settled";
	}
	for (i = 0; i < regions->cluster->plan->tellers; i++) {
		if (!regions->tellers[i].is_served) {
			return "a teller is not served";
		}
	}
	why = regions->cluster->plan->services ? sim_region_services_miss(regions, primary) : NULL;
	return why != NULL ? why : miss_in_data(regions, primary);
}

static void describe(struct sim_regions *regions, unsigned side, char *ret_text, size_t size)
{
	const struct blx__region *region = &regions->sides[side].region;
	const struct sim_member *leader = sim_regions_leader(regions, side);

	(void)snprintf(ret_text, size, "%s has role %u, flags %#x, epoch %llu, data of %llu (%s)",
		regions->sides[side].name, region->role, region->flags, (ull)region->claim.epoch,
		(ull)region->position.epoch,
		leader != NULL ? leader->node->regions.pull.error.message : "no leader");
}

static void run_until_settled(struct sim_regions *regions)
{
	struct sim_world *world = regions->cluster->world;
	uint64_t patience_ns = regions->cluster->plan->services ? SERVED_NS : SETTLE_NS;
	uint64_t until_ns = world->now_ns + patience_ns;
	char sides[2][400];
	const char *why;

	while (!world->failed && (why = miss(regions)) != NULL) {
		uint64_t next_ns = world->now_ns + 100 * SIM_MS;

		if (world->now_ns > until_ns) {
			describe(regions, 0, sides[0], sizeof sides[0]);
			describe(regions, 1, sides[1], sizeof sides[1]);
			sim_fail(world, "liveness: %u s without faults, and %s: %s; %s",
				(unsigned)(patience_ns / SIM_S), why, sides[0], sides[1]);
		}
		while (sim_world_step(world, next_ns)) {
		}
	}
}

void sim_regions_settle(struct sim_regions *regions)
{
	unsigned i;

	regions->is_calm = true;
	for (i = 0; regions->cluster->plan->services && i < SIM_HOSTS_MAX; i++) {
		sim_manager_calm(&regions->cluster->members[i].manager);
	}
	run_until_settled(regions);
	if (sim_chance(&regions->rng, 300)) {
		regions->admin.must_switch = true;
		regions->admin.switch_to = regions->sides[0].region.role == BLX__REGION_PRIMARY;
		run_until_settled(regions);
	}
	sim_event_cancel(regions->cluster->world, &regions->admin.guest.next);
}

struct sim_regions *sim_regions_create(struct sim_guests *guests, struct sim_nemesis *nemesis)
{
	struct sim_regions *regions = sim_alloc(sizeof *regions);

	regions->cluster = guests->cluster;
	regions->nemesis = nemesis;
	regions->sides[0].name = "east";
	regions->sides[1].name = "west";
	sim_world_rng(guests->cluster->world, "regions", 0, &regions->rng);
	sim_bank_init(regions, guests);
	sim_region_operator_init(regions, guests);
	if (guests->cluster->plan->services) {
		sim_region_services_init(regions, guests);
	}
	return regions;
}

void sim_regions_destroy(struct sim_regions *regions)
{
	unsigned i;

	if (regions == NULL) {
		return;
	}
	for (i = 0; i < SIM_ACCOUNTS_MAX; i++) {
		free(regions->sightings[i]);
	}
	free(regions->deals);
	free(regions);
}
