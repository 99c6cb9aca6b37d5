/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/precedence.h"

#include "cluster/shard/replica.h"
#include "core/base/time.h"
#include "store/machine/shard/ledger_command.h"

/* How long writes meet the lock before readers are refused, and how long after the last one. It is
 * several times the longest pause before a retry (route.c). */
#define PATIENCE_NS (100 * BLX__NS_PER_MS)

_Static_assert(BLX__PRECEDENCE_MAX <= 64, "a bit for each place");

/* A look at the lines of one transaction. */
struct look {
	struct blx__precedence *precedence;
	struct blx__machine_inside inside;
	uint64_t now;
	uint64_t reads; /* a bit for each place that refuses readers */
	uint64_t writes;
};

/* Returns the place of the shard key. If it has none: the place that is free soonest. */
static struct blx__contended *place_of(const struct look *look, uint64_t hash)
{
	struct blx__contended *keys = look->precedence->keys;
	struct blx__contended *first = keys;
	unsigned i;

	for (i = 0; i < BLX__PRECEDENCE_MAX; i++) {
		if (keys[i].hash == hash) {
			return &keys[i];
		}
		first = keys[i].until_ns < first->until_ns ? &keys[i] : first;
	}
	return first;
}

static bool is_locked_by_readers(const struct look *look, uint64_t hash)
{
	struct blx__lock_question writer = {
		.hash = hash, .is_writer = true, .ticket_max = UINT64_MAX};
	struct blx__lock_question reader = {.hash = hash, .ticket_max = UINT64_MAX};

	return blx__ledger_is_locked(look->inside.ledger, &writer) &&
	       !blx__ledger_is_locked(look->inside.ledger, &reader);
}

static int look_at_line(void *data, const struct blx__txn_line *line)
{
	struct look *look = data;
	uint64_t hash = blx__holdings_lock(look->inside.holdings, line->key, line->key_len);
	struct blx__contended *place = place_of(look, hash);
	bool is_noted = place->hash == hash && place->until_ns > look->now;
	bool refuses = is_noted && look->now - place->since_ns >= PATIENCE_NS;
	uint64_t bit = (uint64_t)refuses << (place - look->precedence->keys);

	if (!blx__txn_writes(line->kind)) {
		look->reads |= bit;
		return 0;
	}
	look->writes |= bit;
	if (is_locked_by_readers(look, hash)) {
		*place = (struct blx__contended){.hash = hash,
			.since_ns = is_noted ? place->since_ns : look->now,
			.until_ns = look->now + PATIENCE_NS};
		look->precedence->until_ns = place->until_ns;
	} else if (is_noted && !refuses) {
		place->until_ns = 0; /* writes find gaps between the readers */
	}
	return 0;
}

/* Returns the transaction of the write. Empty: it has none. */
static struct blx__span txn_of(const struct blx__request *request, bool *ret_is_part)
{
	struct blx__ledger_command ledger;
	struct blx__command command;

	*ret_is_part = false;
	if (blx__command_decode(request->body, request->body_len, &command) != 0) {
		return (struct blx__span){NULL, 0};
	}
	if (command.kind != BLX__COMMAND_LEDGER) {
		return (struct blx__span){command.body, command.body_len};
	}
	if (blx__ledger_command_get(command.body, command.body_len, &ledger) != 0) {
		return (struct blx__span){NULL, 0};
	}
	*ret_is_part = ledger.verb == BLX__VERB_PREPARE;
	return ledger.txn;
}

bool blx__precedence_admits(struct blx__replica *replica, struct blx__request *request)
{
	struct look look = {.precedence = &replica->precedence,
		.inside = blx__group_inside(replica->group),
		.now = blx__group_now_ns(replica->group)};
	struct blx__span txn;
	bool is_part;

	if (look.now >= look.precedence->until_ns &&
		!blx__ledger_has_prepared(look.inside.ledger, UINT64_MAX)) {
		return true;
	}
	txn = txn_of(request, &is_part);
	if (txn.len > 0 && blx__txn_each_line(txn.data, txn.len, look_at_line, &look) == 0 &&
		is_part && (look.reads & ~look.writes) != 0) {
		blx__request_fail(request, BLX__ELOCKED, "a write waits for the lock");
		return false;
	}
	return true;
}
