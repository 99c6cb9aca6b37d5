/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Evaluates guards. Their cost is bounded, and blx__txn_check() enforces the bounds, because
 * applying an entry blocks the loop thread of every member.
 */
#include "core/base/assert.h"
#include "store/kv/fields_v1.h"
#include "store/kv/json.h"
#include "store/kv/txn_impl.h"

#include <jansson.h>
#include <string.h>

/* ---- fields of a JSON value ---------------------------------------------------------- */

/* Refuse objects with duplicate names, and text after the end. Otherwise the comparison
 * would depend on which of them a parser takes. */
#define JSON_FLAGS (JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL)

/* Parses a JSON object. NULL: not an object, or out of memory, which *ret_nomem tells. */
static json_t *object_of(const void *text, size_t len, bool *ret_nomem)
{
	json_t *json = blx__json_parse(text, len, JSON_FLAGS, ret_nomem);

	if (json != NULL && !json_is_object(json)) {
		json_decref(json);
		return NULL;
	}
	return json;
}

/* Returns the nesting depth of objects and arrays. The comparison recurses to this depth. */
static unsigned depth_of(const json_t *json)
{
	unsigned deepest = 0;
	const char *key;
	json_t *value;
	size_t i;

	if (!json_is_object(json) && !json_is_array(json)) {
		return 0;
	}
	json_object_foreach((json_t *)json, key, value)
	{
		unsigned depth = depth_of(value);

		deepest = depth > deepest ? depth : deepest;
	}
	json_array_foreach(json, i, value)
	{
		unsigned depth = depth_of(value);

		deepest = depth > deepest ? depth : deepest;
	}
	return deepest + 1;
}

static bool names_fit(const json_t *json)
{
	const char *key;
	json_t *value;
	size_t i;

	json_object_foreach((json_t *)json, key, value)
	{
		if (strlen(key) > BLX__JSON_NAME_MAX || !names_fit(value)) {
			return false;
		}
	}
	json_array_foreach(json, i, value)
	{
		if (!names_fit(value)) {
			return false;
		}
	}
	return true;
}

/* Also checks names inside arrays, because arrays are compared as a whole. */
static bool fields_fit(const json_t *wanted)
{
	return wanted != NULL && depth_of(wanted) <= BLX_TXN_FIELDS_DEPTH_MAX && names_fit(wanted);
}

static int fields_hold(const struct blx__txn_line *guard, const struct blx__item *item,
	struct blx__meter *meter, bool *ret_holds)
{
	bool nomem = false;
	json_t *wanted;

	*ret_holds = false;
	if (item == NULL || item->value_len > BLX_TXN_FIELDS_VALUE_MAX) {
		return 0;
	}
	if (meter->is_v1) {
		return blx__fields_hold_v1(guard, item, ret_holds);
	}
	meter->json += item->value_len;
	meter->asked += guard->value_len;
	if (meter->json_max != 0 && meter->json > meter->json_max) {
		return 0;
	}
	wanted = object_of(guard->value, guard->value_len, &nomem);
	if (fields_fit(wanted)) {
		*ret_holds = blx__json_has(blx__item_value(item), item->value_len, wanted, &nomem);
	} else if (wanted != NULL) { /* a condition that only the first release could store */
		nomem = blx__fields_hold_v1(guard, item, ret_holds) != 0;
	}
	json_decref(wanted);
	return nomem ? BLX_ENOMEM : 0;
}

static int fields_check(const struct blx__txn_line *guard, blx_error *error)
{
	bool nomem = false;
	json_t *wanted = guard->value_len > BLX_TXN_FIELDS_VALUE_MAX ||
					 blx__json_is_too_deep(guard->value, guard->value_len)
				 ? NULL
				 : object_of(guard->value, guard->value_len, &nomem);
	bool ok = fields_fit(wanted);

	json_decref(wanted);
	if (nomem) { /* not the caller's fault, and other members may have memory */
		return blx__error_set(error, BLX_ENOMEM, "a guard on fields: out of memory");
	}
	if (!ok) {
		return blx__error_set(error, BLX_EINVAL,
			"a guard on fields needs a JSON object of at most %d bytes and %d levels",
			BLX_TXN_FIELDS_VALUE_MAX, BLX_TXN_FIELDS_DEPTH_MAX);
	}
	return 0;
}

