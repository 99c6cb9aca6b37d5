/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The present values with which a watch may begin.
 *
 * The watch gets its position first. Linearizable reads then fetch the values, page by page, so
 * each key is read at some time after that position. Meanwhile a private watch runs from there,
 * until it is past all revisions that the pages have shown. Its events are applied to the values.
 * Each key then has the value of its last event, or had no change since before it was read. So the
 * values are the state at the position of that watch, whatever slots have moved between groups.
 */
#include "client/api/watch_opening.h"

#include "core/base/array.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/pattern.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE 4096

/* How often the load checks whether the lanes are past the reads. */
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

struct blx__watch_load {
	struct blx__watch_opening *opening;
	blx_watch *watch; /* owned; reports the changes */
	struct blx__pattern pattern;
	char dir[BLX__PATH_TEXT_SIZE + 1]; /* of the pattern; ends in "/" while it is listed */
	char after[BLX__PATH_TEXT_SIZE];   /* the last name of the page before */
	size_t dir_key_len;
	bool has_star;
	bool has_values;
	uint64_t until_ns;            /* for catching up with the reads */
	struct blx__initial *initial; /* owned */
	/* The latest revisions that the reads have shown: of each group of a merged list, and of
	 * the lists that one group has answered, which do not name it. */
	uint64_t merged[BLX__GROUPS_MAX];
	uint64_t single;
	blx_error error; /* the first failure; the next step ends the load with it */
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

static int load_fail(struct blx__watch_load *load, int code)
{
	return blx__error_set(&load->error, code, "watch %.100s: read the present values: %s",
		load->opening->spec.text, blx_strerror(code));
}

/* Keeps the value of an event if its path matches. */
static int load_keep(struct blx__watch_load *load, struct values *values, const blx_event *event)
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

static void load_on_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	struct blx__watch_load *load = data;

	if (load->error.code != 0) {
		return;
	}
	if (code != 0) {
		blx__error_copy(&load->error, error);
	} else if (event->kind == BLX_EVENT_PUT || event->kind == BLX_EVENT_DELETE) {
		(void)load_keep(load, &load->initial->changed, event);
	}
}

/* Ends the sequence and returns true if the load has failed, before or with this error. */
static bool load_stops(struct blx__watch_load *load, const blx_error *error)
{
	return blx__sequence_stops(
		&load->opening->sequence, load->error.code != 0 ? &load->error : error);
}

/* The revisions of a key grow across moves, so the one lane of a narrow watch can be compared with
 * a list of any group that has had its keys. Other lists of one group are of group 0. */
static bool is_past_reads(const struct blx__watch_load *load)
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

/* Call with the lock of the watch held. */
static void load_hand_over(struct blx__watch_load *load)
{
	struct blx__initial *initial = load->initial;
	const blx_watch *watch = load->watch;

	if (initial->changed.count > 1) {
		qsort((void *)initial->changed.at, initial->changed.count, sizeof(struct value *),
			compare_changes);
	}
	initial->revision = watch->lanes[0].at.revision - 1;
	initial->group = watch->lanes[0].group;
	blx__watch_get_position(watch, &load->opening->position);
	load->opening->initial = initial;
	load->initial = NULL;
}

static void load_catch_up(struct blx__sequence *sequence)
{
	struct blx__watch_load *load = blx__watch_opening_of(sequence)->load;
	bool is_done;

	if (load_stops(load, NULL)) {
		return;
	}
	(void)pthread_mutex_lock(&load->watch->lock);
	is_done = is_past_reads(load) && is_drained(load->watch);
	if (is_done) {
		load_hand_over(load);
	}
	(void)pthread_mutex_unlock(&load->watch->lock);
	if (is_done) {
		blx__sequence_end(sequence, NULL);
	} else if (blx__client_now_ns() < load->until_ns) {
		blx__sequence_pause(sequence, CHECK_MS, load_catch_up);
	} else {
		(void)load_fail(load, BLX_ETIMEOUT);
		blx__sequence_end(sequence, &load->error);
	}
}

static void load_end_reads(struct blx__watch_load *load)
{
	load->until_ns = blx__client_now_ns() + load->opening->timeout_ms * BLX__NS_PER_MS;
	load_catch_up(&load->opening->sequence);
}

/* ---- the reads ----------------------------------------------------------------------- */

static void note_revisions(struct blx__watch_load *load, const blx_list *list)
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
static void load_list(struct blx__watch_load *load, const blx_list *list, const char *prefix)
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
}

/* Returns whether the pattern matches only children of the directory with that length of key. */
static bool is_flat(const struct blx__pattern *pattern, size_t dir_len)
{
	const uint8_t *rest = pattern->key + dir_len + (dir_len > 0);
	size_t len = pattern->key_len - dir_len - (dir_len > 0);

	return memchr(rest, BLX__KEY_SEPARATOR, len) == NULL &&
	       blx__pattern_part_of(rest, len).kind != BLX__PART_ANY_DEPTH;
}

