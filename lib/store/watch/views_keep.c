/* SPDX-License-Identifier: Apache-2.0 */
/* Maintains the list of views, and keeps each view up to date with the tree. Applying thread
 * only. */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/watch/views_impl.h"

#include <string.h>

/* The limits for waiting changes. Beyond them, all views are filled again. */
#define CHANGES_MAX (32 * 1024)
#define BYTES_MAX   (64 * 1024 * 1024)

/* The most names below /:views that are searched for records. */
#define NAMES_MAX (4 * BLX_VIEWS_MAX)

/* The cost of adding a value to a view or removing it. */
#define WORK_OF_VALUE 8

static struct blx__views_kept *kept_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__views_kept, link);
}

/* ---- waiting changes ------------------------------------------------------------- */

static bool make_room(struct blx__views *views)
{
	size_t room = views->changes_room == 0 ? 16 : 2 * views->changes_room;
	struct blx__views_change *grown;

	INVARIANT(views->first <= views->changes_count);
	INVARIANT(views->changes_count <= views->changes_room);

	if (views->changes_count < views->changes_room) {
		return true;
	}
	if (views->first > views->changes_room / 2) {
		views->changes_count -= views->first;
		memmove(views->changes, views->changes + views->first,
			views->changes_count * sizeof *views->changes);
		views->first = 0;
		return true;
	}
	grown = room <= CHANGES_MAX ? blx__realloc(views->changes, room * sizeof *grown) : NULL;
	if (grown == NULL) {
		return false;
	}
	views->changes = grown;
	views->changes_room = room;
	return true;
}

static uint64_t bytes_of(const struct blx__item *item)
{
	return item != NULL ? blx__item_bytes(item) : 0;
}

static bool is_declaration(const struct blx__item *item)
{
	const uint8_t *name;
	size_t name_len;

	return blx__view_key_is(blx__item_key(item), item->key_len, &name, &name_len);
}

/* Copies that arrive, and keys that have left, count only in the group that holds them. */
static bool is_held(const struct blx__views *views, const struct blx__item *item)
{
	return views->home.holdings == NULL ||
	       blx__holdings_custody(views->home.holdings, views->home.group, blx__item_key(item),
		       item->key_len) != BLX__CUSTODY_NONE;
}

bool blx__views_note(
	struct blx__views *views, struct blx__item *old_item, struct blx__item *new_item)
{
	PRE(old_item != NULL || new_item != NULL);

	views->declared = views->declared || is_declaration(new_item != NULL ? new_item : old_item);
	if (views->count == 0 || views->lost ||
		!is_held(views, new_item != NULL ? new_item : old_item)) {
		return true; /* no view needs the change; declarations are noted above */
	}
	views->changes_bytes += bytes_of(old_item) + bytes_of(new_item);
	if (views->changes_bytes > BYTES_MAX || !make_room(views)) {
		views->lost = true;
		return true;
	}
	if (old_item != NULL) {
		blx__item_ref(old_item);
	}
	if (new_item != NULL) {
		blx__item_ref(new_item);
	}
	views->changes[views->changes_count++] =
		(struct blx__views_change){.old_item = old_item, .new_item = new_item};
	return true;
}

static void change_drop(const struct blx__views_change *change)
{
	if (change->old_item != NULL) {
		blx__item_unref(change->old_item);
	}
	if (change->new_item != NULL) {
		blx__item_unref(change->new_item);
	}
}

static void changes_drop(struct blx__views *views)
{
	for (; views->first < views->changes_count; views->first++) {
		change_drop(&views->changes[views->first]);
	}
	views->first = 0;
	views->changes_count = 0;
	views->changes_bytes = 0;
}

/* ---- the list of views ----------------------------------------------------------- */

static void bury(struct blx__views *views, struct blx__view *view)
{
	if (view != NULL) {
		view->next = views->dead;
		views->dead = view;
	}
}

static void kept_drop(struct blx__views *views, struct blx__views_kept *kept)
{
	blx__list_remove(&kept->link);
	bury(views, kept->view);
	blx__free(kept);
	INVARIANT(views->count > 0);
	views->count--;
}

void blx__views_drop_all(struct blx__views *views)
{
	while (!blx__list_empty(&views->kept)) {
		kept_drop(views, kept_of(views->kept.next));
	}
	INVARIANT(views->count == 0);
	changes_drop(views);
}

