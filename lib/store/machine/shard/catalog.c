/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/shard/catalog.h"

#include "core/base/assert.h"
#include "store/machine/image_impl.h"
#include "store/machine/shard/ledger.h"

#include <string.h>

#define NOWHERE BLX__CATALOG_NOWHERE

static unsigned number_of(const struct blx__catalog_source *source)
{
	return (unsigned)(source - source->catalog->sources);
}

static struct blx__machine_inside inside_of(const struct blx__catalog *catalog, unsigned group)
{
	return blx__machine_inside(catalog->sources[group].machine);
}

static bool is_system(const struct blx__item *item)
{
	return item != NULL && blx__key_is_system(blx__item_key(item), item->key_len);
}

static struct blx__item *first_system(struct blx__cursor *cursor, const struct blx__tree *tree)
{
	return blx__cursor_seek(cursor, tree, (const uint8_t *)":", 1);
}

/* Returns BLX__SLOTS_MAX for a key of the system group. */
static unsigned slot_of(const struct blx__catalog *catalog, const struct blx__item *item)
{
	const uint8_t *key = blx__item_key(item);

	return blx__prefix_shard_len(&catalog->prefix, key, item->key_len) != 0
		       ? blx__prefix_slot(&catalog->prefix, key, item->key_len)
		       : BLX__SLOTS_MAX;
}

static void report_replaced(struct blx__catalog *catalog)
{
	unsigned i;

	catalog->has_changed = true;
	for (i = 0; i < catalog->observers_count; i++) {
		catalog->observers[i].replaced(catalog->observers[i].data, 0, NULL);
	}
}

/* ---- items ------------------------------------------------------------------------ */

/* Puts the item, or removes its key. */
static void set(struct blx__catalog *catalog, struct blx__item *item, bool is_removed)
{
	unsigned slot = slot_of(catalog, item);
	bool found;
	int rv;

	blx__item_ref(item);
	rv = is_removed
		     ? blx__tree_delete(&catalog->tree, blx__item_key(item), item->key_len, &found)
		     : blx__tree_put(&catalog->tree, item);
	if (rv != 0 || is_removed) {
		blx__item_unref(item);
	}
	if (rv != 0 && slot == BLX__SLOTS_MAX) {
		catalog->is_system_torn = true;
	} else if (rv != 0) {
		blx__slots_add(&catalog->torn, slot);
		catalog->groups[slot] = NOWHERE;
	}
	catalog->is_due = catalog->is_due || rv != 0;
}

/* Makes these slots of the tree as they are in another. has_rest: also the keys outside of slots.
 */
static void copy(struct blx__catalog *catalog, const struct blx__tree *from,
	const struct blx__slots *slots, bool has_rest)
{
	struct blx__tree *before = blx__tree_ref(catalog->tree);
	struct blx__cursor olds;
	struct blx__cursor news;
	struct blx__item *old = first_system(&olds, before);
	struct blx__item *new = first_system(&news, from);

	while (is_system(old) || is_system(new)) {
		int order = !is_system(new)   ? -1
			    : !is_system(old) ? 1
					      : blx__key_compare(blx__item_key(old), old->key_len,
							blx__item_key(new), new->key_len);
		struct blx__item *item = order < 0 ? old : new;

		if (old != new) {
			unsigned slot = slot_of(catalog, item);

			if (slot == BLX__SLOTS_MAX ? has_rest : blx__slots_have(slots, slot)) {
				set(catalog, item, order < 0);
			}
		}
		old = order <= 0 ? blx__cursor_next(&olds) : old;
		new = order >= 0 ? blx__cursor_next(&news) : new;
	}
	blx__tree_unref(before);
}

/* ---- slots ------------------------------------------------------------------------ */

/* What a replica has of the prefix. */
struct held {
	struct blx__slots slots;
	struct blx__slots frozen;
	uint64_t revision;
	uint64_t frozen_revision;
};

static struct held held_by(const struct blx__catalog *catalog, unsigned group)
{
	struct blx__machine_inside inside = inside_of(catalog, group);
	const struct blx__holdings *holdings = inside.holdings;
	const struct blx__slice *slice = blx__holdings_services(holdings);
	struct held held = {.revision = inside.meta->revision};

