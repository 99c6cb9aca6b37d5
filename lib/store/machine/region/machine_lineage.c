/* SPDX-License-Identifier: Apache-2.0 */
/* Writes what tells the histories of clusters apart: the timeline, and the merge base. */
#include "store/kv/slots.h"
#include "store/machine/machine_impl.h"
#include "store/machine/region/region_base.h"
#include "store/machine/region/region_timeline.h"

int blx__machine_put(struct blx__machine *machine, struct blx__span key, struct blx__span value)
{
	const struct blx__item *old = blx__tree_get(machine->tree, key.data, key.len);
	struct blx__item *item = blx__item_create(key.data, key.len, value.data, value.len);
	int rv;

	if (item == NULL) {
		return BLX_ENOMEM;
	}
	item->mod_revision = machine->meta.revision + 1;
	item->create_revision = old != NULL ? old->create_revision : item->mod_revision;
	item->version = old != NULL ? old->version + 1 : 1;
	rv = blx__machine_set(machine, key.data, key.len, item);
	blx__item_unref(item);
	return rv;
}

/* ---- the timeline ----------------------------------------------------------------- */

static bool is_just_recovered(const struct blx__machine *machine)
{
	const struct blx__item *note = blx__tree_get(
		machine->tree, (const uint8_t *)BLX__RECOVERY_NOTE_KEY, BLX__RECOVERY_NOTE_LEN);

	return note != NULL && note->mod_revision == machine->meta.revision &&
	       machine->region.origin.revision == 0;
}

static int begin_run(struct blx__machine *machine, struct blx__timeline_run run)
{
	static const struct blx__subjects system = {.now.kind = BLX__SUBJECT_SYSTEM};
	static const struct blx__command command = {.kind = BLX__COMMAND_OWN};
	struct blx__span key = {(const uint8_t *)BLX__TIMELINE_RUNS_KEY, BLX__TIMELINE_RUNS_LEN};
	struct blx__buf value = {0};
	int rv;

	blx__timeline_extend(machine->tree, run, &value);
	machine->subjects = &system;
	machine->command = &command;
	rv = blx__buf_ok(&value) ? 0 : BLX_ENOMEM;
	if (rv == 0 && is_just_recovered(machine)) {
		rv = blx__machine_renew_base(machine, true);
	}
	rv = rv != 0 ? rv
		     : blx__machine_put(machine, key, (struct blx__span){value.data, value.len});
	rv = rv != 0 ? rv : blx__machine_revision_up(machine);
	machine->subjects = NULL;
	blx__buf_finish(&value);
	return rv;
}

int blx__machine_note_leader(struct blx__machine *machine, uint64_t leader)
{
	uint8_t seed[16];
	int rv = 0;

	blx__machine_lock(machine);
	if (machine->group == BLX__SYSTEM_GROUP && machine->version >= BLX__FORMAT_LINEAGE &&
		machine->region.role == BLX__REGION_PRIMARY &&
		blx__timeline_exists(machine->tree) &&
		blx__timeline_last(machine->tree).leader != leader) {
		blx__store_u64(seed, leader);
		blx__store_u64(seed + 8, machine->meta.index);
		rv = begin_run(machine, (struct blx__timeline_run){.leader = leader,
						.stamp = blx__shard_hash(seed, sizeof seed) | 1,
						.start = machine->meta.revision + 1});
	}
	machine->noted_leader = leader;
	blx__machine_unlock(machine);
	return rv;
}

/* ---- the merge base --------------------------------------------------------------- */

static int put_base_value(void *machine, struct blx__span key, struct blx__span value)
{
	return blx__machine_put(machine, key, value);
}

int blx__machine_renew_base(struct blx__machine *machine, bool is_wanted)
{
	const struct blx__region *region = &machine->region;
	struct blx__tree *before;
	struct blx__cursor cursor;
	const struct blx__item *item;
	int rv = 0;

	if (machine->version < BLX__FORMAT_LINEAGE) {
		return 0;
	}
	before = blx__tree_ref(machine->tree);
	if (is_wanted) {
		rv = blx__base_build(before, region->origin.fork.cut != 0 ? &region->points : NULL,
			put_base_value, machine);
	}
	item = blx__cursor_seek(
		&cursor, before, (const uint8_t *)BLX__BASE_DIR, sizeof BLX__BASE_DIR);
	for (; rv == 0 && blx__item_begins(item, BLX__BASE_DIR, sizeof BLX__BASE_DIR);
		item = blx__cursor_next(&cursor)) {
		if (blx__tree_get(machine->tree, blx__item_key(item), item->key_len) == item) {
			rv = blx__machine_set(machine, blx__item_key(item), item->key_len, NULL);
		}
	}
	blx__tree_unref(before);
	return rv;
}
