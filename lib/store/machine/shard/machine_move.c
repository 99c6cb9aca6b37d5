/* SPDX-License-Identifier: Apache-2.0 */
/* The map, and the steps of a move of slots in one of its groups. shard/mover.h has the protocol.
 */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/machine_impl.h"
#include "store/machine/session/caller.h"
#include "store/machine/shard/cargo.h"

#include <string.h>

/* The keys that one purge looks at. */
#define PURGE_KEYS 2048

static void slice_drop(struct blx__holdings *holdings, unsigned i)
{
	PRE(i < holdings->count);

	holdings->count--;
	memmove(&holdings->slices[i], &holdings->slices[i + 1],
		(holdings->count - i) * sizeof holdings->slices[0]);
}

/* ---- the map -------------------------------------------------------------------- */

/* The slots of a new prefix are in the system group, where its keys are. */
static void take_prefixes(struct blx__holdings *holdings, const struct blx__shard_map *map)
{
	struct blx__slice slices[BLX__SHARDS_MAX];
	unsigned i;

	for (i = 0; i < map->count; i++) {
		const struct blx__prefix *prefix = &map->shards[i].prefix;
		unsigned at = blx__holdings_find_prefix(holdings, prefix);

		slices[i] = at < holdings->count
				    ? holdings->slices[at]
				    : (struct blx__slice){*prefix, blx__slots_all(prefix)};
	}
	memcpy(holdings->slices, slices, map->count * sizeof slices[0]);
	holdings->count = map->count;
}

static int take_map(struct blx__machine *machine, struct blx__span bytes)
{
	BLX__CLEANUP_FREE struct blx__shard_map *map = blx__malloc(sizeof *map);
	struct blx__buf value;
	uint64_t version;
	bool had_services;

	if (map == NULL) {
		return BLX_ENOMEM;
	}
	blx__ledger_map(machine->ledger, map);
	version = map->version;
	if (machine->group != BLX__SYSTEM_GROUP ||
		!blx__shard_map_get(bytes.data, bytes.len, map)) {
		return BLX_EPROTO;
	}
	/* Only the system group refuses the writes of a demoted cluster for certain. */
	if (map->version != version + 1 || (machine->region.role != BLX__REGION_PRIMARY &&
						   map->count > machine->holdings.count)) {
		return BLX_ECONFLICT;
	}
	if (blx__ledger_is_gated(machine->ledger)) {
		return BLX__ELOCKED;
	}
	had_services = blx__holdings_services(&machine->holdings) != NULL;
	take_prefixes(&machine->holdings, map);
	if (had_services && blx__holdings_services(&machine->holdings) == NULL &&
		machine->region.role == BLX__REGION_FOLLOWER &&
		blx__machine_end_reservations(machine) != 0) {
		return BLX_ENOMEM;
	}
	blx__buf_init(&value);
	blx__buf_append(&value, bytes.data, bytes.len);
	return blx__ledger_put(&machine->ledger, blx__ledger_key(BLX__LEDGER_MAP), &value);
}

/* ---- keys that the group does not hold -------------------------------------------- */

/* Such keys come and go one by one, so their conditions need not hold meanwhile. A move therefore
 * makes none of them due. */
struct due {
	struct blx__tree *maps[BLX__KEEPS_MAPS];
};

static struct due due_save(struct blx__machine *machine)
{
	struct due due;
	unsigned i;

	for (i = 0; i < BLX__KEEPS_MAPS; i++) {
		due.maps[i] = blx__tree_ref(machine->keeps.due[i]);
	}
	return due;
}

static int due_restore(struct blx__machine *machine, const struct due *due)
{
	unsigned i;

	for (i = 0; i < BLX__KEEPS_MAPS; i++) {
		blx__tree_unref(machine->keeps.due[i]);
		machine->keeps.due[i] = due->maps[i];
	}
	return machine->keeps.nomem ? BLX_ENOMEM : 0;
}