	if (slice == NULL && group == BLX__SYSTEM_GROUP) {
		held.slots = blx__slots_all(&catalog->prefix);
	} else if (slice != NULL && blx__prefix_equal(&slice->prefix, &catalog->prefix)) {
		held.slots = slice->slots;
	}
	if (holdings->move.id != 0 && holdings->move.from == group &&
		blx__prefix_equal(&holdings->move.slice.prefix, &catalog->prefix)) {
		held.frozen = holdings->move.slice.slots;
		held.frozen_revision = holdings->frozen_revision;
	}
	return held;
}

/* Takes the slots of which the replica has no older revision, and stops following those that it has
 * released. A frozen slot confirms nothing: its target may have changed it. */
static void compare(struct blx__catalog *catalog, unsigned group, bool is_replaced)
{
	struct blx__catalog_source *source = &catalog->sources[group];
	struct held held = held_by(catalog, group);
	bool has_rest = group == BLX__SYSTEM_GROUP && (is_replaced || catalog->is_system_torn);
	struct blx__slots taken = {{0}};
	unsigned slot;

	source->is_behind = false;
	for (slot = 0; slot < catalog->prefix.slots; slot++) {
		bool is_held = blx__slots_have(&held.slots, slot);
		bool is_frozen = blx__slots_have(&held.frozen, slot);
		uint64_t revision = is_frozen ? held.frozen_revision : held.revision;

		if (catalog->groups[slot] == group && (!is_held || is_replaced)) {
			catalog->groups[slot] = NOWHERE;
		}
		if (is_held && catalog->groups[slot] != group &&
			revision >= catalog->revisions[slot]) {
			catalog->groups[slot] = (uint8_t)group;
			catalog->revisions[slot] = revision;
			blx__slots_add(&taken, slot);
		}
		source->is_behind =
			source->is_behind || (is_held && catalog->groups[slot] == NOWHERE);
		if (is_held && !is_frozen && source->is_confirmed) {
			blx__slots_add(&catalog->confirmed, slot);
		}
	}
	if (has_rest || blx__slots_count(&taken) > 0) {
		blx__slots_remove_all(&catalog->torn, &taken);
		catalog->is_system_torn = catalog->is_system_torn && !has_rest;
		copy(catalog, inside_of(catalog, group).tree, &taken, has_rest);
	}
}

/* ---- the prefix ------------------------------------------------------------------- */

static bool is_all_confirmed(const struct blx__catalog *catalog)
{
	return catalog->tree == NULL
		       ? catalog->is_whole
		       : blx__slots_count(&catalog->confirmed) == catalog->prefix.slots;
}

static uint64_t greatest_revision(const struct blx__catalog *catalog)
{
	uint64_t greatest = 0;
	unsigned slot;

	for (slot = 0; slot < catalog->prefix.slots; slot++) {
		greatest =
			catalog->revisions[slot] > greatest ? catalog->revisions[slot] : greatest;
	}
	return greatest;
}

/* All slots were in the system group between two prefixes, so no later state of any is below the
 * revision. */
static void divide(struct blx__catalog *catalog, const struct blx__prefix *prefix,
	uint64_t revision, bool is_confirmed)
{
	bool is_torn = blx__slots_count(&catalog->torn) > 0;
	unsigned slot;

	catalog->prefix = *prefix;
	catalog->confirmed = is_confirmed ? blx__slots_all(prefix) : (struct blx__slots){{0}};
	catalog->torn = is_torn ? blx__slots_all(prefix) : (struct blx__slots){{0}};
	for (slot = 0; slot < prefix->slots; slot++) {
		catalog->groups[slot] = NOWHERE;
		catalog->revisions[slot] = revision;
	}
	catalog->is_due = true;
}

/* Without memory for a tree of the system's keys, it keeps the others too. */
static struct blx__tree *system_part(const struct blx__tree *tree)
{
	struct blx__tree_build build = {0};
	struct blx__tree *part;
	struct blx__cursor cursor;
	struct blx__item *item = first_system(&cursor, tree);
	int rv = 0;

