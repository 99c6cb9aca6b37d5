/* SPDX-License-Identifier: Apache-2.0 */
#include "machine/machine.h"

#include "base/assert.h"
#include "base/mem.h"
#include "machine/access.h"
#include "machine/machine_impl.h"
#include "machine/rules.h"
#include "record/settings.h"
#include "store/txn.h"

#include <string.h>

int blx__machine_create(const uint8_t cluster_id[16], struct blx__machine **ret_machine)
{
	struct blx__machine *machine = blx__calloc(1, sizeof *machine);

	if (machine == NULL || blx__tree_create(&machine->tree) != 0 ||
		blx__keeps_init(&machine->keeps) != 0) {
		if (machine != NULL) {
			blx__tree_unref(machine->tree);
		}
		blx__free(machine);
		return BLX_ENOMEM;
	}
	machine->version = (uint32_t)blx__setting_default(BLX__SETTING_VERSION);
	memcpy(machine->meta.cluster_id, cluster_id, sizeof machine->meta.cluster_id);
	blx__rwlock_init(&machine->lock);
	blx__callers_init(&machine->callers);
	blx__buf_init(&machine->result);
	*ret_machine = machine;
	return 0;
}

void blx__machine_destroy(struct blx__machine *machine)
{
	if (machine == NULL) {
		return;
	}
	PRE(machine->subjects == NULL); /* no entry is being applied */

	blx__tree_unref(machine->tree);
	blx__rights_unref(machine->rights);
	blx__keeps_finish(&machine->keeps);
	blx__callers_finish(&machine->callers);
	blx__buf_finish(&machine->result);
	blx__rwlock_finish(&machine->lock);
	blx__free(machine);
}

void blx__machine_set_hash_key(struct blx__machine *machine, const struct blx__hash_key *key)
{
	PRE(machine->callers.set.count == 0);
	PRE(machine->keeps.asked.count == 0); /* nothing would be found again */

	machine->callers.hash_key = *key;
	machine->keeps.hash_key = *key;
}

/* ---- applying --------------------------------------------------------------------- */

/* Returns whether the entry contains anything that only a later version knows. Nothing of
 * such an entry is applied, because this member must stop and be upgraded. */
static bool is_of_later_version(struct blx__entry entry, struct blx__preload *preload)
{
	const uint8_t *bytes;
	size_t len;

	while (blx__entry_next(&entry, &bytes, &len)) {
		struct blx__command command;
		int rv = blx__command_decode(bytes, len, &command);

		if (rv == 0) {
			rv = blx__txn_is_later(command.body, command.body_len, preload)
				     ? BLX_EVERSION
				     : 0;
		}
		if (rv == BLX_EVERSION) {
			return true;
		}
	}
	return false;
}

static void take_change(struct blx__machine *machine, const struct blx__machine_change *change)
{
	struct blx__item *item = change->new_item != NULL ? change->new_item : change->old_item;
	bool is_system;
	unsigned i;

	PRE(item != NULL);
	if (change->new_item != NULL) {
		PRE(change->new_item->mod_revision == machine->meta.revision + 1);
	}

	blx__keeps_changed(&machine->keeps, change->old_item, change->new_item);
	is_system = blx__key_is_system(blx__item_key(item), item->key_len);
	if (is_system && blx__quota_is_setting(item)) {
		machine->settings_stale = true;
	}
	if (is_system && blx__rights_concern(item)) {
		machine->settings_stale = true;
		blx__rights_log_note(&machine->rights_log, change->old_item, change->new_item,
			machine->meta.revision + 1);
	}
	for (i = 0; i < machine->watchers_count; i++) {
		struct blx__watcher *watcher = &machine->watchers[i];

		if (!watcher->done && (is_system || !watcher->observer.only_system)) {
			watcher->done = !watcher->observer.changed(
				watcher->observer.data, machine->meta.revision + 1, change);
		}
	}
}

