/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/history.h"

#include "core/base/assert.h"
#include "core/base/deque.h"
#include "core/base/mem.h"
#include "core/base/prefetch.h"
#include "store/watch/dropped.h"
#include "store/watch/marks.h"

#include <blixard/txn.h>
#include <string.h>

/* Dropping this much takes about a millisecond. */
#define SHRINK_BYTES (4 * 1024 * 1024)

/* How many changes ahead their items are loaded. */
#define AHEAD 8

/* A subject and a stamp, shared by the transactions that have them in a row. */
struct who {
	uint32_t refs;
	uint64_t stamp;
	struct blx__subject subject;
};

struct entry {
	uint64_t revision;
	struct who *who; /* owned reference */
	uint64_t session;
	uint64_t seq;
	int64_t time_ms;
	struct blx__change *changes; /* owned; NULL if there is at most one */
	struct blx__change first;    /* most transactions make only this one */
	size_t count;
	size_t bytes;
	bool system; /* a key of a change is one of the cluster */
	bool is_part;
};

struct blx__history {
	size_t bytes_max;
	size_t bytes; /* of all entries; never above bytes_max */
	uint64_t floor;
	uint64_t last;
	uint64_t last_system;
	uint64_t quarters;
	size_t quarter_bytes; /* pushed since the last one */
	struct blx__dropped dropped;

	struct blx__deque entries; /* in ascending order of revisions */

	struct who *last_who; /* owned reference; of the latest transaction */
	uint64_t last_run;    /* its subject_run */

	blx__history_release_cb *release; /* may be NULL */
	void *release_data;
	uint64_t (*stamp)(void *data); /* may be NULL */
	void *stamp_data;

	struct blx__history_move *moves; /* owned */
	size_t moves_count;
	uint64_t lost_move;
	struct blx__marks marks;

	/* The transaction being applied. */
	struct entry open; /* its changes have room for open_room entries */
	size_t open_room;
	bool open_lost; /* too large, or out of memory */
};

/* ---- one transaction ---------------------------------------------------------- */

static void change_drop(struct blx__change *change)
{
	if (change->old_item != NULL) {
		blx__item_unref(change->old_item);
	}
	if (change->new_item != NULL) {
		blx__item_unref(change->new_item);
	}
	if (change->cause != NULL) {
		blx__item_unref(change->cause);
	}
}

static void who_unref(struct who *who)
{
	if (who != NULL && --who->refs == 0) {
		blx__free(who);
	}
}

/* Begins to load the items of a change into the cache, some time before it is dropped. The memory
 * of the old item is usually freed then, and the next put writes to it. */
static void prefetch(const struct blx__change *change)
{
	if (change->old_item != NULL) {
		blx__prefetch(change->old_item, 6 * BLX__CACHE_LINE);
	}
	if (change->new_item != NULL) {
		blx__prefetch(change->new_item, BLX__CACHE_LINE);
	}
}

static struct blx__change *changes_of(struct entry *entry)
{
	INVARIANT(entry->changes != NULL || entry->count <= 1);

	return entry->changes != NULL ? entry->changes : &entry->first;
}

static void entry_finish(struct entry *entry)
{
	struct blx__change *changes = changes_of(entry);
	size_t i;

	who_unref(entry->who);
	for (i = 0; i < entry->count; i++) {
		if (i + AHEAD < entry->count) {
			prefetch(&changes[i + AHEAD]);
		}
		change_drop(&changes[i]);
	}
	if (entry->changes != NULL) {
		blx__free(entry->changes);
	}
}

static size_t item_bytes(const struct blx__item *item)
{
	return item != NULL ? sizeof *item + (size_t)blx__item_bytes(item) : 0;
}

/* open_begin() and the first change set the other fields. */
static void open_reset(struct blx__history *history)
{
	history->open.who = NULL;
	history->open.changes = NULL;
	history->open.count = 0;
	history->open.system = false;
	history->open_room = 0;
	history->open_lost = false;
}

__attribute__((noinline)) static void open_finish(struct blx__history *history)
{
	entry_finish(&history->open);
	open_reset(history);
}

__attribute__((noinline)) static bool open_grow(struct blx__history *history)
{
	size_t room = history->open_room == 0 ? 4 : 2 * history->open_room;
	struct blx__change *grown = blx__realloc(history->open.changes, room * sizeof *grown);

	if (grown == NULL) {
		return false;
	}
	grown[0] = history->open.first;
	history->open.changes = grown;
	history->open_room = room;
	return true;
}

/* ---- the queue ----------------------------------------------------------------- */

static struct entry *place(const struct blx__history *history, size_t i)
{
	return blx__deque_at(&history->entries, i, sizeof(struct entry));
}

static void entry_destroy(void *entry)
{
	entry_finish(entry);
	blx__free(entry);
}