/* ---- children ------------------------------------------------------------------------ */

/* Items to step over before seeking past a child that has many items below it. */
#define STEPS 4

/* A walk over the children of a key. The children are the distinct next components of all
 * keys that begin with the key and a separator. */
struct walk {
	uint8_t at[BLX__KEY_LEN_MAX + 2]; /* key, separator, current child; len bytes */
	size_t prefix;
	size_t len;
	struct blx__cursor cursor;
	struct blx__item *item;
};

static bool is_below(const struct walk *walk)
{
	return walk->item != NULL && walk->item->key_len >= walk->prefix &&
	       walk->item->key_len > 0 &&
	       memcmp(blx__item_key(walk->item), walk->at, walk->prefix) == 0;
}

/* Returns whether the item is the current child or below it. */
static bool is_same_child(const struct walk *walk)
{
	return walk->item->key_len >= walk->len &&
	       memcmp(blx__item_key(walk->item), walk->at, walk->len) == 0 &&
	       (walk->item->key_len == walk->len ||
		       blx__item_key(walk->item)[walk->len] == BLX__KEY_SEPARATOR);
}

static void child_take(struct walk *walk)
{
	const uint8_t *key = blx__item_key(walk->item);
	const uint8_t *end =
		memchr(key + walk->prefix, BLX__KEY_SEPARATOR, walk->item->key_len - walk->prefix);

	walk->len = end != NULL ? (size_t)(end - key) : walk->item->key_len;
	INVARIANT(walk->len > walk->prefix); /* no component of a key is empty */
	INVARIANT(walk->len < sizeof walk->at);
	memcpy(walk->at, key, walk->len);
}

static void child_pass(struct walk *walk, const struct blx__tree *tree)
{
	unsigned steps = 0;

	do {
		walk->item = blx__cursor_next(&walk->cursor);
	} while (is_below(walk) && is_same_child(walk) && ++steps < STEPS);
	if (steps == STEPS) {
		INVARIANT(walk->len < sizeof walk->at);
		walk->at[walk->len] = BLX__KEY_SEPARATOR + 1; /* after everything below the child */
		walk->item = blx__cursor_seek(&walk->cursor, tree, walk->at, walk->len + 1);
	}
}

/* Counts the children up to the limit. */
static uint64_t children_count(
	const struct blx__tree *tree, const struct blx__txn_line *guard, uint64_t limit)
{
	struct walk walk = {.prefix = guard->key_len > 0 ? guard->key_len + 1 : 0};
	uint64_t count = 0;

	PRE(guard->key_len < sizeof walk.at);

	memcpy(walk.at, guard->key, guard->key_len);
	walk.at[guard->key_len] = BLX__KEY_SEPARATOR;
	walk.item = blx__cursor_seek(&walk.cursor, tree, walk.at, walk.prefix);
	while (count < limit && is_below(&walk)) {
		count++;
		child_take(&walk);
		child_pass(&walk, tree);
	}
	POST(count <= limit);
	return count;
}

/* Uses the cached count, because guards often ask about the same key in a row. */
static uint64_t children_of(
	const struct blx__tree *tree, const struct blx__txn_line *guard, struct blx__meter *meter)
{
	uint64_t limit = guard->revision + 1;

	PRE(guard->key_len <= sizeof meter->key);

	if (meter->key_len != guard->key_len || meter->limit < limit ||
		meter->items != blx__tree_count(tree) || meter->hash != blx__tree_hash(tree) ||
		memcmp(meter->key, guard->key, guard->key_len) != 0) {
		memcpy(meter->key, guard->key, guard->key_len);
		meter->key_len = guard->key_len;
		meter->limit = limit;
		meter->items = blx__tree_count(tree);
		meter->hash = blx__tree_hash(tree);
		meter->count = children_count(tree, guard, limit);
		meter->children += meter->count;
	}
	return meter->count < limit ? meter->count : limit;
}