/* Puts the item, or with NULL removes the key. Takes over the reference. */
static int replace(
	struct blx__machine *machine, const uint8_t *key, size_t len, struct blx__item *item)
{
	struct blx__machine_change change = {.old_item = blx__tree_get(machine->tree, key, len),
		.new_item = item,
		.subject = &machine->subjects->now,
		.command = machine->command,
		.time_ms = machine->meta.time_ms,
		.is_move = true};
	bool found;
	int rv;

	if (change.old_item != NULL) {
		blx__item_ref(change.old_item);
	}
	rv = item != NULL ? blx__tree_put(&machine->tree, item)
			  : blx__tree_delete(&machine->tree, key, len, &found);
	if (rv != 0 && item != NULL) {
		blx__item_unref(item);
	}
	if (rv == 0 && (item != NULL || change.old_item != NULL)) {
		blx__machine_take_change(machine, &change);
	}
	if (change.old_item != NULL) {
		blx__item_unref(change.old_item);
	}
	return rv;
}

static void purge_begin(struct blx__holdings *holdings, const struct blx__prefix *prefix)
{
	struct blx__sharded_dir first = blx__prefix_dir(prefix, 0);

	holdings->is_dirty = true;
	holdings->purge = *prefix;
	memcpy(holdings->purged.bytes, first.key, first.len);
	holdings->purged.bytes[first.len] = BLX__KEY_SEPARATOR;
	holdings->purged.len = first.len + 1;
}

static int purge(struct blx__machine *machine)
{
	struct blx__holdings *holdings = &machine->holdings;
	struct blx__tree *before = blx__tree_ref(machine->tree);
	struct due due = due_save(machine);
	struct blx__cursor cursor;
	struct blx__item *item = blx__prefix_skip(&holdings->purge, before, &cursor,
		blx__cursor_seek(&cursor, before, holdings->purged.bytes, holdings->purged.len));
	bool has_changed;
	unsigned count;
	int rv = 0;

	for (count = 0; rv == 0 && count < PURGE_KEYS && item != NULL; count++) {
		if (blx__holdings_custody(holdings, machine->group, blx__item_key(item),
			    item->key_len) == BLX__CUSTODY_NONE) {
			rv = replace(machine, blx__item_key(item), item->key_len, NULL);
		}
		item = blx__prefix_skip(
			&holdings->purge, before, &cursor, blx__cursor_next(&cursor));
	}
	holdings->is_dirty = item != NULL;
	if (holdings->is_dirty) {
		holdings->purged.len = item->key_len;
		memcpy(holdings->purged.bytes, blx__item_key(item), item->key_len);
	}
	has_changed = blx__tree_count(before) != blx__tree_count(machine->tree);
	blx__tree_unref(before);
	rv = due_restore(machine, &due) != 0 ? BLX_ENOMEM : rv;
	return rv == 0 && has_changed ? blx__machine_revision_up(machine) : rv;
}

/* ---- the end of a move ---------------------------------------------------------- */

static int end_move(struct blx__machine *machine, uint64_t other, uint64_t arrival)
{
	struct blx__holdings *holdings = &machine->holdings;
	unsigned i;

	PRE(holdings->move.id > holdings->done); /* each move ends once, and in order */

	for (i = 0; i < machine->watchers_count; i++) {
		const struct blx__machine_observer *observer = &machine->watchers[i].observer;

		if (observer->moved != NULL) {
			observer->moved(
				observer->data, machine->meta.revision + 1, &holdings->move, other);
		}
	}
	holdings->done = holdings->move.id;
	holdings->done_revision = arrival;
	holdings->move.id = 0;
	holdings->run = 0;
	holdings->part = 0;
	return blx__machine_revision_up(machine);
}

/* ---- the source ----------------------------------------------------------------- */

/* Returns how many of the slots the group holds. */
static unsigned count_held(const struct blx__holdings *holdings, const struct blx__slice *slice)
{
	unsigned i = blx__holdings_find_prefix(holdings, &slice->prefix);
	struct blx__slots others = slice->slots;

	if (i < holdings->count) {
		blx__slots_remove_all(&others, &holdings->slices[i].slots);
	}
	return blx__slots_count(&slice->slots) - blx__slots_count(&others);
}