/* Replaces the view with an empty one, which must be filled. */
static void kept_begin(
	struct blx__views *views, struct blx__views_kept *kept, const struct blx__view_spec *spec)
{
	struct blx__view *old = kept->view;
	struct blx__view *fresh = NULL;

	kept->code = blx__view_create(spec, &views->hash_key, &fresh);
	kept->view = fresh;
	kept->filled = fresh == NULL;
	kept->begun = false;
	bury(views, old);
}

void blx__views_begin_again(struct blx__views *views)
{
	struct blx__list *link;

	changes_drop(views);
	blx__list_foreach (link, &views->kept) {
		struct blx__views_kept *kept = kept_of(link);

		if (kept->view != NULL) {
			struct blx__view_spec spec = kept->view->spec;

			kept_begin(views, kept, &spec);
		}
	}
	views->lost = false;
}

void blx__views_begin_again_at(struct blx__views *views, const struct blx__prefix *prefix)
{
	struct blx__list *link;

	blx__list_foreach (link, &views->kept) {
		struct blx__views_kept *kept = kept_of(link);
		struct blx__view_spec spec;
		size_t len;

		if (kept->view == NULL) {
			continue;
		}
		spec = kept->view->spec;
		(void)blx__pattern_dir(&spec.pattern, &len);
		if (blx__prefix_is_within(prefix, spec.pattern.key, len) ||
			blx__prefix_shard_len(prefix, spec.pattern.key, len) != 0) {
			kept_begin(views, kept, &spec);
		}
	}
}

/* Adds a view. If it cannot be maintained, its readers get the error. */
static void declare(struct blx__views *views, const struct blx__item *record, const uint8_t *name,
	size_t name_len)
{
	struct blx__views_kept *kept = blx__calloc(1, sizeof *kept + name_len);
	struct blx__view_spec spec;

	if (kept == NULL) {
		views->more = true;
		return; /* until the view is declared again */
	}
	kept->name_len = name_len;
	memcpy(kept->name, name, name_len);
	kept->mod_revision = record->mod_revision;
	kept->seen = true;
	kept->filled = true;
	blx__list_init(&kept->link);
	blx__list_push_back(&views->kept, &kept->link);
	views->count++;
	kept->code = blx__view_spec_parse(blx__item_value(record), record->value_len, &spec, NULL);
	if (kept->code == 0) {
		kept_begin(views, kept, &spec);
	}
}

static struct blx__views_kept *kept_find(
	const struct blx__views *views, const uint8_t *name, size_t name_len)
{
	struct blx__list *link;

	blx__list_foreach (link, (struct blx__list *)&views->kept) {
		if (kept_of(link)->name_len == name_len &&
			memcmp(kept_of(link)->name, name, name_len) == 0) {
			return kept_of(link);
		}
	}
	return NULL;
}

static void record_take(struct blx__views *views, const struct blx__item *record)
{
	const uint8_t *name;
	size_t name_len;
	struct blx__views_kept *kept;

	(void)blx__view_key_is(blx__item_key(record), record->key_len, &name, &name_len);
	kept = kept_find(views, name, name_len);
	if (kept != NULL && kept->mod_revision == record->mod_revision) {
		kept->seen = true;
		return;
	}
	if (kept != NULL) {
		kept_drop(views, kept);
	}
	declare(views, record, name, name_len);
}

/* Returns the next item that may be a record. Skips everything below a name. */
static struct blx__item *next_name(
	struct blx__cursor *cursor, const struct blx__tree *tree, const struct blx__item *item)
{
	uint8_t behind[BLX__KEY_LEN_MAX];
	const uint8_t *key = blx__item_key(item);
	const uint8_t *end;
	size_t len;

	if (item->key_len <= BLX__VIEWS_DIR_LEN + 1 || is_declaration(item)) {
		return blx__cursor_next(cursor);
	}
	end = memchr(key + BLX__VIEWS_DIR_LEN + 1, BLX__KEY_SEPARATOR,
		item->key_len - BLX__VIEWS_DIR_LEN - 1);
	if (end == NULL) {
		return blx__cursor_next(cursor);
	}
	len = (size_t)(end - key);
	memcpy(behind, key, len);
	behind[len] = BLX__KEY_SEPARATOR + 1;
	return blx__cursor_seek(cursor, tree, behind, len + 1);
}

