/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Applies the commands in entries of format 1, which the first release wrote. Their callers have
 * been told the outcome, so the rules are those of that release, and may never change:
 *
 * - Only the quota refuses a write, and not one that changes anything below /:config.
 * - A transaction has no bound on what it removes, reads or puts below "/:" (kv/txn.h).
 * - All conditions are checked before the next transaction (keeps_v1.c).
 *
 * The bytes are those of machine/command.c without the extensions.
 */
#include "core/base/codec.h"
#include "store/machine/machine_impl.h"
#include "store/machine/session/caller_v1.h"

static bool command_get(const uint8_t *bytes, size_t len, struct blx__command *ret_command)
{
	struct blx__reader reader = blx__reader_of(bytes, len);
	struct blx__command command = {.digest = BLX__CALLER_V1_DIGEST};

	command.kind = blx__get_u8(&reader);
	command.session = blx__get_u64(&reader);
	if (command.session != 0) {
		command.session_born_ms = blx__get_u64(&reader);
		command.seq = blx__get_u64(&reader);
		command.acked = blx__get_u64(&reader);
	}
	if (!blx__reader_ok(&reader) || command.kind != BLX__COMMAND_TXN ||
		command.session_born_ms > INT64_MAX || command.seq == UINT64_MAX ||
		command.acked > command.seq || (command.session != 0 && command.seq == 0)) {
		return false;
	}
	command.body = bytes + reader.at;
	command.body_len = blx__reader_left(&reader);
	*ret_command = command;
	return true;
}

static bool on_change(void *data, struct blx__item *old_item, struct blx__item *new_item)
{
	bool *is_setting = data;

	*is_setting = blx__quota_is_setting(new_item != NULL ? new_item : old_item);
	return !*is_setting;
}

static bool is_beyond(uint64_t limit, uint64_t before, uint64_t after)
{
	return limit != 0 && after > before && after > limit;
}

/* Applies the transaction to a copy of the tree. BLX_EQUOTA, BLX_ENOMEM. */
static int check_quota(struct blx__machine *machine, const struct blx__txn_reader *txn)
{
	const struct blx__quota *quota = &machine->quota;
	uint64_t bytes = blx__tree_bytes(machine->tree);
	uint64_t keys = blx__tree_count(machine->tree);
	bool is_setting = false;
	struct blx__tree *after;
	struct blx__txn_changes changes = {.cb = on_change, .data = &is_setting};
	struct blx__txn_target target = {
		.tree = &after, .revision = machine->meta.revision + 1, .changes = &changes};
	struct blx__txn_outcome outcome;
	int rv;

	if (!is_beyond(quota->bytes, bytes, bytes + txn->len) &&
		!is_beyond(quota->keys, keys, keys + BLX_TXN_OPS_MAX)) {
		return 0;
	}
	after = blx__tree_ref(machine->tree);
	blx__buf_reset(&machine->result);
	rv = blx__txn_apply_read(&target, txn, &outcome, &machine->result);
	if (rv == 0 && !is_setting &&
		(is_beyond(quota->bytes, bytes, blx__tree_bytes(after)) ||
			is_beyond(quota->keys, keys, blx__tree_count(after)))) {
		rv = BLX_EQUOTA;
	}
	blx__tree_unref(after);
	return rv;
}

/* Returns 0 or BLX_ENOMEM, whatever the outcome: nobody waits for it. */
static int txn_apply(struct blx__machine *machine, const struct blx__command *command)
{
	struct blx__txn_reader txn;
	struct blx__reply reply;
	int rv = blx__txn_read_v1(command->body, command->body_len, &txn);

	if (rv == 0) {
		rv = check_quota(machine, &txn);
	}
	if (rv == 0) {
		machine->command = command;
		rv = blx__machine_change(machine, &txn, 0, &reply);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

static int write_apply(struct blx__machine *machine, const struct blx__command *command)
{
	static const struct blx__reply none;
	struct blx__callers_now now = blx__machine_now(machine);
	enum blx__callers_verdict verdict = BLX__CALLERS_REFUSED;
	struct blx__reply reply;
	uint32_t slot;
	int rv;

	now.subject = BLX__CALLER_V1_SUBJECT;
	rv = blx__callers_begin(&machine->callers, command, &now, &verdict, &reply, &slot);
	if (rv != 0 || verdict != BLX__CALLERS_APPLY) {
		return rv;
	}
	rv = txn_apply(machine, command);
	return rv != 0 ? rv : blx__callers_record(&machine->callers, slot, command, &none);
}

int blx__machine_apply_v1(struct blx__machine *machine, struct blx__entry *entry)
{
	/* Such an entry precedes all shards and regions. Anywhere else it is malformed. */
	bool is_in_place =
		machine->group == BLX__SYSTEM_GROUP && blx__tree_count(machine->ledger) == 0;
	const uint8_t *bytes;
	size_t len;
	int rv = 0;

	blx__machine_lock(machine);
	machine->subjects = &entry->subjects;
	machine->position = 0;
	while (rv == 0 && is_in_place && blx__entry_next(entry, &bytes, &len)) {
		struct blx__command command;

		if (command_get(bytes, len, &command)) {
			rv = command.session != 0 ? write_apply(machine, &command)
						  : txn_apply(machine, &command);
		}
		machine->position++;
	}
	machine->command = NULL;
	machine->subjects = NULL;
	blx__machine_unlock(machine);
	return rv;
}
