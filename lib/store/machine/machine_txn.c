/* SPDX-License-Identifier: Apache-2.0 */
/* Applies transactions: the session of each, its admission, its changes and what follows from them.
 */
#include "core/base/assert.h"
#include "core/base/format.h"
#include "store/machine/access/access_effects.h"
#include "store/machine/machine_impl.h"
#include "store/machine/rules.h"
#include "store/record/cluster/settings.h"

static bool has_frozen(const struct blx__machine *machine)
{
	return machine->holdings.move.id != 0 && machine->holdings.move.from == machine->group;
}

void blx__machine_take_change(
	struct blx__machine *machine, const struct blx__machine_change *change)
{
	struct blx__item *item = change->new_item != NULL ? change->new_item : change->old_item;
	bool is_system;
	unsigned left;

	PRE(item != NULL);
	if (change->new_item != NULL && !change->is_move &&
		machine->region.role != BLX__REGION_FOLLOWER) {
		PRE(change->new_item->mod_revision == machine->meta.revision + 1);
	}

	/* Prepared parts and conditions still change frozen slots. The arrival waits for them. */
	if (has_frozen(machine) &&
		blx__slice_has(&machine->holdings.move.slice, blx__item_key(item), item->key_len)) {
		machine->holdings.frozen_revision = machine->meta.revision + 1;
	}
	if (blx__keeps_concern(&machine->keeps, change->old_item, change->new_item)) {
		blx__keeps_changed(&machine->keeps, change->old_item, change->new_item);
	}
	is_system = blx__key_is_system(blx__item_key(item), item->key_len);
	if (is_system) {
		machine->noted_leader = 0;
	}
	if (is_system && blx__quota_is_setting(item)) {
		machine->settings_stale = true;
	}
	if (is_system && blx__rights_concern(item)) {
		machine->settings_stale = true;
		blx__rights_log_note(&machine->rights_log, change->old_item, change->new_item,
			machine->meta.revision + 1);
	}
	left = is_system ? (1u << machine->watchers_count) - 1 : machine->watchers_of_all;
	for (left &= ~machine->watchers_done; left != 0; left &= left - 1) {
		unsigned i = (unsigned)__builtin_ctz(left);
		const struct blx__machine_observer *observer = &machine->watchers[i].observer;

		if (!observer->changed(observer->data, machine->meta.revision + 1, change)) {
			machine->watchers_done |= 1u << i;
		}
	}
}

__attribute__((flatten)) static bool on_changed(
	void *data, struct blx__item *old_item, struct blx__item *new_item)
{
	struct blx__machine *machine = data;
	struct blx__machine_change change = {.old_item = old_item,
		.new_item = new_item,
		.subject = &machine->subjects->now,
		.subject_run = machine->subjects->run,
		.command = machine->command,
		.time_ms = machine->meta.time_ms};

	blx__machine_take_change(machine, &change);
	return true;
}

/* Removes an item whose conditions no longer hold. */
static int keep_remove(struct blx__item *item, const uint8_t *cause, size_t cause_len, void *data)
{
	struct blx__machine *machine = data;
	struct blx__machine_change change = {.old_item = item,
		.cause = cause,
		.cause_len = cause_len,
		.subject = &machine->subjects->now,
		.command = machine->command,
		.time_ms = machine->meta.time_ms};
	bool found;
	int rv = blx__tree_delete(&machine->tree, blx__item_key(item), item->key_len, &found);

	if (rv == 0) {
		INVARIANT(found);
		machine->removed = true;
		blx__machine_take_change(machine, &change);
	}
	return rv;
}

/* A quota below BLX__REPLIES_BYTES_MAX limits the stored replies too. */
static uint64_t replies_max(const struct blx__quota *quota)
{
	if (quota->bytes == 0 || quota->bytes > BLX__REPLIES_BYTES_MAX) {
		return BLX__REPLIES_BYTES_MAX;
	}
	return quota->bytes > BLX__REPLIES_BYTES_MIN ? quota->bytes : BLX__REPLIES_BYTES_MIN;
}

