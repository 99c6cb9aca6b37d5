/* SPDX-License-Identifier: Apache-2.0 */
#include "rivals.h"

#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "groups.h"
#include "store/machine/command.h"
#include "store/request/list.h"

#include <string.h>

/* Each rival must succeed this often. */
#define SHARE 4

/* For groups that wake up, and for a leader that is moved and loses its queue. */
#define SPARE_TIMEOUTS 4

#define TIMEOUT_MS     30000

static struct sim_rival *rival_of(struct sim_guest *guest)
{
	return blx__container_of(guest, struct sim_rival, guest);
}

/* The longest time for which a transaction has its locks: a round trip for each intent and for a
 * delegation, and two rounds of raft. A round is forwarded, and may wait for the log. */
static uint64_t hold_ns(const struct sim_plan *plan)
{
	uint64_t trip_ns = 2 * (plan->latency_ns + plan->apart_ns + plan->jitter_ns);

	return (SIM_RIVAL_KEYS + 1) * trip_ns + 2 * (2 * trip_ns + 2 * plan->disk.high_ns);
}

/* ---- one rival ---- */

static void add_lines(const struct sim_rival *rival, struct blx__txn *txn, uint8_t kind)
{
	for (unsigned i = 0; i < SIM_RIVAL_KEYS; i++) {
		const struct blx__key *key = &rival->rivals->keys[i];
		struct blx__txn_line line = {.kind = kind, .key = key->bytes, .key_len = key->len};

		if ((rival->keys >> i & 1) != 0) {
			INVARIANT(blx__txn_add(txn, &line) == 0);
		}
	}
}

static void encode_txn(const struct sim_rival *rival, struct blx__buf *body)
{
	struct blx__command command = {.kind = BLX__COMMAND_TXN,
		.session = rival->session,
		.session_born_ms = (uint64_t)rival->born_ms,
		.seq = rival->seq,
		.acked = rival->seq};
	struct blx__txn txn;

	blx__txn_init(&txn);
	if (rival->kind != SIM_RIVAL_OVERWRITE) {
		add_lines(rival, &txn, BLX__TXN_GET);
	}
	if (rival->kind != SIM_RIVAL_AUDIT) {
		add_lines(rival, &txn, BLX__TXN_PUT);
	}
	blx__command_encode(&command, body);
	blx__txn_encode(&txn, body);
	blx__txn_finish(&txn);
}

static void encode_read(const struct sim_rival *rival, struct blx__buf *body)
{
	struct blx__buf keys = {0};

	for (unsigned i = 0; i < SIM_RIVAL_KEYS; i++) {
		if ((rival->keys >> i & 1) != 0) {
			blx__put_bytes(
				&keys, rival->rivals->keys[i].bytes, rival->rivals->keys[i].len);
		}
	}
	blx__list_spec_put(body, &(struct blx__list_spec){.fresh.mode = BLX__FRESH_CONFIRMED,
					 .flags = BLX__LIST_KEYS,
					 .keys = keys.data,
					 .keys_len = keys.len});
	blx__buf_finish(&keys);
}

static void on_turn(struct sim_guest *guest, struct sim_member *member)
{
	struct sim_rival *rival = rival_of(guest);
	bool is_read = rival->kind == SIM_RIVAL_READ;
	struct blx__buf body = {0};

	if (rival->rivals->is_stopping) {
		return;
	}
	if (member->ghost || !sim_cluster_has(guest->cluster, member)) {
		sim_guest_turn_after(guest, SIM_US);
		return;
	}
	if (rival->session == 0) {
		rival->session = blx__rng_u64(&guest->rng) | 1;
		rival->born_ms = blx__node_time_ms(member->node);
	}
	rival->seq++;
	(is_read ? encode_read : encode_txn)(rival, &body);
	sim_guest_ask(guest, member, is_read ? BLX__OP_LIST : BLX__OP_WRITE, &body, TIMEOUT_MS);
	sim_event_cancel(guest->cluster->world, &guest->patience); /* it would lose its place */
}

/* A rival that has had its share goes on, but leaves the simulator some time. */
static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_rival *rival = rival_of(guest);
	bool is_good = response != NULL && response->code == 0;

	sim_tell(guest->cluster->world, NULL, "rival %u: %s", guest->number,
		response != NULL ? blx_err_name(response->code) : "no answer");
	rival->successes += is_good;
	rival->session = is_good ? rival->session : 0;
	sim_guest_turn_after(guest,
		is_good && rival->successes < SHARE ? SIM_US : hold_ns(guest->cluster->plan) / 4);
}

