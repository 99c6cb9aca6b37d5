/* SPDX-License-Identifier: Apache-2.0 */
/* Takes the data of another cluster: its transactions, and its images. machine/region/region.h says
 * why the result is a prefix of its history. */
#include "core/base/assert.h"
#include "store/machine/machine_impl.h"
#include "store/machine/region/region_fork.h"
#include "store/machine/region/region_loss.h"
#include "store/machine/region/region_timeline.h"
#include "store/machine/shard/cargo.h"

/* Puts the item, or with NULL removes the key. The item is borrowed. */
typedef int take_fn(
	struct blx__machine *machine, const uint8_t *key, size_t len, struct blx__item *item);

static int tree_set(struct blx__tree **tree, const uint8_t *key, size_t len, struct blx__item *item)
{
	bool found;
	int rv;

	if (item == NULL) {
		return blx__tree_delete(tree, key, len, &found);
	}
	blx__item_ref(item);
	rv = blx__tree_put(tree, item);
	if (rv != 0) {
		blx__item_unref(item);
	}
	return rv;
}

int blx__machine_set(
	struct blx__machine *machine, const uint8_t *key, size_t len, struct blx__item *item)
{
	struct blx__machine_change change = {.old_item = blx__tree_get(machine->tree, key, len),
		.new_item = item,
		.subject = &machine->subjects->now,
		.command = machine->command,
		.time_ms = machine->meta.time_ms};
	int rv;

	if (change.old_item != NULL) {
		blx__item_ref(change.old_item);
	}
	rv = tree_set(&machine->tree, key, len, item);
	if (rv == 0 && (item != NULL || change.old_item != NULL)) {
		blx__machine_take_change(machine, &change);
	}
	if (change.old_item != NULL) {
		blx__item_unref(change.old_item);
	}
	return rv;
}

static take_fn stage_set;

/* A source of version 3 sends keys that are local from version 4 on. A staged image keeps them
 * until it is installed, because a replica may stage it again after the version has risen. */
static bool is_taken(
	const struct blx__machine *machine, take_fn *take, const struct blx__image_item *item)
{
	return take == stage_set ||
	       !blx__region_key_is_local_at(machine->version, item->key, item->key_len);
}

/* Reads cargo with revisions up to this one. take NULL: only checks it. BLX_EPROTO, BLX_ENOMEM. */
static int unload(struct blx__machine *machine, struct blx__span bytes, uint64_t revision,
	take_fn *take, uint64_t *ret_count)
{
	struct blx__reader reader = blx__reader_of(bytes.data, bytes.len);
	struct blx__image_meta source = {.revision = revision};
	struct blx__cargo cargo;
	int rv = 0;

	for (*ret_count = 0; rv == 0 && blx__cargo_get(&reader, &cargo); ++*ret_count) {
		const struct blx__image_item *from = &cargo.item;
		struct blx__item *item = NULL;

		/* A version that wraps to 0 after a promotion would spoil each snapshot. */
		if (cargo.kind == BLX__CARGO_SESSION || from->version > BLX__REGION_NUMBER_MAX ||
			blx__region_key_is_local_at(BLX__FORMAT_GROUPS, from->key, from->key_len)) {
			return BLX_EPROTO;
		}
		if (cargo.kind == BLX__CARGO_ITEM) {
			rv = blx__image_item_create(&source, from, &item);
		}
		if (rv == 0 && take != NULL && is_taken(machine, take, from)) {
			rv = take(machine, from->key, from->key_len, item);
		}
		if (item != NULL) {
			blx__item_unref(item);
		}
	}
	return rv == BLX_ENOMEM || (rv == 0 && blx__reader_done(&reader)) ? rv : BLX_EPROTO;
}

/* The next revision is then far from all that the source has used. */
static void keep_ahead(struct blx__machine *machine, uint64_t source)
{
	if (machine->meta.revision < source + BLX__REGION_STEP) {
		machine->meta.revision = source + BLX__REGION_STEP;
	}
}