	for (; rv == 0 && is_system(item); item = blx__cursor_next(&cursor)) {
		blx__item_ref(item);
		rv = blx__tree_build_add(&build, item);
		if (rv != 0) {
			blx__item_unref(item);
		}
	}
	if (rv == 0 && blx__tree_build_finish(&build, &part) == 0) {
		return part;
	}
	blx__tree_build_drop(&build);
	return blx__tree_ref((struct blx__tree *)(uintptr_t)tree);
}

/* Call while the system group still has all records, as they were at that revision. */
static void begin(struct blx__catalog *catalog, const struct blx__prefix *prefix, uint64_t revision)
{
	PRE(catalog->tree == NULL);

	catalog->tree = system_part(inside_of(catalog, BLX__SYSTEM_GROUP).tree);
	divide(catalog, prefix, revision, catalog->is_whole);
}

static void end(struct blx__catalog *catalog)
{
	catalog->is_whole = is_all_confirmed(catalog);
	catalog->torn = (struct blx__slots){{0}};
	catalog->is_system_torn = false;
	blx__unit_filter_finish(&catalog->units);
	catalog->units = (struct blx__unit_filter){.due = NULL};
	blx__tree_unref(catalog->tree);
	catalog->tree = NULL;
	report_replaced(catalog);
}

/* The tree may be ahead, with slots of a later rule that has the same prefix. It then waits for the
 * system group. slice: what this group has instead, or NULL. */
static void leave_prefix(
	struct blx__catalog *catalog, const struct blx__slice *slice, uint64_t revision)
{
	uint64_t greatest = greatest_revision(catalog);

	if (revision >= greatest && slice != NULL) {
		divide(catalog, &slice->prefix, greatest, is_all_confirmed(catalog));
	} else if (revision >= greatest) {
		compare(catalog, BLX__SYSTEM_GROUP, false);
		end(catalog);
	}
}

/* Call before the tree takes a change of the system group. That change may be later than the freeze
 * of a slot of the new prefix, so it must not raise the revision that all slots begin with. */
static void follow_new_prefix(struct blx__catalog *catalog)
{
	struct blx__machine_inside inside = inside_of(catalog, BLX__SYSTEM_GROUP);
	const struct blx__slice *slice = blx__holdings_services(inside.holdings);

	if (slice != NULL && !blx__prefix_equal(&slice->prefix, &catalog->prefix)) {
		leave_prefix(catalog, slice, inside.meta->revision);
	}
}

/* A map changes the prefix without a revision, so each use of the tree begins with this. */
static void follow(struct blx__catalog *catalog)
{
	struct blx__machine_inside inside = inside_of(catalog, BLX__SYSTEM_GROUP);
	const struct blx__slice *slice = blx__holdings_services(inside.holdings);
	unsigned group;

	if (catalog->tree == NULL && slice != NULL) {
		begin(catalog, &slice->prefix, 0); /* the system group is compared first */
	} else if (catalog->tree != NULL &&
		   (slice == NULL || !blx__prefix_equal(&slice->prefix, &catalog->prefix))) {
		leave_prefix(catalog, slice, inside.meta->revision);
	}
	if (catalog->tree == NULL || !catalog->is_due) {
		return;
	}
	catalog->is_due = false;
	for (group = 0; group < BLX__GROUPS_MAX; group++) {
		if (catalog->sources[group].machine != NULL) {
			compare(catalog, group, false);
		}
	}
	report_replaced(catalog);
}

/* ---- the machines ----------------------------------------------------------------- */

/* Returns whether the tree has taken the change. */
static bool take(struct blx__catalog *catalog, unsigned group, uint64_t revision,
	const struct blx__machine_change *change)
{
	struct blx__item *item = change->new_item != NULL ? change->new_item : change->old_item;
	unsigned slot;

	if (group == BLX__SYSTEM_GROUP) {
		follow_new_prefix(catalog);
	}
	slot = slot_of(catalog, item);
	if (group != (slot != BLX__SLOTS_MAX ? catalog->groups[slot] : BLX__SYSTEM_GROUP)) {
		return false;
	}
	if (slot != BLX__SLOTS_MAX) {
		catalog->revisions[slot] = revision;
	}
	set(catalog, item, change->new_item == NULL);
	catalog->has_changed = true;
	return true;
}