__attribute__((noinline)) int blx__machine_read_settings(struct blx__machine *machine)
{
	int rv;

	machine->quota = blx__quota_of(machine->tree);
	machine->version = (uint32_t)blx__setting_of(machine->tree, BLX__SETTING_VERSION);
	machine->settings_stale = false;
	machine->noted_leader = 0;
	rv = blx__machine_compile_rights(machine);
	return rv != 0 ? rv : blx__callers_limit(&machine->callers, replies_max(&machine->quota));
}

__attribute__((noinline)) int blx__machine_store_holdings(struct blx__machine *machine)
{
	struct blx__buf value;

	blx__buf_init(&value);
	blx__holdings_put(&value, &machine->holdings);
	return blx__ledger_put(&machine->ledger, blx__ledger_key(BLX__LEDGER_HOLDINGS), &value);
}

int blx__machine_revision_up(struct blx__machine *machine)
{
	const struct blx__watcher *end = machine->watchers + machine->watchers_count;
	const struct blx__watcher *watcher;
	uint64_t revision = ++machine->meta.revision;

	for (watcher = machine->watchers; watcher != end; watcher++) {
		watcher->observer.committed(watcher->observer.data, revision, machine->tree);
	}
	machine->watchers_done = 0;
	if (has_frozen(machine) && machine->holdings.frozen_revision == machine->meta.revision &&
		blx__machine_store_holdings(machine) != 0) {
		return BLX_ENOMEM;
	}
	return machine->settings_stale ? blx__machine_read_settings(machine) : 0;
}

/* ---- admission -------------------------------------------------------------------- */

struct custody {
	struct blx__machine *machine;
	const struct blx__attempt *own;
};

static int check_line(void *data, const struct blx__txn_line *line)
{
	const struct custody *custody = data;
	struct blx__machine *machine = custody->machine;
	const struct blx__holdings *holdings = &machine->holdings;
	struct blx__lock_question question = {.is_writer = blx__txn_writes(line->kind),
		.ticket_max = UINT64_MAX,
		.own = custody->own};
	unsigned i;

	for (i = 0; i < holdings->count; i++) {
		if (blx__prefix_check_line(&holdings->slices[i].prefix, line, &machine->refusal) !=
			0) {
			return BLX_EINVAL;
		}
	}
	if (blx__holdings_custody(holdings, machine->group, line->key, line->key_len) !=
		BLX__CUSTODY_HELD) {
		return BLX__EMOVED;
	}
	/* The system group prepares nothing. */
	if (machine->group == BLX__SYSTEM_GROUP || !blx__ledger_has_locks(machine->ledger)) {
		return 0;
	}
	question.hash = blx__holdings_lock(holdings, line->key, line->key_len);
	return blx__ledger_is_locked(machine->ledger, &question) ? BLX__ELOCKED : 0;
}

int blx__machine_check_custody(struct blx__machine *machine, const struct blx__txn_reader *txn,
	const struct blx__attempt *own)
{
	struct custody custody = {.machine = machine, .own = own};

	if (machine->group == BLX__SYSTEM_GROUP && machine->holdings.count == 0) {
		return 0;
	}
	return blx__txn_visit(txn, check_line, &custody);
}

static uint64_t lesser_limit(uint64_t a, uint64_t b)
{
	return a != 0 && (b == 0 || a < b) ? a : b;
}

__attribute__((noinline)) static struct blx__quota held_by_parts(const struct blx__tree *ledger)
{
	struct blx__ledger_key key = blx__ledger_key(BLX__LEDGER_PREPARED);
	struct blx__quota held = {0};
	struct blx__cursor cursor;
	const struct blx__item *item = blx__ledger_first(&cursor, ledger, key);

	for (; item != NULL; item = blx__ledger_next(&cursor, key)) {
		struct blx__prepared prepared = blx__prepared_of(item);

		held.bytes += prepared.more_bytes;
		held.keys += prepared.more_keys;
	}
	return held;
}

__attribute__((noinline)) static int check_limits(
	struct blx__machine *machine, const void *txn, size_t len)
{
	const struct blx__quota *part = &machine->holdings.limit;
	struct blx__quota quota = {.bytes = lesser_limit(machine->quota.bytes, part->bytes),
		.keys = lesser_limit(machine->quota.keys, part->keys)};
	struct blx__quota held = {0};
	int rv;

