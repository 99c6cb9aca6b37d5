/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The present values with which a watch may begin.
 *
 * The watch gets its position first. Linearizable reads then fetch the values, page by page, so
 * each key is read at some time after that position. Meanwhile the watch runs, until it is past all
 * revisions that the pages have shown. Its events are applied to the values, and not reported. Each
 * key then has the value of its last event, or had no change since before it was read. So the
 * values are the state at the watch's new position, whatever slots have moved between groups.
 */
#include "client/api/watch_impl.h"

#include "core/base/array.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/pattern.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE 4096

/* How often the load checks the lanes while there is no event. */
#define CHECK_MS 2

struct value {
	uint64_t revision;
	uint64_t create_revision;
	uint64_t version;
	size_t number; /* of the event that it comes from */
	bool is_removed;
	bool has_data;
	size_t key_len;
	size_t data_len;
	uint8_t bytes[]; /* the key relative to the root of the client, and the data */
};

struct values {
	struct value **at; /* owned, and so is each from next on */
	size_t count;
	size_t capacity;
	size_t next;
};

struct blx__initial {
	struct values listed;  /* ordered by key */
	struct values changed; /* ordered by key and number, after the load */
	struct value *current; /* owned; the last event points into it */
	uint64_t revision;     /* for BLX_EVENT_SYNCED */
	uint8_t group;
};

struct load {
	blx_watch *watch;
	blx_client *client;
	struct blx__pattern pattern;
	uint32_t timeout_ms;
	bool has_values;
	struct blx__initial *initial; /* owned */
	/* The latest revisions that the reads have shown: of each group of a merged list, and of
	 * the lists that one group has answered, which do not name it. */
	uint64_t merged[BLX__GROUPS_MAX];
	uint64_t single;
	blx_error error;
};

/* ---- values -------------------------------------------------------------------------- */

static void values_finish(struct values *values)
{
	for (size_t i = values->next; i < values->count; i++) {
		blx__free(values->at[i]);
	}
	blx__free((void *)values->at);
}

static int values_add(struct values *values, const struct blx__key *key, const blx_event *event)
{
	size_t len = event->value != NULL ? event->value_len : 0;
	bool has_room = BLX__ARRAY_RESERVE(values->at, values->count, values->capacity, 16);
	struct value *value = has_room ? blx__malloc(sizeof *value + key->len + len) : NULL;

	if (value == NULL) {
		return BLX_ENOMEM;
	}
	*value = (struct value){.revision = event->revision,
		.create_revision = event->create_revision,
		.version = event->version,
		.number = values->count,
		.is_removed = event->kind == BLX_EVENT_DELETE,
		.has_data = event->value != NULL,
		.key_len = key->len,
		.data_len = len};
	memcpy(value->bytes, key->bytes, key->len);
	if (len > 0) {
		memcpy(value->bytes + key->len, event->value, len);
	}
	values->at[values->count++] = value;
	return 0;
}

static struct value *values_peek(const struct values *values)
{
	return values->next < values->count ? values->at[values->next] : NULL;
}

static int compare_keys(const struct value *a, const struct value *b)
{
	return blx__key_compare(a->bytes, a->key_len, b->bytes, b->key_len);
}

static int compare_changes(const void *first, const void *second)
{
	const struct value *a = *(struct value *const *)first;
	const struct value *b = *(struct value *const *)second;
	int order = compare_keys(a, b);

	return order != 0 ? order : (a->number > b->number) - (a->number < b->number);
}

void blx__initial_destroy(struct blx__initial *initial)
{
	if (initial != NULL) {
		values_finish(&initial->listed);
		values_finish(&initial->changed);
		blx__free(initial->current);
		blx__free(initial);
	}
}

/* ---- reporting ----------------------------------------------------------------------- */

/* Returns the array that has the least key, and for equal keys the older value. */
static struct values *first_of(struct blx__initial *initial)
{
	const struct value *listed = values_peek(&initial->listed);
	const struct value *changed = values_peek(&initial->changed);

	return changed == NULL || (listed != NULL && compare_keys(listed, changed) <= 0)
		       ? &initial->listed
		       : &initial->changed;
}

/* The caller owns the result. NULL: there is no more value. */
static struct value *pop_present(struct blx__initial *initial)
{
	for (;;) {
		struct values *values = first_of(initial);
		struct value *value = values_peek(values);
		const struct value *later;

		if (value == NULL) {
			return NULL;
		}
		values->next++;
		later = values_peek(&initial->changed);
		if (!value->is_removed && (later == NULL || compare_keys(value, later) != 0)) {
			return value;
		}
		blx__free(value);
	}
}

