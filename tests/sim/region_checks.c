/* SPDX-License-Identifier: Apache-2.0 */
/* What must hold in two clusters after each command. */
#include "core/base/assert.h"
#include "store/record/cluster/lease_record.h"
#include "store/machine/machine_impl.h"
#include "sim/world/memory.h"
#include "cluster/member/impl.h"
#include "regions.h"

typedef unsigned long long ull;

/* A command that was applied. The side is still as it was before. */
struct step {
	struct sim_regions *regions;
	struct sim_world *world;
	struct sim_side *side;
	const struct blx__machine *machine;
	unsigned accounts;
	bool is_txn;
	struct blx__region_command command; /* verb 0: it is none of these, or was refused */
};

/* Returns the deal whose value the account has in the tree. */
static uint32_t read_account(
	const struct step *step, const struct blx__tree *tree, unsigned i, uint64_t *ret_revision)
{
	const struct blx__key *key = &step->regions->keys[i];
	const struct blx__item *item = blx__tree_get(tree, key->bytes, key->len);
	uint32_t id = item != NULL ? sim_bank_deal_of(
					     step->regions, blx__item_value(item), item->value_len)
				   : 0;

	if (item != NULL && (step->regions->deals[id].writes >> i & 1) == 0) {
		sim_fail(step->world, "account %u has a value that nobody wrote", i);
		id = 0;
	}
	*ret_revision = item != NULL ? item->mod_revision : 0;
	return id;
}

static void check_mark(const struct step *step, unsigned i, uint32_t id)
{
	const struct blx__key *key = &step->regions->marks[i];
	const struct blx__item *item = blx__tree_get(step->machine->tree, key->bytes, key->len);

	if ((item != NULL ? sim_bank_deal_of(step->regions, blx__item_value(item), item->value_len)
			  : 0) != (id % 2 != 0 ? id : 0)) {
		sim_fail(step->world, "mark: in %s that of account %u does not fit deal %u",
			step->side->name, i, id);
	}
}

static void note_revision(const struct step *step, unsigned i, struct sim_sighting seen)
{
	struct sim_regions *regions = step->regions;
	size_t count = regions->sightings_count[i];
	size_t k;

	for (k = 0; k < count && regions->sightings[i][k].revision != seen.revision; k++) {
	}
	if (k == count) {
		regions->sightings[i] =
			sim_resize(regions->sightings[i], (count + 1) * sizeof seen);
		regions->sightings[i][regions->sightings_count[i]++] = seen;
	} else if (regions->sightings[i][k].deal != seen.deal) {
		sim_fail(step->world,
			"one value a revision: %s has deal %u in account %u at revision %llu, "
			"which "
			"was that of deal %u",
			step->side->name, seen.deal, i, (ull)seen.revision,
			regions->sightings[i][k].deal);
	}
	step->side->shows[i] = seen.deal;
	step->side->revisions[i] = seen.revision;
}

/* Returns whether the version is the later one, or was replaced on the way to that. */
static bool leads_to(const struct sim_regions *regions, unsigned i, uint32_t id, uint32_t later)
{
	while (later > id) {
		later = regions->deals[later].versions[i].parent;
	}
	return later == id;
}

/* ---- a cluster's own writes ---- */

/* A shard learns of a demotion later than the system group, and a prepared part must finish. */
static void check_may_write(const struct step *step, uint32_t id)
{
	const struct sim_side *side = step->side;
	const struct sim_transfer *deal = &step->regions->deals[id];

	if (side->is_replaced) {
		sim_fail(step->world, "two writers: %s applies deal %u after a planned switchover",
			side->name, id);
	} else if (side->is_fenced) {
		sim_fail(step->world, "fence confirmed: %s applies deal %u in group %u", side->name,
			id, step->machine->group);
	} else if (side->region.role != BLX__REGION_PRIMARY &&
		   (deal->is_late || (step->is_txn && step->machine->group == BLX__SYSTEM_GROUP))) {
		sim_fail(step->world, "fenced: %s applies deal %u with role %u in epoch %llu",
			side->name, id, side->region.role, (ull)side->region.claim.epoch);
	} else if (deal->is_denied) {
		sim_fail(step->world, "not applied: %s applies deal %u, which was refused",
			side->name, id);
	}
}

