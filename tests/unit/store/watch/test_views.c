/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/views.h"

#include "core/base/rng.h"
#include "feed.h"
#include "support/scarce.h"
#include "support/scarce.h"
#include "support/seed.h"
#include "support/test.h"
#include "support/txns.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_SIZE 8192

static struct feed feed;
static struct blx__views *views;
static const struct blx__hash_key hash_key = {{1, 2}};

static void begin(void)
{
	struct blx__machine_observer observer;

	feed_init(&feed, 100000);
	cr_assert_eq(blx__views_create(&hash_key, &views), 0);
	observer = blx__views_observer(views);
	blx__machine_observe(feed.machine, &observer);
}

static void end(void)
{
	blx__machine_observe(feed.machine, NULL);
	blx__views_destroy(views);
	feed_finish(&feed);
}

static void put(const char *path, const char *value)
{
	blx__views_turn(views);
	feed_line(&feed, BLX__TXN_PUT, path, value);
	cr_assert_eq(feed_commit(&feed), 0);
}

static void rm(const char *path)
{
	blx__views_turn(views);
	feed_line(&feed, BLX__TXN_DELETE, path, NULL);
	cr_assert_eq(feed_commit(&feed), 0);
}

/* "name*count" of each group, or "path=value" of each value, with what comes to. */
static int read_as(
	const char *name, const char *group, uint32_t limit, const char *after, char *text)
{
	struct blx__views_spec spec = {.limit = limit,
		.name = (const uint8_t *)name,
		.name_len = strlen(name),
		.group = (const uint8_t *)group,
		.group_len = group != NULL ? strlen(group) : 0,
		.after = (const uint8_t *)after,
		.after_len = after != NULL ? strlen(after) : 0};
	struct blx__views_entry entry;
	struct blx__views_head head;
	struct blx__reader reader;
	struct blx__buf buf;
	uint32_t i;
	int rv;

	spec.flags = group != NULL ? BLX__VIEWS_GROUP : 0;
	blx__buf_init(&buf);
	rv = blx__views_read(views, &spec, &head, &buf);
	text[0] = '\0';
	reader = blx__reader_of(buf.data, buf.len);
	for (i = 0; rv == 0 && i < head.count; i++) {
		size_t len = strlen(text);

		cr_assert_eq(blx__views_entry_get(&reader, &head, group != NULL, &entry), 0);
		(void)snprintf(text + len, TEXT_SIZE - len, "%s%.*s", len > 0 ? " " : "",
			(int)entry.name_len, (const char *)entry.name);
		len = strlen(text);
		if (group != NULL) {
			(void)snprintf(text + len, TEXT_SIZE - len, "=%.*s", (int)entry.value_len,
				(const char *)entry.value);
		} else {
			(void)snprintf(
				text + len, TEXT_SIZE - len, "*%" PRIu64, entry.totals.count);
			if (head.sums_count > 0) {
				(void)snprintf(text + strlen(text), TEXT_SIZE - strlen(text),
					"+%" PRId64, entry.totals.sums[0]);
			}
		}
	}
	if (rv == 0) {
		(void)snprintf(text + strlen(text), TEXT_SIZE - strlen(text), " [%" PRIu64 "%s]",
			head.total, head.more ? " more" : "");
		cr_assert_eq(head.revision, blx__machine_revision(feed.machine));
		cr_assert(blx__reader_done(&reader));
	}
	blx__buf_finish(&buf);
	return rv;
}

static const char *groups(const char *name)
{
	static char text[TEXT_SIZE];

	cr_assert_eq(read_as(name, NULL, 0, NULL, text), 0);
	return text;
}

static const char *group(const char *name, const char *which)
{
	static char text[TEXT_SIZE];

	cr_assert_eq(read_as(name, which, 0, NULL, text), 0);
	return text;
}

