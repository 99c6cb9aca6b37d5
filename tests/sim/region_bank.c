/* SPDX-License-Identifier: Apache-2.0 */
/* Who writes in a run with two clusters: tellers, the holder of leases, and who changes shards. */
#include "core/base/assert.h"
#include "store/machine/command.h"
#include "sim/world/memory.h"
#include "cluster/member/impl.h"
#include "regions.h"
#include "store/kv/txn.h"
#include "tenants.h"

#include <stdlib.h>

#define TIMEOUT_MS 1000

static struct sim_region_guest *self_of(struct sim_guest *guest)
{
	return blx__container_of(guest, struct sim_region_guest, guest);
}

static void key_of(const char *path, struct blx__key *ret_key)
{
	INVARIANT(blx__path_parse(path, strlen(path), ret_key->bytes, &ret_key->len, NULL, NULL) ==
		  0);
}

static void add(struct blx__txn *txn, const struct blx__key *key, struct blx__txn_line line)
{
	line.key = key->bytes;
	line.key_len = key->len;
	INVARIANT(blx__txn_add(txn, &line) == 0);
}

/* Returns mostly a member of a primary. The second cluster must be empty when it first follows. */
static struct sim_member *choose_member(struct sim_guest *guest, struct sim_member *any)
{
	struct sim_regions *regions = self_of(guest)->regions;
	unsigned side = sim_cluster_side(guest->cluster, any->number);

	if (regions->sides[side].region.role != BLX__REGION_PRIMARY &&
		sim_chance(&guest->rng, 700)) {
		side = !side;
	}
	return sim_regions_any(regions, regions->sides[1].has_followed ? side : 0);
}

/* ---- tellers ---- */

uint32_t sim_bank_deal_of(const struct sim_regions *regions, const uint8_t *value, size_t len)
{
	uint32_t id = len == 4 ? blx__load_u32(value) : 0;

	return id < regions->deals_count ? id : 0;
}

static uint32_t deal_create(struct sim_regions *regions)
{
	if (regions->deals_count % 256 == 0) {
		regions->deals = sim_resize(
			regions->deals, (regions->deals_count + 256) * sizeof regions->deals[0]);
	}
	regions->deals[regions->deals_count] = (struct sim_transfer){0};
	return regions->deals_count++;
}

static bool all_know_demotion(struct sim_cluster *cluster, unsigned side)
{
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		const struct sim_member *member = &cluster->members[i];

		if (sim_cluster_side(cluster, i) == side &&
			(!sim_member_is_up(member) ||
				blx__machine_is_primary(blx__group_machine(member->node->group)))) {
			return false;
		}
	}
	return true;
}

/* The guards name the values of this moment, as if the teller had guessed them. */
static void plan_deal(struct sim_region_guest *teller, unsigned side)
{
	struct sim_regions *regions = teller->regions;
	struct sim_transfer *deal = &regions->deals[teller->deal];
	unsigned count = (unsigned)sim_between(&teller->guest.rng, 1, 3);
	int32_t taken = 0;
	unsigned i;

	while (count-- > 0) {
		deal->writes |=
			1u << blx__rng_below(&teller->guest.rng, regions->cluster->plan->accounts);
	}
	for (i = 0; deal->writes >> i != 0; i++) {
		struct sim_version *version = &deal->versions[i];
		int32_t amount = deal->writes >> i == 1 ? -taken : (int32_t)(1 + teller->deal % 9);

		if ((deal->writes >> i & 1) != 0) {
			version->parent = regions->sides[side].shows[i];
			version->balance =
				regions->deals[version->parent].versions[i].balance - amount;
			taken += amount;
		}
	}
	deal->is_late = all_know_demotion(regions->cluster, side);
}

