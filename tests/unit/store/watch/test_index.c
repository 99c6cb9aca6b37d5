/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/index.h"

#include "core/base/rng.h"
#include "store/kv/path.h"
#include "support/scarce.h"
#include "support/seed.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WATCHES_MAX   64
#define REVISIONS_MAX 100000

static const struct blx__hash_key hash_key = {{1, 2}};

static struct blx__watch_index waiting;

static struct watch {
	struct blx__watch_entry entry;
	struct blx__pattern pattern;
	bool is_waiting;
	bool is_audit;
	uint64_t at; /* what it has to look at next */
} watches[WATCHES_MAX];

static void begin(void)
{
	memset(watches, 0, sizeof watches);
	blx__watch_index_init(&waiting, &hash_key);
}

static void leave(struct watch *watch)
{
	blx__watch_index_remove(&waiting, &watch->entry);
	watch->is_waiting = false;
}

static void end(void)
{
	unsigned i;

	for (i = 0; i < WATCHES_MAX; i++) {
		if (watches[i].is_waiting) {
			leave(&watches[i]);
		}
	}
	blx__watch_index_finish(&waiting);
}

static void wait_for(unsigned i, const char *pattern)
{
	cr_assert_eq(blx__pattern_parse(pattern, strlen(pattern), &watches[i].pattern, NULL), 0);
	cr_assert_eq(blx__watch_index_add(&waiting, &watches[i].entry, &watches[i].pattern), 0);
	watches[i].is_waiting = true;
}

static void audit(unsigned i)
{
	cr_assert_eq(blx__watch_index_add(&waiting, &watches[i].entry, NULL), 0);
	watches[i].is_waiting = true;
	watches[i].is_audit = true;
}

static void change(const char *path, uint64_t revision)
{
	struct blx__key key = key_at(path);

	blx__watch_index_mark(&waiting, key.bytes, key.len, revision);
}

static struct watch *next(uint64_t *ret_since)
{
	struct blx__watch_entry *entry = blx__watch_index_next(&waiting, ret_since);

	return entry != NULL ? blx__container_of(entry, struct watch, entry) : NULL;
}

/* Returns the marked watches in their order, as "0@5 3@6 ", with since. */
static const char *marked(void)
{
	static char text[1024];
	struct watch *watch;
	uint64_t since;
	size_t len = 0;

	text[0] = '\0';
	while ((watch = next(&since)) != NULL) {
		len += (size_t)snprintf(text + len, sizeof text - len, "%d@%d ",
			(int)(watch - watches), (int)since);
		cr_assert_lt(len, sizeof text);
	}
	return text;
}

/* ---- what a change concerns -------------------------------------------------------- */

Test(index, a_change_marks_the_watches_that_match, .init = begin, .fini = end)
{
	wait_for(0, "/a/b/**");
	wait_for(1, "/a/*");
	wait_for(2, "/**");
	wait_for(3, "/a/b*/c");
	wait_for(4, "/a/bb/**");
	wait_for(5, "/b/**");

	change("/a/b/c", 7);

	cr_assert_str_eq(marked(), "2@7 0@7 3@7 ");
	cr_assert_str_eq(marked(), "", "each looks once");
}

Test(index, a_busy_directory_marks_no_watch_of_other_names_in_it, .init = begin, .fini = end)
{
	wait_for(0, "/*/idle");
	wait_for(1, "/busy/*/idle");
	wait_for(2, "/busy/idle*");
	wait_for(3, "/busy/**/*.idle");

	change("/busy/1", 1);
	change("/busy/1/2", 2);
	change("/busy/1/idle/3", 3);
	cr_assert_str_eq(marked(), "");

	change("/busy/idle", 4);
	change("/busy/1/idle", 5);
	change("/busy/1/2/3.idle", 6);
	cr_assert_str_eq(marked(), "0@4 2@4 1@5 3@6 ");
}

Test(index, a_pattern_beyond_the_limit_of_shapes_is_marked_by_its_directory, .init = begin,
	.fini = end)
{
	char pattern[64];
	unsigned i;

	for (i = 0; i < BLX__WATCH_SHAPES_MAX; i++) {
		(void)snprintf(pattern, sizeof pattern, "/other/%0*d*", (int)i + 1, 0);
		wait_for(i, pattern);
	}
	wait_for(40, "/a/*/idle");
	leave(&watches[7]);
	wait_for(41, "/a/*/idle");

	change("/a/1", 1);
	cr_assert_str_eq(marked(), "40@1 ");
	change("/a/1/idle", 2);
	cr_assert_str_eq(marked(), "40@2 41@2 ");
}