Test(views, values_are_grouped_counted_and_added_up, .init = begin, .fini = end)
{
	put("/vm/a", "{\"node\": \"n1\", \"mem\": 100}");
	put("/:views/v", "{\"pattern\": \"/vm/*\", \"by\": \"node\", \"sum\": [\"mem\"]}");
	cr_assert_str_eq(groups("v"), "n1*1+100 [1]");
	put("/vm/b", "{\"node\": \"n2\", \"mem\": 30}");
	put("/vm/c", "{\"node\": \"n1\", \"mem\": -7}");
	put("/other/c", "{\"node\": \"n1\", \"mem\": 7}");
	cr_assert_str_eq(groups("v"), "n1*2+93 n2*1+30 [2]");
	put("/vm/b", "{\"node\": \"n1\"}");
	cr_assert_str_eq(groups("v"), "n1*3+93 [1]");
	rm("/vm/a");
	rm("/vm/c");
	put("/vm/b", "{\"node\": \"n3\", \"mem\": 1.5}");
	cr_assert_str_eq(groups("v"), "n3*1+0 [1]", "no integer is not added up");
	cr_assert_str_eq(group("v", "n1"), " [0]");
}

Test(views, a_group_gives_its_values_by_path, .init = begin, .fini = end)
{
	char text[TEXT_SIZE];

	put("/:views/v", "{\"pattern\": \"/s/**\", \"by\": \"on.node\"}");
	put("/s/b", "{\"on\":{\"node\":7}}");
	put("/s/a", "{\"on\":{\"node\":7}}");
	put("/s/c", "{\"on\":{\"node\":true}}");
	put("/s/d", "{\"on\":{\"node\":null}}");
	put("/s/e", "{\"on\":7}");
	put("/s/f", "nothing");
	cr_assert_str_eq(groups("v"), "7*2 true*1 [2]");
	cr_assert_eq(read_as("v", "7", 1, NULL, text), 0);
	cr_assert_not_null(strstr(text, "[2 more]"));
	cr_assert_eq(read_as("v", NULL, 0, "7", text), 0);
	cr_assert_str_eq(text, "true*1 [2]");
	cr_assert_eq(read_as("w", NULL, 0, NULL, text), BLX_ENOENT);
}

Test(views, without_a_field_all_are_in_one_group, .init = begin, .fini = end)
{
	put("/a", "no object");
	put("/b", "{\"n\": 5}");
	put("/:views/v", "{\"pattern\": \"/*\", \"sum\": [\"n\"]}");
	cr_assert_str_eq(groups("v"), "*2+5 [1]");
	put("/:views/v", "{\"pattern\": \"/*\"}");
	cr_assert_str_eq(group("v", ""), "a=no object b={\"n\": 5} [2]");
	rm("/:views/v");
	cr_assert_eq(blx__views_count(views), 0);
}

/* Fields are read once for all views, so they change with the others. */
Test(views, one_reads_the_same_of_a_value_whatever_others_read, .init = begin, .fini = end)
{
	put("/:views/v", "{\"pattern\": \"/s/*\", \"by\": \"n\"}");
	put("/:views/w", "{\"pattern\": \"/s/*\", \"by\": \"o.p\"}");
	put("/s/a", "{\"n\": 1, \"o\": {\"\\u0000\": 2}}");
	cr_assert_str_eq(groups("v"), "1*1 [1]");
	rm("/:views/w");
	rm("/s/a");
	cr_assert_str_eq(groups("v"), " [0]");
}

Test(views, a_sum_is_exact_and_cut_where_it_is_told, .init = begin, .fini = end)
{
	put("/:views/v", "{\"pattern\": \"/*\", \"sum\": [\"n\"]}");
	put("/a", "{\"n\": 9223372036854775807}");
	put("/b", "{\"n\": 9223372036854775807}");
	cr_assert_str_eq(groups("v"), "*2+9223372036854775807 [1]");
	put("/c", "{\"n\": -9223372036854775808}");
	rm("/a");
	cr_assert_str_eq(groups("v"), "*2+-1 [1]");
}

