/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/view.h"

#include "core/base/assert.h"
#include "core/base/c_locale.h"
#include "core/base/codec.h"
#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/base/wide.h"
#include "store/kv/json.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

struct group {
	struct blx__table_link link;
	struct blx__tree *items; /* owned reference */
	/* Exact in any order. They are cut to 64 bits only in the result. */
	struct blx__sum sums[BLX_VIEW_SUMS_MAX];
	size_t name_len;
	uint8_t name[];
};

/* The group and the numbers of one value in a view. */
struct place {
	uint8_t name[BLX__KEY_LEN_MAX];
	size_t name_len;
	int64_t numbers[BLX_VIEW_SUMS_MAX];
};

static struct group *group_of(struct blx__table_link *link)
{
	return blx__container_of(link, struct group, link);
}

int blx__view_create(const struct blx__view_spec *spec, const struct blx__hash_key *hash_key,
	struct blx__view **ret_view)
{
	struct blx__view *view = blx__calloc(1, sizeof *view);

	PRE(spec->sums_count <= BLX_VIEW_SUMS_MAX);

	if (view == NULL || blx__tree_create(&view->groups) != 0) {
		blx__free(view);
		return BLX_ENOMEM;
	}
	view->spec = *spec;
	view->hash_key = *hash_key;
	*ret_view = view;
	return 0;
}

static void group_free(struct group *group)
{
	blx__tree_unref(group->items);
	blx__free(group);
}

void blx__view_destroy(struct blx__view *view)
{
	struct blx__table_link *link;
	size_t at = 0;

	if (view == NULL) {
		return;
	}
	while ((link = blx__table_first(&view->table, &at)) != NULL) {
		blx__table_remove(&view->table, link);
		group_free(group_of(link));
	}
	blx__table_finish(&view->table);
	blx__tree_unref(view->groups);
	blx__free(view);
}

/* ---- the group of a value ------------------------------------------------------- */

static const json_t *field_of(const json_t *root, const char *field)
{
	char name[BLX_VIEW_FIELD_LEN_MAX + 1];
	const char *dot;

	while ((dot = strchr(field, '.')) != NULL) {
		memcpy(name, field, (size_t)(dot - field));
		name[dot - field] = '\0';
		root = json_object_get(root, name);
		field = dot + 1;
	}
	return json_object_get(root, field);
}

/* Converts a field to the name of a group. False: the field gives no name. */
static bool name_take(const json_t *field, struct place *place)
{
	char number[64];
	const char *text = number;

	if (json_is_string(field)) {
		text = json_string_value(field);
		place->name_len = json_string_length(field);
	} else if (json_is_integer(field)) {
		place->name_len = (size_t)snprintf(
			number, sizeof number, "%" JSON_INTEGER_FORMAT, json_integer_value(field));
	} else if (json_is_real(field)) {
		BLX__C_LOCALE;

		place->name_len =
			(size_t)snprintf(number, sizeof number, "%.17g", json_real_value(field));
	} else if (json_is_boolean(field)) {
		text = json_is_true(field) ? "true" : "false";
		place->name_len = strlen(text);
	} else {
		return false;
	}
	if (place->name_len > sizeof place->name) {
		return false;
	}
	memcpy(place->name, text, place->name_len);
	return true;
}

static void numbers_take(const struct blx__view_spec *spec, const json_t *root, struct place *place)
{
	unsigned i;

	for (i = 0; i < spec->sums_count; i++) {
		place->numbers[i] = json_integer_value(field_of(root, spec->sums[i]));
	}
}

bool blx__view_reads(const struct blx__view_spec *spec, const struct blx__item *item)
{
	return (spec->by[0] != '\0' || spec->sums_count > 0) &&
	       item->value_len <= BLX_VIEW_VALUE_MAX;
}

/* False: the value belongs to no group. */
static bool place_of(const struct blx__view_spec *spec, const struct blx__view_value *value,
	struct place *ret_place)
{
	const json_t *fields = blx__view_reads(spec, value->item) ? value->fields : NULL;

	ret_place->name_len = 0;
	memset(ret_place->numbers, 0, sizeof ret_place->numbers);
	if (spec->by[0] != '\0' && !name_take(field_of(fields, spec->by), ret_place)) {
		return false;
	}
	numbers_take(spec, fields, ret_place);
	return true;
}

/* ---- groups --------------------------------------------------------------------- */