/* The source checks the conditions. A promotion makes all of them due. */
static int forget_due(struct blx__machine *machine)
{
	unsigned i;

	for (i = 0; i < BLX__KEEPS_MAPS; i++) {
		struct blx__tree *empty;

		if (blx__tree_count(machine->keeps.due[i]) == 0) {
			continue;
		}
		if (blx__tree_create(&empty) != 0) {
			return BLX_ENOMEM;
		}
		blx__tree_unref(machine->keeps.due[i]);
		machine->keeps.due[i] = empty;
	}
	return machine->keeps.nomem ? BLX_ENOMEM : 0;
}

/* ---- the staged image ------------------------------------------------------------- */

static int stage_set(
	struct blx__machine *machine, const uint8_t *key, size_t len, struct blx__item *item)
{
	int rv = tree_set(&machine->staged, key, len, item);

	return rv != 0 ? rv
		       : tree_set(&machine->staged_kept, key, len,
				 item != NULL && item->keep_len > 0 ? item : NULL);
}

void blx__machine_staged_free(struct blx__machine *machine)
{
	blx__tree_unref(machine->staged);
	blx__tree_unref(machine->staged_kept);
	machine->staged = NULL;
	machine->staged_kept = NULL;
}

static int staged_begin(struct blx__machine *machine)
{
	PRE(machine->staged == NULL);

	if (machine->region.staging.is_diff) {
		machine->staged = blx__tree_ref(machine->tree);
		machine->staged_kept = blx__tree_ref(machine->keeps.kept);
		return 0;
	}
	return blx__tree_create(&machine->staged) != 0 ? BLX_ENOMEM
						       : blx__tree_create(&machine->staged_kept);
}

static int stage_stored_pieces(struct blx__machine *machine)
{
	struct blx__ledger_key key = blx__ledger_key(BLX__LEDGER_STAGED);
	struct blx__cursor cursor;
	const struct blx__item *piece = blx__ledger_first(&cursor, machine->ledger, key);
	uint64_t count;
	int rv = 0;

	for (; rv == 0 && piece != NULL; piece = blx__ledger_next(&cursor, key)) {
		rv = unload(machine, (struct blx__span){blx__item_value(piece), piece->value_len},
			machine->region.staging.to.revision, stage_set, &count);
	}
	return rv;
}

int blx__machine_read_region(struct blx__machine *machine)
{
	const struct blx__item *item =
		blx__ledger_get(machine->ledger, blx__ledger_key(BLX__LEDGER_REGION));
	int rv;

	blx__machine_staged_free(machine);
	blx__region_init(&machine->region, machine->meta.cluster_id);
	if (item != NULL &&
		!blx__region_get(blx__item_value(item), item->value_len, &machine->region)) {
		IMPOSSIBLE("the state of the region was checked");
	}
	if (machine->region.staging.run == 0) {
		return 0;
	}
	rv = staged_begin(machine);
	rv = rv != 0 ? rv : stage_stored_pieces(machine);
	return rv == BLX_EPROTO ? BLX_ECORRUPT : rv;
}

int blx__machine_unstage(struct blx__machine *machine)
{
	struct blx__ledger_key key = blx__ledger_key(BLX__LEDGER_STAGED);
	struct blx__cursor cursor;
	const struct blx__item *piece;
	int rv = 0;

	while (rv == 0 && (piece = blx__ledger_first(&cursor, machine->ledger, key)) != NULL) {
		rv = blx__ledger_delete(&machine->ledger,
			blx__ledger_key1(BLX__LEDGER_STAGED, blx__ledger_number(piece, 0)));
	}
	machine->region.staging = (struct blx__region_staging){0};
	machine->region.flags &= (uint8_t)~BLX__REGION_HELD;
	blx__machine_staged_free(machine);
	return rv;
}

/* Gives the staged image the local keys as they are now. */
static int copy_local(struct blx__machine *machine)
{
	struct blx__tree *before = blx__tree_ref(machine->staged);
	const struct blx__item *items[2];
	struct blx__tree_pair pair;
	int rv = 0;

	blx__tree_pair_begin(&pair, machine->tree, before, &(struct blx__key){{':'}, 1});
	while (rv == 0 && blx__tree_pair_next(&pair, items)) {
		const struct blx__item *any = items[0] != NULL ? items[0] : items[1];
		const uint8_t *key = blx__item_key(any);

		if (key[0] != ':') {
			break;
		}
		if (blx__region_key_is_local_at(machine->version, key, any->key_len)) {
			rv = stage_set(machine, key, any->key_len,
				blx__tree_get(machine->tree, key, any->key_len));
		}
	}
	blx__tree_unref(before);
	return rv;
}

