/* SPDX-License-Identifier: Apache-2.0 */
/* Groups with real histories take random steps, while a follower reads their lanes at random times.
 */
#include "cluster/region/braid.h"

#include "store/machine/shard/cargo.h"
#include "store/machine/shard/ledger.h"
#include "store/watch/marks.h"
#include "support/test.h"

#include <stdlib.h>

#define GROUPS   4
#define KEYS     16
#define ATTEMPTS 5
#define SEEDS    150
#define ROUNDS   60

struct value {
	uint64_t txn;
	uint32_t number; /* of this change of the key */
	uint32_t count;  /* of the changes of its transaction */
};

struct group {
	struct blx__history *history;
	struct blx__machine_observer observer;
	struct blx__image_meta meta;
};

struct attempt {
	uint64_t id; /* 0: a free place */
	unsigned home;
	bool is_decided;
	uint64_t since[GROUPS];    /* 0: no part waits */
	struct value writes[KEYS]; /* count 0: none */
};

static struct world {
	unsigned seed;
	uint64_t ids;
	struct group groups[GROUPS];
	struct attempt attempts[ATTEMPTS];
	unsigned owners[KEYS];
	uint64_t locks[KEYS];
	uint32_t numbers[KEYS]; /* with all that is decided */

	struct blx__region_points points; /* of the follower */
	uint32_t shown[KEYS];
	uint64_t gap_bytes; /* for group 0, which has no parts */
} w;

static struct {
	unsigned wholes;
	unsigned amendments;
	unsigned cuts;
} seen;

static unsigned below(unsigned bound)
{
	return (unsigned)rand_r(&w.seed) % bound;
}

/* ---- the groups ---- */

static uint64_t ticket_of(const struct group *group)
{
	return blx__ticket_of(group->meta.index, 0);
}

static void commit(struct group *group)
{
	group->observer.committed(group->history, ++group->meta.revision, NULL);
}

/* Applies those of the writes that are in the group. Returns whether there were any. */
static bool change(unsigned number, const struct value writes[KEYS])
{
	struct group *group = &w.groups[number];
	bool has_changed = false;
	uint8_t key;

	for (key = 0; key < KEYS; key++) {
		struct blx__machine_change made = {
			.subject = &(struct blx__subject){0}, .command = &(struct blx__command){0}};

		if (writes[key].count > 0 && w.owners[key] == number) {
			made.new_item = blx__item_create(&key, 1, &writes[key], sizeof writes[key]);
			(void)group->observer.changed(
				group->history, group->meta.revision + 1, &made);
			blx__item_unref(made.new_item);
			has_changed = true;
		}
	}
	if (has_changed) {
		commit(group);
	}
	return has_changed;
}

static void report(unsigned number, const struct attempt *attempt, struct blx__machine_mark mark)
{
	struct group *group = &w.groups[number];

	mark.has_revision = mark.kind != BLX__MARK_PREPARE && change(number, attempt->writes);
	mark.home = (uint8_t)attempt->home;
	mark.revision = group->meta.revision;
	mark.ticket = ticket_of(group);
	mark.id = attempt->id;
	group->observer.marked(group->history, &mark);
}

static void prepare(struct attempt *attempt)
{
	unsigned i;

	*attempt = (struct attempt){.id = ++w.ids, .home = below(GROUPS)};
	for (i = 0; i < 3; i++) {
		unsigned key = below(KEYS);
		unsigned number = w.owners[key];

		if (w.locks[key] != 0 || number == attempt->home || number == 0) {
			continue;
		}
		w.locks[key] = attempt->id;
		if (attempt->since[number] == 0) {
			w.groups[number].meta.index++;
			attempt->since[number] = ticket_of(&w.groups[number]);
			report(number, attempt,
				(struct blx__machine_mark){.kind = BLX__MARK_PREPARE});
		}
	}
}

/* Some of the keys are only read, so parts and homes may change nothing. */
static void decide(struct attempt *attempt)
{
	struct blx__machine_mark mark = {.kind = BLX__MARK_DECIDE};
	uint32_t count = 0;
	unsigned i;

	for (i = 0; i < KEYS; i++) {
		if (w.locks[i] == attempt->id ? below(4) > 0
					      : w.locks[i] == 0 && w.owners[i] == attempt->home &&
							below(3) == 0) {
			attempt->writes[i] = (struct value){attempt->id, ++w.numbers[i], 1};
			count++;
		}
	}
	for (i = 0; i < KEYS; i++) {
		attempt->writes[i].count *= count;
	}
	for (i = 0; i < GROUPS; i++) {
		mark.parts += attempt->since[i] != 0;
	}
	w.groups[attempt->home].meta.index++;
	report(attempt->home, attempt, mark);
	for (i = 0; i < KEYS; i++) {
		attempt->writes[i].count *= w.locks[i] == attempt->id; /* the others may move now */
	}
	attempt->is_decided = true;
}

