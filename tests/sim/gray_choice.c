/* SPDX-License-Identifier: Apache-2.0 */
/* Which gray faults a run has, and whom they hit. See gray.h. */
#include "gray.h"

#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "groups.h"

#include <stdio.h>
#include <string.h>

#define OF_DISKS   (SIM_GRAY_HUNG_DISK | SIM_GRAY_SLOW_DISK | SIM_GRAY_FLAPPING_DISK)
#define OF_PROCESS (SIM_GRAY_DEAD_HOST | SIM_GRAY_FLAPPING_HOST | SIM_GRAY_FLAPPING_MEMBER)

/* ---- names ---------------------------------------------------------------------- */

static const char *const names[SIM_GRAY_KINDS] = {"hung-disk", "slow-disk", "flapping-disk",
	"cut-links", "lossy-links", "flapping-links", "dead-host", "flapping-host",
	"flapping-member", "pauses", "transfers", "all-disks-slow", "all-disks-hung"};

const char *sim_gray_name(unsigned i)
{
	PRE(i < SIM_GRAY_KINDS);

	return names[i];
}

bool sim_gray_parse(const char *text, unsigned *ret_kinds)
{
	unsigned kinds = 0;

	if (!sim_names_parse(names, SIM_GRAY_KINDS, text, &kinds) || kinds == 0 ||
		((kinds & SIM_GRAY_OF_ALL) != 0 && __builtin_popcount(kinds) > 1 &&
			kinds != SIM_GRAY_SLOW_ELECTION)) {
		return false;
	}
	*ret_kinds = kinds;
	return true;
}

void sim_gray_format(unsigned kinds, char *ret_text, size_t size)
{
	sim_names_format(names, SIM_GRAY_KINDS, kinds, ret_text, size);
}

/* ---- kinds ---------------------------------------------------------------------- */

enum sim_gray_kind sim_gray_pick(struct blx__rng *rng, unsigned kinds)
{
	unsigned kind;

	PRE(kinds != 0);

	do {
		kind = 1U << blx__rng_below(rng, SIM_GRAY_KINDS);
	} while ((kinds & kind) == 0);
	return (enum sim_gray_kind)kind;
}

static unsigned draw_kinds(struct blx__rng *rng, const struct sim_plan *plan)
{
	unsigned kinds = 0;

	if (sim_chance(rng, 150)) {
		if (plan->groups > 0) {
			return SIM_GRAY_ALL_DISKS_HUNG; /* docs/design/simulation.md */
		}
		return sim_chance(rng, 300) ? SIM_GRAY_SLOW_ELECTION
					    : sim_gray_pick(rng, SIM_GRAY_OF_ALL);
	}
	for (uint64_t left = sim_between(rng, 1, 3); left > 0; left--) {
		kinds |= sim_gray_pick(rng, sim_chance(rng, 200) ? OF_DISKS : SIM_GRAY_OF_VICTIMS);
	}
	kinds |= sim_chance(rng, 150) ? SIM_GRAY_PAUSES : 0;
	kinds |= sim_chance(rng, 150) ? SIM_GRAY_TRANSFERS : 0;
	return kinds;
}

/* ---- victims -------------------------------------------------------------------- */

struct sim_member *sim_gray_leader(struct sim_cluster *cluster, unsigned group)
{
	return group == BLX__SYSTEM_GROUP ? sim_cluster_leader(cluster)
					  : sim_groups_leader(cluster->groups, group);
}

struct sim_member *sim_gray_any_of_core(const struct sim_gray *gray, struct blx__rng *rng)
{
	struct sim_cluster *cluster = gray->cluster;
	unsigned first = (unsigned)blx__rng_below(rng, cluster->count);

	for (unsigned i = 0; i < cluster->count; i++) {
		struct sim_member *member = &cluster->members[(first + i) % cluster->count];

		if (sim_gray_is_core(gray, member->number) && sim_member_is_up(member)) {
			return member;
		}
	}
	return NULL;
}

static bool keeps_majority(const struct sim_gray *gray, unsigned group, unsigned victim)
{
	const struct sim_member *leader = sim_gray_leader(gray->cluster, group);
	struct blx__group *led;
	unsigned left = 0;

	if (leader == NULL) {
		return false;
	}
	led = sim_groups_replica(leader, group)->group;
	for (unsigned i = 0; i < gray->cluster->count; i++) {
		const struct blx__node *node = gray->cluster->members[i].node;
		const struct blx__member *listed =
			node != NULL ? blx__group_member(led, node->identity.id) : NULL;

		left += i != victim && sim_gray_is_core(gray, i) && listed != NULL &&
			listed->role == BLX__VOTER;
	}
	return 2 * left > blx__members_voters(blx__group_members(led));
}

