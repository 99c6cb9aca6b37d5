/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/index.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

/* The cost of a look-up besides the bytes of its key. */
#define LOOK_UP_WORK 128

/* The changes that concern a group. */
enum scope {
	EXACT,  /* of its key */
	BELOW,  /* of its key and everything below it */
	SHAPED, /* of keys with an extract; its key is the number of the shape, and the extract */
	ALL     /* all changes, and refused requests */
};

struct blx__watch_group {
	struct blx__table_link link; /* in groups; not for audits */
	struct blx__list order;      /* in marked or idle */
	struct blx__list entries;
	unsigned count;
	unsigned left;  /* number of entries, from the front, that must still look; 0: idle */
	bool again;     /* afterwards, all entries must look again */
	uint64_t since; /* revision from which they must look, unless idle */
	uint64_t round; /* of the index when the first entry looked */
	enum scope scope;
	unsigned depth; /* number of components of the key, unless it is shaped */
	size_t key_len;
	uint8_t key[];
};

static struct blx__watch_group *group_of(struct blx__list *order)
{
	return blx__container_of(order, struct blx__watch_group, order);
}

void blx__watch_index_init(struct blx__watch_index *index, const struct blx__hash_key *hash_key)
{
	*index = (struct blx__watch_index){.hash_key = hash_key};
	blx__list_init(&index->marked);
	blx__list_init(&index->idle);
}

void blx__watch_index_finish(struct blx__watch_index *index)
{
	PRE(index->groups.count == 0);
	PRE(index->audits == NULL);
	PRE(index->shaped_count == 0);

	blx__table_finish(&index->groups);
}

/* ---- groups ------------------------------------------------------------------------ */

static unsigned depth_of(const uint8_t *key, size_t key_len)
{
	unsigned depth = key_len > 0;
	size_t i;

	for (i = 0; i < key_len; i++) {
		depth += key[i] == BLX__KEY_SEPARATOR;
	}
	POST(depth <= BLX_PATH_DEPTH_MAX);
	return depth;
}

static struct blx__watch_group *group_find(
	const struct blx__watch_index *index, enum scope scope, const uint8_t *key, size_t key_len)
{
	struct blx__table_link *link =
		blx__table_find(&index->groups, blx__hash(index->hash_key, key, key_len));

	for (; link != NULL; link = blx__table_find_next(link)) {
		struct blx__watch_group *group =
			blx__container_of(link, struct blx__watch_group, link);

		if (group->scope == scope && group->key_len == key_len &&
			memcmp(group->key, key, key_len) == 0) {
			return group;
		}
	}
	return NULL;
}

/* Returns the number of groups like this one; NULL for audits. */
static unsigned *number_of(struct blx__watch_index *index, const struct blx__watch_group *group)
{
	switch (group->scope) {
	case EXACT:
		return &index->exact[group->depth];
	case BELOW:
		return &index->below[group->depth];
	case SHAPED:
		return &index->shapes[group->key[0]].groups;
	default:
		return NULL;
	}
}

static struct blx__watch_group *group_create(
	struct blx__watch_index *index, enum scope scope, const uint8_t *key, size_t key_len)
{
	struct blx__watch_group *group = blx__malloc(sizeof *group + key_len);

	if (group == NULL) {
		return NULL;
	}
	*group = (struct blx__watch_group){
		.scope = scope, .round = index->round, .key_len = key_len};
	if (key_len > 0) {
		memcpy(group->key, key, key_len);
	}
	if (scope == ALL) {
		index->audits = group;
	} else if (blx__table_add(&index->groups, &group->link,
			   blx__hash(index->hash_key, key, key_len)) == 0) {
		group->depth = scope != SHAPED ? depth_of(key, key_len) : 0;
		++*number_of(index, group);
		index->shaped_count += scope == SHAPED;
	} else {
		blx__free(group);
		return NULL;
	}
	blx__list_init(&group->entries);
	blx__list_init(&group->order);
	blx__list_push_back(&index->idle, &group->order);
	return group;
}

static void group_destroy(struct blx__watch_index *index, struct blx__watch_group *group)
{
	PRE(group->count == 0);

	if (group->scope == ALL) {
		index->audits = NULL;
	} else {
		blx__table_remove(&index->groups, &group->link);
		INVARIANT(*number_of(index, group) > 0);
		--*number_of(index, group);
		index->shaped_count -= group->scope == SHAPED;
	}
	blx__list_remove(&group->order);
	blx__free(group);
}

/* ---- shapes -------------------------------------------------------------------------- */

struct shaped_key {
	uint8_t bytes[1 + BLX__EXTRACT_LEN_MAX];
	size_t len;
};

/* Returns false if no pattern of that shape can match the key. */
static bool shaped_key_of(const struct blx__watch_index *index, unsigned number,
	const struct blx__components *key, struct shaped_key *ret_key)
{
	size_t len = 0;
	bool fits = blx__shape_extract(&index->shapes[number].shape, key, ret_key->bytes + 1, &len);

	ret_key->bytes[0] = (uint8_t)number;
	ret_key->len = 1 + len;
	return fits;
}

