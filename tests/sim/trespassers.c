/* SPDX-License-Identifier: Apache-2.0 */
#include "trespassers.h"

#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "groups.h"
#include "sim/world/memory.h"
#include "store/machine/command.h"
#include "store/machine/machine_impl.h"
#include "store/request/list.h"

#include <stdlib.h>
#include <string.h>

#define ENABLED   ":config\0acl.enabled"
#define ROOT_RULE ":acl\0root"
#define RULE      ":acl\0alice"

/* Alice's rule covers all keys but the last ones. */
#define KEYS      8
#define KEYS_OPEN 6

enum { KEEPER, ALICE, MALLORY };

static struct sim_trespasser *self_of(struct sim_guest *guest)
{
	return blx__container_of(guest, struct sim_trespasser, guest);
}

static struct blx__key key_of(unsigned i)
{
	struct blx__key key = {.bytes = "acct\0s0\0open", .len = sizeof "acct\0s0\0open" - 1};

	key.bytes[6] = (uint8_t)('0' + i);
	if (i >= KEYS_OPEN) {
		memcpy(key.bytes + 8, "shut", 4);
	}
	return key;
}

/* ---- what is asked ---- */

static void add(
	struct blx__txn *txn, const void *key, size_t key_len, const void *value, size_t len)
{
	struct blx__txn_line line = {.kind = value != NULL ? BLX__TXN_PUT : BLX__TXN_DELETE,
		.key = key,
		.key_len = key_len,
		.value = value,
		.value_len = len};

	INVARIANT(blx__txn_add(txn, &line) == 0);
}

static void rule_encode(const struct sim_trespassers *all, struct blx__buf *body)
{
	static const char rule[] = "{\"subject\":\"client:alice\",\"pattern\":\"/acct/*/open\","
				   "\"rights\":[\"write\"]}";
	/* For the tellers and watchers: at a learner, root is no administrator. */
	static const char root[] = "{\"subject\":\"uid:0\",\"pattern\":\"/**\","
				   "\"rights\":[\"read\",\"list\",\"write\",\"watch\"]}";
	struct blx__txn txn;

	blx__txn_init(&txn);
	if (!all->is_enabled) {
		add(&txn, ENABLED, sizeof ENABLED - 1, "1", 1);
		add(&txn, ROOT_RULE, sizeof ROOT_RULE - 1, root, sizeof root - 1);
	} else {
		add(&txn, RULE, sizeof RULE - 1, all->is_granted ? NULL : rule,
			all->is_granted ? 0 : sizeof rule - 1);
	}
	blx__command_of_txn(&txn, body);
	blx__txn_finish(&txn);
}

static bool all_have_rules(const struct sim_trespassers *all)
{
	unsigned i;

	for (i = 0; i < all->cluster->count; i++) {
		const struct sim_member *member = &all->cluster->members[i];

		if (member->state != SIM_MEMBER_GONE &&
			(!sim_member_is_up(member) ||
				blx__machine_revision(blx__group_machine(member->node->group)) <
					all->changed)) {
			return false;
		}
	}
	return all->is_enabled;
}

static struct sim_trespass *call_begin(struct sim_trespasser *self)
{
	struct sim_trespassers *all = self->all;

	if (all->calls_count % 256 == 0) {
		all->calls =
			sim_resize(all->calls, (all->calls_count + 256) * sizeof all->calls[0]);
	}
	self->call = all->calls_count++;
	all->calls[self->call] = (struct sim_trespass){.is_certain = all_have_rules(all),
		.is_granted = all->is_granted,
		.grants = all->grants,
		.members = all->cluster->count};
	return &all->calls[self->call];
}

/* The last byte of a value tells those of a recovered cluster from those that it has inherited. */
static void write_encode(
	struct sim_trespasser *self, struct sim_member *member, struct blx__buf *body)
{
	struct blx__rng *rng = &self->guest.rng;
	struct sim_trespass *call = call_begin(self);
	struct blx__command command = {.kind = BLX__COMMAND_TXN,
		.session = blx__rng_u64(rng) | 1,
		.session_born_ms = (uint64_t)blx__node_time_ms(member->node),
		.seq = 1,
		.acked = 1};
	unsigned bits = 1u << blx__rng_below(rng, KEYS);
	uint8_t value[5] = {[4] = member->cluster->plan->origin != NULL};
	struct blx__txn txn;

	bits |= sim_chance(rng, 600) ? 1u << blx__rng_below(rng, KEYS) : 0;
	call->is_grantable = self->guest.number == ALICE && bits >> KEYS_OPEN == 0;
	blx__store_u32(value, self->call);
	blx__txn_init(&txn);
	for (; bits != 0; bits &= bits - 1) {
		struct blx__key key = key_of((unsigned)__builtin_ctz(bits));

		add(&txn, key.bytes, key.len, value, sizeof value);
	}
	blx__command_encode(&command, body);
	blx__txn_encode(&txn, body);
	blx__txn_finish(&txn);
}

