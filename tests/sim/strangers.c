/* SPDX-License-Identifier: Apache-2.0 */
#include "strangers.h"

#include "store/kv/txn.h"
#include "store/machine/command.h"
#include "store/record/cluster/acl.h"
#include "store/request/protocol.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

/* Keys, with their separators. */
#define DIR     "strange\0"
#define ENABLED ":config\0acl.enabled"
#define RULE    ":acl\0alice"

static const char *const names[SIM_STRANGERS] = {"keeper", "alice", "mallory"};

struct blx__subject sim_subject(const struct sim_plan *plan)
{
	return plan->rules ? (struct blx__subject){.kind = BLX__SUBJECT_USER, .is_admin = true}
			   : (struct blx__subject){0};
}

static struct sim_strangers *strangers_of(struct sim_guest *guest)
{
	return blx__container_of(guest - guest->number, struct sim_strangers, list[0]);
}

/* ---- what is asked ---- */

static void encode(
	uint8_t kind, const char *key, size_t key_len, const char *value, struct blx__buf *body)
{
	struct blx__txn_line line = {.kind = kind,
		.key = (const uint8_t *)key,
		.key_len = key_len,
		.value = (const uint8_t *)value,
		.value_len = strlen(value)};
	struct blx__txn txn;

	blx__txn_init(&txn);
	(void)blx__txn_add(&txn, &line);
	blx__command_of_txn(&txn, body);
	blx__txn_finish(&txn);
}

/* Enables the rules first, which needs a cluster version that has them. */
static void keep(const struct sim_strangers *strangers, struct blx__buf *body)
{
	if (!strangers->enabled) {
		encode(BLX__TXN_PUT, ENABLED, sizeof ENABLED - 1, "1", body);
	} else if (strangers->granted) {
		encode(BLX__TXN_DELETE, RULE, sizeof RULE - 1, "", body);
	} else {
		encode(BLX__TXN_PUT, RULE, sizeof RULE - 1,
			"{\"subject\":\"client:alice\",\"pattern\":\"/strange/**\","
			"\"rights\":[\"write\"]}",
			body);
	}
}

static void turn(struct sim_guest *guest, struct sim_member *member)
{
	struct sim_strangers *strangers = strangers_of(guest);
	const char *name = names[guest->number];
	char key[32] = DIR;
	size_t len = sizeof DIR - 1;
	struct blx__buf body;

	if (strangers->stopping) {
		return;
	}
	blx__buf_init(&body);
	if (guest->number == SIM_KEEPER) {
		keep(strangers, &body);
	} else {
		len += (size_t)snprintf(key + len, sizeof key - len, "%u",
			(unsigned)blx__rng_below(&guest->rng, 8));
		encode(BLX__TXN_PUT, key, len, name, &body);
	}
	sim_guest_ask(guest, member, BLX__OP_WRITE, &body, 1000);
}

static void answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_strangers *strangers = strangers_of(guest);
	unsigned pause_ms = guest->number == SIM_KEEPER ? 300 : 20;

	strangers->refused += response != NULL && response->code == BLX_EPERM;
	sim_guest_turn_after(guest, sim_spread(&guest->rng, 1, pause_ms) * SIM_MS);
}

/* ---- what comes of it ---- */

static bool is_at(const struct blx__item *item, const char *key, size_t len)
{
	return item->key_len >= len && memcmp(blx__item_key(item), key, len) == 0;
}

static bool is_by(const struct blx__item *item, const char *name)
{
	return item->value_len == strlen(name) &&
	       memcmp(blx__item_value(item), name, item->value_len) == 0;
}

void sim_strangers_see(struct sim_strangers *strangers, const struct blx__change *change)
{
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;

	if (strangers->count == 0) {
		return;
	}
	if (is_at(item, ENABLED, sizeof ENABLED - 1)) {
		strangers->enabled = change->new_item != NULL;
	} else if (is_at(item, RULE, sizeof RULE - 1)) {
		strangers->granted = change->new_item != NULL;
	} else if (is_at(item, DIR, sizeof DIR - 1) && strangers->enabled) {
		strangers->written++;
		if (!strangers->granted || !is_by(item, names[SIM_ALICE])) {
			sim_fail(strangers->cluster->world,
				"%.*s wrote without the right to, at revision %llu",
				(int)item->value_len, (const char *)blx__item_value(item),
				(unsigned long long)item->mod_revision);
		}
	}
}

/* ---- the whole ---- */

void sim_strangers_init(struct sim_strangers *strangers, struct sim_guests *guests)
{
	const struct sim_plan *plan = guests->cluster->plan; /* with shards: trespassers.h */
	unsigned i;

	*strangers = (struct sim_strangers){.cluster = guests->cluster,
		.count = plan->rules && plan->groups == 0 ? SIM_STRANGERS : 0};
	for (i = 0; i < strangers->count; i++) {
		struct sim_guest *guest = &strangers->list[i];

		guest->turn = turn;
		guest->answer = answer;
		sim_guest_init(guest, guests, names[i], i);
		if (i != SIM_KEEPER) {
			guest->subject = (struct blx__subject){.kind = BLX__SUBJECT_CLIENT};
			(void)snprintf(
				guest->subject.name, sizeof guest->subject.name, "%s", names[i]);
		}
	}
}

void sim_strangers_stop(struct sim_strangers *strangers)
{
	strangers->stopping = true;
}