/* One command finishes all decided parts of the group, or some. */
static void finish(unsigned number, bool is_all)
{
	unsigned i;
	unsigned key;

	w.groups[number].meta.index++;
	for (i = 0; i < ATTEMPTS; i++) {
		struct attempt *attempt = &w.attempts[i];

		if (!attempt->is_decided || attempt->since[number] == 0 || (!is_all && below(2))) {
			continue;
		}
		report(number, attempt,
			(struct blx__machine_mark){
				.kind = BLX__MARK_FINISH, .since = attempt->since[number]});
		attempt->since[number] = 0;
		for (key = 0; key < KEYS; key++) {
			if (w.owners[key] == number && w.locks[key] == attempt->id) {
				w.locks[key] = 0;
				attempt->writes[key].count = 0;
			}
		}
	}
}

static void move(unsigned key, unsigned to)
{
	struct blx__slot_move slots = {
		.id = ++w.ids, .from = (uint8_t)w.owners[key], .to = (uint8_t)to};
	struct group *source = &w.groups[slots.from];
	struct group *target = &w.groups[to];

	if (target->meta.revision < source->meta.revision) {
		target->meta.revision = source->meta.revision;
	}
	target->meta.index++;
	commit(target); /* the copies */
	target->observer.moved(
		target->history, target->meta.revision + 1, &slots, source->meta.revision);
	commit(target);
	source->meta.index++;
	source->observer.moved(
		source->history, source->meta.revision + 1, &slots, target->meta.revision);
	commit(source);
	w.owners[key] = to;
}

static void put(unsigned key)
{
	struct value writes[KEYS] = {{0}};

	writes[key] = (struct value){++w.ids, ++w.numbers[key], 1};
	w.groups[w.owners[key]].meta.index++;
	(void)change(w.owners[key], writes);
}

static void advance(struct attempt *attempt)
{
	static const uint64_t none[GROUPS];

	if (attempt->id != 0 && !attempt->is_decided) {
		decide(attempt);
	} else if (memcmp(attempt->since, none, sizeof none) == 0) {
		prepare(attempt);
	}
}

static void take_steps(unsigned count)
{
	while (count-- > 0) {
		unsigned choice = below(10);
		unsigned key = below(KEYS);

		if (choice < 4) {
			advance(&w.attempts[below(ATTEMPTS)]);
		} else if (choice < 7) {
			finish(below(GROUPS), false);
		} else if (w.locks[key] == 0 && choice < 9) {
			put(key);
		} else if (w.locks[key] == 0) {
			move(key, (w.owners[key] + 1 + below(GROUPS - 1)) % GROUPS);
		}
	}
}

/* ---- the follower ---- */

static void show_txn(uint64_t revision, struct blx__reader changes)
{
	struct value first = {0};
	struct blx__cargo cargo;
	uint32_t count = 0;

	while (blx__cargo_get(&changes, &cargo)) {
		uint32_t *shown = &w.shown[cargo.item.key[0]];
		struct value value;

		memcpy(&value, cargo.item.value, sizeof value);
		first = count++ == 0 ? value : first;
		cr_assert_eq(value.txn, first.txn);
		*shown += revision != BLX__REGION_AMENDMENT;
		cr_assert_eq(value.number, *shown, "a change is lost, repeated or out of order");
	}
	cr_assert(revision == BLX__REGION_AMENDMENT || count == first.count, "a part is missing");
	seen.wholes += revision != BLX__REGION_AMENDMENT && count > 1;
	seen.amendments += revision == BLX__REGION_AMENDMENT;
}

static void show(const struct blx__buf *txns)
{
	struct blx__reader reader = blx__reader_of(txns->data, txns->len);

	while (blx__reader_left(&reader) > 0) {
		uint64_t revision = blx__get_varint(&reader);
		size_t len;
		const uint8_t *changes = blx__get_bytes(&reader, reader.len, &len);

		cr_assert(blx__reader_ok(&reader));
		show_txn(revision, blx__reader_of(changes, len));
	}
}

static void take_cut(void)
{
	unsigned i;

	for (i = 0; i < GROUPS; i++) {
		w.points.of[i] = blx__region_point_of(&w.groups[i].meta);
	}
	memcpy(w.shown, w.numbers, sizeof w.shown);
	seen.cuts++;
}