/* Collects the fields that all views need. After a lack of memory, the next declaration retries. */
static void shape_make(struct blx__views *views)
{
	struct blx__list *link;
	unsigned i;
	int rv;

	json_decref(views->shape);
	views->shape = json_object();
	rv = views->shape != NULL ? 0 : BLX_ENOMEM;
	blx__list_foreach (link, &views->kept) {
		const struct blx__view *view = kept_of(link)->view;

		if (view != NULL && rv == 0 && view->spec.by[0] != '\0') {
			rv = blx__json_shape_add(views->shape, view->spec.by);
		}
		for (i = 0; view != NULL && rv == 0 && i < view->spec.sums_count; i++) {
			rv = blx__json_shape_add(views->shape, view->spec.sums[i]);
		}
	}
	if (rv != 0) {
		json_decref(views->shape);
		views->shape = NULL;
	}
}

/* Updates the list of views from their records. Takes the first BLX_VIEWS_MAX records by name. */
static void declared_take(struct blx__views *views, const struct blx__tree *tree)
{
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(
		&cursor, tree, (const uint8_t *)BLX__VIEWS_DIR, BLX__VIEWS_DIR_LEN);
	struct blx__list *link;
	struct blx__list *tmp;
	unsigned names = 0;
	size_t records = 0;

	views->declared = false;
	views->declarations = views->home.system_views != NULL
				      ? views->home.system_views->declarations
				      : views->declarations + 1;
	views->more = false;
	blx__list_foreach (link, &views->kept) {
		kept_of(link)->seen = false;
	}
	for (; blx__item_begins(item, BLX__VIEWS_DIR, BLX__VIEWS_DIR_LEN) && !views->more;
		item = next_name(&cursor, tree, item)) {
		views->more = ++names > NAMES_MAX;
		if (is_declaration(item) && ++records <= BLX_VIEWS_MAX) {
			record_take(views, item);
		}
		views->more = views->more || records > BLX_VIEWS_MAX;
	}
	blx__list_foreach_safe (link, tmp, &views->kept) {
		if (!kept_of(link)->seen) {
			kept_drop(views, kept_of(link));
		}
	}
	POST(views->count <= BLX_VIEWS_MAX);
	shape_make(views);
}

/* ---- applying changes ------------------------------------------------------------ */

/* A change in progress. The fields that the views need are read from its values only once. */
struct taking {
	struct blx__views *views;
	struct blx__view_value old_value;
	struct blx__view_value new_value;
	json_t *old_fields; /* owned */
	json_t *new_fields;
	bool read;
	int code; /* of reading them */
	uint64_t *work;
};

static int value_read(struct taking *taking, struct blx__view_value *value, json_t **fields)
{
	int rv;

	if (value->item == NULL || value->item->value_len > BLX_VIEW_VALUE_MAX) {
		return 0;
	}
	*taking->work += 1 + value->item->value_len / BLX__VIEWS_JSON_BYTES;
	rv = blx__json_pick(
		blx__item_value(value->item), value->item->value_len, taking->views->shape, fields);
	value->fields = *fields;
	return rv;
}

static int fields_read(struct taking *taking)
{
	int rv = taking->views->shape != NULL ? 0 : BLX_ENOMEM;

	taking->read = true;
	if (rv == 0) {
		rv = value_read(taking, &taking->old_value, &taking->old_fields);
	}
	return rv != 0 ? rv : value_read(taking, &taking->new_value, &taking->new_fields);
}

static const struct blx__item *item_of(const struct taking *taking)
{
	return taking->new_value.item != NULL ? taking->new_value.item : taking->old_value.item;
}

static void take_by(struct taking *taking, struct blx__views_kept *kept)
{
	const struct blx__view_spec *spec = &kept->view->spec;
	const struct blx__item *item = item_of(taking);
	uint64_t steps = 0;
	bool matches;

	PRE(kept->view != NULL);

	matches =
		blx__pattern_matches_in(&spec->pattern, blx__item_key(item), item->key_len, &steps);
	*taking->work += 1 + steps / BLX__VIEWS_STEPS;
	if (!matches) {
		return;
	}
	*taking->work += WORK_OF_VALUE;
	if (spec->by[0] != '\0' || spec->sums_count > 0) {
		taking->code = taking->read ? taking->code : fields_read(taking);
		kept->code = taking->code;
	}
	if (kept->code == 0) {
		kept->code = blx__view_change(kept->view, &taking->old_value, &taking->new_value);
	}
	if (kept->code != 0) {
		bury(taking->views, kept->view);
		kept->view = NULL;
	}
}