	/* The system group is the home of its transactions, and so has no parts. */
	if (machine->group != BLX__SYSTEM_GROUP) {
		held = held_by_parts(machine->ledger);
	}
	rv = blx__quota_admits(&quota, &held, machine->tree, machine->meta.revision + 1, txn, len);
	if (rv == BLX_EQUOTA && machine->group != BLX__SYSTEM_GROUP) {
		(void)blx__error_set(&machine->refusal, rv,
			"group %u is full; if groups.quota_bytes or groups.quota_keys is set, "
			"raise "
			"that or add a group",
			machine->group);
	}
	return rv;
}

int blx__machine_check_quota(struct blx__machine *machine, const void *txn, size_t len)
{
	const struct blx__quota *whole = &machine->quota;
	const struct blx__quota *part = &machine->holdings.limit;

	return (whole->bytes | whole->keys | part->bytes | part->keys) != 0
		       ? check_limits(machine, txn, len)
		       : 0;
}

/* Only the system group has access rules. The leader of another has checked the rights. */
__attribute__((noinline)) int blx__machine_check_rules(
	struct blx__machine *machine, const struct blx__command *command, blx_error *error)
{
	const struct blx__subject *subject = &machine->subjects->now;
	bool is_system = machine->group == BLX__SYSTEM_GROUP;
	struct blx__pass pass = blx__pass_of(machine->rights, subject);
	struct blx__rules_txn txn = {.tree = machine->tree,
		.revision = machine->meta.revision + 1,
		.data = command->body,
		.len = command->body_len,
		.subject = subject,
		.pass = is_system ? &pass : NULL,
		.units = &machine->units,
		.is_sharded = !is_system || blx__holdings_services(&machine->holdings) != NULL};
	int rv = 0;

	if (command->kind == BLX__COMMAND_OWN) {
		return subject->kind == BLX__SUBJECT_MEMBER ? blx__rules_admit_agent(&txn, error)
							    : 0;
	}
	if (is_system && machine->version >= BLX__FORMAT_GROUPS) {
		rv = blx__rules_admit_shards(&txn, error);
	}
	return rv != 0 ? rv : blx__rules_admit(&txn, error);
}

/* Returns the code with which another group has refused the branch that the transaction takes. */
__attribute__((noinline)) static int check_vetoes(
	struct blx__machine *machine, const struct blx__command *command)
{
	struct blx__tree *tree = blx__tree_ref(machine->tree);
	struct blx__txn_outcome outcome;
	struct blx__buf result = {0};
	int rv = blx__txn_apply(&tree, command->body, command->body_len, machine->meta.revision + 1,
		&outcome, &result);

	if (rv == 0 && outcome.code == 0) {
		const struct blx__write_reply *veto =
			&machine->vetoes[result.data[0] != 0 ? BLX__THEN : BLX__ELSE];

		rv = veto->code == 0 ? 0
				     : blx__error_set(&machine->refusal, veto->code, "%.*s",
					       (int)veto->why.len, (const char *)veto->why.data);
	}
	blx__buf_finish(&result);
	blx__tree_unref(tree);
	return rv;
}

/* Returns 0, the code to refuse the command with, or BLX_ENOMEM. */
static int admit(struct blx__machine *machine, const struct blx__command *command, bool is_plain)
{
	bool is_own = command->kind == BLX__COMMAND_OWN;
	int rv = 0;

	PRE(machine->subjects != NULL);

	if (machine->group == BLX__SYSTEM_GROUP && !is_own &&
		blx__subject_is_bound(&machine->subjects->now, machine->rights != NULL)) {
		const struct blx__subject *subject = &machine->subjects->now;
		struct blx__pass pass = blx__pass_of(machine->rights, subject);
		size_t bound;

		rv = blx__machine_admit(
			machine, &pass, subject, command, &bound, &machine->refusal);
		if (rv == 0 && !is_plain) {
			rv = blx__access_check_effects(machine,
				&(struct blx__effects_view){.tree = machine->tree}, subject,
				command->body, command->body_len, &machine->refusal);
		}
	}
	if (rv == 0) {
		rv = blx__machine_check_quota(machine, command->body, command->body_len);
	}
	if (rv == 0 && (is_own || !is_plain)) {
		rv = blx__machine_check_rules(machine, command, &machine->refusal);
	}
	return rv == 0 && machine->vetoes != NULL ? check_vetoes(machine, command) : rv;
}