/* Returns false if the history is too short. */
static bool read_lane(struct blx__braid *braid, unsigned number)
{
	const struct group *group = &w.groups[number];
	struct blx__lane_head head = {.end = blx__region_point_of(&group->meta)};
	struct blx__buf buf = {0};
	struct blx__reader reader;

	blx__lane_answer(&buf, head, number, group->history,
		&(struct blx__lane_ask){.from = w.points.of[number],
			.wants_events = true,
			.bytes_max = number == 0 ? w.gap_bytes : 0});
	reader = blx__reader_of(buf.data, buf.len);
	head = blx__lane_head_get(&reader);
	cr_assert_eq(blx__braid_add(braid, number, head.end,
			     (struct blx__span){buf.data + reader.at, blx__reader_left(&reader)}),
		0);
	blx__buf_finish(&buf);
	return !head.is_lost;
}

/* The groups take up to pace steps between two reads. The follower gets at most so many events.
 * Returns the number of transactions that are left. */
static uint64_t follow(unsigned pace, unsigned events)
{
	struct blx__braid *braid = calloc(1, sizeof *braid);
	struct blx__buf txns = {0};
	unsigned first = below(GROUPS);
	bool reaches = true;
	uint64_t left;
	unsigned i;

	braid->points = w.points;
	for (i = 0; i < GROUPS; i++) {
		braid->lanes[i].horizon = blx__region_point_of(&w.groups[i].meta);
		take_steps(below(pace + 1));
	}
	for (i = 0; i < GROUPS; i++) {
		reaches = read_lane(braid, (first + i) % GROUPS) && reaches;
		take_steps(below(pace + 1));
	}
	cr_assert_eq(blx__braid_begin(braid), 0);
	while (reaches && events-- > 0 && blx__braid_next(braid, &txns) == 0) {
	}
	show(&txns);
	w.points = braid->points;
	left = reaches ? braid->left : 0;
	if (!reaches) {
		take_cut();
	}
	blx__buf_finish(&txns);
	blx__braid_finish(braid);
	free(braid);
	return left;
}

static void run(unsigned seed, size_t history_bytes)
{
	unsigned i;

	w = (struct world){.seed = seed, .gap_bytes = seed % 2 * 60};
	for (i = 0; i < GROUPS; i++) {
		cr_assert_eq(blx__history_create(history_bytes, &w.groups[i].history), 0);
		w.groups[i].observer = blx__history_observer(w.groups[i].history);
	}
	for (i = 0; i < KEYS; i++) {
		w.owners[i] = below(GROUPS);
	}
	for (i = 0; i < ROUNDS; i++) {
		(void)follow(below(8), below(2) ? below(20) : UINT32_MAX);
	}
	for (i = 0; i < GROUPS; i++) {
		finish(i, true);
	}
	for (i = 0; follow(0, UINT32_MAX) > 0; i++) {
		cr_assert(w.gap_bytes != 0 && i < w.groups[0].meta.revision, "seed %u", seed);
	}
	cr_assert_arr_eq(w.shown, w.numbers, sizeof w.shown, "seed %u", seed);
	for (i = 0; i < GROUPS; i++) {
		cr_assert(blx__region_point_reaches(
			w.points.of[i], blx__region_point_of(&w.groups[i].meta)));
		blx__history_destroy(w.groups[i].history);
	}
}

Test(braid, each_change_comes_once_in_its_order_and_with_its_whole)
{
	unsigned seed;

	for (seed = 1; seed <= SEEDS; seed++) {
		run(seed, BLX__HISTORY_SHARD_BYTES);
	}
	cr_assert(seen.cuts == 0 && seen.wholes > SEEDS && seen.amendments > SEEDS);
}

Test(braid, the_stream_continues_from_a_cut_with_unfinished_parts)
{
	unsigned seed;

	for (seed = 1; seed <= SEEDS; seed++) {
		run(seed, 2048);
	}
	cr_assert(seen.cuts > SEEDS && seen.wholes > SEEDS);
}

Test(braid, a_reader_cannot_miss_marks_that_were_dropped)
{
	struct blx__machine_mark mark = {.kind = BLX__MARK_PREPARE, .revision = 1};
	struct blx__marks marks = {0};

	while (++mark.ticket <= BLX__MARKS_MAX + 1) {
		blx__marks_add(&marks, &mark, 0);
	}
	cr_assert(marks.count < BLX__MARKS_MAX && marks.floor == marks.list[0].ticket);
	blx__marks_reset(&marks, 0);
}