static void see_write(const struct step *step, unsigned i, struct sim_sighting seen)
{
	struct sim_regions *regions = step->regions;
	struct sim_transfer *deal = &regions->deals[seen.deal];
	struct sim_version *version = &deal->versions[i];

	sim_tell(step->world, step->side->name, "applies deal %u to account %u in group %u at %llu",
		seen.deal, i, step->machine->group, (ull)seen.revision);
	if (seen.deal == 0 || version->order != 0 || version->parent != step->side->shows[i]) {
		sim_fail(step->world, "lost write: in %s account %u goes from deal %u to deal %u",
			step->side->name, i, step->side->shows[i], seen.deal);
		return;
	}
	check_may_write(step, seen.deal);
	regions->counters[SIM_REGION_SPREAD] += deal->applied == 0 && !step->is_txn;
	deal->applied |= 1u << i;
	deal->line = step->side->line;
	deal->is_spread = !step->is_txn;
	version->revision = seen.revision;
	version->order = ++regions->order;
	version->group = (uint8_t)step->machine->group;
	note_revision(step, i, seen);
}

static void see_own_accounts(const struct step *step)
{
	const struct blx__machine *machine = step->machine;
	struct sim_side *side = step->side;
	unsigned i;

	for (i = 0; i < step->accounts; i++) {
		const struct blx__key *key = &step->regions->keys[i];
		enum blx__custody custody = blx__holdings_custody(
			&machine->holdings, machine->group, key->bytes, key->len);
		struct sim_sighting seen;

		/* The source of a move keeps the old value until the release. */
		if (custody == BLX__CUSTODY_NONE ||
			(custody == BLX__CUSTODY_FROZEN && side->holder[i] != machine->group)) {
			continue;
		}
		side->holder[i] = (uint8_t)machine->group;
		seen.deal = read_account(step, machine->tree, i, &seen.revision);
		if (seen.deal != side->shows[i] || seen.revision != side->revisions[i]) {
			see_write(step, i, seen);
			check_mark(step, i, seen.deal);
		}
	}
}

/* ---- what a follower shows ---- */

static const struct sim_reign *reign_of(
	const struct sim_regions *regions, const struct blx__region_position *position)
{
	unsigned i = regions->reigns_count;

	while (i > 0 && !blx__region_same_history(&regions->reigns[i - 1].position, position)) {
		i--;
	}
	return i > 0 ? &regions->reigns[i - 1] : NULL;
}

static void mark_shown(const struct step *step, const uint32_t *shows)
{
	struct sim_transfer *deals = step->regions->deals;
	uint32_t id;
	unsigned i;

	for (id = 0; id < step->regions->deals_count; id++) {
		deals[id].shown = 0;
	}
	for (i = 0; i < step->accounts; i++) {
		for (id = shows[i]; id != 0; id = deals[id].versions[i].parent) {
			deals[id].shown |= 1u << i;
		}
	}
}

static void check_whole(const struct step *step, const uint32_t *shows)
{
	const struct sim_transfer *deals = step->regions->deals;
	int64_t sum = 0;
	uint32_t id;
	unsigned i;

	for (id = 1; id < step->regions->deals_count; id++) {
		if (deals[id].shown != 0 && deals[id].applied == 0) {
			sim_fail(step->world, "prefix: %s shows deal %u, which is not committed",
				step->side->name, id);
		} else if (deals[id].shown != 0 && deals[id].shown != deals[id].writes) {
			sim_fail(step->world,
				"prefix: %s shows half of deal %u%s: the accounts %#x of %#x",
				step->side->name, id, deals[id].is_spread ? " over groups" : "",
				deals[id].shown, deals[id].writes);
		}
	}
	for (i = 0; i < step->accounts; i++) {
		sum += deals[shows[i]].versions[i].balance - SIM_REGION_BALANCE;
	}
	if (sum != 0) {
		sim_fail(step->world, "prefix: the sum in %s is off by %lld", step->side->name,
			(long long)sum);
	}
}

/* A deal over groups may be shown before a group has finished it, so it does not tell how far the
 * log of that group is shown. */