/* Returns a bit for each host that the core can spare. */
static unsigned find_spare(const struct sim_gray *gray)
{
	unsigned hosts = 0;

	for (unsigned i = 0; i < gray->cluster->count; i++) {
		bool is_spare = sim_gray_is_core(gray, i);

		for (unsigned group = 0; is_spare && group <= gray->cluster->plan->groups;
			group++) {
			is_spare = keeps_majority(gray, group, i);
		}
		hosts |= (unsigned)is_spare << i;
	}
	return hosts;
}

/* Returns a bit for each victim that can have this fault as well. */
static unsigned find_victims(const struct sim_gray *gray, enum sim_gray_kind kind)
{
	unsigned part = (kind & OF_DISKS) != 0            ? OF_DISKS
			: (kind & SIM_GRAY_OF_LINKS) != 0 ? SIM_GRAY_OF_LINKS
							  : OF_PROCESS;
	unsigned hosts = 0;

	for (unsigned i = 0; i < gray->cluster->count; i++) {
		hosts |= (unsigned)(gray->kinds_of[i] != 0 && (gray->kinds_of[i] & part) == 0) << i;
	}
	return hosts;
}

static unsigned prefer(unsigned hosts, unsigned preferred)
{
	return (hosts & preferred) != 0 ? hosts & preferred : hosts;
}

static unsigned bit_of_leader(struct sim_cluster *cluster, unsigned group)
{
	const struct sim_member *leader = sim_gray_leader(cluster, group);

	return leader != NULL ? 1U << leader->number : 0;
}

/* Prefers leaders, and among these, owners. NULL: no host can take the fault. */
static struct sim_member *choose_victim(
	struct sim_gray *gray, enum sim_gray_kind kind, unsigned owners)
{
	struct sim_cluster *cluster = gray->cluster;
	enum sim_victim aim = cluster->plan->victim;
	unsigned hosts = find_spare(gray);
	unsigned group = BLX__SYSTEM_GROUP;
	unsigned host;

	if (aim == SIM_VICTIM_ANY && sim_chance(&gray->rng, 400)) {
		group = (unsigned)blx__rng_below(&gray->rng, cluster->plan->groups + 1);
	}
	if (aim == SIM_VICTIM_ANY) {
		aim = sim_chance(&gray->rng, 600) ? SIM_VICTIM_LEADER : SIM_VICTIM_FOLLOWER;
	}
	hosts = prefer(hosts, aim == SIM_VICTIM_LEADER ? bit_of_leader(cluster, group)
						       : ~bit_of_leader(cluster, group));
	hosts = hosts != 0 ? prefer(hosts, owners) : find_victims(gray, kind);
	if (hosts == 0) {
		return NULL;
	}
	do {
		host = (unsigned)blx__rng_below(&gray->rng, cluster->count);
	} while ((hosts >> host & 1) == 0);
	return &cluster->members[host];
}

void sim_gray_choose(struct sim_gray *gray, struct sim_admin *admin,
	const struct blx__failover_times *times, unsigned owners)
{
	struct sim_cluster *cluster = admin->cluster;
	unsigned left = cluster->plan->gray_faults;

	*gray = (struct sim_gray){.cluster = cluster,
		.admin = admin,
		.times = *times,
		.core_sync_ns = cluster->plan->disk.high_ns};
	sim_world_rng(cluster->world, "gray", 0, &gray->rng);
	left = left != 0 ? left : draw_kinds(&gray->rng, cluster->plan);
	while (left != 0) {
		struct sim_gray_fault fault = {
			.gray = gray, .kind = sim_gray_pick(&gray->rng, left)};

		left &= ~(unsigned)fault.kind;
		if ((fault.kind & SIM_GRAY_OF_VICTIMS) != 0) {
			fault.victim = choose_victim(gray, fault.kind, owners);
			if (fault.victim == NULL) {
				continue;
			}
			gray->kinds_of[fault.victim->number] |= fault.kind;
		}
		gray->kinds |= fault.kind;
		gray->list[gray->count++] = fault;
	}
}