static bool is_sealed(const struct blx__machine *machine)
{
	const struct blx__holdings *holdings = &machine->holdings;

	return holdings->move.id != 0 && holdings->move.from == machine->group &&
	       holdings->is_sealed != 0;
}

static int freeze(struct blx__machine *machine, const struct blx__ledger_command *command)
{
	struct blx__holdings *holdings = &machine->holdings;
	const struct blx__slot_move *move = &command->move;
	unsigned count = blx__slots_count(&move->slice.slots);

	if (holdings->move.id != 0) {
		return holdings->move.id == move->id ? 0 : BLX_ECONFLICT;
	}
	if (count == 0 || count_held(holdings, &move->slice) != count) {
		return BLX_ECONFLICT;
	}
	if (holdings->is_dirty || blx__ledger_is_gated(machine->ledger)) {
		return BLX__ELOCKED;
	}
	holdings->move = *move;
	holdings->frozen_revision = machine->meta.revision;
	holdings->is_sealed = command->run == BLX__RUN_SEALED;
	return 0;
}

static int release(struct blx__machine *machine, const struct blx__ledger_command *command)
{
	struct blx__holdings *holdings = &machine->holdings;
	const struct blx__slice *slice = &holdings->move.slice;
	unsigned i = blx__holdings_find_prefix(holdings, &slice->prefix);

	if (holdings->move.id != command->move.id || i == holdings->count ||
		holdings->move.from != machine->group) {
		return BLX_ECONFLICT;
	}
	blx__slots_remove_all(&holdings->slices[i].slots, &slice->slots);
	INVARIANT(count_held(holdings, slice) == 0);
	if (machine->group != BLX__SYSTEM_GROUP &&
		blx__slots_count(&holdings->slices[i].slots) == 0) {
		slice_drop(holdings, i);
	}
	purge_begin(holdings, &slice->prefix);
	return end_move(machine, command->revision, command->revision);
}

/* ---- the target ----------------------------------------------------------------- */

static bool has_room_for(const struct blx__machine *machine, const struct blx__slice *slice)
{
	const struct blx__holdings *holdings = &machine->holdings;
	unsigned i;

	if (blx__holdings_find_prefix(holdings, &slice->prefix) < holdings->count) {
		return count_held(holdings, slice) == 0;
	}
	for (i = 0; i < holdings->count; i++) {
		if (blx__prefix_overlaps(&holdings->slices[i].prefix, &slice->prefix)) {
			return false;
		}
	}
	return machine->group != BLX__SYSTEM_GROUP && holdings->count < BLX__SHARDS_MAX;
}

/* A new run starts over, because it does not know what the previous one has sent. */
static int begin(struct blx__machine *machine, const struct blx__ledger_command *command)
{
	struct blx__holdings *holdings = &machine->holdings;

	if ((holdings->move.id != 0 &&
		    (holdings->move.id != command->move.id || command->run < holdings->run)) ||
		is_sealed(machine) || !has_room_for(machine, &command->move.slice)) {
		return BLX_ECONFLICT;
	}
	if (holdings->move.id != 0 && command->run == holdings->run) {
		return 0;
	}
	if (holdings->part > 0) {
		purge_begin(holdings, &holdings->move.slice.prefix);
	}
	holdings->move = command->move;
	holdings->run = command->run;
	holdings->part = 0;
	return 0;
}

/* A part is read twice. The first time changes nothing, so that an invalid part has no effect. */
struct unloading {
	struct blx__machine *machine;
	struct blx__image_meta source;
	uint64_t session; /* the last one */
	bool is_trial;
};

static int unload_session(struct unloading *unloading, const struct blx__cargo *cargo)
{
	struct blx__callers_now now = blx__machine_now(unloading->machine);
	struct blx__caller *caller;
	int rv = cargo->session > unloading->session
			 ? blx__caller_decode(cargo->session, cargo->item.value,
				   cargo->item.value_len, &caller)
			 : BLX_ECORRUPT;

	unloading->session = cargo->session;
	if (rv == 0) {
		rv = unloading->is_trial ? 0
					 : blx__callers_merge(&unloading->machine->callers, caller,
						   &now, cargo->is_timed);
		blx__caller_unref(caller);
	}
	return rv;
}

