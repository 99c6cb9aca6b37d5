/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operator of two clusters. While there are faults, it gives orders by chance, and some are
 * foolish. Afterwards it gives only those that the clusters need, and waits for all that they do by
 * themselves.
 */
#include "core/base/fresh.h"
#include "regions.h"
#include "store/request/op.h"

#include <jansson.h>

#define TIMEOUT_MS 1500

/* An order is a verb of machine/region/region.h, or one of these. */
enum { WAIT = 0, STATUS = 32, DIFF = 33, FORCED = 64 };

static struct sim_region_operator *admin_of(struct sim_guest *guest)
{
	return blx__container_of(guest, struct sim_region_operator, guest);
}

static bool has(const struct blx__region *region, unsigned flags)
{
	return (region->flags & flags) != 0;
}

/* ---- what to do ---- */

static unsigned look_then_accept(const struct sim_region_operator *admin, unsigned side)
{
	return admin->diffed[side] == admin->regions->sides[side].holds ? BLX__REGION_ACCEPT : DIFF;
}

/* A source without shards that was demoted can still hand over without a loss. */
static unsigned choose_for_follower(const struct sim_region_operator *admin, unsigned side)
{
	const struct blx__region *own = &admin->regions->sides[side].region;
	const struct blx__region *other = &admin->regions->sides[!side].region;
	struct blx__region_claim data = {
		other->family, other->position.cluster, other->position.epoch};

	if (has(own, BLX__REGION_HELD)) {
		return look_then_accept(admin, side);
	}
	if (has(own, BLX__REGION_PAUSED)) {
		return BLX__REGION_RESUME;
	}
	if (other->role == BLX__REGION_FOLLOWER || blx__region_claim_beats(&own->claim, &data)) {
		return other->role == BLX__REGION_PRIMARY ? WAIT : BLX__REGION_PROMOTE | FORCED;
	}
	if (blx__region_check_source(own, &data, NULL) != 0) {
		return BLX__REGION_FOLLOW;
	}
	return !has(own, BLX__REGION_PROMOTING) &&
			       (other->role == BLX__REGION_DEMOTED || admin->must_switch)
		       ? BLX__REGION_PROMOTE
		       : WAIT;
}

static unsigned choose_needed(const struct sim_region_operator *admin, unsigned side)
{
	const struct blx__region *own = &admin->regions->sides[side].region;
	const struct blx__region *other = &admin->regions->sides[!side].region;

	if (side == 1 && !admin->regions->sides[1].has_followed &&
		own->role == BLX__REGION_PRIMARY) {
		return BLX__REGION_FOLLOW;
	}
	if (own->role == BLX__REGION_FOLLOWER) {
		return choose_for_follower(admin, side);
	}
	if (own->role == BLX__REGION_DEMOTED) {
		return other->role == BLX__REGION_PRIMARY   ? BLX__REGION_FOLLOW
		       : other->role == BLX__REGION_DEMOTED ? BLX__REGION_PROMOTE | FORCED
							    : WAIT;
	}
	if (other->role != BLX__REGION_PRIMARY || own->claim.epoch > other->claim.epoch ||
		!admin->regions->sides[1].has_followed) {
		return WAIT;
	}
	return has(other, BLX__REGION_TELLING) &&
			       blx__region_claim_beats(&other->claim, &own->claim)
		       ? WAIT
		       : BLX__REGION_DEMOTE;
}

static unsigned choose_by_chance(struct sim_region_operator *admin, unsigned side)
{
	static const uint8_t for_follower[] = {BLX__REGION_PAUSE, BLX__REGION_PROMOTE,
		BLX__REGION_PROMOTE, BLX__REGION_PROMOTE | FORCED, BLX__REGION_PROMOTE | FORCED,
		STATUS};
	const struct blx__region *own = &admin->regions->sides[side].region;
	struct blx__rng *rng = &admin->guest.rng;
	unsigned needed = choose_needed(admin, side);

	if (admin->regions->sides[1].has_followed && sim_chance(rng, 70)) {
		return (unsigned)sim_between(rng, BLX__REGION_FOLLOW, BLX__REGION_PROMOTE) |
		       (sim_chance(rng, 300) ? FORCED : 0);
	}
	if (own->role == BLX__REGION_FOLLOWER && !has(own, BLX__REGION_HELD) &&
		sim_chance(rng, own->position.revision == 0 || has(own, BLX__REGION_PROMOTING)
					? 30
					: 300)) {
		return for_follower[blx__rng_below(rng, sizeof for_follower)];
	}
	return needed;
}

/* ---- asking ---- */

static size_t addresses_of(const struct sim_cluster *cluster, unsigned side, char *ret_text)
{
	size_t len = 0;
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		if (sim_cluster_side(cluster, i) == side) {
			len += (size_t)snprintf(ret_text + len, BLX__REGION_ADDRESSES_SIZE - len,
				"%sunix:%s", len > 0 ? "," : "", cluster->members[i].socket);
		}
	}
	return len;
}