Test(views, of_too_many_the_last_are_not_kept, .init = begin, .fini = end)
{
	char text[TEXT_SIZE];
	char path[64];
	int i;

	for (i = 0; i <= BLX_VIEWS_MAX; i++) {
		(void)snprintf(path, sizeof path, "/:views/%03d", i);
		put(path, "{\"pattern\": \"/*\"}");
	}
	cr_assert_eq(read_as("063", NULL, 0, NULL, text), 0);
	cr_assert_eq(read_as("064", NULL, 0, NULL, text), BLX_EQUOTA);
	put("/:views/005", "{\"pattern\": \"/**\"}");
	cr_assert_eq(read_as("005", NULL, 0, NULL, text), 0, "it was one of those that are kept");
	cr_assert_eq(read_as("064", NULL, 0, NULL, text), BLX_EQUOTA);
	rm("/:views/007");
	cr_assert_eq(read_as("007", NULL, 0, NULL, text), BLX_ENOENT);
	cr_assert_eq(read_as("064", NULL, 0, NULL, text), 0, "there is room now");
}

static int check(const char *record)
{
	struct blx__txn_line line = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)":views\0v",
		.key_len = 8,
		.value = (const uint8_t *)record,
		.value_len = strlen(record)};
	blx_error error = BLX_ERROR_INIT;
	int rv = line_check(&line, blx__view_put_check, &error);

	cr_assert((rv != 0) == (error.message[0] != '\0'));
	return rv;
}

Test(views, what_is_no_declaration_is_refused_before_it_is_logged)
{
	cr_assert_eq(check("{\"pattern\": \"/a/*\"}"), 0);
	cr_assert_eq(check("{\"pattern\": \"/a/*\", \"by\": \"a.b\", \"sum\": []}"), 0);
	cr_assert_eq(check("{\"pattern\": \"a/*\"}"), BLX_EINVAL);
	cr_assert_eq(check("{}"), BLX_EINVAL);
	cr_assert_eq(check("[]"), BLX_EINVAL);
	cr_assert_eq(check("x"), BLX_EINVAL);
	cr_assert_eq(check("{\"pattern\": \"/a\", \"by\": \"\"}"), BLX_EINVAL);
	cr_assert_eq(check("{\"pattern\": \"/a\", \"by\": 5}"), BLX_EINVAL);
	cr_assert_eq(check("{\"pattern\": \"/a\", \"sum\": \"n\"}"), BLX_EINVAL);
	cr_assert_eq(check("{\"pattern\": \"/a\", \"sum\": "
			   "[\"1\",\"2\",\"3\",\"4\",\"5\",\"6\",\"7\",\"8\",\"9\"]}"),
		BLX_EINVAL);
}

/* ---- against a look at everything ----------------------------------------------- */

static const char *const paths[] = {"/s/a", "/s/b", "/s/c/d", "/s/c/e", "/t/a", "/s"};
static const char *const values[] = {"{\"k\": \"x\", \"n\": 1}", "{\"k\": \"y\", \"n\": 20}",
	"{\"k\": 3}", "{\"n\": 300}", "text", "{\"k\": \"x\", \"n\": -4000}", "{\"k\": [1]}", ""};
static const char *const records[] = {"{\"pattern\": \"/s/*\", \"by\": \"k\", \"sum\": [\"n\"]}",
	"{\"pattern\": \"/s/**\", \"by\": \"k\"}", "{\"pattern\": \"/**\", \"sum\": [\"n\"]}",
	"{\"pattern\": \"/*/a\"}"};

#define PICK(rng, list) (list)[blx__rng_below(rng, sizeof(list) / sizeof((list)[0]))]