static int replace_tree(struct blx__machine *machine)
{
	struct blx__tree *old = machine->tree;
	struct blx__keeps keeps;
	unsigned i;
	int rv = copy_local(machine);

	if (rv == 0) {
		rv = blx__keeps_of(
			machine->staged_kept, machine->keeps.due, &machine->keeps.hash_key, &keeps);
	}
	if (rv != 0) {
		return rv;
	}
	blx__keeps_become(&machine->keeps, &keeps);
	machine->tree = machine->staged;
	machine->staged = old;
	machine->meta.revision++;
	rv = blx__machine_read_settings(machine);
	for (i = 0; i < machine->watchers_count; i++) {
		const struct blx__machine_observer *observer = &machine->watchers[i].observer;

		observer->replaced(observer->data, machine->meta.revision, machine->tree);
	}
	return rv;
}

int blx__machine_install(struct blx__machine *machine)
{
	struct blx__region *region = &machine->region;
	const struct blx__region_staging *staging = &region->staging;
	int rv = 0;

	PRE(staging->run != 0);

	/* An image lacks the values in between, so it never passes for a transaction. */
	if (!staging->is_diff || staging->changes > 0) {
		keep_ahead(machine, staging->to.revision);
		rv = replace_tree(machine);
	}
	region->position = staging->to;
	region->points = staging->points;
	region->family = region->claim.family;
	region->flags &= (uint8_t)~BLX__REGION_DISCARDING;
	rv = rv != 0 ? rv : forget_due(machine);
	return rv != 0 ? rv : blx__machine_unstage(machine);
}

/* ---- the verbs -------------------------------------------------------------------- */

static int stage_begin(struct blx__machine *machine, const struct blx__region_command *command)
{
	int rv = blx__machine_unstage(machine);

	machine->region.staging = (struct blx__region_staging){.run = command->run,
		.is_diff = command->is_diff,
		.to = command->to,
		.points = command->points,
		.origin = command->origin};
	return rv != 0 ? rv : staged_begin(machine);
}

static int stage_piece(struct blx__machine *machine, struct blx__span bytes)
{
	struct blx__region_staging *staging = &machine->region.staging;
	struct blx__ledger_key key = blx__ledger_key1(BLX__LEDGER_STAGED, staging->pieces++);
	struct blx__buf value;
	uint64_t count;
	int rv = unload(machine, bytes, staging->to.revision, stage_set, &count);

	staging->changes += count;
	if (rv != 0 || count == 0) {
		return rv;
	}
	blx__buf_init(&value);
	blx__buf_append(&value, bytes.data, bytes.len);
	return blx__ledger_put(&machine->ledger, key, &value);
}

static bool is_next_piece(
	const struct blx__region *region, const struct blx__region_command *command)
{
	const struct blx__region_staging *staging = &region->staging;

	if (command->piece == 0) {
		return command->run != 0 && command->run != staging->run &&
		       (!command->is_diff ||
			       blx__region_same_history(&command->from, &command->to));
	}
	return command->run == staging->run && command->piece == staging->pieces &&
	       blx__region_position_equal(&command->to, &staging->to);
}

static bool has_loss(const struct blx__machine *machine)
{
	return machine->version >= BLX__FORMAT_LINEAGE
		       ? blx__fork_has_loss(&machine->region, machine->tree, machine->meta.revision,
				 machine->staged)
		       : blx__region_has_loss(&machine->region, machine->tree, machine->staged);
}