static void give(struct sim_region_operator *admin, struct sim_member *member, unsigned order)
{
	const struct sim_side *side = &admin->regions->sides[admin->side];
	struct blx__region_command command = {
		.verb = (uint8_t)(order % FORCED), .is_forced = order >= FORCED};
	char addresses[BLX__REGION_ADDRESSES_SIZE];
	struct blx__buf body = {0};

	admin->holds = side->holds;
	admin->op = order == STATUS ? BLX__OP_REGION
		    : order == DIFF ? BLX__OP_REGION_DIFF
				    : BLX__OP_REGION_ORDER;
	if (command.verb == BLX__REGION_FOLLOW) {
		command.bytes = (struct blx__span){(const uint8_t *)addresses,
			addresses_of(admin->guest.cluster, !admin->side, addresses)};
	}
	if (order == DIFF) {
		blx__fresh_put(&body, &(struct blx__fresh){.mode = BLX__FRESH_CONFIRMED});
		blx__put_bytes(&body, "", 0);
	} else if (order != STATUS) {
		blx__region_command_put(&body, &command);
	}
	/* Often the reason for force is real. */
	if (order == (BLX__REGION_PROMOTE | FORCED) && sim_chance(&admin->guest.rng, 600)) {
		sim_nemesis_sever(admin->regions->nemesis);
	}
	sim_guest_ask(&admin->guest, member, admin->op, &body, TIMEOUT_MS);
}

static void rest(struct sim_guest *guest)
{
	sim_guest_turn_after(guest, sim_spread(&guest->rng, 20 * SIM_MS, 500 * SIM_MS));
}

static void on_turn(struct sim_guest *guest, struct sim_member *any)
{
	struct sim_region_operator *admin = admin_of(guest);
	struct sim_regions *regions = admin->regions;
	struct sim_member *member;
	unsigned order;

	if (regions->sides[admin->switch_to].region.role == BLX__REGION_PRIMARY) {
		admin->must_switch = false;
	}
	admin->side = !admin->side;
	member = sim_regions_any(regions, admin->side);
	order = regions->is_calm ? choose_needed(admin, admin->side)
				 : choose_by_chance(admin, admin->side);
	/* No service would start for the rest of the faults, so few runs with services have force.
	 */
	if (!regions->is_calm && guest->cluster->plan->services &&
		guest->cluster->plan->seed % 4 != 0) {
		order %= FORCED;
	}
	if (member == NULL || order == WAIT) {
		rest(guest);
	} else {
		give(admin, member, order);
	}
}

/* ---- answers ---- */

/* Returns the bits of the keys in the list, as in struct sim_side. All are on the first page.
 * flag: only those that have it; NULL: all. */
static uint32_t listed_of(const struct sim_regions *regions, const json_t *list, const char *flag)
{
	uint32_t bits = 0;
	size_t k;
	unsigned i;

	for (k = 0; k < json_array_size(list); k++) {
		const char *path =
			json_string_value(json_object_get(json_array_get(list, k), "path"));

		if (flag != NULL && !json_is_true(json_object_get(json_array_get(list, k), flag))) {
			continue;
		}
		for (i = 0; path != NULL && i < 2 * regions->cluster->plan->accounts; i++) {
			const struct blx__key *key =
				i % 2 == 0 ? &regions->keys[i / 2] : &regions->marks[i / 2];
			char text[BLX__PATH_TEXT_SIZE];

			(void)blx__path_format(key->bytes, key->len, text);
			bits |= (uint32_t)(strcmp(path, text) == 0) << i;
		}
	}
	return bits;
}

static void check_diff(struct sim_region_operator *admin, const struct blx__response *response)
{
	struct sim_regions *regions = admin->regions;
	const struct sim_side *side = &regions->sides[admin->side];
	json_t *root = json_loadb((const char *)response->body, response->body_len, 0, NULL);
	uint32_t listed = listed_of(regions, json_object_get(root, "lost"), NULL);
	uint32_t superseded = listed_of(regions, json_object_get(root, "lost"), "superseded");
	bool is_exact = side->is_exact || json_is_true(json_object_get(root, "exact"));

	json_decref(root);
	if ((side->lost & ~listed) != 0 || (is_exact && listed != side->changed)) {
		sim_fail(regions->cluster->world,
			"diff: %s lists the keys %#x, and would lose %#x%s", side->name, listed,
			side->changed, side->is_exact ? "" : " (no known fork)");
	} else if ((listed & ~superseded & ~(side->changed & ~side->superseded)) != 0 ||
		   (is_exact && superseded != side->superseded)) {
		sim_fail(regions->cluster->world,
			"diff: %s offers the keys %#x for a replay, which may apply only %#x",
			side->name, listed & ~superseded, side->changed & ~side->superseded);
	}
	admin->diffed[admin->side] = side->holds;
	regions->counters[SIM_REGION_DIFFS]++;
	regions->counters[SIM_REGION_EXACT] += side->is_exact;
	regions->counters[SIM_REGION_LOST] += (unsigned)__builtin_popcount(side->lost);
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_region_operator *admin = admin_of(guest);
	const struct sim_side *side = &admin->regions->sides[admin->side];

	if (response != NULL && response->code != 0) {
		sim_tell(guest->cluster->world, side->name, "answers the operator with %s: %.*s",
			blx_err_name(response->code), (int)response->message_len,
			response->message_len > 0 ? response->message : "");
	}
	if (response != NULL && response->code == 0 && admin->op == BLX__OP_REGION_DIFF &&
		admin->holds == side->holds) {
		check_diff(admin, response);
	}
	rest(guest);
}

void sim_region_operator_init(struct sim_regions *regions, struct sim_guests *guests)
{
	regions->admin = (struct sim_region_operator){
		.guest = {.turn = on_turn, .answer = on_answer}, .regions = regions};
	sim_guest_init(&regions->admin.guest, guests, "operator", 0);
}
