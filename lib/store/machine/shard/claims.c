/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/shard/claims.h"

#include "core/base/assert.h"
#include "store/machine/shard/ledger.h"

void blx__claim_put(struct blx__buf *buf, const struct blx__tree *ledger)
{
	struct blx__holdings holdings;
	struct blx__buf bytes;

	blx__buf_init(&bytes);
	if (ledger != NULL) {
		blx__ledger_holdings(ledger, &holdings);
		blx__holdings_put(&bytes, &holdings);
	}
	blx__put_bytes(buf, bytes.data, bytes.len);
	buf->failed = buf->failed || !blx__buf_ok(&bytes);
	blx__buf_finish(&bytes);
}

void blx__claim_get(struct blx__reader *reader, struct blx__claim *claim)
{
	size_t len;
	const uint8_t *bytes = blx__get_bytes(reader, blx__reader_left(reader), &len);

	if (len > 0 && !blx__holdings_get(bytes, len, &claim->holdings)) {
		reader->failed = true;
	}
}

/* ---- settling ------------------------------------------------------------------- */

static void yield(struct blx__claim *claim, const struct blx__slice *slice)
{
	unsigned i = blx__holdings_find_prefix(&claim->holdings, &slice->prefix);
	struct blx__slots lost;

	if (i < claim->holdings.count) {
		lost = claim->holdings.slices[i].slots;
		blx__slots_remove_all(&claim->holdings.slices[i].slots, &slice->slots);
		blx__slots_remove_all(&lost, &claim->holdings.slices[i].slots);
		blx__slots_add_all(&claim->yielded[i], &lost);
	}
}

/* The target must say so itself. It may have passed the slots on, to a group that answered before.
 */
static bool is_under_way(
	const struct blx__claim *claims, unsigned count, const struct blx__slot_move *move)
{
	unsigned i = 0;

	while (i < count && claims[i].group != move->to) {
		i++;
	}
	return i < count && claims[i].holdings.done < move->id;
}

/* The system group claims all keys of a prefix that it does not have. */
static void yield_to_system(struct blx__claim *claim, const struct blx__holdings *system)
{
	unsigned i;

	for (i = 0; i < claim->holdings.count; i++) {
		struct blx__slice slice = claim->holdings.slices[i];

		if (blx__holdings_find_prefix(system, &slice.prefix) == system->count) {
			yield(claim, &slice);
		}
	}
}

static void yield_to(struct blx__claim *claim, const struct blx__claim *other)
{
	unsigned i;

	PRE(other->group < claim->group);

	for (i = 0; i < other->holdings.count; i++) {
		yield(claim, &other->holdings.slices[i]);
	}
	if (other->group == BLX__SYSTEM_GROUP) {
		yield_to_system(claim, &other->holdings);
	}
}

void blx__claims_settle(struct blx__claim *claims, unsigned count)
{
	unsigned i;
	unsigned k;

	for (i = 0; i < count; i++) {
		struct blx__slot_move *move = &claims[i].holdings.move;

		if (move->id != 0 && !is_under_way(claims, count, move)) {
			yield(&claims[i], &move->slice);
		}
		move->id = 0;
		for (k = 0; k < i; k++) {
			yield_to(&claims[i], &claims[k]);
		}
	}
}

/* ---- questions ------------------------------------------------------------------ */

static bool covers_prefix(
	const struct blx__claim *claims, unsigned count, const struct blx__prefix *prefix)
{
	struct blx__slots slots = {{0}};
	unsigned i;

	for (i = 0; i < count; i++) {
		const struct blx__holdings *holdings = &claims[i].holdings;
		unsigned at = blx__holdings_find_prefix(holdings, prefix);

		if (at < holdings->count) {
			blx__slots_add_all(&slots, &holdings->slices[at].slots);
		}
	}
	return blx__slots_count(&slots) == prefix->slots;
}

bool blx__claims_cover(
	const struct blx__claim *claims, unsigned count, const uint8_t *key, size_t len)
{
	const struct blx__holdings *holder;
	unsigned i = 0;

	while (i < count && blx__holdings_custody(&claims[i].holdings, claims[i].group, key, len) ==
				    BLX__CUSTODY_NONE) {
		i++;
	}
	if (i == count) {
		return false;
	}
	/* Only the system group holds a key above a prefix, and it knows all prefixes. */
	holder = &claims[i].holdings;
	for (i = 0; i < holder->count; i++) {
		if (blx__prefix_is_within(&holder->slices[i].prefix, key, len) &&
			!covers_prefix(claims, count, &holder->slices[i].prefix)) {
			return false;
		}
	}
	return true;
}

bool blx__claim_has_yielded(const struct blx__claim *claim, const uint8_t *key, size_t len)
{
	unsigned i = blx__holdings_find(&claim->holdings, key, len);

	return i < claim->holdings.count &&
	       blx__slots_have(&claim->yielded[i],
		       blx__prefix_slot(&claim->holdings.slices[i].prefix, key, len));
}

bool blx__claims_have_yielded(
	const struct blx__claim *claims, unsigned count, const uint8_t *key, size_t len)
{
	bool have = false;
	unsigned i;
	unsigned k;

	for (i = 0; i < count && !have; i++) {
		const struct blx__holdings *holdings = &claims[i].holdings;

		have = blx__claim_has_yielded(&claims[i], key, len);
		for (k = 0; k < holdings->count && !have; k++) {
			have = blx__prefix_is_within(&holdings->slices[k].prefix, key, len) &&
			       blx__slots_count(&claims[i].yielded[k]) > 0;
		}
	}
	return have;
}