static int stage(struct blx__machine *machine, const struct blx__region_command *command)
{
	struct blx__region *region = &machine->region;
	uint64_t count;
	int rv = is_next_piece(region, command)
			 ? unload(machine, command->bytes, command->to.revision, NULL, &count)
			 : BLX_ECONFLICT;

	if (rv == 0 && command->piece == 0) {
		rv = stage_begin(machine, command);
	}
	rv = rv != 0 ? rv : stage_piece(machine, command->bytes);
	if (rv != 0 || !command->is_last) {
		return rv;
	}
	if ((region->flags & BLX__REGION_DISCARDING) == 0 && has_loss(machine)) {
		/* The order to promote fails now, and must not come back to life with ACCEPT. */
		region->flags &= (uint8_t)~BLX__REGION_PROMOTING;
		region->flags |= BLX__REGION_HELD;
		return 0;
	}
	return blx__machine_install(machine);
}

/* Takes the item only if it is the present one with a later revision. */
static int amend(
	struct blx__machine *machine, const uint8_t *key, size_t len, struct blx__item *item)
{
	const struct blx__item *old = blx__tree_get(machine->tree, key, len);

	if (item == NULL || old == NULL || old->mod_revision >= item->mod_revision ||
		old->version != item->version || old->value_len != item->value_len ||
		memcmp(blx__item_value(old), blx__item_value(item), item->value_len) != 0) {
		return 0;
	}
	return blx__machine_set(machine, key, len, item);
}

/* The transactions are read twice. The first time changes nothing, so that a malformed command has
 * no effect. */
static int replay(
	struct blx__machine *machine, const struct blx__region_command *command, bool is_trial)
{
	struct blx__reader reader = blx__reader_of(command->bytes.data, command->bytes.len);
	uint64_t last = command->from.revision;
	int rv = 0;

	while (rv == 0 && blx__reader_left(&reader) > 0) {
		uint64_t revision = blx__get_varint(&reader);
		take_fn *take = blx__machine_set;
		struct blx__span cargo;
		uint64_t count;

		cargo.data = blx__get_bytes(&reader, reader.len, &cargo.len);
		/* The revisions of different groups come in any order. */
		if (!blx__reader_ok(&reader) || (revision <= last && command->from.cut == 0) ||
			revision > command->to.revision) {
			return BLX_EPROTO;
		}
		if (revision == BLX__REGION_AMENDMENT) {
			revision = command->to.revision;
			take = amend;
		}
		last = revision;
		if (is_trial) {
			rv = unload(machine, cargo, revision, NULL, &count);
		} else {
			keep_ahead(machine, revision);
			rv = unload(machine, cargo, revision, take, &count);
			rv = rv != 0 ? rv : blx__machine_revision_up(machine);
		}
	}
	return rv;
}

/* A source that has given up its shards leads from a cut to a revision. The way back is an image.
 */
static bool is_step_ahead(const struct blx__region_command *command)
{
	return blx__region_same_history(&command->from, &command->to) &&
	       (command->from.cut != 0 ||
		       (command->to.cut == 0 && command->to.revision > command->from.revision));
}

static int apply(struct blx__machine *machine, const struct blx__region_command *command)
{
	int rv;

	/* Only a follower takes data, and without a gap or a repetition. */
	PRE(machine->region.role == BLX__REGION_FOLLOWER);
	PRE(blx__region_position_equal(&command->from, &machine->region.position));

	if (!is_step_ahead(command)) {
		return BLX_EPROTO;
	}
	rv = replay(machine, command, true);
	rv = rv != 0 ? rv : blx__machine_unstage(machine);
	rv = rv != 0 ? rv : replay(machine, command, false);
	if (rv != 0) {
		return rv;
	}
	machine->region.position = command->to;
	machine->region.points = command->points;
	return forget_due(machine);
}

int blx__machine_follow(struct blx__machine *machine, const struct blx__region_command *command)
{
	const struct blx__region *region = &machine->region;
	unsigned flags = BLX__REGION_BOUND | BLX__REGION_PAUSED | BLX__REGION_HELD;

	if (region->role != BLX__REGION_FOLLOWER || (region->flags & flags) != BLX__REGION_BOUND ||
		machine->holdings.count > 0 ||
		!blx__region_id_equal(command->to.cluster, region->claim.primary) ||
		command->to.epoch != region->claim.epoch ||
		!blx__region_position_equal(&command->from, &region->position)) {
		return BLX_ECONFLICT;
	}
	return command->verb == BLX__REGION_APPLY ? apply(machine, command)
						  : stage(machine, command);
}