static int unload_key(struct unloading *unloading, const struct blx__cargo *cargo)
{
	const struct blx__image_item *from = &cargo->item;
	struct blx__item *item = NULL;
	int rv = 0;

	if (!blx__slice_has(&unloading->machine->holdings.move.slice, from->key, from->key_len)) {
		return BLX_ECORRUPT;
	}
	if (cargo->kind == BLX__CARGO_ITEM) {
		rv = blx__image_item_create(&unloading->source, from, &item);
	}
	if (rv == 0 && !unloading->is_trial) {
		return replace(unloading->machine, from->key, from->key_len, item);
	}
	if (item != NULL) {
		blx__item_unref(item);
	}
	return rv;
}

static int unload(
	struct blx__machine *machine, const struct blx__ledger_command *command, bool is_trial)
{
	struct unloading unloading = {
		.machine = machine, .source.revision = command->revision, .is_trial = is_trial};
	struct blx__reader reader = blx__reader_of(command->bytes.data, command->bytes.len);
	struct blx__cargo cargo;
	int rv = 0;

	while (rv == 0 && blx__cargo_get(&reader, &cargo)) {
		rv = cargo.kind == BLX__CARGO_SESSION ? unload_session(&unloading, &cargo)
						      : unload_key(&unloading, &cargo);
	}
	if (rv == BLX_ENOMEM || (rv == 0 && blx__reader_done(&reader))) {
		return rv;
	}
	INVARIANT(is_trial);
	return BLX_EPROTO;
}

/* The revision jumps beyond that of the source, so that the revisions of a key never go back. */
static int import(struct blx__machine *machine, const struct blx__ledger_command *command)
{
	struct due due;
	int rv;

	PRE(count_held(&machine->holdings, &machine->holdings.move.slice) == 0);
	PRE(command->run == machine->holdings.run && command->part == machine->holdings.part);
	PRE(!machine->holdings.is_dirty); /* or the purge would remove what arrives */

	rv = unload(machine, command, true);
	if (rv != 0) {
		return rv;
	}
	if (command->revision > machine->meta.revision) {
		machine->meta.revision = command->revision;
	}
	due = due_save(machine);
	rv = unload(machine, command, false);
	rv = due_restore(machine, &due) != 0 ? BLX_ENOMEM : rv;
	machine->holdings.part++;
	return rv != 0 ? rv : blx__machine_revision_up(machine);
}

static int arrive(struct blx__machine *machine, const struct blx__ledger_command *command)
{
	struct blx__holdings *holdings = &machine->holdings;
	const struct blx__slice *slice = &holdings->move.slice;
	unsigned i = blx__holdings_find_prefix(holdings, &slice->prefix);
	int rv;

	PRE(holdings->move.to == machine->group && i < BLX__SHARDS_MAX);
	PRE(machine->meta.revision > command->revision); /* the revisions of a key only grow */

	rv = blx__callers_raise_floor(&machine->callers, command->floor_ms);
	/* A session that has expired in the source has not come along, and must not begin here. */
	if (rv == 0 && command->time_ms > machine->meta.time_ms) {
		blx__machine_set_time(machine, command->time_ms);
		rv = blx__callers_expire(&machine->callers, command->time_ms);
	}
	if (i == holdings->count) {
		holdings->slices[holdings->count++] = *slice;
	}
	blx__slots_add_all(&holdings->slices[i].slots, &slice->slots);
	INVARIANT(count_held(holdings, slice) == blx__slots_count(&slice->slots));
	holdings->arrived = holdings->move.id;
	return rv != 0 ? rv : end_move(machine, command->revision, machine->meta.revision + 1);
}