/* ---- all of them ---- */

/* The hash puts the keys into any groups. A few are in the system group. */
static void choose_keys(struct sim_rivals *rivals, struct blx__rng *rng)
{
	for (unsigned i = 0; i < SIM_RIVAL_KEYS; i++) {
		struct blx__key *key = &rivals->keys[i];
		char path[64];
		int len = snprintf(path, sizeof path, "%s/rival%u-%u",
			sim_chance(rng, 50) ? "/plain" : SIM_PREFIX_FLAT, i,
			(unsigned)blx__rng_below(rng, 100));

		INVARIANT(
			blx__path_parse(path, (size_t)len, key->bytes, &key->len, NULL, NULL) == 0);
	}
}

static void begin(struct sim_rivals *rivals, struct sim_guests *guests)
{
	struct blx__rng rng;

	sim_world_rng(guests->cluster->world, "rivals", 0, &rng);
	choose_keys(rivals, &rng);
	for (unsigned i = 0; i < SIM_RIVALS; i++) {
		struct sim_rival *rival = &rivals->list[i];

		*rival = (struct sim_rival){.guest = {.turn = on_turn, .answer = on_answer},
			.rivals = rivals,
			.kind = sim_chance(&rng, 600)
					? SIM_RIVAL_UPDATE
					: (enum sim_rival_kind)sim_between(
						  &rng, SIM_RIVAL_OVERWRITE, SIM_RIVAL_READ),
			.keys = (unsigned)sim_between(&rng, 1, (1U << SIM_RIVAL_KEYS) - 1)};
		if (i % 2 != 0) { /* pairs, so that a lock always has a waiter */
			rival->kind = rival[-1].kind;
			rival->keys = rival[-1].keys;
		}
		sim_guest_init(&rival->guest, guests, "rival", i);
		sim_guest_turn_after(&rival->guest, 0);
	}
}

static const struct sim_rival *find_slowest(const struct sim_rivals *rivals)
{
	const struct sim_rival *slowest = &rivals->list[0];

	for (unsigned i = 1; i < SIM_RIVALS; i++) {
		slowest =
			rivals->list[i].successes < slowest->successes ? &rivals->list[i] : slowest;
	}
	return slowest;
}

static bool are_idle(const struct sim_rivals *rivals)
{
	for (unsigned i = 0; i < SIM_RIVALS; i++) {
		if (!blx__list_empty(&rivals->list[i].guest.calls)) {
			return false;
		}
	}
	return true;
}

/* Older versions promise no share. */
static bool is_promised(struct sim_cluster *cluster)
{
	struct sim_member *leader = sim_cluster_leader(cluster);

	return leader != NULL && blx__group_version(leader->node->group) >= BLX__FORMAT_INTENTS;
}

bool sim_rivals_run(struct sim_rivals *rivals, struct sim_guests *guests)
{
	const struct sim_plan *plan = guests->cluster->plan;
	struct sim_world *world = guests->cluster->world;
	uint64_t limit_ns =
		hold_ns(plan) * SHARE * SIM_RIVALS + SIM_MS * plan->election_ms * SPARE_TIMEOUTS;
	uint64_t until_ns = world->now_ns + limit_ns;
	const struct sim_rival *slowest;

	if (!is_promised(guests->cluster)) {
		return false;
	}
	begin(rivals, guests);
	while ((slowest = find_slowest(rivals))->successes < SHARE &&
		sim_world_step(world, until_ns)) {
	}
	sim_tell(world, NULL, "the rivals have taken %u %% of their time",
		(unsigned)(100 - (until_ns - world->now_ns) * 100 / limit_ns));
	if (!world->failed && slowest->successes < SHARE) {
		sim_fail(world,
			"starved: rival %u of kind %d, with the keys %#x, has succeeded %u of %u "
			"times in "
			"%llu ms without faults",
			slowest->guest.number, (int)slowest->kind, slowest->keys,
			slowest->successes, SHARE, (unsigned long long)(limit_ns / SIM_MS));
	}
	rivals->is_stopping = true;
	until_ns = world->now_ns + SIM_MS * TIMEOUT_MS;
	while (!are_idle(rivals) && sim_world_step(world, until_ns)) {
	}
	return true;
}
