/* SPDX-License-Identifier: Apache-2.0 */
#include "entries.h"
#include "store/machine/access/subjects.h"
#include "support/test.h"

#include <string.h>

static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
static const struct blx__subject bob = {.kind = BLX__SUBJECT_CLIENT, .name = "bob"};

/* The machine, and who changed something in it, as an observer hears it. */
static struct {
	struct entries entries;
	struct blx__buf items; /* the extension of the entry */
	char seen[256];
	uint64_t runs[16];
	unsigned runs_count;
} world;

static bool on_changed(void *data, uint64_t revision, const struct blx__machine_change *change)
{
	char text[BLX__SUBJECT_TEXT_SIZE];

	(void)data;
	(void)revision;
	strcat(world.seen, blx__subject_text(change->subject, text));
	strcat(world.seen, " ");
	world.runs[world.runs_count++ % 16] = change->subject_run;
	return true;
}

static void on_committed(void *data, uint64_t revision, const struct blx__tree *tree)
{
	(void)data;
	(void)revision;
	(void)tree;
}

static void begin(void)
{
	struct blx__machine_observer observer = {
		.changed = on_changed, .committed = on_committed, .replaced = on_committed};

	memset(&world, 0, sizeof world);
	entries_init(&world.entries);
	blx__machine_observe(world.entries.machine, &observer);
	blx__buf_init(&world.items);
}

static void end(void)
{
	blx__buf_finish(&world.items);
	entries_finish(&world.entries);
}

/* Makes the extension for commands of these subjects. */
static void write_subjects(const struct blx__subject *const *subjects, unsigned count)
{
	struct blx__subjects_made made;
	unsigned i;

	blx__subjects_begin(&made);
	for (i = 0; i < count; i++) {
		blx__subjects_add(&made, subjects[i]);
	}
	blx__subjects_end(&made, &world.items);
	cr_assert(blx__buf_ok(&world.items));
}

/* Applies an entry of count puts with the extension. */
static void apply(unsigned count)
{
	struct blx__entry_header header = {.origin = 7,
		.time_ms = ENTRIES_TIME_MS,
		.ext = {.data = world.items.data, .len = world.items.len}};
	unsigned i;

	blx__buf_reset(&world.entries.entry);
	blx__entry_begin(&world.entries.entry, &header);
	for (i = 0; i < count; i++) {
		struct blx__command put = {.kind = BLX__COMMAND_TXN};
		struct blx__buf body;

		blx__buf_init(&body);
		entries_body(&body, BLX__TXN_PUT, "k", "v", 1);
		put.body = body.data;
		put.body_len = body.len;
		entries_add(&world.entries, &put);
		blx__buf_finish(&body);
	}
	cr_assert_eq(entries_end(&world.entries), 0);
}

Test(subjects, each_change_is_told_with_who_asked_for_it, .init = begin, .fini = end)
{
	const struct blx__subject *of[] = {&alice, &alice, &bob, &alice};

	write_subjects(of, 4);
	apply(4);

	cr_assert_str_eq(world.seen, "client:alice client:alice client:bob client:alice ");
}

Test(subjects, a_run_has_one_number_which_never_comes_again, .init = begin, .fini = end)
{
	const struct blx__subject *const subjects[] = {&alice, &alice, &bob};

	write_subjects(subjects, 3);
	apply(3);
	apply(3);

	cr_assert_eq(world.runs_count, 6);
	cr_assert_neq(world.runs[0], 0);
	cr_assert_eq(world.runs[1], world.runs[0]);
	cr_assert_gt(world.runs[2], world.runs[1]);
	cr_assert_gt(world.runs[3], world.runs[2]);
	cr_assert_eq(world.runs[4], world.runs[3]);
	cr_assert_gt(world.runs[5], world.runs[4]);
}

Test(subjects, in_a_row_the_same_subject_is_written_once, .init = begin, .fini = end)
{
	const struct blx__subject *of[100];
	size_t one;
	unsigned i;

	for (i = 0; i < 100; i++) {
		of[i] = &alice;
	}
	write_subjects(of, 1);
	one = world.items.len;
	blx__buf_reset(&world.items);
	write_subjects(of, 100);

	cr_assert_eq(world.items.len, one);
}

/* Sessions store the number, so it must not depend on the subject before. */
Test(subjects, each_has_its_own_number, .init = begin, .fini = end)
{
	static const struct blx__subject unknown;
	static const struct blx__subject root = {.kind = BLX__SUBJECT_USER};
	static const struct blx__subject root_at_n2 = {.kind = BLX__SUBJECT_USER, .member = "n2"};
	static const struct blx__subject user = {.kind = BLX__SUBJECT_USER, .uid = 1};
	const struct blx__subject *of[] = {
		&unknown, &root, &root_at_n2, &user, &alice, &bob, &unknown, &bob};
	unsigned count = sizeof of / sizeof of[0];
	struct blx__subjects subjects;

	write_subjects(of, count);
	cr_assert(blx__subjects_of(
		&(struct blx__ext){.data = world.items.data, .len = world.items.len}, count,
		&subjects));
	for (unsigned i = 0; i < count; i++) {
		blx__subjects_next(&subjects);
		cr_assert(blx__subject_identical(&subjects.now, of[i]), "%u", i);
		cr_assert_eq(subjects.number, blx__subject_number(of[i]), "%u", i);
	}
}

Test(subjects, are_unknown_in_entries_of_older_members, .init = begin, .fini = end)
{
	apply(2);

	cr_assert_str_eq(world.seen, "unknown unknown ");
}

/* All members skip such an entry, as they do any malformed one. */
Test(subjects, for_more_or_fewer_commands_make_the_entry_malformed, .init = begin, .fini = end)
{
	const struct blx__subject *of[] = {&alice, &bob};

	write_subjects(of, 2);
	apply(1);
	apply(3);
	cr_assert_eq(blx__machine_revision(world.entries.machine), 0);
	cr_assert_eq(world.entries.count, 0);

	apply(2);
	cr_assert_eq(blx__machine_revision(world.entries.machine), 2);
}

Test(subjects, cut_short_anywhere_are_malformed, .init = begin, .fini = end)
{
	const struct blx__subject *of[] = {&alice, &bob};
	struct blx__subjects subjects;
	struct blx__ext_item item;
	uint8_t items[128];
	uint8_t len;

	write_subjects(of, 2);
	cr_assert(
		blx__ext_find(&(struct blx__ext){.data = world.items.data, .len = world.items.len},
			BLX__ENTRY_SUBJECTS, &item));
	items[0] = 2 * BLX__ENTRY_SUBJECTS + 1;
	for (len = 0; len < item.len; len++) {
		struct blx__ext ext = {.data = items, .len = 2 + (size_t)len};

		items[1] = len;
		memcpy(items + 2, item.data, len);
		cr_assert_not(blx__subjects_of(&ext, 2, &subjects), "%u", len);
	}
}