static bool children_hold(
	const struct blx__tree *tree, const struct blx__txn_line *guard, struct blx__meter *meter)
{
	uint64_t count = children_of(tree, guard, meter);

	switch (guard->kind) {
	case BLX__TXN_IF_CHILDREN:
		return count == guard->revision;
	case BLX__TXN_IF_FEWER:
		return count < guard->revision;
	case BLX__TXN_IF_MORE:
		return count > guard->revision;
	default:
		IMPOSSIBLE("a guard on children of no known kind");
	}
}

/* ---- all guards ------------------------------------------------------------------------ */

bool blx__txn_is_group(uint8_t kind)
{
	return kind >= BLX__TXN_ALL && kind <= BLX__TXN_END;
}

static int group_check(
	const struct blx__txn_line *line, struct blx__txn_cost *cost, blx_error *error)
{
	if (line->key_len != 0) {
		return blx__error_set(
			error, BLX_EINVAL, "a transaction: a group of guards has no path");
	}
	if (line->kind == BLX__TXN_END && cost->depth == 0) {
		return blx__error_set(error, BLX_EINVAL,
			"a transaction: the end of a group of guards without its beginning");
	}
	if (line->kind == BLX__TXN_END) {
		cost->depth--;
	} else if (++cost->depth > BLX_TXN_GROUPS_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"a transaction: groups of guards may be nested at most %d deep",
			BLX_TXN_GROUPS_MAX);
	}
	return 0;
}

int blx__txn_guard_check(
	const struct blx__txn_line *guard, bool deep, struct blx__txn_cost *cost, blx_error *error)
{
	if (blx__txn_is_group(guard->kind)) {
		return group_check(guard, cost, error);
	}
	if (blx__txn_counts_children(guard->kind)) {
		/* Checked one by one, so that the sum cannot overflow. */
		if (guard->revision > BLX_TXN_CHILDREN_MAX ||
			(cost->children += guard->revision) > BLX_TXN_CHILDREN_MAX) {
			return blx__error_set(error, BLX_EINVAL,
				"a transaction: its guards may count at most %d children",
				BLX_TXN_CHILDREN_MAX);
		}
	} else if (guard->kind == BLX__TXN_IF_FIELDS) {
		if (++cost->fields > BLX_TXN_FIELDS_MAX) {
			return blx__error_set(error, BLX_EINVAL,
				"a transaction may have at most %d guards on fields",
				BLX_TXN_FIELDS_MAX);
		}
		cost->bytes += guard->value_len;
		if (cost->bytes > BLX_TXN_FIELDS_BYTES_MAX && !cost->is_v1) {
			return blx__error_set(error, BLX_EINVAL,
				"a transaction: its guards may ask for at most %d bytes of fields",
				BLX_TXN_FIELDS_BYTES_MAX);
		}
		return deep ? fields_check(guard, error) : 0;
	}
	return 0;
}

static int guard_holds(const struct blx__txn_line *guard, const struct blx__tree *tree,
	const struct blx__item *item, struct blx__meter *meter, bool *ret_holds)
{
	meter->guards++;
	switch (guard->kind) {
	case BLX__TXN_IF_ABSENT:
		*ret_holds = item == NULL;
		return 0;
	case BLX__TXN_IF_EXISTS:
		*ret_holds = item != NULL;
		return 0;
	case BLX__TXN_IF_VALUE:
		*ret_holds = item != NULL && item->value_len == guard->value_len &&
			     memcmp(blx__item_value(item), guard->value, guard->value_len) == 0;
		return 0;
	case BLX__TXN_IF_REVISION:
		*ret_holds = (item != NULL ? item->mod_revision : 0) == guard->revision;
		return 0;
	case BLX__TXN_IF_VERSION:
		*ret_holds = (item != NULL ? item->version : 0) == guard->revision;
		return 0;
	case BLX__TXN_IF_FIELDS:
		return fields_hold(guard, item, meter, ret_holds);
	case BLX__TXN_IF_CHILDREN:
	case BLX__TXN_IF_FEWER:
	case BLX__TXN_IF_MORE:
		*ret_holds = children_hold(tree, guard, meter);
		return 0;
	default:
		IMPOSSIBLE("a guard of no known kind");
	}
}