Test(index, a_shape_costs_no_look_up_outside_the_directories_of_its_patterns, .init = begin,
	.fini = end)
{
	wait_for(0, "/mine/a/*/x");
	wait_for(1, "/mine/b/*/x");

	change("/other/a/1/x", 1);
	cr_assert_eq(waiting.work, 0);

	wait_for(2, "/other/a/*/x");
	change("/other/a/1/x", 2);
	change("/mine/a/1/x", 3);
	cr_assert_str_eq(marked(), "2@2 0@3 ");
}

Test(index, a_transaction_with_too_many_look_ups_marks_all_watches, .init = begin, .fini = end)
{
	char path[BLX_PATH_LEN_MAX] = "/a/";
	unsigned i;

	memset(path + 3, 'x', sizeof path - 4);
	wait_for(0, "/a/b");
	wait_for(1, "/c/d");
	for (i = 0; i < 8192; i++) {
		change("/a/usual", 1);
	}
	cr_assert_str_eq(marked(), "");

	for (i = 0; i < 8192; i++) {
		change(path, 2);
	}
	change("/c/d", 2);
	cr_assert_lt(waiting.work, BLX__WATCH_MARK_WORK_MAX + 2 * sizeof path);
	cr_assert_str_eq(marked(), "0@2 1@2 ");

	change("/c/d", 3);
	cr_assert_str_eq(marked(), "1@3 ");
}

Test(index, a_change_marks_a_watch_of_one_path_only_there, .init = begin, .fini = end)
{
	wait_for(0, "/a/b");
	wait_for(1, "/");

	change("/a", 1);
	change("/a/b/c", 2);
	change("/a/c", 3);
	cr_assert_str_eq(marked(), "");

	change("/a/b", 4);
	change("/", 5);
	cr_assert_str_eq(marked(), "0@4 1@5 ");
}

Test(index, a_directory_itself_is_one_of_its_matches, .init = begin, .fini = end)
{
	wait_for(0, "/a/**");

	change("/a", 3);

	cr_assert_str_eq(marked(), "0@3 ");
}

Test(index, an_audit_looks_at_every_change_and_every_refusal, .init = begin, .fini = end)
{
	wait_for(0, "/a/**");
	audit(1);

	change("/b", 3);
	cr_assert_str_eq(marked(), "1@3 ");
	blx__watch_index_mark_audits(&waiting, 4);
	cr_assert_str_eq(marked(), "1@4 ");
}

/* ---- while some still have to look --------------------------------------------------- */

Test(index, changes_before_a_watch_looks_are_for_one_look, .init = begin, .fini = end)
{
	wait_for(0, "/a/*");
	wait_for(1, "/a/*");

	change("/a/1", 5);
	change("/a/2", 5);
	change("/a/3", 6);

	cr_assert_str_eq(marked(), "0@5 1@5 ");
}

Test(index, a_busy_directory_does_not_keep_others_from_looking, .init = begin, .fini = end)
{
	uint64_t since;

	wait_for(0, "/busy/*");
	wait_for(1, "/busy/*");
	wait_for(2, "/calm/*");
	change("/busy/1", 1);
	change("/calm/1", 2);

	cr_assert_eq(next(&since), &watches[0]);
	change("/busy/1", 3);
	cr_assert_eq(next(&since), &watches[1]);
	cr_assert_eq(next(&since), &watches[2], "before they look again");
	cr_assert_str_eq(marked(), "0@1 1@1 ");
}

Test(index, it_knows_who_has_seen_everything, .init = begin, .fini = end)
{
	uint64_t since;

	wait_for(0, "/a/*");
	wait_for(1, "/b/*");
	cr_assert(blx__watch_index_is_idle(&waiting));
	change("/a/1", 5);

	cr_assert(!blx__watch_index_is_idle(&waiting));
	cr_assert_eq(blx__watch_index_since(&waiting, &watches[0].entry), 5);
	cr_assert_eq(blx__watch_index_since(&waiting, &watches[1].entry), 0);
	cr_assert_eq(next(&since), &watches[0]);
	cr_assert_eq(blx__watch_index_since(&waiting, &watches[0].entry), 0);
	cr_assert(blx__watch_index_is_idle(&waiting));

	blx__watch_index_mark_all(&waiting, 6);
	cr_assert(!blx__watch_index_is_idle(&waiting));
}

/* ---- everybody ------------------------------------------------------------------------ */

Test(index, everybody_can_be_marked, .init = begin, .fini = end)
{
	wait_for(0, "/a/*");
	wait_for(1, "/b");
	audit(2);
	change("/b", 4);
	blx__watch_index_mark_all(&waiting, 5);
	wait_for(3, "/c");

	cr_assert_eq(blx__watch_index_since(&waiting, &watches[0].entry), 5);
	cr_assert_eq(blx__watch_index_since(&waiting, &watches[1].entry), 4);
	cr_assert_eq(blx__watch_index_since(&waiting, &watches[3].entry), 0);

	cr_assert_str_eq(marked(), "2@4 1@4 0@5 ");
}