static void read_encode(struct sim_trespasser *self, struct blx__buf *body)
{
	const struct sim_groups *groups = self->all->cluster->groups;
	const struct blx__key *key =
		&groups->keys[blx__rng_below(&self->guest.rng, groups->books.accounts)];
	struct blx__fresh fresh = {.mode = sim_chance(&self->guest.rng, 500) ? BLX__FRESH_CONFIRMED
									     : BLX__FRESH_LOCAL};

	(void)call_begin(self);
	if (self->op == BLX__OP_GET) {
		blx__get_put(body,
			&(struct blx__get){.fresh = fresh, .key = key->bytes, .key_len = key->len});
	} else {
		blx__list_spec_put(body, &(struct blx__list_spec){.fresh = fresh,
						 .flags = BLX__LIST_TREE,
						 .key = (const uint8_t *)"acct",
						 .key_len = 4});
	}
}

static void on_turn(struct sim_guest *guest, struct sim_member *member)
{
	static const uint8_t ops[] = {
		BLX__OP_WRITE, BLX__OP_WRITE, BLX__OP_WRITE, BLX__OP_GET, BLX__OP_LIST};
	struct sim_trespasser *self = self_of(guest);
	struct blx__buf body = {0};

	if (guest->cluster->groups->calm_ns != 0) {
		return;
	}
	self->op = ops[guest->number == KEEPER ? 0 : blx__rng_below(&guest->rng, sizeof ops)];
	if (guest->number == KEEPER) {
		rule_encode(self->all, &body);
	} else if (self->op == BLX__OP_WRITE) {
		write_encode(self, member, &body);
	} else {
		read_encode(self, &body);
	}
	sim_guest_ask(guest, member, self->op, &body, 1000);
}

/* ---- what comes of it ---- */

/* A member that has joined since may have any earlier rules. */
static bool is_forbidden(const struct sim_trespassers *all, const struct sim_trespass *call)
{
	return call->is_certain && call->members == all->cluster->count &&
	       (!call->is_grantable || (!call->is_granted && call->grants == all->grants));
}

static bool has_values(const struct sim_trespasser *self, const struct blx__response *response)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct blx__list_head head;

	return self->op == BLX__OP_GET ||
	       (self->op == BLX__OP_LIST && blx__list_head_get(&reader, &head) == 0 &&
		       head.count > 0);
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_trespasser *self = self_of(guest);
	struct sim_trespassers *all = self->all;

	all->refused += response != NULL && response->code == BLX_EPERM;
	if (response != NULL && response->code == 0 && has_values(self, response) &&
		is_forbidden(all, &all->calls[self->call])) {
		sim_fail(guest->cluster->world, "%s reads without the right to, by a %s",
			guest->subject.name, blx__op_row(self->op)->name);
	}
	sim_guest_turn_after(
		guest, sim_between(&guest->rng, 1, guest->number == KEEPER ? 1500 : 100) * SIM_MS);
}

static void see_rules(struct sim_trespassers *all, const struct blx__tree *tree, uint64_t revision)
{
	bool is_enabled = blx__tree_get(tree, (const uint8_t *)ENABLED, sizeof ENABLED - 1) != NULL;
	bool is_granted = blx__tree_get(tree, (const uint8_t *)RULE, sizeof RULE - 1) != NULL;

	if (is_enabled != all->is_enabled || is_granted != all->is_granted) {
		all->changed = revision;
	}
	all->grants += is_granted && !all->is_granted;
	all->is_enabled = is_enabled;
	all->is_granted = is_granted;
}

void sim_trespassers_see(struct sim_trespassers *all, const struct blx__machine *machine)
{
	unsigned i;

	if (all->cluster == NULL) {
		return;
	}
	if (machine->group == BLX__SYSTEM_GROUP) {
		see_rules(all, machine->tree, machine->meta.revision);
	}
	for (i = 0; i < KEYS; i++) {
		struct blx__key key = key_of(i);
		const struct blx__item *item = blx__tree_get(machine->tree, key.bytes, key.len);
		struct sim_trespass *call;

		if (item == NULL ||
			blx__item_value(item)[4] != (all->cluster->plan->origin != NULL)) {
			continue;
		}
		call = &all->calls[blx__load_u32(blx__item_value(item))];
		if (!call->is_seen && is_forbidden(all, call)) {
			sim_fail(all->cluster->world,
				"a client wrote without the right to, in group %u", machine->group);
		}
		all->written += !call->is_seen && call->is_certain;
		call->is_seen = true;
	}
}

/* ---- the whole ---- */

void sim_trespassers_init(struct sim_trespassers *all, struct sim_guests *guests)
{
	static const char *const names[SIM_TRESPASSERS] = {"keeper", "alice", "mallory"};
	unsigned i;

	*all = (struct sim_trespassers){
		.cluster = guests->cluster->plan->rules ? guests->cluster : NULL};
	for (i = 0; all->cluster != NULL && i < SIM_TRESPASSERS; i++) {
		struct sim_guest *guest = &all->list[i].guest;

		all->list[i] = (struct sim_trespasser){
			.guest = {.turn = on_turn, .answer = on_answer}, .all = all};
		sim_guest_init(guest, guests, names[i], i);
		if (i != KEEPER) {
			guest->subject = (struct blx__subject){.kind = BLX__SUBJECT_CLIENT};
			(void)snprintf(
				guest->subject.name, sizeof guest->subject.name, "%s", names[i]);
		}
	}
}

void sim_trespassers_finish(struct sim_trespassers *all)
{
	free(all->calls);
}