/* Only the removal of subtrees makes more changes than a transaction has lines. */
__attribute__((noinline)) static void entry_release(
	const struct blx__history *history, struct entry *entry)
{
	struct entry *garbage = NULL;

	if (entry->count > BLX_TXN_OPS_MAX && history->release != NULL) {
		garbage = blx__malloc(sizeof *garbage);
	}
	if (garbage != NULL) { /* without the subject, whose count is not for other threads */
		*garbage = (struct entry){.changes = entry->changes, .count = entry->count};
		*entry = (struct entry){.who = entry->who};
		history->release(history->release_data, entry_destroy, garbage);
	}
	entry_finish(entry);
}

static void dropped_add(
	struct blx__history *history, uint64_t revision, const struct blx__change *change)
{
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;

	blx__dropped_add(&history->dropped, revision, blx__item_key(item), item->key_len);
}

/* The keys of a large subtree would take too long. */
__attribute__((noinline)) static void dropped_add_all(
	struct blx__history *history, const struct entry *entry)
{
	if (entry->count > BLX_TXN_OPS_MAX) {
		blx__dropped_add_unknown(&history->dropped, entry->revision);
		return;
	}
	for (size_t i = 0; i < entry->count; i++) {
		dropped_add(history, entry->revision, &entry->changes[i]);
	}
}

__attribute__((flatten, noinline)) static void forget_first(struct blx__history *history)
{
	struct entry *entry = place(history, 0);

	INVARIANT(history->entries.count > 0);
	INVARIANT(entry->bytes <= history->bytes);

	if (history->entries.count > 2 * AHEAD) {
		blx__prefetch(place(history, 2 * AHEAD), sizeof *entry);
		prefetch(&place(history, AHEAD)->first);
	}
	history->bytes -= entry->bytes;
	history->floor = entry->revision;
	if (entry->changes == NULL) {
		INVARIANT(entry->count == 1);
		dropped_add(history, entry->revision, &entry->first);
		who_unref(entry->who);
		change_drop(&entry->first);
	} else {
		dropped_add_all(history, entry);
		entry_release(history, entry);
	}
	blx__deque_pop(&history->entries);
}

static void forget_all(struct blx__history *history)
{
	while (history->entries.count > 0) {
		forget_first(history);
	}
	history->floor = history->last;
	blx__dropped_add_unknown(&history->dropped, history->last);
	POST(history->bytes == 0);
}

/* Moves the open transaction into the queue, and drops the oldest ones to make room. */
static void open_push(struct blx__history *history)
{
	PRE(history->open.bytes <= history->bytes_max);
	PRE(history->open.who != NULL); /* blx__history_by() returns its subject */

	while (history->bytes + history->open.bytes > history->bytes_max) {
		forget_first(history);
	}
	history->open.revision = history->last;
	if (history->open.system) {
		history->last_system = history->last;
	}
	*(struct entry *)blx__deque_push(&history->entries, sizeof(struct entry)) = history->open;
	history->bytes += history->open.bytes;
	history->quarter_bytes += history->open.bytes;
	if (history->quarter_bytes >= history->bytes_max / 4) {
		history->quarter_bytes = 0;
		history->quarters++;
	}
	POST(history->bytes <= history->bytes_max);
	open_reset(history);
}

/* ---- the observer of the state machine -------------------------------------------- */

/* Returns the cause as an item. Shares the item of the previous change if it is equal, because
 * one cause often removes many values in a row. */
__attribute__((noinline)) static struct blx__item *cause_of(
	struct entry *open, const struct blx__machine_change *change)
{
	struct blx__item *last = open->count > 0 ? changes_of(open)[open->count - 1].cause : NULL;

	if (last != NULL && last->key_len == change->cause_len &&
		memcmp(blx__item_key(last), change->cause, change->cause_len) == 0) {
		blx__item_ref(last);
		return last;
	}
	return blx__item_create(change->cause, change->cause_len, NULL, 0);
}

/* Copies the change, with references of its own. False: out of memory. */
static bool change_keep(
	struct entry *open, const struct blx__machine_change *from, struct blx__change *to)
{
	*to = (struct blx__change){.old_item = from->old_item, .new_item = from->new_item};
	if (from->cause != NULL) {
		to->cause = cause_of(open, from);
		if (to->cause == NULL) {
			return false;
		}
	}
	if (to->old_item != NULL) {
		blx__item_ref(to->old_item);
	}
	if (to->new_item != NULL) {
		blx__item_ref(to->new_item);
	}
	return true;
}