Test(index, who_looked_before_everybody_was_marked_looks_again, .init = begin, .fini = end)
{
	uint64_t since;

	wait_for(0, "/a/*");
	wait_for(1, "/a/*");
	change("/a/1", 4);
	cr_assert_eq(next(&since), &watches[0]);

	blx__watch_index_mark_all(&waiting, 5);

	cr_assert_str_eq(marked(), "1@4 0@4 1@4 ");
}

Test(index, a_second_round_does_not_skip_the_first, .init = begin, .fini = end)
{
	wait_for(0, "/a");
	wait_for(1, "/b");

	blx__watch_index_mark_all(&waiting, 5);
	blx__watch_index_mark_all(&waiting, 8);

	cr_assert_str_eq(marked(), "0@5 1@5 ");
}

/* ---- against a model ------------------------------------------------------------------ */

static const char *const paths[] = {"/", "/a", "/a/b", "/a/b/c", "/a/b/d", "/a/c", "/a-b", "/ab",
	"/b", "/b/a", "/b/a/a", "/c", "/c/x", "/c/y"};
static const char *const patterns[] = {"/", "/**", "/*", "/a", "/a/**", "/a*", "/a/*", "/a/b/**",
	"/a/b/c", "/**/a", "/b/*/a", "/c/x", "/c/**/y", "/b/a", "/*b", "/a*b", "/*/a/**",
	"/**/b/**", "/*/*"};

#define PICK(rng, list) ((list)[blx__rng_below((rng), sizeof(list) / sizeof(list)[0])])

/* The path that each revision changed; NULL: that concerned everybody. */
static const char *changes[REVISIONS_MAX + 1];
static uint64_t last;

static bool concerns(const struct watch *watch, const char *path)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	size_t len;

	if (path == NULL || watch->is_audit) {
		return true;
	}
	cr_assert_eq(blx__path_parse(path, strlen(path), key, &len, NULL, NULL), 0);
	return blx__pattern_matches(&watch->pattern, key, len);
}

/* Whatever a watch has not seen lies where it will look. */
static void check_positions(void)
{
	unsigned i;

	for (i = 0; i < WATCHES_MAX; i++) {
		const struct watch *watch = &watches[i];
		uint64_t since =
			watch->is_waiting ? blx__watch_index_since(&waiting, &watch->entry) : 0;
		uint64_t end_at = since != 0 ? since : last + 1;
		uint64_t at;

		for (at = watch->at; watch->is_waiting && at < end_at; at++) {
			cr_assert(!concerns(watch, changes[at]), "watch %u misses %d", i, (int)at);
		}
	}
}

static void random_watch(struct blx__rng *rng)
{
	unsigned i = (unsigned)blx__rng_below(rng, WATCHES_MAX);

	if (watches[i].is_waiting) {
		leave(&watches[i]);
		return;
	}
	watches[i] = (struct watch){.at = last + 1};
	if (blx__rng_below(rng, 16) == 0) {
		audit(i);
	} else {
		wait_for(i, PICK(rng, patterns));
	}
}

static void random_change(struct blx__rng *rng)
{
	last++;
	if (blx__rng_below(rng, 50) == 0) {
		changes[last] = NULL;
		blx__watch_index_mark_all(&waiting, last);
	} else {
		changes[last] = PICK(rng, paths);
		change(changes[last], last);
	}
}

static void look(uint64_t count)
{
	struct watch *watch;
	uint64_t since;

	while (count-- > 0 && (watch = next(&since)) != NULL) {
		cr_assert(watch->is_waiting);
		watch->at = last + 1;
	}
}

Test(index, no_watch_misses_a_change, .init = begin, .fini = end)
{
	struct blx__rng rng;
	unsigned i;

	blx__rng_init(&rng, seed_or(20261223));
	for (i = 0; i < REVISIONS_MAX; i++) {
		switch (blx__rng_below(&rng, 3)) {
		case 0:
			random_watch(&rng);
			break;
		case 1:
			random_change(&rng);
			break;
		default:
			look(blx__rng_below(&rng, 40));
			break;
		}
		check_positions();
	}
}

Test(index, without_memory_a_watch_is_not_added, .init = begin, .fini = end)
{
	struct scarce scarce;
	unsigned long k = 0;
	int rv;

	cr_assert_eq(blx__pattern_parse("/a/*", 4, &watches[0].pattern, NULL), 0);
	do {
		scarce_begin(++k);
		rv = blx__watch_index_add(&waiting, &watches[0].entry, &watches[0].pattern);
		scarce = scarce_end();
		cr_assert_eq(rv, scarce.failed ? BLX_ENOMEM : 0);
	} while (scarce.failed);
	watches[0].is_waiting = true;

	change("/a/1", 1);
	cr_assert_str_eq(marked(), "0@1 ");
}