/* What the groups of "/s/ **" by "k" are, found another way. */
static void expected(const struct blx__tree *tree, char *text)
{
	json_t *counts = json_object();
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, tree, NULL, 0);
	char *sorted;
	const char *key;
	json_t *count;
	json_t *copy;

	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		json_t *root =
			json_loadb((const char *)blx__item_value(item), item->value_len, 0, NULL);
		json_t *k = json_object_get(root, "k");
		char name[16] = "3";

		if (json_is_string(k)) {
			(void)snprintf(name, sizeof name, "%s", json_string_value(k));
		}
		if (blx__item_key(item)[0] == 's' && (json_is_string(k) || json_is_integer(k))) {
			json_object_set_new(counts, name,
				json_integer(
					json_integer_value(json_object_get(counts, name)) + 1));
		}
		json_decref(root);
	}
	sorted = json_dumps(counts, JSON_SORT_KEYS);
	copy = json_loads(sorted, 0, NULL);
	text[0] = '\0';
	json_object_foreach(copy, key, count)
	{
		(void)snprintf(text + strlen(text), TEXT_SIZE - strlen(text), "%s*%d ", key,
			(int)json_integer_value(count));
	}
	(void)snprintf(
		text + strlen(text), TEXT_SIZE - strlen(text), "[%zu]", json_object_size(copy));
	free(sorted);
	json_decref(copy);
	json_decref(counts);
}

static void random_line(struct blx__rng *rng)
{
	char view[32];

	switch (blx__rng_below(rng, 12)) {
	case 0:
		feed_line(&feed, BLX__TXN_DELETE_TREE, PICK(rng, paths), NULL);
		break;
	case 1:
		feed_line(&feed, BLX__TXN_DELETE, PICK(rng, paths), NULL);
		break;
	case 2:
		(void)snprintf(view, sizeof view, "/:views/%u", (unsigned)blx__rng_below(rng, 3));
		if (blx__rng_below(rng, 4) == 0) {
			feed_line(&feed, BLX__TXN_DELETE, view, NULL);
		} else {
			feed_line(&feed, BLX__TXN_PUT, view, PICK(rng, records));
		}
		break;
	default:
		feed_line(&feed, BLX__TXN_PUT, PICK(rng, paths), PICK(rng, values));
		break;
	}
}

Test(views, they_are_what_is_there_after_every_transaction, .init = begin, .fini = end)
{
	struct blx__rng rng;
	char text[TEXT_SIZE];
	unsigned i;

	blx__rng_init(&rng, seed_or(20261125));
	put("/:views/all", "{\"pattern\": \"/s/**\", \"by\": \"k\"}");
	for (i = 0; i < 20000; i++) {
		struct blx__image *image;
		uint64_t lines = 1 + blx__rng_below(&rng, 4);

		while (lines-- > 0) {
			random_line(&rng);
		}
		cr_assert_eq(feed_commit(&feed), 0);
		image = blx__machine_pin(feed.machine);
		cr_assert(blx__views_are_right(views, blx__image_tree(image)), "%u", i);
		expected(blx__image_tree(image), text);
		cr_assert_str_eq(
			groups("all")[0] == ' ' ? groups("all") + 1 : groups("all"), text, "%u", i);
		if (i % 100 == 0) {
			cr_assert_eq(blx__machine_restore(feed.machine, image), 0);
			cr_assert(blx__views_are_right(views, blx__image_tree(image)));
		}
		blx__image_unref(image);
	}
}

/* ---- in portions ----------------------------------------------------------------- */

static void put_many(const char *directory, unsigned from, unsigned count)
{
	char path[64];
	unsigned i;

	for (i = from; i < from + count; i++) {
		(void)snprintf(path, sizeof path, "%s/%05u", directory, i);
		feed_line(&feed, BLX__TXN_PUT, path,
			i % 3 == 0 ? "{\"k\": \"x\"}" : "{\"k\": \"y\"}");
		if (i % 500 == 499 || i + 1 == from + count) {
			cr_assert_eq(feed_commit(&feed), 0);
		}
	}
}

/* Portions until all is done. */
static unsigned work_all(void)
{
	struct blx__image *image = blx__machine_pin(feed.machine);
	unsigned portions = 0;

	while (blx__views_behind(views)) {
		(void)blx__views_work(views, blx__image_tree(image));
		portions++;
	}
	blx__image_unref(image);
	return portions;
}

