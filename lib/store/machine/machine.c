/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/machine.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/txn.h"
#include "store/machine/access/access.h"
#include "store/machine/machine_impl.h"
#include "store/record/cluster/settings.h"

#include <string.h>

int blx__machine_create(const uint8_t cluster_id[16], struct blx__machine **ret_machine)
{
	struct blx__machine *machine = blx__calloc(1, sizeof *machine);

	if (machine == NULL || blx__tree_create(&machine->tree) != 0 ||
		blx__tree_create(&machine->ledger) != 0 || blx__keeps_init(&machine->keeps) != 0) {
		if (machine != NULL) {
			blx__tree_unref(machine->ledger);
			blx__tree_unref(machine->tree);
		}
		blx__free(machine);
		return BLX_ENOMEM;
	}
	machine->version = (uint32_t)blx__setting_default(BLX__SETTING_VERSION);
	memcpy(machine->meta.cluster_id, cluster_id, sizeof machine->meta.cluster_id);
	blx__region_init(&machine->region, cluster_id);
	blx__rwlock_init(&machine->lock);
	blx__callers_init(&machine->callers);
	blx__buf_init(&machine->result);
	blx__buf_init(&machine->answer);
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
	blx__machine_staged_free(machine);
	blx__rights_unref(machine->rights);
	blx__unit_filter_finish(&machine->units);
	blx__keeps_finish(&machine->keeps);
	blx__callers_finish(&machine->callers);
	blx__parsed_finish(&machine->parsed);
	blx__buf_finish(&machine->result);
	blx__buf_finish(&machine->answer);
	blx__tree_unref(machine->ledger);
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

void blx__machine_set_group(struct blx__machine *machine, unsigned group)
{
	PRE(machine->meta.index == 0);
	PRE(group < BLX__GROUPS_MAX);

	machine->group = group;
}

/* ---- applying --------------------------------------------------------------------- */

static int ledger_apply(struct blx__machine *machine, const struct blx__command *outer,
	struct blx__reply *ret_reply)
{
	struct blx__ledger_command command;
	int rv = blx__ledger_command_get(outer->body, outer->body_len, &command);

	blx_error_init(&machine->refusal);
	blx__buf_reset(&machine->answer);
	machine->command = outer;
	if (rv == 0 && command.verb == BLX__VERB_NOTHING) {
		rv = blx__machine_settle(machine);
	} else if (rv == 0 && command.verb >= BLX__VERB_PREPARE && command.verb <= BLX__VERB_OPEN) {
		rv = blx__machine_commit(machine, outer, &command);
	} else if (rv == 0 && command.verb == BLX__VERB_REGION) {
		rv = blx__machine_change_region(machine, command.bytes);
	} else if (rv == 0) {
		rv = blx__machine_move(machine, &command);
	}
	if (rv == BLX_ENOMEM || !blx__buf_ok(&machine->answer)) {
		return BLX_ENOMEM;
	}
	*ret_reply = rv != 0 ? blx__machine_refusal(machine, rv)
			     : (struct blx__reply){.revision = machine->meta.revision,
				       .body = machine->answer.data,
				       .body_len = machine->answer.len};
	return 0;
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
		blx__machine_set_time(machine, time_ms);
		rv = blx__callers_expire(&machine->callers, time_ms);
	}
	blx__machine_unlock(machine);
	return rv;
}

/* Names the process and the term of an entry; never 0. A sole voter may restart in its term. */
static uint64_t leader_of(const struct blx__entry_header *header, uint64_t term)
{
	return (header->incarnation + 2 * term) | 1;
}