/* Makes last_who that of the change. False: out of memory. */
__attribute__((noinline)) static bool who_update(
	struct blx__history *history, const struct blx__machine_change *change, uint64_t stamp)
{
	if (history->last_who == NULL || history->last_who->stamp != stamp ||
		!blx__subject_identical(&history->last_who->subject, change->subject)) {
		struct who *who = blx__malloc(sizeof *who);

		if (who == NULL) {
			return false;
		}
		*who = (struct who){.refs = 1, .stamp = stamp, .subject = *change->subject};
		who_unref(history->last_who);
		history->last_who = who;
		history->open.bytes += sizeof *who;
	}
	history->last_run = change->subject_run;
	return true;
}

/* Stores the subject of the transaction that begins. False: out of memory. */
static bool open_begin(struct blx__history *history, const struct blx__machine_change *change)
{
	struct entry *open = &history->open;
	uint64_t stamp = history->stamp != NULL ? history->stamp(history->stamp_data) : 0;
	bool is_same = change->subject_run != 0 && change->subject_run == history->last_run &&
		       history->last_who->stamp == stamp;

	open->bytes = sizeof *open - sizeof open->first; /* each change counts for itself */
	open->session = change->command->session;
	open->seq = change->command->seq;
	open->time_ms = change->time_ms;
	open->is_part = change->command->digest != 0;
	if (!is_same && !who_update(history, change, stamp)) {
		return false;
	}
	open->who = history->last_who;
	open->who->refs++;
	return true;
}

/* Returns the place for a further change of the open transaction. NULL: out of memory. */
static struct blx__change *open_next(
	struct blx__history *history, const struct blx__machine_change *change)
{
	struct entry *open = &history->open;

	if (open->count == 0) {
		return open_begin(history, change) ? &open->first : NULL;
	}
	return open->count < history->open_room || open_grow(history) ? &open->changes[open->count]
								      : NULL;
}

static bool on_changed(void *data, uint64_t revision, const struct blx__machine_change *change)
{
	struct blx__history *history = data;
	struct entry *open = &history->open;
	const struct blx__item *item;
	struct blx__change *next;

	PRE(revision > history->last);
	PRE(change->old_item != NULL || change->new_item != NULL);

	if (change->is_move) {
		return false;
	}
	next = history->open_lost ? NULL : open_next(history, change);
	open->bytes += sizeof *next + item_bytes(change->old_item) + item_bytes(change->new_item) +
		       change->cause_len;
	if (next == NULL || open->bytes > history->bytes_max || !change_keep(open, change, next)) {
		open_finish(history);
		history->open_lost = true;
		return false;
	}
	open->count++;
	item = next->new_item != NULL ? next->new_item : next->old_item;
	open->system = open->system || blx__key_is_system(blx__item_key(item), item->key_len);
	return true;
}

static void on_committed(void *data, uint64_t revision, const struct blx__tree *tree)
{
	struct blx__history *history = data;

	(void)tree;
	PRE(revision > history->last);

	history->last = revision;
	if (history->open.count == 0 && !history->open_lost) {
		return; /* a move has used the revision */
	}
	if (history->open_lost || !blx__deque_reserve(&history->entries, sizeof(struct entry))) {
		forget_all(history);
		open_finish(history);
		return;
	}
	open_push(history);
}

/* The floor rises to the move, because a reader must not pass it unawares. */
static void forget_move(struct blx__history *history)
{
	const struct blx__history_move *oldest = &history->moves[0];

	while (history->entries.count > 0 && place(history, 0)->revision < oldest->revision) {
		forget_first(history);
	}
	if (history->floor < oldest->revision) {
		history->floor = oldest->revision;
	}
	blx__dropped_add_unknown(&history->dropped, oldest->revision);
	history->lost_move = oldest->move.id;
	history->moves_count--;
	memmove(history->moves, history->moves + 1, history->moves_count * sizeof *oldest);
}

static void on_moved(
	void *data, uint64_t revision, const struct blx__slot_move *move, uint64_t other)
{
	struct blx__history *history = data;
	struct blx__history_move *moves;

	PRE(revision > history->last);

	if (history->moves_count == BLX__HISTORY_MOVES_MAX) {
		forget_move(history);
	}
	moves = blx__realloc(history->moves, (history->moves_count + 1) * sizeof *moves);
	if (moves == NULL) {
		history->moves_count = 0;
		history->lost_move = move->id;
		history->open_lost = true;
		return;
	}
	history->moves = moves;
	moves[history->moves_count++] =
		(struct blx__history_move){.revision = revision, .other = other, .move = *move};
}

static void on_marked(void *data, const struct blx__machine_mark *mark)
{
	struct blx__history *history = data;

	blx__marks_add(&history->marks, mark, history->floor);
}

static void on_replaced(void *data, uint64_t revision, const struct blx__tree *tree)
{
	struct blx__history *history = data;

	(void)tree;
	history->last = revision;
	history->moves_count = 0;
	forget_all(history);
	open_finish(history);
}