/* ---- changes ---------------------------------------------------------------------- */

/* The limit is per log entry, not per transaction, because an entry applies many
 * transactions in one turn. */
__attribute__((noinline)) static int settle(struct blx__machine *machine)
{
	uint64_t max = machine->group != BLX__SYSTEM_GROUP || machine->version >= BLX__FORMAT_GROUPS
			       ? BLX__KEEPS_WORK_MAX_3
			       : BLX__KEEPS_WORK_MAX;
	uint64_t work;
	int rv = blx__keeps_settle(&machine->keeps, &machine->tree,
		machine->settled < max ? max - machine->settled : 0, keep_remove, machine, &work);

	machine->settled += work;
	return rv;
}

/* Applies the transaction of a command that was admitted. read_code: that of reading it. */
static int txn_change(struct blx__machine *machine, const struct blx__txn_reader *txn,
	int read_code, struct blx__txn_outcome *ret_outcome)
{
	struct blx__txn_changes changes = {.cb = on_changed, .data = machine};
	struct blx__txn_target target = {.tree = &machine->tree,
		.revision = machine->meta.revision + 1,
		.changes = &changes};

	blx__buf_reset(&machine->result);
	if (read_code != 0) {
		*ret_outcome = (struct blx__txn_outcome){.code = read_code};
		return read_code == BLX_ENOMEM ? read_code
					       : 0; /* others that have memory apply it */
	}
	return blx__txn_apply_read(&target, txn, ret_outcome, &machine->result);
}

int blx__machine_change(struct blx__machine *machine, const struct blx__txn_reader *txn,
	int read_code, struct blx__reply *ret_reply)
{
	struct blx__txn_outcome outcome;
	int rv = txn_change(machine, txn, read_code, &outcome);

	if (rv == 0 && machine->region.role == BLX__REGION_PRIMARY &&
		(machine->keeps.nomem || blx__keeps_behind(&machine->keeps))) {
		rv = read_code == 0 && txn->is_v1 ? blx__keeps_settle_v1(&machine->keeps,
							    &machine->tree, keep_remove, machine)
						  : settle(machine);
	}
	if (rv != 0) {
		return rv;
	}
	if (outcome.code != 0) {
		INVARIANT(!outcome.changed); /* a refused transaction has no effect */
	}
	INVARIANT(outcome.conflict_revision <= machine->meta.revision);
	INVARIANT(blx__tree_count(machine->keeps.kept) <= blx__tree_count(machine->tree));
	rv = outcome.changed || machine->removed ? blx__machine_revision_up(machine) : 0;
	machine->removed = false;
	if (rv != 0) {
		return rv;
	}
	*ret_reply = (struct blx__reply){.code = outcome.code,
		.why = outcome.why,
		.revision = outcome.code == BLX_ECONFLICT ? outcome.conflict_revision
							  : machine->meta.revision};
	if (outcome.code == 0) {
		ret_reply->body = machine->result.data;
		ret_reply->body_len = machine->result.len;
	}
	return 0;
}

int blx__machine_settle(struct blx__machine *machine)
{
	struct blx__reply reply;

	return blx__machine_change(machine, NULL, BLX_ENOENT, &reply);
}

/* Makes the reply that of the whole transaction, before the session stores it. */
__attribute__((noinline)) static int join(struct blx__machine *machine, struct blx__reply *reply)
{
	struct blx__buf own = machine->result;

	blx__buf_init(&machine->result);
	blx__txn_results_join(
		(struct blx__span){own.data, own.len}, machine->foreign, &machine->result);
	blx__buf_finish(&own);
	reply->body = machine->result.data;
	reply->body_len = machine->result.len;
	return blx__buf_ok(&machine->result) ? 0 : BLX_ENOMEM;
}

struct blx__reply blx__machine_refusal(const struct blx__machine *machine, int code)
{
	return (struct blx__reply){.code = code,
		.revision = code == BLX_EQUOTA ? machine->meta.revision : 0,
		.why = machine->refusal.code != 0 ? machine->refusal.message : NULL};
}