int blx__machine_apply(struct blx__machine *machine, uint64_t index, uint64_t term,
	const void *data, size_t len, blx__reply_cb cb, void *cb_data)
{
	struct blx__entry entry;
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
	if (entry.is_v1) {
		rv = entry_begin(machine, index, term, entry.header.time_ms);
		return rv != 0 ? rv : blx__machine_apply_v1(machine, &entry);
	}
	rv = blx__parsed_begin(&machine->parsed, &entry);
	if (rv != 0) {
		return rv;
	}
	rv = entry_begin(machine, index, term, entry.header.time_ms);
	if (rv == 0 && leader_of(&entry.header, term) != machine->noted_leader) {
		rv = blx__machine_note_leader(machine, leader_of(&entry.header, term));
	}
	while (rv == 0 && machine->parsed.count > 0) {
		rv = blx__machine_apply_parsed(
			machine, &entry, &position, ledger_apply, cb, cb_data);
		rv = rv != 0 ? rv : blx__parsed_next(&machine->parsed);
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
		machine->watchers_of_all = 0;
		machine->watchers_done = 0;
	} else {
		INVARIANT(machine->watchers_count < BLX__OBSERVERS_MAX);
		PRE(observer->changed != NULL); /* both are called much later */
		PRE(observer->committed != NULL);
		if (!observer->only_system) {
			machine->watchers_of_all |= 1u << machine->watchers_count;
		}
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

struct blx__machine_inside blx__machine_inside(const struct blx__machine *machine)
{
	return (struct blx__machine_inside){.meta = &machine->meta,
		.tree = machine->tree,
		.kept = machine->keeps.kept,
		.ledger = machine->ledger,
		.holdings = &machine->holdings};
}

/* ---- reading ------------------------------------------------------------------------ */

int blx__machine_get(struct blx__machine *machine, const uint8_t *key, size_t key_len,
	struct blx__item **ret_item, uint64_t *ret_revision)
{
	struct blx__rwlock_slot *slot = blx__rwlock_read_begin(&machine->lock);
	struct blx__item *item;
	int rv = 0;

	*ret_revision = machine->holdings.move.id == 0
				? machine->meta.revision
				: blx__holdings_revision(
					  &machine->holdings, key, key_len, machine->meta.revision);
	item = blx__tree_get(machine->tree, key, key_len);
	if ((machine->group != BLX__SYSTEM_GROUP || machine->holdings.count > 0) &&
		blx__holdings_custody(&machine->holdings, machine->group, key, key_len) ==
			BLX__CUSTODY_NONE) {
		rv = BLX__EMOVED;
	} else if (item != NULL) {
		blx__item_ref(item);
	} else if (machine->holdings.count > 0 && machine->group == BLX__SYSTEM_GROUP &&
		   blx__holdings_shard_len(&machine->holdings, key, key_len) == 0 &&
		   !blx__holdings_have_tree(
			   &machine->holdings, machine->group, key, key_len, false)) {
		rv = BLX__EMOVED; /* other groups may have its children */
	} else {
		rv = blx__tree_has_below(machine->tree, key, key_len) ? BLX_ENOVALUE : BLX_ENOENT;
	}
	blx__rwlock_read_end(slot);
	if (rv == 0) {
		*ret_item = item;
	}
	return rv;
}

bool blx__machine_has_tree(
	struct blx__machine *machine, const uint8_t *key, size_t key_len, bool is_stale_ok)
{
	struct blx__rwlock_slot *slot = blx__rwlock_read_begin(&machine->lock);
	bool has = blx__holdings_have_tree(
		&machine->holdings, machine->group, key, key_len, is_stale_ok);

	blx__rwlock_read_end(slot);
	return has;
}

bool blx__machine_behind(struct blx__machine *machine)
{
	bool behind;

	blx__machine_lock(machine);
	behind = machine->region.role == BLX__REGION_PRIMARY && blx__keeps_behind(&machine->keeps);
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
	return machine->version;
}

int64_t blx__machine_time_ms(struct blx__machine *machine)
{
	return machine->time_ms;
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
	rv = blx__callers_set_pin(blx__callers_flush(&machine->callers), &image->callers);
	if (rv == 0) {
		image->meta = machine->meta;
		image->tree = blx__tree_ref(machine->tree);
		image->ledger = blx__tree_ref(machine->ledger);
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

static void report_replacing(const struct blx__machine *machine, const struct blx__image *image)
{
	unsigned i;

	for (i = 0; i < machine->watchers_count; i++) {
		const struct blx__machine_observer *observer = &machine->watchers[i].observer;

		if (observer->replacing != NULL) {
			observer->replacing(observer->data, image);
		}
	}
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
		report_replacing(machine, image);
		blx__keeps_become(&machine->keeps, &keeps);
		old = machine->tree;
		machine->tree = blx__tree_ref(image->tree);
		machine->meta = image->meta;
		blx__machine_set_time(machine, image->meta.time_ms);
		blx__tree_unref(machine->ledger);
		machine->ledger = blx__tree_ref(image->ledger);
		blx__ledger_holdings(machine->ledger, &machine->holdings);
		POST(blx__content_hash(machine->tree, machine->ledger, machine->keeps.due,
			     blx__callers_flush(&machine->callers)) == blx__image_hash(image));
		rv = blx__machine_read_region(machine);
		rv = rv != 0 ? rv : blx__machine_read_settings(machine);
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
		.hash = blx__content_hash(machine->tree, machine->ledger, machine->keeps.due,
			blx__callers_flush(&machine->callers))};
	blx__machine_unlock(machine);
}