/* ---- groups --------------------------------------------------------------------------- */

/* An open group. decided: no further guard in it can change the result. */
struct group {
	uint8_t kind;
	bool holds;
	bool decided;
};

struct groups {
	struct group open[BLX_TXN_GROUPS_MAX + 1]; /* the first is the transaction itself */
	unsigned depth;
	unsigned idle; /* open groups from the decided one inwards; 0: none is decided */
};

static void group_open(struct groups *groups, uint8_t kind)
{
	INVARIANT(groups->depth < BLX_TXN_GROUPS_MAX); /* the nesting was checked */
	groups->open[++groups->depth] = (struct group){.kind = kind, .holds = kind != BLX__TXN_ANY};
	groups->idle += groups->idle > 0;
	POST(groups->idle <= groups->depth + 1);
}

static void group_take(struct groups *groups, bool holds)
{
	struct group *group = &groups->open[groups->depth];

	PRE(!group->decided);
	PRE(groups->idle == 0);

	if (holds == (group->kind == BLX__TXN_ALL)) {
		return; /* this result alone does not decide the group */
	}
	group->holds = group->kind == BLX__TXN_ANY;
	group->decided = true;
	groups->idle = 1;
}

static void group_close(struct groups *groups)
{
	bool holds = groups->open[groups->depth].holds;

	INVARIANT(groups->depth > 0);
	groups->depth--;
	groups->idle -= groups->idle > 0;
	if (groups->idle == 0) {
		group_take(groups, holds);
	}
}

static int guard_take(struct groups *groups, const struct blx__tree *tree,
	const struct blx__txn_line *guard, struct blx__meter *meter,
	struct blx__txn_verdict *verdict)
{
	const struct blx__item *item = blx__tree_get(tree, guard->key, guard->key_len);
	bool holds;
	int rv = guard_holds(guard, tree, item, meter, &holds);

	if (rv != 0) {
		return rv;
	}
	if (!holds && groups->depth == 0) {
		verdict->conflict_revision = item != NULL ? item->mod_revision : 0;
	}
	verdict->key = guard->key;
	verdict->key_len = guard->key_len;
	group_take(groups, holds);
	return 0;
}

int blx__txn_guards_hold(const struct blx__tree *tree, struct blx__reader *reader, uint32_t count,
	struct blx__meter *meter, struct blx__txn_verdict *ret_verdict)
{
	struct groups groups = {.open = {{.kind = BLX__TXN_ALL, .holds = true}}};
	int rv = 0;

	*ret_verdict = (struct blx__txn_verdict){0};
	while (rv == 0 && count-- > 0 && !groups.open[0].decided && !ret_verdict->too_much) {
		struct blx__txn_line line;
		int got = blx__txn_line_get(reader, &line);

		INVARIANT(got == 0); /* the lines were checked */
		if (line.kind == BLX__TXN_END) {
			group_close(&groups);
		} else if (blx__txn_is_group(line.kind)) {
			group_open(&groups, line.kind);
		} else if (groups.idle == 0) {
			rv = guard_take(&groups, tree, &line, meter, ret_verdict);
			ret_verdict->too_much =
				meter->json_max != 0 && meter->json > meter->json_max;
		}
	}
	if (rv == 0 && !groups.open[0].decided && !ret_verdict->too_much) {
		INVARIANT(groups.depth == 0); /* each group has an end */
	}
	ret_verdict->held = groups.open[0].holds;
	POST(!ret_verdict->held || !groups.open[0].decided); /* only a failure decides it early */
	return rv;
}