static void taking_finish(struct taking *taking)
{
	json_decref(taking->old_fields);
	json_decref(taking->new_fields);
}

/* True if the view is already filled up to this key. */
static bool covers(const struct blx__views_kept *kept, const struct blx__item *item)
{
	return kept->filled || (kept->begun && blx__key_compare(blx__item_key(item), item->key_len,
						       kept->upto.bytes, kept->upto.len) <= 0);
}

static void change_take(
	struct blx__views *views, const struct blx__views_change *change, uint64_t *work)
{
	struct taking taking = {.views = views,
		.old_value = {.item = change->old_item},
		.new_value = {.item = change->new_item},
		.work = work};
	struct blx__list *link;

	blx__list_foreach (link, &views->kept) {
		struct blx__views_kept *kept = kept_of(link);

		if (kept->view != NULL && covers(kept, item_of(&taking))) {
			take_by(&taking, kept);
		}
	}
	taking_finish(&taking);
}

static void changes_take(struct blx__views *views, uint64_t *work)
{
	while (views->first < views->changes_count && *work < BLX__VIEWS_WORK_MAX) {
		struct blx__views_change *change = &views->changes[views->first];

		change_take(views, change, work);
		change_drop(change);
		views->first++;
	}
	if (views->first == views->changes_count) {
		changes_drop(views);
	}
}

/* ---- filling --------------------------------------------------------------------- */

static struct blx__item *fill_seek(struct blx__views_kept *kept, struct blx__cursor *cursor,
	const struct blx__tree *tree, size_t fixed)
{
	struct blx__item *item;

	if (!kept->begun) {
		return blx__cursor_seek(cursor, tree, kept->view->spec.pattern.key, fixed);
	}
	item = blx__cursor_seek(cursor, tree, kept->upto.bytes, kept->upto.len);
	if (item != NULL && blx__key_compare(blx__item_key(item), item->key_len, kept->upto.bytes,
				    kept->upto.len) == 0) {
		item = blx__cursor_next(cursor);
	}
	return item;
}

static void upto_set(struct blx__views_kept *kept, const struct blx__item *item)
{
	kept->begun = true;
	kept->upto.len = item->key_len;
	memcpy(kept->upto.bytes, blx__item_key(item), item->key_len);
}

/* Fills a part of the view. */
static void fill(struct blx__views *views, struct blx__views_kept *kept,
	const struct blx__tree *tree, uint64_t *work)
{
	const struct blx__pattern pattern = kept->view->spec.pattern;
	size_t fixed = pattern.fixed_len;
	struct blx__item *last = NULL;
	struct blx__cursor cursor;
	struct blx__item *item;

	PRE(views->first == views->changes_count); /* a waiting change would count twice */
	PRE(!kept->filled);

	if (fixed > 0 && pattern.key[fixed - 1] == BLX__KEY_SEPARATOR) {
		fixed--;
	}
	item = fill_seek(kept, &cursor, tree, fixed);
	while (kept->view != NULL && *work < BLX__VIEWS_WORK_MAX &&
		blx__item_begins(item, pattern.key, fixed)) {
		struct taking taking = {.views = views, .new_value = {.item = item}, .work = work};

		if (is_held(views, item)) {
			take_by(&taking, kept);
		} else {
			*work += 1;
		}
		taking_finish(&taking);
		last = item;
		item = blx__cursor_next(&cursor);
	}
	if (last != NULL) {
		upto_set(kept, last);
	}
	kept->filled = kept->view == NULL || !blx__item_begins(item, pattern.key, fixed);
}

void blx__views_settle(struct blx__views *views, const struct blx__tree *tree)
{
	struct blx__list *link;

	if (views->lost) {
		blx__views_begin_again(views);
	}
	if (!views->declared && views->count == 0) {
		return;
	}
	changes_take(views, &views->spent);
	if (views->declared) {
		const struct blx__machine *system = views->home.system_machine;

		declared_take(views, system != NULL ? blx__machine_inside(system).tree : tree);
	}
	views->behind = views->first < views->changes_count;
	blx__list_foreach (link, &views->kept) {
		struct blx__views_kept *kept = kept_of(link);

		if (!views->behind && !kept->filled) {
			fill(views, kept, tree, &views->spent);
		}
		views->behind = views->behind || !kept->filled;
	}
}