static void check_no_gap(const struct step *step, unsigned line)
{
	uint32_t reached[SIM_GROUPS_MAX + 1] = {0};
	uint32_t missing[SIM_GROUPS_MAX + 1] = {0};
	uint32_t id;
	unsigned i;

	for (id = 1; id < step->regions->deals_count; id++) {
		const struct sim_transfer *deal = &step->regions->deals[id];
		unsigned bits = deal->line == line ? deal->applied : 0;

		for (; bits != 0; bits &= bits - 1) {
			const struct sim_version *version = &deal->versions[__builtin_ctz(bits)];
			uint32_t *first = &missing[version->group];

			if (deal->shown == 0 && (*first == 0 || version->order < *first)) {
				*first = version->order;
			} else if (deal->shown != 0 && !deal->is_spread &&
				   version->order > reached[version->group]) {
				reached[version->group] = version->order;
			}
		}
	}
	for (i = 0; i <= SIM_GROUPS_MAX; i++) {
		if (missing[i] != 0 && missing[i] < reached[i]) {
			sim_fail(step->world, "prefix: %s has a gap in group %u, at write %u of %u",
				step->side->name, i, missing[i], reached[i]);
		}
	}
}

static void check_prefix(const struct step *step, const uint32_t *shows)
{
	const struct sim_regions *regions = step->regions;
	const struct sim_reign *reign = reign_of(regions, &step->machine->region.position);
	unsigned i;

	if (reign == NULL) {
		sim_fail(step->world, "prefix: %s is in an unknown epoch", step->side->name);
		return;
	}
	mark_shown(step, shows);
	check_no_gap(step, reign->line);
	check_whole(step, shows);
	for (i = 0; i < step->accounts; i++) {
		if (shows[i] != regions->reigns[reign->line].base[i] &&
			(shows[i] == 0 || regions->deals[shows[i]].line != reign->line)) {
			sim_fail(step->world, "prefix: %s shows deal %u of another history",
				step->side->name, shows[i]);
		}
	}
}

static void see_copy(const struct step *step)
{
	struct sim_regions *regions = step->regions;
	struct sim_side *side = step->side;
	bool may_drop = step->command.verb == BLX__REGION_ACCEPT ||
			(side->region.flags & BLX__REGION_DISCARDING) != 0;
	uint64_t revisions[SIM_ACCOUNTS_MAX] = {0};
	uint32_t shows[SIM_ACCOUNTS_MAX] = {0};
	unsigned i;

	for (i = 0; i < step->accounts; i++) {
		shows[i] = read_account(step, step->machine->tree, i, &revisions[i]);
	}
	if (memcmp(revisions, side->revisions, sizeof revisions) == 0 &&
		memcmp(shows, side->shows, sizeof shows) == 0 &&
		blx__region_position_equal(
			&side->region.position, &step->machine->region.position)) {
		return;
	}
	regions->counters[SIM_REGION_STATES]++;
	check_prefix(step, shows);
	for (i = 0; i < step->accounts; i++) {
		const struct sim_transfer *deal = &regions->deals[shows[i]];

		if (!may_drop && !leads_to(regions, i, side->shows[i], shows[i])) {
			sim_fail(step->world, "dropped unseen: %s loses deal %u of account %u",
				side->name, side->shows[i], i);
		}
		if (!deal->is_spread && revisions[i] != deal->versions[i].revision) {
			sim_fail(step->world, "prefix: in %s account %u has another revision",
				side->name, i);
		}
		check_mark(step, i, shows[i]);
		if (revisions[i] != side->revisions[i] || shows[i] != side->shows[i]) {
			note_revision(step, i, (struct sim_sighting){revisions[i], shows[i]});
		}
	}
}

/* Notes what the diff must say of an account that the cluster has written after the fork. Only
 * an exact diff knows of a removal if the source has written the key again. */
static void expect_in_diff(const struct step *step, unsigned i, uint32_t own, uint32_t other)
{
	struct sim_side *side = step->side;
	uint32_t base = own;
	bool is_theirs;
	bool has_mark;

	while (!leads_to(step->regions, i, base, other)) {
		base = step->regions->deals[base].versions[i].parent;
	}
	is_theirs = other != base;
	has_mark = own % 2 != 0 || (other % 2 != 0 && base % 2 != 0);
	side->lost |= (own % 2 != 0 || (has_mark && !is_theirs) ? 3u : 1u) << 2 * i;
	side->changed |= (has_mark ? 3u : 1u) << 2 * i;
	if (is_theirs) {
		side->superseded |= (has_mark && (other % 2 != 0 || base % 2 != 0) ? 3u : 1u)
				    << 2 * i;
	}
}