Test(views, one_over_many_values_is_built_in_portions_and_busy_until_then, .init = begin,
	.fini = end)
{
	enum { COUNT = 20000 };
	char text[TEXT_SIZE];
	unsigned portions;

	put_many("/v", 0, COUNT);
	put("/:views/v", "{\"pattern\": \"/v/*\", \"by\": \"k\"}");

	cr_assert_eq(read_as("v", NULL, 0, NULL, text), BLX_EBUSY);
	portions = work_all();
	cr_assert_geq(portions, COUNT * 8 / BLX__VIEWS_WORK_MAX);
	cr_assert_leq(portions, COUNT * 12 / BLX__VIEWS_WORK_MAX + 1);
	cr_assert_str_eq(groups("v"), "x*6667 y*13333 [2]");
}

Test(views, a_transaction_that_all_of_them_take_in_costs_it_one_portion, .init = begin, .fini = end)
{
	char path[64];
	char text[TEXT_SIZE];
	unsigned i;

	for (i = 0; i < BLX_VIEWS_MAX; i++) {
		(void)snprintf(path, sizeof path, "/:views/%03u", i);
		put(path, "{\"pattern\": \"/**\", \"by\": \"k\"}");
	}
	cr_assert_not(blx__views_behind(views));
	put_many("/v", 0, 500);

	cr_assert_eq(read_as("005", NULL, 0, NULL, text), BLX_EBUSY);
	cr_assert_geq(work_all(), 500 * BLX_VIEWS_MAX * 8 / BLX__VIEWS_WORK_MAX - 4);
	cr_assert_str_eq(groups("005"), "x*167 y*333 [2]");
	feed_delete_tree(&feed, "/v");
	(void)work_all();
	cr_assert_str_eq(groups("063"), " [0]");
}

Test(views, transactions_of_one_turn_share_a_portion, .init = begin, .fini = end)
{
	enum { COUNT = 100 };
	char path[64];
	unsigned i;

	for (i = 0; i < BLX_VIEWS_MAX; i++) {
		(void)snprintf(path, sizeof path, "/:views/%03u", i);
		put(path, "{\"pattern\": \"/**\", \"by\": \"k\"}");
	}
	blx__views_turn(views);
	for (i = 0; i < COUNT; i++) {
		put_many("/v", i, 1);
	}
	cr_assert_geq(work_all(), COUNT * BLX_VIEWS_MAX * 8 / BLX__VIEWS_WORK_MAX - 1);
	cr_assert_str_eq(groups("005"), "x*34 y*66 [2]");
}

/* A pattern that is compared for long counts for more than one that is not. */
Test(views, what_a_pattern_takes_is_of_the_portion, .init = begin, .fini = end)
{
	enum { COUNT = 100 };
	char value[1024] = "{\"pattern\": \"/";
	char key[1024] = "/";
	char path[1040];
	unsigned i;

	for (i = 0; i < 200; i++) {
		(void)strcat(value, "*a");
		(void)strcat(key, "aaaa");
	}
	(void)strcat(value, "*b\"}");
	for (i = 0; i < BLX_VIEWS_MAX; i++) {
		(void)snprintf(path, sizeof path, "/:views/%03u", i);
		put(path, value);
	}
	blx__views_turn(views);
	for (i = 0; i < COUNT; i++) {
		(void)snprintf(path, sizeof path, "%s%u", key, i);
		feed_line(&feed, BLX__TXN_PUT, path, "x");
	}
	cr_assert_eq(feed_commit(&feed), 0);
	cr_assert_geq(work_all(), 2 * COUNT * BLX_VIEWS_MAX / BLX__VIEWS_WORK_MAX);
	cr_assert_str_eq(groups("005"), " [0]");
}

Test(views, more_than_may_wait_begins_all_of_them_again, .init = begin, .fini = end)
{
	char path[64];
	unsigned i;

	for (i = 0; i < BLX_VIEWS_MAX; i++) {
		(void)snprintf(path, sizeof path, "/:views/%03u", i);
		put(path, "{\"pattern\": \"/**\", \"by\": \"k\"}");
	}
	put_many("/v", 0, 40000);
	cr_assert(blx__views_behind(views));
	(void)work_all();
	cr_assert_str_eq(groups("000"), "x*13334 y*26666 [2]");
}