static bool on_changed(void *data, struct blx__item *old_item, struct blx__item *new_item)
{
	struct blx__machine *machine = data;
	struct blx__machine_change change = {.old_item = old_item,
		.new_item = new_item,
		.subject = &machine->subjects->now,
		.command = machine->command,
		.time_ms = machine->meta.time_ms};

	take_change(machine, &change);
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
		take_change(machine, &change);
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

static int settings_read(struct blx__machine *machine)
{
	int rv;

	machine->quota = blx__quota_of(machine->tree);
	machine->version = (uint32_t)blx__setting_of(machine->tree, BLX__SETTING_VERSION);
	machine->settings_stale = false;
	rv = blx__machine_compile_rights(machine);
	return rv != 0 ? rv : blx__callers_limit(&machine->callers, replies_max(&machine->quota));
}

static int revision_up(struct blx__machine *machine)
{
	unsigned i;

	machine->meta.revision++;
	for (i = 0; i < machine->watchers_count; i++) {
		struct blx__watcher *watcher = &machine->watchers[i];

		watcher->observer.committed(
			watcher->observer.data, machine->meta.revision, machine->tree);
		watcher->done = false;
	}
	return machine->settings_stale ? settings_read(machine) : 0;
}

/* Returns 0, the code to refuse the command with, or BLX_ENOMEM. */
static int admit(struct blx__machine *machine, const struct blx__command *command, bool is_plain)
{
	const struct blx__subject *subject = &machine->subjects->now;
	struct blx__pass pass = blx__pass_of(machine->rights, subject);
	struct blx__rules_txn txn = {.tree = machine->tree,
		.revision = machine->meta.revision + 1,
		.data = command->body,
		.len = command->body_len,
		.subject = subject,
		.pass = &pass,
		.is_plain = is_plain};
	size_t bound;
	int rv = 0;

	PRE(machine->subjects != NULL);

	blx_error_init(&machine->refusal);
	if (command->kind != BLX__COMMAND_OWN) {
		rv = blx__machine_admit(
			machine, &pass, subject, command, &bound, &machine->refusal);
	}
	if (rv == 0) {
		rv = blx__quota_admits(&machine->quota, txn.tree, txn.revision, txn.data, txn.len);
	}
	if (rv == 0 && command->kind != BLX__COMMAND_OWN) {
		rv = blx__rules_admit(&txn, &machine->refusal);
	} else if (rv == 0 && subject->kind == BLX__SUBJECT_MEMBER) {
		rv = blx__rules_admit_agent(&txn, &machine->refusal);
	}
	return rv;
}

/* The limit is per log entry, not per transaction, because an entry applies many
 * transactions in one turn. */
static int settle(struct blx__machine *machine)
{
	uint64_t work;
	int rv = blx__keeps_settle(&machine->keeps, &machine->tree,
		machine->settled < BLX__KEEPS_WORK_MAX ? BLX__KEEPS_WORK_MAX - machine->settled : 0,
		keep_remove, machine, &work);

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

static int txn_apply(struct blx__machine *machine, const struct blx__command *command,
	struct blx__reply *ret_reply)
{
	struct blx__txn_reader txn;
	struct blx__txn_outcome outcome;
	int read_code = blx__txn_read(command->body, command->body_len, true, &txn, NULL);
	int rv = admit(machine, command, read_code == 0 && !txn.ops.system && !txn.else_ops.system);

	machine->command = command;
	if (rv != 0) {
		*ret_reply = (struct blx__reply){.code = rv,
			.revision = rv == BLX_EQUOTA ? machine->meta.revision : 0,
			.why = rv != BLX_EQUOTA ? machine->refusal.message : NULL};
		return rv == BLX_ENOMEM ? rv : 0;
	}
	rv = txn_change(machine, &txn, read_code, &outcome);
	if (rv == 0) {
		rv = settle(machine);
	}
	if (rv != 0) {
		return rv;
	}
	if (outcome.code != 0) {
		INVARIANT(!outcome.changed); /* a refused transaction has no effect */
	}
	INVARIANT(outcome.conflict_revision <= machine->meta.revision);
	INVARIANT(blx__tree_count(machine->keeps.kept) <= blx__tree_count(machine->tree));
	rv = outcome.changed || machine->removed ? revision_up(machine) : 0;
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

static int session_apply(struct blx__machine *machine, const struct blx__command *command,
	uint32_t position, struct blx__reply *ret_reply)
{
	struct blx__callers_now now = {.time_ms = machine->meta.time_ms,
		.index = machine->meta.index,
		.position = position,
		.subject = machine->subjects->number};
	enum blx__callers_verdict verdict;
	uint32_t slot;
	int rv;

	PRE(command->session != 0);

	rv = blx__callers_begin(&machine->callers, command, &now, &verdict, ret_reply, &slot);

	if (rv != 0 || verdict != BLX__CALLERS_APPLY) {
		return rv;
	}
	rv = txn_apply(machine, command, ret_reply);
	return rv != 0 ? rv : blx__callers_record(&machine->callers, slot, command, ret_reply);
}

static int command_apply(struct blx__machine *machine, const struct blx__command *command,
	uint32_t position, struct blx__reply *ret_reply)
{
	int rv;

	blx__machine_lock(machine);
	rv = command->session != 0 ? session_apply(machine, command, position, ret_reply)
				   : txn_apply(machine, command, ret_reply);
	blx__machine_unlock(machine);
	ret_reply->command = command;
	return rv;
}

static int entry_begin(struct blx__machine *machine, uint64_t index, uint64_t term, int64_t time_ms)
{
	int rv = 0;

	PRE(index > machine->meta.index);

	blx__machine_lock(machine);
	machine->meta.index = index;
	machine->meta.term = term;
	machine->settled = 0;
	if (time_ms > machine->meta.time_ms) {
		machine->meta.time_ms = time_ms;
		rv = blx__callers_expire(&machine->callers, time_ms);
	}
	blx__machine_unlock(machine);
	return rv;
}

int blx__machine_apply(struct blx__machine *machine, uint64_t index, uint64_t term,
	const void *data, size_t len, blx__reply_cb cb, void *cb_data)
{
	struct blx__preload preload;
	struct blx__entry entry;
	const uint8_t *bytes;
	size_t bytes_len;
	uint32_t position = 0;
	int rv = blx__entry_read(data, len, &entry);

	PRE(index > machine->meta.index); /* an entry applied twice would change replies */

	if (rv == BLX_EVERSION) {
		return rv;
	}
	if (rv != 0) {
		blx__machine_skip(machine, index, term);
		return 0;
	}
	blx__preload_init(
		&preload, machine->tree); /* without the lock: only this thread changes it */
	if (is_of_later_version(entry, &preload)) {
		return BLX_EVERSION;
	}
	blx__preload_finish(&preload);
	rv = entry_begin(machine, index, term, entry.header.time_ms);
	while (rv == 0 && blx__entry_next(&entry, &bytes, &bytes_len)) {
		struct blx__command command;
		struct blx__reply reply;
		int code = blx__command_decode(bytes, bytes_len, &command);

		INVARIANT(position < entry.header.count);
		machine->subjects = &entry.subjects;
		if (code == 0) {
			rv = command_apply(machine, &command, position, &reply);
		} else {
			reply = (struct blx__reply){.code = code};
		}
		if (rv == 0) {
			cb(cb_data, &entry.header, position, &reply);
			position++;
		}
	}
	machine->subjects = NULL;
	return rv;
}

void blx__machine_skip(struct blx__machine *machine, uint64_t index, uint64_t term)
{
	(void)entry_begin(machine, index, term, 0); /* time does not advance, so no session
						     * expires and nothing can fail */
}

void blx__machine_observe(
	struct blx__machine *machine, const struct blx__machine_observer *observer)
{
	blx__machine_lock(machine);
	if (observer == NULL) {
		machine->watchers_count = 0;
	} else {
		INVARIANT(machine->watchers_count < BLX__OBSERVERS_MAX);
		PRE(observer->changed != NULL); /* both are called much later */
		PRE(observer->committed != NULL);
		machine->watchers[machine->watchers_count++] =
			(struct blx__watcher){.observer = *observer};
		observer->replaced(observer->data, machine->meta.revision, machine->tree);
	}
	blx__machine_unlock(machine);
}

void blx__machine_look(struct blx__machine *machine,
	void (*cb)(void *data, const struct blx__tree *tree), void *data)
{
	blx__machine_lock(machine);
	cb(data, machine->tree);
	blx__machine_unlock(machine);
}

/* ---- reading ------------------------------------------------------------------------ */

int blx__machine_get(struct blx__machine *machine, const uint8_t *key, size_t key_len,
	struct blx__item **ret_item, uint64_t *ret_revision)
{
	struct blx__rwlock_slot *slot = blx__rwlock_read_begin(&machine->lock);
	struct blx__item *item;
	int rv = 0;

	*ret_revision = machine->meta.revision;
	item = blx__tree_get(machine->tree, key, key_len);
	if (item != NULL) {
		blx__item_ref(item);
	} else {
		rv = blx__tree_has_below(machine->tree, key, key_len) ? BLX_ENOVALUE : BLX_ENOENT;
	}
	blx__rwlock_read_end(slot);
	if (rv == 0) {
		*ret_item = item;
	}
	return rv;
}

bool blx__machine_behind(struct blx__machine *machine)
{
	bool behind;

	blx__machine_lock(machine);
	behind = blx__keeps_behind(&machine->keeps);
	blx__machine_unlock(machine);
	return behind;
}

uint64_t blx__machine_revision(struct blx__machine *machine)
{
	uint64_t revision;

	blx__machine_lock(machine);
	revision = machine->meta.revision;
	blx__machine_unlock(machine);
	return revision;
}

uint32_t blx__machine_version(struct blx__machine *machine)
{
	uint32_t version;

	blx__machine_lock(machine);
	version = machine->version;
	blx__machine_unlock(machine);
	return version;
}

int64_t blx__machine_time_ms(struct blx__machine *machine)
{
	int64_t time_ms;

	blx__machine_lock(machine);
	time_ms = machine->meta.time_ms;
	blx__machine_unlock(machine);
	return time_ms;
}

struct blx__image *blx__machine_pin(struct blx__machine *machine)
{
	struct blx__image *image = blx__calloc(1, sizeof *image);
	unsigned i;
	int rv;

	if (image == NULL) {
		return NULL;
	}
	image->refs = 1;
	blx__machine_lock(machine);
	rv = blx__callers_set_pin(&machine->callers.set, &image->callers);
	if (rv == 0) {
		image->meta = machine->meta;
		image->tree = blx__tree_ref(machine->tree);
		image->kept = blx__tree_ref(machine->keeps.kept);
		for (i = 0; i < BLX__KEEPS_MAPS; i++) {
			image->due[i] = blx__tree_ref(machine->keeps.due[i]);
		}
		POST(blx__tree_count(image->kept) <= blx__tree_count(image->tree));
	}
	blx__machine_unlock(machine);
	if (rv != 0) {
		blx__free(image);
		return NULL;
	}
	return image;
}

int blx__machine_restore(struct blx__machine *machine, const struct blx__image *image)
{
	struct blx__tree *old = NULL;
	struct blx__keeps keeps;
	unsigned i;
	int rv;

	if (memcmp(machine->meta.cluster_id, image->meta.cluster_id,
		    sizeof image->meta.cluster_id) != 0) {
		return BLX_ECLUSTER;
	}
	PRE(blx__tree_count(image->kept) <= blx__tree_count(image->tree));
	PRE(machine->subjects == NULL); /* no entry is being applied */

	blx__machine_lock(machine);
	rv = blx__keeps_of(image->kept, image->due, &machine->keeps.hash_key, &keeps);
	if (rv == 0) {
		rv = blx__callers_restore(&machine->callers, &image->callers);
		if (rv != 0) {
			blx__keeps_finish(&keeps);
		}
	}
	if (rv == 0) {
		blx__keeps_become(&machine->keeps, &keeps);
		old = machine->tree;
		machine->tree = blx__tree_ref(image->tree);
		machine->meta = image->meta;
		POST(blx__content_hash(machine->tree, machine->keeps.due, &machine->callers.set) ==
			blx__image_hash(image));
		rv = settings_read(machine);
		for (i = 0; i < machine->watchers_count; i++) {
			const struct blx__machine_observer *observer =
				&machine->watchers[i].observer;

			observer->replaced(observer->data, machine->meta.revision, machine->tree);
		}
	}
	blx__machine_unlock(machine);
	blx__tree_unref(old);
	return rv;
}

void blx__machine_stats_get(struct blx__machine *machine, struct blx__machine_stats *ret_stats)
{
	blx__machine_lock(machine);
	*ret_stats = (struct blx__machine_stats){.index = machine->meta.index,
		.revision = machine->meta.revision,
		.keys = blx__tree_count(machine->tree),
		.bytes = blx__tree_bytes(machine->tree),
		.sessions = machine->callers.set.count,
		.kept = blx__tree_count(machine->keeps.kept),
		.quota_bytes = machine->quota.bytes,
		.quota_keys = machine->quota.keys,
		.hash = blx__content_hash(
			machine->tree, machine->keeps.due, &machine->callers.set)};
	blx__machine_unlock(machine);
}