static void see_divergence(const struct step *step)
{
	const struct blx__region *region = &step->machine->region;
	struct sim_side *side = step->side;
	unsigned i;

	side->holds++;
	side->lost = side->changed = side->superseded = 0;
	side->is_exact = blx__region_same_history(&region->staging.origin.fork, &region->position);
	step->regions->counters[SIM_REGION_DIVERGED]++;
	for (i = 0; i < step->accounts; i++) {
		uint64_t revision;
		uint32_t other = read_account(step, step->machine->staged, i, &revision);

		if (!leads_to(step->regions, i, side->shows[i], other)) {
			expect_in_diff(step, i, side->shows[i], other);
		}
	}
}

/* ---- promotions and leases ---- */

static void begin_reign(const struct step *step, bool is_own)
{
	struct sim_regions *regions = step->regions;
	struct sim_reign *reign = &regions->reigns[regions->reigns_count];

	INVARIANT(regions->reigns_count < SIM_REIGNS_MAX);
	step->side->line = is_own ? step->side->line : regions->reigns_count;
	*reign = (struct sim_reign){
		.position = step->machine->region.position, .line = step->side->line};
	memcpy(reign->base, step->side->shows, sizeof reign->base);
	regions->reigns_count++;
}

/* The source may have been promoted by force since it gave way. Then nothing is promised. */
static void check_switchover(const struct step *step)
{
	struct sim_side *side = step->side;
	struct sim_side *old = &step->regions->sides[side == &step->regions->sides[0]];

	step->regions->counters[SIM_REGION_PLANNED]++;
	if (!blx__region_same_history(&old->region.position, &side->region.position)) {
		return;
	}
	old->is_replaced = true;
	if (old->region.role == BLX__REGION_PRIMARY) {
		sim_fail(step->world, "two writers: %s takes over from a primary", side->name);
	} else if (memcmp(old->shows, side->shows, sizeof side->shows) != 0) {
		sim_fail(step->world, "switchover: %s takes over without all writes", side->name);
	}
}

/* The follower could not take over, so no cluster would take writes until an operator acts. */
static void check_gives_way(const struct step *step)
{
	const struct sim_side *next = &step->regions->sides[step->side == &step->regions->sides[0]];

	if ((next->region.flags & BLX__REGION_HELD) != 0 &&
		blx__region_same_history(&next->region.staging.to, &step->side->region.position)) {
		sim_fail(step->world, "switchover: %s gives way to a diverged follower",
			step->side->name);
	}
}

/* The old primary may have been promoted again since its answer. */
static void see_told(const struct step *step)
{
	struct sim_side *old = &step->regions->sides[step->side == &step->regions->sides[0]];
	unsigned i;

	old->is_fenced |= old->region.role != BLX__REGION_PRIMARY &&
			  blx__region_claim_equal(&old->region.claim, &step->machine->region.claim);
	/* A write needs a rare partition, but the group could take it in any. */
	for (i = 0; old->is_fenced && i < step->accounts; i++) {
		if (old->holder[i] != BLX__SYSTEM_GROUP) {
			sim_fail(step->world,
				"fence confirmed: group %u of %s still holds account %u",
				old->holder[i], old->name, i);
		}
	}
}

static void see_promotion(const struct step *step)
{
	struct sim_side *side = step->side;
	unsigned i;

	if (step->command.verb == BLX__REGION_TAKE_OVER) {
		check_switchover(step);
	}
	step->regions->counters[SIM_REGION_FORCED] += step->command.is_forced;
	side->is_replaced = false;
	side->is_fenced = false;
	begin_reign(step, blx__region_id_equal(side->region.position.cluster,
				  step->machine->region.position.cluster));
	for (i = 0; side->region.role == BLX__REGION_FOLLOWER && i < SIM_REGION_LEASES; i++) {
		if (side->lease_ns[i] != 0) {
			side->lease_ns[i] = step->world->now_ns;
			step->regions->counters[SIM_REGION_INHERITED]++;
		}
	}
}