static bool on_changed(void *data, uint64_t revision, const struct blx__machine_change *change)
{
	struct blx__catalog_source *source = data;
	struct blx__catalog *catalog = source->catalog;
	unsigned group = number_of(source);
	unsigned i;

	if (source->machine == NULL || change->is_move ||
		!(catalog->tree == NULL ? group == BLX__SYSTEM_GROUP
					: take(catalog, group, revision, change))) {
		return true;
	}
	catalog->is_old = group != BLX__SYSTEM_GROUP && !source->is_confirmed;
	for (i = 0; i < catalog->observers_count; i++) {
		(void)catalog->observers[i].changed(catalog->observers[i].data, revision, change);
	}
	return true;
}

static void on_committed(void *data, uint64_t revision, const struct blx__tree *tree)
{
	struct blx__catalog_source *source = data;
	struct blx__catalog *catalog = source->catalog;

	(void)revision;
	(void)tree;
	catalog->is_due = catalog->is_due || (source->is_behind && catalog->tree != NULL);
	if (catalog->is_due && source->machine != NULL) {
		follow(catalog);
	}
}

/* The revision of the move follows. A source must still have the records of the slots then. */
static void on_moved(
	void *data, uint64_t revision, const struct blx__slot_move *move, uint64_t other)
{
	struct blx__catalog_source *source = data;
	struct blx__catalog *catalog = source->catalog;

	(void)revision;
	(void)other;
	if (source->machine == NULL || !blx__prefix_is_of_services(&move->slice.prefix)) {
		return;
	}
	if (catalog->tree == NULL && number_of(source) == BLX__SYSTEM_GROUP) {
		begin(catalog, &move->slice.prefix,
			inside_of(catalog, BLX__SYSTEM_GROUP).holdings->frozen_revision);
	}
	catalog->is_due = true;
}

/* The system group skips a move. It may have changed any slot before it passed that on, and a host
 * lease vouches for all its changes. */
static void doubt(struct blx__catalog *catalog)
{
	unsigned group;

	catalog->doubts++;
	catalog->confirmed = (struct blx__slots){{0}};
	for (group = 1; group < BLX__GROUPS_MAX; group++) {
		catalog->sources[group].is_confirmed = false;
	}
}

static void on_replacing(void *data, const struct blx__image *image)
{
	struct blx__catalog_source *source = data;
	struct blx__catalog *catalog = source->catalog;
	const struct blx__slice *slice;
	struct blx__holdings holdings;

	if (source->machine == NULL) {
		return;
	}
	follow(catalog);
	if (number_of(source) != BLX__SYSTEM_GROUP) {
		return;
	}
	blx__ledger_holdings(blx__image_ledger(image), &holdings);
	slice = blx__holdings_services(&holdings);
	if (catalog->tree == NULL && slice != NULL) {
		begin(catalog, &slice->prefix,
			inside_of(catalog, BLX__SYSTEM_GROUP).meta->revision);
	}
	if (catalog->tree != NULL &&
		holdings.done != inside_of(catalog, BLX__SYSTEM_GROUP).holdings->done) {
		doubt(catalog);
	}
}

static void on_replaced(void *data, uint64_t revision, const struct blx__tree *tree)
{
	struct blx__catalog_source *source = data;
	struct blx__catalog *catalog = source->catalog;

	(void)revision;
	(void)tree;
	if (source->machine == NULL) {
		return;
	}
	if (catalog->tree != NULL) {
		compare(catalog, number_of(source), true);
	}
	follow(catalog);
	report_replaced(catalog);
}