/* Returns the number of the shape, which stays free until a group has it. BLX__WATCH_SHAPES_MAX:
 * none is left. */
static unsigned shape_number(struct blx__watch_index *index, const struct blx__shape *shape)
{
	unsigned unused = BLX__WATCH_SHAPES_MAX;
	unsigned i;

	for (i = 0; i < BLX__WATCH_SHAPES_MAX; i++) {
		if (index->shapes[i].groups == 0) {
			unused = i < unused ? i : unused;
		} else if (blx__shape_equal(&index->shapes[i].shape, shape)) {
			return i;
		}
	}
	if (unused < BLX__WATCH_SHAPES_MAX) {
		index->shapes[unused].shape = *shape;
	}
	return unused;
}

/* Shortens the prefix to what it shares with the directory of one more pattern. */
static void prefix_add(struct blx__watch_shape *shape, const uint8_t *dir, size_t dir_len)
{
	size_t len = 0;

	if (shape->groups == 0) {
		shape->prefix_len = dir_len < sizeof shape->prefix ? dir_len : sizeof shape->prefix;
		memcpy(shape->prefix, dir, shape->prefix_len);
	}
	while (len < shape->prefix_len && len < dir_len && shape->prefix[len] == dir[len]) {
		len++;
	}
	shape->prefix_len = len;
}

static bool has_prefix(const struct blx__watch_shape *shape, const uint8_t *key, size_t key_len)
{
	return key_len >= shape->prefix_len && memcmp(key, shape->prefix, shape->prefix_len) == 0;
}

/* Returns whether the pattern with a star is to be grouped by its shape. dir_len: of the directory
 * that it begins with. */
static bool takes_shape(struct blx__watch_index *index, const struct blx__pattern *pattern,
	size_t dir_len, struct shaped_key *ret_key)
{
	struct blx__components components;
	struct blx__shape shape;
	unsigned number;
	bool fits;

	blx__components_of(pattern->key, pattern->key_len, &components);
	blx__shape_of(&components, &shape);
	if (shape.has_any_depth && shape.tail == 0 &&
		shape.head == depth_of(pattern->key, dir_len)) {
		return false; /* the shape says no more than the directory */
	}
	number = shape_number(index, &shape);
	if (number == BLX__WATCH_SHAPES_MAX) {
		return false;
	}
	prefix_add(&index->shapes[number], pattern->key, dir_len);
	fits = shaped_key_of(index, number, &components, ret_key);
	POST(fits);
	return true;
}

/* ---- watches ------------------------------------------------------------------------- */

int blx__watch_index_add(struct blx__watch_index *index, struct blx__watch_entry *entry,
	const struct blx__pattern *pattern)
{
	struct blx__watch_group *group = index->audits;
	const uint8_t *key = pattern != NULL ? pattern->key : NULL;
	enum scope scope = ALL;
	struct shaped_key shaped;
	size_t key_len = 0;

	if (pattern != NULL) {
		scope = blx__pattern_dir(pattern, &key_len) ? BELOW : EXACT;
		if (scope == BELOW && takes_shape(index, pattern, key_len, &shaped)) {
			scope = SHAPED;
			key = shaped.bytes;
			key_len = shaped.len;
		}
		group = group_find(index, scope, key, key_len);
	}
	if (group == NULL) {
		group = group_create(index, scope, key, key_len);
	}
	if (group == NULL) {
		return BLX_ENOMEM;
	}
	entry->group = group;
	blx__list_init(&entry->link);
	blx__list_push_back(&group->entries, &entry->link); /* after those that must still look */
	group->count++;
	return 0;
}

void blx__watch_index_remove(struct blx__watch_index *index, struct blx__watch_entry *entry)
{
	struct blx__watch_group *group = entry->group;

	INVARIANT(group->count > 0);

	blx__list_remove(&entry->link);
	entry->group = NULL;
	group->count--;
	if (group->count == 0) {
		group_destroy(index, group);
	} else if (group->left > group->count) {
		group->left = group->count; /* at worst, one watch looks twice */
	}
}

/* ---- marking ------------------------------------------------------------------------- */

/* Marks all watches of the group, after the groups that are already marked. */
static void group_begin(struct blx__watch_index *index, struct blx__watch_group *group)
{
	group->left = group->count;
	blx__list_remove(&group->order);
	blx__list_push_back(&index->marked, &group->order);
}

static bool is_left_over(const struct blx__watch_index *index, const struct blx__watch_group *group)
{
	return group->round != index->round;
}

static void group_mark(
	struct blx__watch_index *index, struct blx__watch_group *group, uint64_t revision)
{
	if (group->left > 0) {
		group->again = true;
		return;
	}
	group->since = is_left_over(index, group) ? index->round_since : revision;
	group_begin(index, group);
}