static int take_part(struct blx__machine *machine, const struct blx__ledger_command *command)
{
	const struct blx__holdings *holdings = &machine->holdings;
	bool is_last = command->verb == BLX__VERB_ARRIVE;
	int rv;

	if (holdings->move.id != command->move.id || holdings->move.to != machine->group ||
		holdings->run != command->run || command->part > holdings->part ||
		!has_room_for(machine, &holdings->move.slice)) {
		return BLX_ECONFLICT;
	}
	if (command->part < holdings->part) {
		return 0; /* a copy */
	}
	if (holdings->is_dirty || (is_last && blx__ledger_is_gated(machine->ledger))) {
		return BLX__ELOCKED;
	}
	rv = import(machine, command);
	return rv == 0 && is_last ? arrive(machine, command) : rv;
}

/* ---- the verbs ------------------------------------------------------------------ */

static int step(struct blx__machine *machine, const struct blx__ledger_command *command)
{
	bool is_of_source = command->verb == BLX__VERB_FREEZE || command->verb == BLX__VERB_RELEASE;

	if (machine->group != (is_of_source ? command->move.from : command->move.to)) {
		return BLX_EPROTO;
	}
	if (command->move.id <= machine->holdings.done) {
		return 0;
	}
	switch (command->verb) {
	case BLX__VERB_BEGIN:
		return begin(machine, command);
	case BLX__VERB_FREEZE:
		return freeze(machine, command);
	case BLX__VERB_RELEASE:
		return release(machine, command);
	default:
		return take_part(machine, command);
	}
}

/* What a verb may change only in certain ways. */
struct progress {
	uint64_t move;
	uint64_t done;
	uint64_t arrived;
	unsigned prefixes;
	unsigned slots;
	bool is_sealed;
};

static struct progress progress_of(const struct blx__machine *machine)
{
	const struct blx__holdings *holdings = &machine->holdings;
	struct progress progress = {.move = holdings->move.id,
		.done = holdings->done,
		.arrived = holdings->arrived,
		.prefixes = holdings->count,
		.is_sealed = is_sealed(machine)};
	unsigned i;

	for (i = 0; i < holdings->count; i++) {
		progress.slots += blx__slots_count(&holdings->slices[i].slots);
	}
	return progress;
}

/* These hold for any command, also for a late, repeated or forged one. */
static void check_progress(const struct blx__machine *machine, struct progress before, uint8_t verb)
{
	struct progress after = progress_of(machine);
	bool has_ended = after.done != before.done;

	/* A move is never taken back, nor replaced by one with another id. */
	POST(before.move == 0 || after.move == before.move || has_ended);
	/* Slots that were frozen at cluster version 4 or later do not thaw. */
	POST(!before.is_sealed || after.is_sealed || has_ended);
	POST(!has_ended || (after.done == before.move && after.move == 0));
	POST(!has_ended || verb == BLX__VERB_ARRIVE || verb == BLX__VERB_RELEASE);
	POST(after.arrived ==
		(has_ended && verb == BLX__VERB_ARRIVE ? after.done : before.arrived));
	/* Slots come and go only with the end of a move, or with their prefix. */
	POST(has_ended || verb == BLX__VERB_MAP || after.slots == before.slots);
	/* A fence that is complete stays so (region/fence.h). */
	POST(machine->group != BLX__SYSTEM_GROUP || machine->region.role == BLX__REGION_PRIMARY ||
		after.prefixes <= before.prefixes);
}

int blx__machine_move(struct blx__machine *machine, const struct blx__ledger_command *command)
{
	const struct blx__holdings *holdings = &machine->holdings;
	struct progress before = progress_of(machine);
	int rv = 0;

	if (command->verb == BLX__VERB_MAP) {
		rv = take_map(machine, command->bytes);
	} else if (command->verb == BLX__VERB_LIMIT) {
		machine->holdings.limit = command->limit;
	} else if (command->verb == BLX__VERB_FLOOR) {
		machine->holdings.map_floor =
			command->id > holdings->map_floor ? command->id : holdings->map_floor;
	} else if (command->verb == BLX__VERB_PURGE) {
		rv = holdings->is_dirty ? purge(machine) : 0;
	} else {
		rv = step(machine, command);
		blx__put_u64(&machine->answer,
			command->move.id <= holdings->done ? holdings->done_revision : 0);
	}
	if (rv != 0) {
		return rv;
	}
	check_progress(machine, before, command->verb);
	return blx__machine_store_holdings(machine);
}