static void load_ask_page(struct blx__watch_load *load);

static void load_on_page(int code, const blx_error *error, blx_list *list, void *data)
{
	struct blx__watch_load *load = data;
	blx_list_entry last = BLX_LIST_ENTRY_INIT;
	bool has_more =
		blx_list_more(list) && blx_list_at(list, blx_list_count(list) - 1, &last) == 0;

	if (code == 0) {
		load_list(load, list, load->dir);
	}
	if (has_more) {
		(void)snprintf(load->after, sizeof load->after, "%s", last.name);
	}
	blx_list_free(list);
	if (load_stops(load, error)) {
		return;
	}
	if (has_more) {
		load_ask_page(load);
	} else {
		load_end_reads(load);
	}
}

static void load_ask_page(struct blx__watch_load *load)
{
	struct blx__sequence *sequence = &load->opening->sequence;
	blx_list_opts opts = {.size = sizeof opts,
		.timeout_ms = load->opening->timeout_ms,
		.consistency = BLX_READ_LINEARIZABLE,
		.flags = (is_flat(&load->pattern, load->dir_key_len) ? 0U : BLX_LIST_TREE) |
			 (load->has_values ? 0U : BLX_LIST_NO_VALUES),
		.limit = PAGE,
		.after = load->after};

	blx__sequence_step(
		sequence, blx_list_children_async(sequence->client, load->dir, &opts, load_on_page,
				  load, &sequence->next, &sequence->error));
}

static void load_children(struct blx__watch_load *load)
{
	if (!load->has_star) {
		load_end_reads(load);
		return;
	}
	if (load->dir_key_len > 0) {
		memcpy(load->dir + strlen(load->dir), "/", 2);
	}
	load_ask_page(load);
}

/* Like the watch, the list leaves out what access rules hide. */
static void load_on_value(int code, const blx_error *error, blx_list *list, void *data)
{
	struct blx__watch_load *load = data;

	if (code == 0) {
		load_list(load, list, "");
	}
	blx_list_free(list);
	if (!load_stops(load, code == BLX_EPERM && load->has_star ? NULL : error)) {
		load_children(load);
	}
}

/* Reads the value of the pattern's directory itself. */
static void load_ask_value(struct blx__watch_load *load)
{
	struct blx__sequence *sequence = &load->opening->sequence;
	blx_read_opts opts = {.size = sizeof opts,
		.timeout_ms = load->opening->timeout_ms,
		.consistency = BLX_READ_LINEARIZABLE};
	const char *path = load->dir;

	blx__sequence_step(
		sequence, blx_get_many_async(sequence->client, &path, 1, &opts, load_on_value, load,
				  &sequence->next, &sequence->error));
}

/* ---- the load -------------------------------------------------------------------------- */

static int load_create(struct blx__watch_opening *opening, blx_error *error)
{
	struct blx__watch_load *load = blx__calloc(1, sizeof *load);
	bool has_values = (opening->spec.flags & BLX__WATCH_NO_VALUES) == 0;
	blx_watch_opts opts = {.size = sizeof opts,
		.flags = has_values ? 0 : BLX_WATCH_NO_VALUES,
		.on_event = load_on_event,
		.data = load};
	int rv;

	opening->load = load;
	if (load != NULL) {
		load->initial = blx__calloc(1, sizeof *load->initial);
	}
	if (load == NULL || load->initial == NULL) {
		(void)blx__error_set(error, BLX_ENOMEM, "watch: out of memory");
		return BLX_ENOMEM;
	}
	load->opening = opening;
	load->has_values = has_values;
	blx_error_init(&load->error);
	rv = blx__pattern_parse(opening->pattern, strlen(opening->pattern), &load->pattern, error);
	if (rv != 0) {
		return rv;
	}
	load->has_star = blx__pattern_dir(&load->pattern, &load->dir_key_len);
	(void)blx__path_format(load->pattern.key, load->dir_key_len, load->dir);
	return blx__watch_open_loading(opening->sequence.client, opening->spec.text, &opts,
		&opening->position, &load->watch, error);
}

void blx__watch_load_begin(struct blx__sequence *sequence)
{
	struct blx__watch_opening *opening = blx__watch_opening_of(sequence);
	struct blx__watch_load *load;

	if (load_create(opening, &sequence->error) != 0) {
		blx__sequence_end(sequence, &sequence->error);
		return;
	}
	load = opening->load;
	if (blx__pattern_matches(&load->pattern, load->pattern.key, load->dir_key_len)) {
		load_ask_value(load);
	} else {
		load_children(load);
	}
}

void blx__watch_load_destroy(struct blx__watch_load *load)
{
	if (load != NULL) {
		blx_watch_free(load->watch);
		blx__initial_destroy(load->initial);
		blx__free(load);
	}
}