static struct group *group_find(const struct blx__view *view, const void *name, size_t name_len)
{
	struct blx__table_link *link =
		blx__table_find(&view->table, blx__hash(&view->hash_key, name, name_len));

	while (link != NULL && (group_of(link)->name_len != name_len ||
				       memcmp(group_of(link)->name, name, name_len) != 0)) {
		link = blx__table_find_next(link);
	}
	return link != NULL ? group_of(link) : NULL;
}

static struct group *group_make(struct blx__view *view, const struct place *place)
{
	struct group *group = group_find(view, place->name, place->name_len);

	if (group != NULL) {
		return group;
	}
	group = blx__calloc(1, sizeof *group + place->name_len);
	if (group == NULL) {
		return NULL;
	}
	group->name_len = place->name_len;
	memcpy(group->name, place->name, place->name_len);
	if (blx__tree_create(&group->items) != 0 ||
		blx__table_add(&view->table, &group->link,
			blx__hash(&view->hash_key, group->name, group->name_len)) != 0) {
		group_free(group);
		return NULL;
	}
	return group;
}

static void totals_of(const struct blx__view *view, const struct group *group,
	struct blx__view_totals *ret_totals)
{
	unsigned i;

	*ret_totals = (struct blx__view_totals){.count = blx__tree_count(group->items)};
	for (i = 0; i < view->spec.sums_count; i++) {
		ret_totals->sums[i] = blx__sum_clamp(&group->sums[i]);
	}
}

/* Updates the group's item in the result. Removes the group if it is empty. */
static int group_tell(struct blx__view *view, struct group *group)
{
	struct blx__view_totals totals;
	uint8_t value[8 * (1 + BLX_VIEW_SUMS_MAX)];
	struct blx__item *item;
	bool found;
	unsigned i;
	int rv;

	totals_of(view, group, &totals);
	if (totals.count == 0) {
		for (i = 0; i < view->spec.sums_count; i++) {
			INVARIANT(blx__sum_is_zero(
				&group->sums[i])); /* what was added was subtracted */
		}
		rv = blx__tree_delete(&view->groups, group->name, group->name_len, &found);
		blx__table_remove(&view->table, &group->link);
		group_free(group);
		return rv;
	}
	blx__store_u64(value, totals.count);
	for (i = 0; i < view->spec.sums_count; i++) {
		blx__store_u64(value + 8 * (1 + i), (uint64_t)totals.sums[i]);
	}
	item = blx__item_create(
		group->name, group->name_len, value, 8 * (1 + view->spec.sums_count));
	rv = item != NULL ? blx__tree_put(&view->groups, item) : BLX_ENOMEM;
	if (rv != 0 && item != NULL) {
		blx__item_unref(item);
	}
	return rv;
}

static void add_up(
	const struct blx__view *view, struct group *group, const struct place *place, bool is_added)
{
	unsigned i;

	for (i = 0; i < view->spec.sums_count; i++) {
		if (is_added) {
			blx__sum_add(&group->sums[i], place->numbers[i]);
		} else {
			blx__sum_subtract(&group->sums[i], place->numbers[i]);
		}
	}
}

static int take_out(struct blx__view *view, const struct blx__view_value *value)
{
	const struct blx__item *item = value->item;
	struct place place;
	struct group *group;
	bool found = false;
	int rv;

	if (!place_of(&view->spec, value, &place)) {
		return 0;
	}
	group = group_find(view, place.name, place.name_len);
	INVARIANT(group != NULL);
	rv = blx__tree_delete(&group->items, blx__item_key(item), item->key_len, &found);
	if (rv == 0) {
		INVARIANT(found);
		INVARIANT(view->values > 0);
		view->values--;
		add_up(view, group, &place, false);
		rv = group_tell(view, group);
	}
	return rv;
}

/* Adds the value to its group, and returns the group in *ret_group; NULL: no group. Does not
 * update the group's item in the result. */
static int take_in(
	struct blx__view *view, const struct blx__view_value *value, struct group **ret_group)
{
	struct blx__item *item = value->item;
	struct place place;
	struct group *group;
	int rv;

	*ret_group = NULL;
	if (!place_of(&view->spec, value, &place)) {
		return 0;
	}
	group = group_make(view, &place);
	if (group == NULL) {
		return BLX_ENOMEM;
	}
	blx__item_ref(item);
	rv = blx__tree_put(&group->items, item);
	if (rv != 0) {
		blx__item_unref(item);
		return rv;
	}
	view->values++;
	add_up(view, group, &place, true);
	*ret_group = group;
	return 0;
}