void blx__initial_take(blx_watch *watch, blx_event *event)
{
	struct blx__initial *initial = watch->initial;
	struct value *value = pop_present(initial);

	blx__free(initial->current);
	initial->current = value;
	if (value == NULL) {
		event->kind = BLX_EVENT_SYNCED;
		event->revision = initial->revision;
		event->group = initial->group;
		blx__initial_destroy(initial);
		watch->initial = NULL;
		return;
	}
	(void)blx__path_format(value->bytes, value->key_len, watch->path);
	event->kind = BLX_EVENT_PUT;
	event->path = watch->path;
	event->value = value->has_data ? value->bytes + value->key_len : NULL;
	event->value_len = value->data_len;
	event->revision = value->revision;
	event->create_revision = value->create_revision;
	event->version = value->version;
}

/* ---- the changes during the load ----------------------------------------------------- */

static int load_fail(struct load *load, int code)
{
	return blx__error_set(&load->error, code, "watch %.100s: read the present values: %s",
		load->watch->spec.text, blx_strerror(code));
}

/* Keeps the value of an event if its path matches. */
static int load_keep(struct load *load, struct values *values, const blx_event *event)
{
	struct blx__key key;

	if (blx__path_parse(event->path, strlen(event->path), key.bytes, &key.len, NULL, NULL) !=
		0) {
		return load_fail(load, BLX_EPROTO);
	}
	if (blx__pattern_matches(&load->pattern, key.bytes, key.len) &&
		values_add(values, &key, event) != 0) {
		return load_fail(load, BLX_ENOMEM);
	}
	return 0;
}

/* Takes the events that are there, after waiting that long for the first one. */
static int load_changes(struct load *load, uint32_t wait_ms)
{
	blx_event event = BLX_EVENT_INIT;
	int rv;

	while ((rv = blx_watch_next(load->watch, wait_ms, &event, &load->error)) == 0) {
		bool is_change = event.kind == BLX_EVENT_PUT || event.kind == BLX_EVENT_DELETE;

		rv = is_change ? load_keep(load, &load->initial->changed, &event) : 0;
		if (rv != 0) {
			return rv;
		}
		wait_ms = 0;
	}
	return rv == BLX_ETIMEOUT ? 0 : rv;
}

/* The revisions of a key grow across moves, so the one lane of a narrow watch can be compared with
 * a list of any group that has had its keys. Other lists of one group are of group 0. */
static bool is_past_reads(const struct load *load)
{
	const blx_watch *watch = load->watch;

	if (watch->lanes[0].at.revision <= load->single) {
		return false;
	}
	if (watch->kind != BLX__POSITION_WIDE) {
		return watch->only.at.revision > load->merged[watch->only.group];
	}
	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		if (load->merged[i] != 0 && watch->lanes[i].at.revision <= load->merged[i]) {
			return false;
		}
	}
	return true;
}

/* Returns whether the load has taken all events before the lanes, and only whole transactions. */
static bool is_drained(const blx_watch *watch)
{
	for (unsigned i = 0; i < watch->lanes_count; i++) {
		if (watch->lanes[i].at.skip != 0) {
			return false;
		}
	}
	return blx__list_empty(&watch->batches) && watch->reading == NULL &&
	       watch->compacted == 0 && watch->end.code == 0;
}

/* After success the lock is held. */
static int load_catch_up(struct load *load)
{
	uint64_t until_ns = blx__client_now_ns() + load->timeout_ms * BLX__NS_PER_MS;
	blx_watch *watch = load->watch;
	int rv = 0;

	while (rv == 0) {
		(void)pthread_mutex_lock(&watch->lock);
		if (is_past_reads(load) && is_drained(watch)) {
			return 0;
		}
		(void)pthread_mutex_unlock(&watch->lock);
		rv = blx__client_now_ns() < until_ns ? load_changes(load, CHECK_MS)
						     : load_fail(load, BLX_ETIMEOUT);
	}
	return rv;
}

/* ---- the reads ----------------------------------------------------------------------- */

static void note_revisions(struct load *load, const blx_list *list)
{
	uint64_t revision = blx_list_revision(list);
	size_t group;

	if (blx_list_revisions_count(list) == 0 && revision > load->single) {
		load->single = revision;
	}
	for (size_t i = 0; blx_list_revision_at(list, i, &group, &revision) == 0; i++) {
		if (group < BLX__GROUPS_MAX && revision > load->merged[group]) {
			load->merged[group] = revision;
		}
	}
}

/* The paths of the entries are the prefix and their names. */
static int load_list(struct load *load, const blx_list *list, const char *prefix)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	char path[2 * BLX__PATH_TEXT_SIZE];
	int rv = 0;

	note_revisions(load, list);
	for (size_t i = 0; rv == 0 && blx_list_at(list, i, &entry) == 0; i++) {
		blx_event event = {.kind = BLX_EVENT_PUT,
			.path = path,
			.value = load->has_values ? entry.value : NULL,
			.value_len = entry.value_len,
			.revision = entry.revision,
			.create_revision = entry.create_revision,
			.version = entry.version};

		(void)snprintf(path, sizeof path, "%s%s", prefix, entry.name);
		rv = entry.has_value ? load_keep(load, &load->initial->listed, &event) : 0;
	}
	return rv;
}