static void encode_deal(struct sim_region_guest *teller, unsigned side, struct blx__txn *txn)
{
	const struct sim_regions *regions = teller->regions;
	unsigned writes = regions->deals[teller->deal].writes;
	uint8_t value[4];
	struct blx__txn_line put = {
		.kind = BLX__TXN_PUT, .value = value, .value_len = sizeof value};
	unsigned bits;

	blx__store_u32(value, teller->deal);
	for (bits = writes; bits != 0; bits &= bits - 1) {
		uint64_t revision = regions->sides[side].revisions[__builtin_ctz(bits)];

		add(txn, &regions->keys[__builtin_ctz(bits)],
			(struct blx__txn_line){
				.kind = revision != 0 ? BLX__TXN_IF_REVISION : BLX__TXN_IF_ABSENT,
				.revision = revision});
	}
	for (bits = writes; bits != 0; bits &= bits - 1) {
		add(txn, &regions->keys[__builtin_ctz(bits)], put);
		add(txn, &regions->marks[__builtin_ctz(bits)],
			teller->deal % 2 != 0 ? put
					      : (struct blx__txn_line){.kind = BLX__TXN_DELETE});
	}
}

static void on_teller_turn(struct sim_guest *guest, struct sim_member *any)
{
	struct sim_region_guest *teller = self_of(guest);
	struct sim_member *member = choose_member(guest, any);
	struct blx__command command = {.kind = BLX__COMMAND_TXN, .seq = 1, .acked = 1};
	struct blx__buf body = {0};
	struct blx__txn txn;

	if (member == NULL) {
		sim_guest_turn_after(guest, 50 * SIM_MS);
		return;
	}
	teller->deal = deal_create(teller->regions);
	plan_deal(teller, sim_cluster_side(guest->cluster, member->number));
	blx__txn_init(&txn);
	encode_deal(teller, sim_cluster_side(guest->cluster, member->number), &txn);
	command.session = teller->deal; /* a transaction over groups needs one */
	command.session_born_ms = (uint64_t)blx__node_time_ms(member->node);
	blx__command_encode(&command, &body);
	blx__txn_encode(&txn, &body);
	blx__txn_finish(&txn);
	sim_guest_ask(guest, member, BLX__OP_WRITE, &body, TIMEOUT_MS);
}

static void on_teller_answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_region_guest *teller = self_of(guest);
	struct sim_regions *regions = teller->regions;
	struct sim_transfer *deal = &regions->deals[teller->deal];

	if (response != NULL && response->code == 0) {
		teller->is_served = regions->is_calm;
		regions->counters[SIM_REGION_DEALS]++;
		if (deal->applied == 0) {
			sim_fail(guest->cluster->world, "acknowledged: nobody has applied deal %u",
				teller->deal);
		}
	} else if (response != NULL && response->outcome == BLX_OUTCOME_NOT_APPLIED) {
		deal->is_denied = true;
		regions->counters[SIM_REGION_REFUSED] += response->code == BLX_EREADONLY;
		if (deal->applied != 0) {
			sim_fail(guest->cluster->world,
				"not applied: deal %u was, and fails with %s", teller->deal,
				blx_err_name(response->code));
		}
	}
	if (!teller->is_served) {
		sim_guest_turn_after(guest, sim_spread(&guest->rng, 4 * SIM_MS,
						    2 * SIM_MS * guest->cluster->plan->think_ms));
	}
}

/* ---- leases, which nobody renews ---- */

/* These ids also declare and drop views. */
uint64_t sim_bank_lease(unsigned i)
{
	static const uint64_t ids[SIM_REGION_LEASES] = {0x1, 0x10102, 0x303};

	return ids[i];
}

static void on_tenant_turn(struct sim_guest *guest, struct sim_member *any)
{
	struct sim_regions *regions = self_of(guest)->regions;
	struct sim_member *member = choose_member(guest, any);
	unsigned i = (unsigned)blx__rng_below(&guest->rng, SIM_REGION_LEASES);
	struct blx__buf body = {0};
	char bound[16];

	if (regions->is_calm) {
		return;
	}
	if (member == NULL ||
		regions->sides[sim_cluster_side(guest->cluster, member->number)].lease_ns[i] != 0) {
		sim_guest_turn_after(guest, 200 * SIM_MS);
		return;
	}
	(void)snprintf(bound, sizeof bound, "held-%u", i);
	sim_lease_encode(sim_bank_lease(i), SIM_REGION_TTL_MS, bound, &body);
	sim_guest_ask(guest, member, BLX__OP_WRITE, &body, TIMEOUT_MS);
}

static void on_tenant_answer(struct sim_guest *guest, const struct blx__response *response)
{
	sim_guest_turn_after(guest, sim_spread(&guest->rng, 200 * SIM_MS, 2 * SIM_S));
}

/* ---- shards and ballast ---- */