int blx__view_change(struct blx__view *view, const struct blx__view_value *old_value,
	const struct blx__view_value *new_value)
{
	struct group *group = NULL;
	int rv = 0;

	if (old_value->item != NULL) {
		rv = take_out(view, old_value);
	}
	if (rv == 0 && new_value->item != NULL) {
		rv = take_in(view, new_value, &group);
	}
	return rv == 0 && group != NULL ? group_tell(view, group) : rv;
}

static int shape_of(const struct blx__view_spec *spec, json_t *shape)
{
	int rv = spec->by[0] != '\0' ? blx__json_shape_add(shape, spec->by) : 0;
	unsigned i;

	for (i = 0; rv == 0 && i < spec->sums_count; i++) {
		rv = blx__json_shape_add(shape, spec->sums[i]);
	}
	return rv;
}

static int take_in_alone(struct blx__view *view, struct blx__item *item, const json_t *shape)
{
	json_t *fields = NULL;
	struct group *group;
	int rv = 0;

	if (blx__view_reads(&view->spec, item)) {
		rv = blx__json_pick(blx__item_value(item), item->value_len, shape, &fields);
	}
	if (rv == 0) {
		rv = take_in(
			view, &(struct blx__view_value){.item = item, .fields = fields}, &group);
	}
	json_decref(fields);
	return rv;
}

/* Updates the result for all groups, none of which is empty. */
static int tell_all(struct blx__view *view)
{
	struct blx__table_link *link;
	size_t at = 0;
	int rv = 0;

	for (; rv == 0 && (link = blx__table_first(&view->table, &at)) != NULL; at++) {
		for (; rv == 0 && link != NULL; link = link->next) {
			rv = group_tell(view, group_of(link));
		}
	}
	return rv;
}

int blx__view_fill(struct blx__view *view, const struct blx__tree *tree)
{
	const struct blx__pattern *pattern = &view->spec.pattern;
	size_t fixed = pattern->fixed_len;
	struct blx__cursor cursor;
	struct blx__item *item;
	json_t *shape = json_object();
	int rv = shape != NULL ? shape_of(&view->spec, shape) : BLX_ENOMEM;

	if (fixed > 0 && pattern->key[fixed - 1] == BLX__KEY_SEPARATOR) {
		fixed--;
	}
	item = blx__cursor_seek(&cursor, tree, pattern->key, fixed);
	for (; rv == 0 && blx__item_begins(item, pattern->key, fixed);
		item = blx__cursor_next(&cursor)) {
		if (blx__pattern_matches(pattern, blx__item_key(item), item->key_len)) {
			rv = take_in_alone(view, item, shape);
		}
	}
	json_decref(shape);
	return rv == 0 ? tell_all(view) : rv;
}

/* ---- reading -------------------------------------------------------------------- */

struct blx__tree *blx__view_group(const struct blx__view *view, const void *name, size_t len,
	struct blx__view_totals *ret_totals)
{
	const struct group *group = group_find(view, name, len);

	*ret_totals = (struct blx__view_totals){0};
	if (group == NULL) {
		return NULL;
	}
	totals_of(view, group, ret_totals);
	return blx__tree_ref(group->items);
}

void blx__view_totals_get(
	const struct blx__item *group, unsigned sums_count, struct blx__view_totals *ret_totals)
{
	const uint8_t *value = blx__item_value(group);
	unsigned i;

	PRE(sums_count <= BLX_VIEW_SUMS_MAX);
	PRE(blx__item_value_len(group) == 8 * (1 + (size_t)sums_count));

	*ret_totals = (struct blx__view_totals){.count = blx__load_u64(value)};
	for (i = 0; i < sums_count; i++) {
		ret_totals->sums[i] = (int64_t)blx__load_u64(value + 8 * (1 + i));
	}
}

uint64_t blx__view_hash(const struct blx__view *view)
{
	struct blx__table_link *link;
	uint64_t hash = blx__tree_hash(view->groups);
	size_t at = 0;

	for (; (link = blx__table_first(&view->table, &at)) != NULL; at++) {
		for (; link != NULL; link = link->next) {
			const struct group *group = group_of(link);

			hash += (blx__table_hash(group->name, group->name_len) | 1) *
				(blx__tree_hash(group->items) + 1);
		}
	}
	return hash;
}