/* Writes go on while it is built: each value is counted once. */
Test(views, one_that_is_built_while_writes_go_on_is_right, .init = begin, .fini = end)
{
	struct blx__rng rng;
	unsigned while_behind = 0;
	unsigned i;

	blx__rng_init(&rng, 20261201);
	put_many("/v", 0, 10000);
	put("/:views/v", "{\"pattern\": \"/v/**\", \"by\": \"k\"}");
	for (i = 0; i < 3000; i++) {
		char path[64];
		struct blx__image *image;

		(void)snprintf(path, sizeof path, "/v/%05u", (unsigned)blx__rng_below(&rng, 10000));
		while_behind += blx__views_behind(views);
		if (blx__rng_below(&rng, 3) == 0) {
			rm(path);
		} else {
			put(path, PICK(&rng, values));
		}
		if (i % 500 == 250) {
			put("/:views/v", i % 1000 == 250
						 ? "{\"pattern\": \"/v/**\", \"sum\": [\"n\"]}"
						 : "{\"pattern\": \"/**\", \"by\": \"k\"}");
		}
		if (blx__rng_below(&rng, 4) == 0) {
			image = blx__machine_pin(feed.machine);
			(void)blx__views_work(views, blx__image_tree(image));
			blx__image_unref(image);
		}
		if (i % 300 == 299) {
			image = blx__machine_pin(feed.machine);
			cr_assert(blx__views_are_right(views, blx__image_tree(image)), "%u", i);
			blx__image_unref(image);
		}
	}
	cr_assert_gt(while_behind, 10);
}

Test(views, what_lies_below_a_name_is_no_view_and_is_not_gone_through, .init = begin, .fini = end)
{
	put_many("/:views/a", 0, 3000);
	put("/:views/b", "{\"pattern\": \"/v/*\"}");
	cr_assert_str_eq(groups("b"), " [0]");
}

/* ---- memory ---- */

/* Passes on what the machine reports, with one allocation of the views failing. */
static struct {
	struct blx__machine_observer views;
	unsigned long fails_at;
	bool failed;
} scarce;

static bool changed_scarce(void *data, uint64_t revision, const struct blx__machine_change *change)
{
	return scarce.views.changed(data, revision, change);
}

static void committed_scarce(void *data, uint64_t revision, const struct blx__tree *tree)
{
	scarce_begin(scarce.fails_at);
	scarce.views.committed(data, revision, tree);
	scarce.failed = scarce_end().failed || scarce.failed;
	scarce.fails_at = 0;
}

static void replaced_scarce(void *data, uint64_t revision, const struct blx__tree *tree)
{
	scarce.views.replaced(data, revision, tree);
}

static void are_right(void *data, const struct blx__tree *tree)
{
	*(bool *)data = blx__views_are_right(views, tree);
}

Test(views, without_memory_one_is_given_up_and_not_wrong)
{
	struct blx__machine_observer observer = {.changed = changed_scarce,
		.committed = committed_scarce,
		.replaced = replaced_scarce};
	unsigned long k = 0;

	do {
		bool right;

		feed_init(&feed, 100000);
		cr_assert_eq(blx__views_create(&hash_key, &views), 0);
		scarce.views = blx__views_observer(views);
		observer.data = views;
		blx__machine_observe(feed.machine, &observer);
		put("/:views/a", "{\"pattern\":\"/s/*\",\"by\":\"k\",\"sum\":[\"n\"]}");
		put("/:views/b", "{\"pattern\":\"/s/**\",\"by\":\"l\"}");

		scarce.fails_at = ++k;
		scarce.failed = false;
		put("/s/a", "{\"k\":\"x\",\"l\":\"y\",\"n\":20}");
		put("/s/a", "{\"k\":\"z\",\"n\":1}");

		blx__machine_look(feed.machine, are_right, &right);
		cr_assert(right, "%lu", k);
		end();
	} while (scarce.failed);
	cr_assert_gt(k, 10);
}