static int load_value(struct load *load, const char *path)
{
	blx_read_opts opts = {.size = sizeof opts,
		.timeout_ms = load->timeout_ms,
		.consistency = BLX_READ_LINEARIZABLE};
	blx_list *list = NULL;
	int rv = blx_get_many(load->client, &path, 1, &opts, &list, &load->error);

	rv = rv != 0 ? rv : load_list(load, list, "");
	blx_list_free(list);
	return rv;
}

/* dir ends in "/". The changes are taken between the pages, before the member discards them. */
static int load_pages(struct load *load, const char *dir, uint32_t flags)
{
	char after[BLX__PATH_TEXT_SIZE] = "";
	blx_list_opts opts = {.size = sizeof opts,
		.timeout_ms = load->timeout_ms,
		.consistency = BLX_READ_LINEARIZABLE,
		.flags = flags | (load->has_values ? 0 : BLX_LIST_NO_VALUES),
		.limit = PAGE,
		.after = after};
	blx_list_entry last = BLX_LIST_ENTRY_INIT;
	bool has_more;
	int rv;

	do {
		blx_list *list = NULL;

		rv = blx_list_children(load->client, dir, &opts, &list, &load->error);
		rv = rv != 0 ? rv : load_list(load, list, dir);
		has_more = rv == 0 && blx_list_more(list) &&
			   blx_list_at(list, blx_list_count(list) - 1, &last) == 0;
		if (has_more) {
			(void)snprintf(after, sizeof after, "%s", last.name);
			rv = load_changes(load, 0);
		}
		blx_list_free(list);
	} while (rv == 0 && has_more);
	return rv;
}

/* Returns whether the pattern matches only children of the directory with that length of key. */
static bool is_flat(const struct blx__pattern *pattern, size_t dir_len)
{
	const uint8_t *rest = pattern->key + dir_len + (dir_len > 0);
	size_t len = pattern->key_len - dir_len - (dir_len > 0);

	return memchr(rest, BLX__KEY_SEPARATOR, len) == NULL &&
	       blx__pattern_part_of(rest, len).kind != BLX__PART_ANY_DEPTH;
}

static int load_state(struct load *load)
{
	const struct blx__pattern *pattern = &load->pattern;
	char dir[BLX__PATH_TEXT_SIZE + 1];
	size_t key_len;
	bool has_star = blx__pattern_dir(pattern, &key_len);
	size_t len = blx__path_format(pattern->key, key_len, dir);
	int rv = blx__pattern_matches(pattern, pattern->key, key_len) ? load_value(load, dir) : 0;

	/* Like the watch, the list leaves out what access rules hide. */
	if (!has_star || (rv != 0 && rv != BLX_EPERM)) {
		return rv;
	}
	if (key_len > 0) {
		memcpy(dir + len, "/", 2);
	}
	return load_pages(load, dir, is_flat(pattern, key_len) ? 0 : BLX_LIST_TREE);
}

/* Call with the lock held. */
static void load_hand_over(struct load *load)
{
	struct blx__initial *initial = load->initial;
	blx_watch *watch = load->watch;

	if (initial->changed.count > 1) {
		qsort((void *)initial->changed.at, initial->changed.count, sizeof(struct value *),
			compare_changes);
	}
	initial->revision = watch->lanes[0].at.revision - 1;
	initial->group = watch->lanes[0].group;
	watch->initial = initial;
	watch->is_loading = false;
	watch->progress = 0;
}

int blx__watch_load(blx_watch *watch, const char *pattern, uint32_t timeout_ms, blx_error *error)
{
	struct load load = {.watch = watch,
		.client = watch->client,
		.timeout_ms = timeout_ms != 0 ? timeout_ms : BLX_TIMEOUT_DEFAULT_MS,
		.has_values = (watch->spec.flags & BLX__WATCH_NO_VALUES) == 0,
		.initial = blx__calloc(1, sizeof *load.initial),
		.error = BLX_ERROR_INIT};
	int rv = load.initial != NULL ? blx__client_may_wait(load.client, &load.error)
				      : load_fail(&load, BLX_ENOMEM);

	watch->is_loading = true;
	rv = rv != 0 ? rv
		     : blx__pattern_parse(pattern, strlen(pattern), &load.pattern, &load.error);
	rv = rv != 0 ? rv : load_state(&load);
	rv = rv != 0 ? rv : load_catch_up(&load);
	if (rv != 0) {
		blx__initial_destroy(load.initial);
		blx__error_copy(error, &load.error);
		return rv;
	}
	load_hand_over(&load);
	return 0;
}
