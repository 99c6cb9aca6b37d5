/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/shard/batch_rules.h"

#include "store/machine/machine_impl.h"

/* A condition names only keys of its own shard key. */
static int check_overwrite(void *data, const struct blx__txn_line *line)
{
	const struct blx__machine *machine = data;
	size_t len = blx__holdings_shard_len(&machine->holdings, line->key, line->key_len);
	struct blx__cursor cursor;
	const struct blx__item *kept =
		blx__cursor_seek(&cursor, machine->keeps.kept, line->key, len);

	return line->kind == BLX__TXN_PUT && !blx__item_begins(kept, line->key, len) &&
			       blx__tree_get(machine->tree, line->key, line->key_len) != NULL
		       ? 0
		       : BLX__ELOCKED;
}

int blx__batch_check_part(struct blx__machine *machine, const struct blx__txn_reader *part)
{
	return blx__txn_visit(part, check_overwrite, machine);
}

bool blx__batch_is_in_turn(const struct blx__tree *ledger, struct blx__attempt attempt)
{
	const struct blx__item *before;

	if (attempt.position == 0) {
		return true;
	}
	before = blx__ledger_get(ledger,
		blx__ledger_key2(BLX__LEDGER_DECISION, attempt.deadline_ms, attempt.id - 1));
	return before != NULL && blx__decision_of(before).verdict == BLX__VERDICT_THEN;
}

struct blx__prepared blx__batch_first_part(
	const struct blx__tree *ledger, const struct blx__prepared *part)
{
	struct blx__ledger_key key =
		blx__ledger_key1(BLX__LEDGER_PREPARED, blx__attempt_first_id(&part->attempt));
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, ledger, key.bytes, key.len);

	for (; blx__ledger_number(item, 0) != part->attempt.id; item = blx__cursor_next(&cursor)) {
		struct blx__prepared earlier = blx__prepared_of(item);

		if (earlier.ticket < part->ticket) {
			return earlier;
		}
	}
	return *part;
}