static void see_leases(const struct step *step)
{
	struct sim_side *side = step->side;
	uint8_t key[BLX__LEASE_KEY_LEN];
	unsigned i;

	for (i = 0; i < SIM_REGION_LEASES; i++) {
		uint64_t age_ms = (step->world->now_ns - side->lease_ns[i]) / SIM_MS;

		blx__lease_key(sim_bank_lease(i), key);
		if (blx__tree_get(step->machine->tree, key, sizeof key) != NULL) {
			side->lease_ns[i] =
				side->lease_ns[i] != 0 ? side->lease_ns[i] : step->world->now_ns;
			continue;
		}
		if (side->lease_ns[i] != 0 && step->command.verb == 0 &&
			(side->region.role != BLX__REGION_PRIMARY || age_ms < SIM_REGION_TTL_MS)) {
			sim_fail(step->world,
				"full time: %s, with role %u, ends a lease after %llu ms",
				side->name, side->region.role, (ull)age_ms);
		}
		side->lease_ns[i] = 0;
	}
}

/* ---- the whole ---- */

static void see_verb(const struct step *step)
{
	static const char *const names[] = {"", "FOLLOW", "PAUSE", "RESUME", "ACCEPT", "DEMOTE",
		"PROMOTE", "FENCE", "TAKE_OVER", "TOLD", "BIND", "APPLY", "STAGE", "RELEASE"};
	const struct blx__region *before = &step->side->region;
	const struct blx__region *region = &step->machine->region;
	uint8_t verb = step->command.verb;

	sim_tell(step->world, step->side->name,
		"applies %s%s: role %u, flags %#x, epoch %llu, data of %llu at %llu%s",
		verb < sizeof names / sizeof names[0] ? names[verb] : "a verb",
		step->command.is_forced ? " by force" : "", region->role, region->flags,
		(ull)region->claim.epoch, (ull)region->position.epoch,
		(ull)region->position.revision, region->position.cut != 0 ? ", a cut" : "");
	step->regions->counters[SIM_REGION_IMAGES] += step->command.is_last;
	if (blx__region_claim_beats(&before->claim, &region->claim)) {
		sim_fail(step->world, "fenced: the epoch of %s goes back", step->side->name);
	}
	if (region->role == BLX__REGION_PRIMARY && before->role != BLX__REGION_PRIMARY) {
		see_promotion(step);
	}
	if (verb == BLX__REGION_TOLD) {
		see_told(step);
	}
	if (verb == BLX__REGION_FENCE && !step->command.is_forced && region->role != before->role) {
		check_gives_way(step);
	}
	if ((region->flags & ~before->flags & BLX__REGION_HELD) != 0) {
		see_divergence(step);
	}
	step->side->has_followed |= region->role == BLX__REGION_FOLLOWER;
	sim_regions_aim(step->regions, verb);
}

void sim_regions_begin(struct sim_regions *regions)
{
	unsigned i;

	for (i = 0; i < 2; i++) {
		struct step step = {.regions = regions,
			.side = &regions->sides[i],
			.machine = blx__group_machine(sim_regions_any(regions, i)->node->group)};

		step.side->region = step.machine->region;
		begin_reign(&step, false);
	}
}

void sim_regions_see(
	struct sim_regions *regions, struct blx__machine *machine, const struct blx__reply *reply)
{
	const struct blx__command *command = reply->command;
	struct blx__ledger_command outer;
	struct step step = {.regions = regions,
		.world = regions->cluster->world,
		.side = sim_regions_here(regions),
		.machine = machine,
		.accounts = regions->cluster->plan->accounts,
		.is_txn = command != NULL && command->kind == BLX__COMMAND_TXN};

	if (command != NULL && command->kind == BLX__COMMAND_LEDGER && reply->code == 0 &&
		blx__ledger_command_get(command->body, command->body_len, &outer) == 0 &&
		outer.verb == BLX__VERB_REGION) {
		INVARIANT(blx__region_command_get(
				  outer.bytes.data, outer.bytes.len, &step.command) == 0);
	}
	if (step.command.verb != 0 && step.side->region.role == BLX__REGION_FOLLOWER &&
		machine->holdings.count == 0) {
		if (machine->region.role == BLX__REGION_FOLLOWER) {
			see_copy(&step);
		}
	} else {
		see_own_accounts(&step);
	}
	if (step.command.verb != 0) {
		see_verb(&step);
	}
	if (machine->group == BLX__SYSTEM_GROUP) {
		see_leases(&step);
		step.side->region = machine->region;
	}
}