struct blx__machine_observer blx__history_observer(struct blx__history *history)
{
	return (struct blx__machine_observer){.changed = on_changed,
		.committed = on_committed,
		.replaced = on_replaced,
		.moved = on_moved,
		.marked = on_marked,
		.data = history};
}

/* ---- public ----------------------------------------------------------------------- */

int blx__history_create(size_t bytes_max, struct blx__history **ret_history)
{
	struct blx__history *history = blx__calloc(1, sizeof *history);

	if (history == NULL) {
		return BLX_ENOMEM;
	}
	history->bytes_max = bytes_max;
	*ret_history = history;
	return 0;
}

void blx__history_resize(struct blx__history *history, size_t bytes_max)
{
	size_t least = history->bytes > SHRINK_BYTES ? history->bytes - SHRINK_BYTES : 0;

	PRE(history->open.count == 0);

	history->bytes_max = bytes_max > least ? bytes_max : least;
	while (history->bytes > history->bytes_max) {
		forget_first(history);
	}
}

void blx__history_destroy(struct blx__history *history)
{
	if (history == NULL) {
		return;
	}
	history->release = NULL;
	forget_all(history);
	open_finish(history);
	who_unref(history->last_who);
	blx__marks_reset(&history->marks, 0);
	blx__dropped_finish(&history->dropped);
	blx__free(history->moves);
	blx__deque_finish(&history->entries);
	blx__free(history);
}

void blx__history_set_release(struct blx__history *history, blx__history_release_cb *cb, void *data)
{
	history->release = cb;
	history->release_data = data;
}

void blx__history_set_stamp(struct blx__history *history, uint64_t (*cb)(void *data), void *data)
{
	history->stamp = cb;
	history->stamp_data = data;
}

uint64_t blx__history_floor(const struct blx__history *history)
{
	INVARIANT(history->entries.count <= history->last - history->floor);

	return history->floor;
}

uint64_t blx__history_last(const struct blx__history *history)
{
	return history->last;
}

bool blx__history_may_lack(
	const struct blx__history *history, const struct blx__pattern *pattern, uint64_t revision)
{
	return revision <= history->floor &&
	       blx__dropped_may_match(&history->dropped, pattern, revision);
}

uint64_t blx__history_quarters(const struct blx__history *history)
{
	return history->quarters;
}

uint64_t blx__history_last_system(const struct blx__history *history)
{
	return history->last_system;
}

size_t blx__history_bytes(const struct blx__history *history)
{
	return history->bytes;
}

/* Returns the number of entries below the revision. */
static size_t count_below(const struct blx__history *history, uint64_t revision)
{
	uint64_t newer =
		history->last - revision + 1; /* at most; exactly, unless slots have moved */
	size_t low = newer < history->entries.count ? history->entries.count - (size_t)newer : 0;
	size_t high = history->entries.count;

	PRE(revision > history->floor);
	PRE(revision <= history->last);

	if (low < high && place(history, low)->revision >= revision) {
		return low;
	}
	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (place(history, middle)->revision < revision) {
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	return low;
}

uint64_t blx__history_next(const struct blx__history *history, uint64_t revision)
{
	size_t i;

	if (revision > history->last) {
		return revision;
	}
	i = count_below(history, revision);
	return i < history->entries.count ? place(history, i)->revision : history->last + 1;
}

static struct entry *entry_at(const struct blx__history *history, uint64_t revision)
{
	struct entry *entry = place(history, count_below(history, revision));

	PRE(entry->revision == revision);
	return entry;
}

const struct blx__change *blx__history_at(
	const struct blx__history *history, uint64_t revision, size_t *ret_count)
{
	struct entry *entry = entry_at(history, revision);

	*ret_count = entry->count;
	return changes_of(entry);
}

struct blx__history_by blx__history_by(const struct blx__history *history, uint64_t revision)
{
	const struct entry *entry = entry_at(history, revision);

	return (struct blx__history_by){.subject = &entry->who->subject,
		.session = entry->session,
		.seq = entry->seq,
		.time_ms = entry->time_ms,
		.system = entry->system,
		.is_part = entry->is_part,
		.stamp = entry->who->stamp};
}

const struct blx__history_move *blx__history_moves(
	const struct blx__history *history, size_t *ret_count)
{
	*ret_count = history->moves_count;
	return history->moves;
}

uint64_t blx__history_lost_move(const struct blx__history *history)
{
	return history->lost_move;
}

void blx__history_set_lost_move(struct blx__history *history, uint64_t id)
{
	history->lost_move = id;
}

const struct blx__marks *blx__history_marks(const struct blx__history *history)
{
	return &history->marks;
}

void blx__history_reset_marks(struct blx__history *history, uint64_t ticket)
{
	blx__marks_reset(&history->marks, ticket);
}