void blx__catalog_add(struct blx__catalog *catalog, unsigned group, struct blx__machine *machine)
{
	struct blx__catalog_source *source = &catalog->sources[group];
	struct blx__machine_observer observer = {.only_system = true,
		.changed = on_changed,
		.committed = on_committed,
		.replacing = on_replacing,
		.replaced = on_replaced,
		.moved = on_moved,
		.data = source};

	PRE(source->machine == NULL);
	PRE(group == BLX__SYSTEM_GROUP || catalog->sources[BLX__SYSTEM_GROUP].machine != NULL);

	*source = (struct blx__catalog_source){.catalog = catalog, .machine = machine};
	blx__machine_observe(machine, &observer);
}

void blx__catalog_remove(struct blx__catalog *catalog, unsigned group)
{
	unsigned slot;

	PRE(group != BLX__SYSTEM_GROUP);

	catalog->sources[group] = (struct blx__catalog_source){.catalog = catalog};
	for (slot = 0; slot < catalog->prefix.slots; slot++) {
		if (catalog->groups[slot] == group) {
			catalog->groups[slot] = NOWHERE;
			catalog->is_due = true;
		}
	}
}

void blx__catalog_confirm(struct blx__catalog *catalog, unsigned group)
{
	struct blx__catalog_source *source = &catalog->sources[group];

	if (source->machine == NULL || source->is_confirmed) {
		return;
	}
	follow(catalog);
	source->is_confirmed = true;
	catalog->is_whole = catalog->is_whole || (catalog->tree == NULL && group == 0);
	catalog->is_due = catalog->tree != NULL;
	follow(catalog);
}

void blx__catalog_observe(
	struct blx__catalog *catalog, const struct blx__machine_observer *observer)
{
	PRE(catalog->observers_count < BLX__CATALOG_OBSERVERS);

	catalog->observers[catalog->observers_count++] = *observer;
}

void blx__catalog_finish(struct blx__catalog *catalog)
{
	blx__unit_filter_finish(&catalog->units);
	blx__tree_unref(catalog->tree);
}

/* ---- questions -------------------------------------------------------------------- */

bool blx__catalog_is_sharded(struct blx__catalog *catalog)
{
	follow(catalog);
	return catalog->tree != NULL;
}

struct blx__image *blx__catalog_pin(struct blx__catalog *catalog)
{
	struct blx__image *image;

	if (!blx__catalog_is_sharded(catalog)) {
		return blx__machine_pin(catalog->sources[BLX__SYSTEM_GROUP].machine);
	}
	if (catalog->is_system_torn || blx__slots_count(&catalog->torn) > 0) {
		return NULL;
	}
	image = blx__machine_pin(catalog->sources[BLX__SYSTEM_GROUP].machine);
	if (image != NULL) {
		blx__tree_unref(image->tree);
		image->tree = blx__tree_ref(catalog->tree);
	}
	return image;
}

const struct blx__item *blx__catalog_get(struct blx__catalog *catalog, const struct blx__key *key)
{
	return blx__tree_get(blx__catalog_is_sharded(catalog)
				     ? catalog->tree
				     : inside_of(catalog, BLX__SYSTEM_GROUP).tree,
		key->bytes, key->len);
}

struct blx__catalog_slot blx__catalog_slot(struct blx__catalog *catalog, const char *name)
{
	struct blx__catalog_slot known = {.is_confirmed = true};
	const struct blx__holdings *holdings;
	unsigned slot;

	if (!blx__catalog_is_sharded(catalog)) {
		known.revision = inside_of(catalog, BLX__SYSTEM_GROUP).meta->revision;
		return known;
	}
	slot = blx__service_hash(name) % catalog->prefix.slots;
	known = (struct blx__catalog_slot){.group = catalog->groups[slot],
		.revision = catalog->revisions[slot],
		.is_confirmed = blx__slots_have(&catalog->confirmed, slot)};
	holdings = known.group != NOWHERE ? inside_of(catalog, known.group).holdings : NULL;
	if (holdings != NULL && holdings->move.id != 0 &&
		blx__prefix_equal(&holdings->move.slice.prefix, &catalog->prefix) &&
		blx__slots_have(&holdings->move.slice.slots, slot)) {
		known.group = NOWHERE;
	}
	return known;
}

bool blx__catalog_is_whole(struct blx__catalog *catalog)
{
	return !blx__catalog_is_sharded(catalog) || is_all_confirmed(catalog);
}