int blx__machine_apply_txn(struct blx__machine *machine, const struct blx__command *command,
	const struct blx__parsed_txn *txn, struct blx__reply *ret_reply)
{
	const struct blx__txn_reader *reader = &txn->reader;
	int read_code = txn->code;
	int rv;

	blx__error_clear(&machine->refusal);
	rv = read_code == 0 ? blx__machine_check_custody(machine, reader, NULL) : 0;
	if (rv == 0 && read_code == 0 && machine->region.role != BLX__REGION_PRIMARY) {
		rv = blx__region_check_write(&machine->region, machine->version, command->body,
			command->body_len, &machine->refusal);
		if (rv != 0) {
			blx__region_name_voters(&machine->region, machine->tree, &machine->refusal);
		}
	}
	if (rv == 0) {
		rv = admit(machine, command,
			read_code == 0 && !reader->ops.system && !reader->else_ops.system);
	}
	machine->command = command;
	if (rv != 0) {
		*ret_reply = blx__machine_refusal(machine, rv);
		return rv == BLX_ENOMEM ? rv : 0;
	}
	rv = blx__machine_change(machine, reader, read_code, ret_reply);
	return rv == 0 && ret_reply->code == 0 && machine->foreign != NULL
		       ? join(machine, ret_reply)
		       : rv;
}

int blx__machine_apply_write(struct blx__machine *machine, const struct blx__command *command,
	const struct blx__parsed_txn *txn, struct blx__reply *ret_reply, bool *ret_is_new)
{
	struct blx__callers_now now = blx__machine_now(machine);
	enum blx__callers_verdict verdict = BLX__CALLERS_REFUSED;
	uint32_t slot;
	int rv;

	PRE(command->session != 0);

	rv = blx__callers_begin(&machine->callers, command, &now, &verdict, ret_reply, &slot);
	*ret_is_new = verdict == BLX__CALLERS_APPLY;
	if (rv != 0 || verdict != BLX__CALLERS_APPLY) {
		return rv;
	}
	rv = blx__machine_apply_txn(machine, command, txn, ret_reply);
	if (rv == 0 && blx__code_is_again(ret_reply->code)) {
		return 0; /* a retry must be applied */
	}
	return rv != 0 ? rv : blx__callers_record(&machine->callers, slot, command, ret_reply);
}

static int command_apply(struct blx__machine *machine, const struct blx__parsed_command *parsed,
	uint32_t position, blx__ledger_apply *ledger_apply, struct blx__reply *ret_reply)
{
	const struct blx__command *command = &parsed->command;
	bool is_new;
	int rv;

	blx__machine_lock(machine);
	machine->position = position;
	if (command->kind == BLX__COMMAND_LEDGER) {
		rv = ledger_apply(machine, command, ret_reply);
	} else if (command->session != 0) {
		rv = blx__machine_apply_write(machine, command, &parsed->txn, ret_reply, &is_new);
	} else {
		rv = blx__machine_apply_txn(machine, command, &parsed->txn, ret_reply);
	}
	blx__machine_unlock(machine);
	ret_reply->command = command;
	return rv;
}

__attribute__((flatten)) int blx__machine_apply_parsed(struct blx__machine *machine,
	struct blx__entry *entry, uint32_t *position, blx__ledger_apply *ledger_apply,
	blx__reply_cb cb, void *cb_data)
{
	size_t i;

	/* Without the lock: only this thread changes the tree. */
	blx__parsed_preload(&machine->parsed, machine->tree);
	for (i = 0; i < machine->parsed.count; i++) {
		const struct blx__parsed_command *parsed = &machine->parsed.commands[i];
		struct blx__reply reply = {.code = parsed->code};
		int rv = 0;

		INVARIANT(*position < entry->header.count);
		if (*position == 0 || entry->subjects.left == 0) {
			entry->subjects.run = ++machine->subject_runs;
		}
		blx__subjects_next(&entry->subjects);
		machine->subjects = &entry->subjects;
		if (parsed->code == 0) {
			rv = command_apply(machine, parsed, *position, ledger_apply, &reply);
		}
		if (rv != 0) {
			return rv;
		}
		cb(cb_data, &entry->header, (*position)++, &reply);
	}
	return 0;
}