static void mark_scope(struct blx__watch_index *index, enum scope scope, const uint8_t *key,
	size_t key_len, uint64_t revision)
{
	struct blx__watch_group *group = group_find(index, scope, key, key_len);

	index->work += LOOK_UP_WORK + key_len;
	if (group != NULL) {
		group_mark(index, group, revision);
	}
}

static void mark_shaped(
	struct blx__watch_index *index, const uint8_t *key, size_t key_len, uint64_t revision)
{
	struct blx__components components;
	struct shaped_key shaped;
	unsigned left = index->shaped_count;
	unsigned i;

	blx__components_of(key, key_len, &components);
	for (i = 0; left > 0; i++) {
		INVARIANT(i < BLX__WATCH_SHAPES_MAX);
		left -= index->shapes[i].groups;
		if (index->shapes[i].groups == 0 || !has_prefix(&index->shapes[i], key, key_len)) {
			continue;
		}
		index->work += key_len;
		if (shaped_key_of(index, i, &components, &shaped)) {
			mark_scope(index, SHAPED, shaped.bytes, shaped.len, revision);
		}
	}
}

static void mark_key(
	struct blx__watch_index *index, const uint8_t *key, size_t key_len, uint64_t revision)
{
	unsigned depth = 0;
	size_t i;

	if (index->below[0] > 0) {
		mark_scope(index, BELOW, key, 0, revision);
	}
	for (i = 1; i <= key_len; i++) {
		if (i < key_len && key[i] != BLX__KEY_SEPARATOR) {
			continue;
		}
		depth++;
		INVARIANT(depth <= BLX_PATH_DEPTH_MAX);
		if (index->below[depth] > 0) {
			mark_scope(index, BELOW, key, i, revision);
		}
	}
	if (index->exact[depth] > 0) {
		mark_scope(index, EXACT, key, key_len, revision);
	}
	if (index->shaped_count > 0) {
		mark_shaped(index, key, key_len, revision);
	}
}

void blx__watch_index_mark(
	struct blx__watch_index *index, const uint8_t *key, size_t key_len, uint64_t revision)
{
	blx__watch_index_mark_audits(index, revision);
	if (index->groups.count == 0) {
		return;
	}
	if (index->work_revision != revision) {
		index->work_revision = revision;
		index->work = 0;
	}
	if (index->work < BLX__WATCH_MARK_WORK_MAX) {
		mark_key(index, key, key_len, revision);
	} else {
		blx__watch_index_mark_all(index, revision);
	}
}

void blx__watch_index_mark_audits(struct blx__watch_index *index, uint64_t revision)
{
	if (index->audits != NULL) {
		group_mark(index, index->audits, revision);
	}
}

/* Returns the first idle group if the latest round has not reached it yet. Groups become idle only
 * in the latest round, and at the end of the list, so groups of older rounds are in front. */
static struct blx__watch_group *left_over(const struct blx__watch_index *index)
{
	struct blx__watch_group *group =
		blx__list_empty(&index->idle) ? NULL : group_of(index->idle.next);

	return group != NULL && is_left_over(index, group) ? group : NULL;
}

void blx__watch_index_mark_all(struct blx__watch_index *index, uint64_t revision)
{
	if (left_over(index) == NULL) {
		index->round_since = revision;
	}
	index->round++;
}

/* ---- looking ------------------------------------------------------------------------- */

struct blx__watch_entry *blx__watch_index_next(struct blx__watch_index *index, uint64_t *ret_since)
{
	struct blx__watch_group *group = left_over(index);
	struct blx__list *link;

	if (group != NULL) {
		group_mark(index, group, index->round_since);
	}
	if (blx__list_empty(&index->marked)) {
		return NULL;
	}
	group = group_of(index->marked.next);
	INVARIANT(group->left > 0);
	INVARIANT(group->left <= group->count);
	if (group->left == group->count) { /* all of them look from now on */
		group->again = false;
		group->round = index->round;
	}
	*ret_since = group->since;
	link = blx__list_pop_front(&group->entries);
	blx__list_push_back(&group->entries, link);
	group->left--;
	if (group->left == 0 && (group->again || is_left_over(index, group))) {
		group_begin(index, group); /* after the other groups */
	} else if (group->left == 0) {
		blx__list_remove(&group->order);
		blx__list_push_back(&index->idle, &group->order);
	}
	return blx__container_of(link, struct blx__watch_entry, link);
}

bool blx__watch_index_is_idle(const struct blx__watch_index *index)
{
	return blx__list_empty(&index->marked) && left_over(index) == NULL;
}

uint64_t blx__watch_index_since(
	const struct blx__watch_index *index, const struct blx__watch_entry *entry)
{
	const struct blx__watch_group *group = entry->group;

	if (group->left > 0) {
		return group->since;
	}
	return is_left_over(index, group) ? index->round_since : 0;
}