static void add_ballast(struct blx__txn *txn, size_t size)
{
	static const char *const paths[] = {"/weight/a", "/weight/b", "/weight/c"};
	uint8_t *zeros = sim_alloc(size);
	struct blx__key key;
	unsigned i;

	for (i = 0; i < 3; i++) {
		key_of(paths[i], &key);
		add(txn, &key,
			(struct blx__txn_line){
				.kind = BLX__TXN_PUT, .value = zeros, .value_len = size});
	}
	free(zeros);
}

static void add_rule(struct sim_guest *guest, struct blx__txn *txn)
{
	static const char *const lists[] = {"1", "1,2", "2", "1,2,3", "2,3", "3"};
	static const unsigned choices[] = {0, 1, 3, 6};
	struct blx__key key;
	char text[128];
	int len = snprintf(text, sizeof text, "{\"prefix\":\"/acct\",\"slots\":4,\"groups\":[%s]}",
		lists[blx__rng_below(&guest->rng, choices[guest->cluster->plan->groups])]);

	key_of("/:shards/acct", &key);
	add(txn, &key,
		sim_chance(&guest->rng, 100) ? (struct blx__txn_line){.kind = BLX__TXN_DELETE}
					     : (struct blx__txn_line){.kind = BLX__TXN_PUT,
						       .value = (const uint8_t *)text,
						       .value_len = (size_t)len});
}

/* Here is_served means that it has written once. */
static void on_sharder_turn(struct sim_guest *guest, struct sim_member *any)
{
	const struct sim_plan *plan = guest->cluster->plan;
	struct sim_member *member = choose_member(guest, any);
	bool has_ballast = plan->ballast > 0 && !self_of(guest)->is_served;
	struct blx__buf body = {0};
	struct blx__txn txn;

	if (self_of(guest)->regions->is_calm || (plan->groups == 0 && !has_ballast)) {
		return;
	}
	if (member == NULL) {
		sim_guest_turn_after(guest, 50 * SIM_MS);
		return;
	}
	blx__txn_init(&txn);
	if (has_ballast) {
		add_ballast(&txn, plan->ballast);
	}
	if (plan->groups > 0) {
		add_rule(guest, &txn);
	}
	blx__command_of_txn(&txn, &body);
	blx__txn_finish(&txn);
	sim_guest_ask(guest, member, BLX__OP_WRITE, &body, TIMEOUT_MS);
}

static void on_sharder_answer(struct sim_guest *guest, const struct blx__response *response)
{
	uint64_t mean_ns = guest->cluster->plan->rule_ns;

	self_of(guest)->is_served |= response != NULL && response->code == 0;
	sim_guest_turn_after(guest, self_of(guest)->is_served
					    ? sim_between(&guest->rng, mean_ns / 2, 2 * mean_ns)
					    : 300 * SIM_MS);
}

void sim_bank_init(struct sim_regions *regions, struct sim_guests *guests)
{
	char path[64];
	unsigned i;

	(void)deal_create(regions);
	for (i = 0; i < guests->cluster->plan->accounts; i++) {
		const char *dir = i % 4 == 2 ? "plain" : "acct";

		(void)snprintf(path, sizeof path, "/%s/%u/value", dir, i);
		key_of(path, &regions->keys[i]);
		(void)snprintf(path, sizeof path, "/%s/%u/odd", dir, i);
		key_of(path, &regions->marks[i]);
		regions->deals[0].versions[i].balance = SIM_REGION_BALANCE;
	}
	for (i = 0; i < guests->cluster->plan->tellers; i++) {
		regions->tellers[i] = (struct sim_region_guest){
			.guest = {.turn = on_teller_turn, .answer = on_teller_answer},
			.regions = regions};
		sim_guest_init(&regions->tellers[i].guest, guests, "teller", i);
	}
	regions->tenant = (struct sim_region_guest){
		.guest = {.turn = on_tenant_turn, .answer = on_tenant_answer}, .regions = regions};
	sim_guest_init(&regions->tenant.guest, guests, "tenant", 0);
	regions->sharder = (struct sim_region_guest){
		.guest = {.turn = on_sharder_turn, .answer = on_sharder_answer},
		.regions = regions};
	sim_guest_init(&regions->sharder.guest, guests, "sharder", 0);
}
