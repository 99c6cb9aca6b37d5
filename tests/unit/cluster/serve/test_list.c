/* SPDX-License-Identifier: Apache-2.0 */
/* Pages of lists against an oracle that looks at every key, and the images held for askers. */
#include "support/rules.h"
#include "support/seed.h"
#include "support/test.h"

#include "cluster/group/impl.h"
#include "cluster/serve/list.h"
#include "core/base/rng.h"
#include "store/kv/path.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEYS_MAX 400

/* ---- a store ----------------------------------------------------------------- */

struct keys {
	struct {
		uint8_t bytes[40];
		size_t len;
	} at[KEYS_MAX];
	size_t count;
};

static int key_order(const void *a, const void *b)
{
	const typeof(((struct keys *)0)->at[0]) *x = a;
	const typeof(((struct keys *)0)->at[0]) *y = b;

	return blx__key_compare(x->bytes, x->len, y->bytes, y->len);
}

static void keys_add(struct keys *keys, const char *path)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	size_t len;
	bool dir;

	cr_assert_eq(blx__path_parse(path, strlen(path), key, &len, &dir, NULL), 0, "%s", path);
	cr_assert(len <= sizeof keys->at[0].bytes && keys->count < KEYS_MAX);
	memcpy(keys->at[keys->count].bytes, key, len);
	keys->at[keys->count++].len = len;
}

static void keys_sort(struct keys *keys)
{
	size_t kept = 0;
	size_t i;

	qsort(keys->at, keys->count, sizeof keys->at[0], key_order);
	for (i = 0; i < keys->count; i++) {
		if (kept == 0 || key_order(&keys->at[kept - 1], &keys->at[i]) != 0) {
			keys->at[kept++] = keys->at[i];
		}
	}
	keys->count = kept;
}

static struct blx__image *image_of(const struct keys *keys, size_t value_len)
{
	struct blx__image_meta meta = {
		.cluster_id = "0123456789abcde", .index = 9, .term = 1, .revision = KEYS_MAX};
	struct blx__image_builder *builder;
	struct blx__image *image;
	uint8_t *value = calloc(1, value_len + 1);
	size_t i;

	cr_assert_not_null(value);
	cr_assert_eq(blx__image_builder_create(&meta, &builder), 0);
	for (i = 0; i < keys->count; i++) {
		struct blx__image_item item = {.key = keys->at[i].bytes,
			.key_len = keys->at[i].len,
			.value = value,
			.value_len = value_len,
			.create_revision = i + 1,
			.mod_revision = i + 1,
			.version = 1};

		cr_assert_eq(blx__image_builder_add_item(builder, &item), 0);
	}
	cr_assert_eq(blx__image_builder_finish(builder, &image), 0);
	blx__image_builder_destroy(builder);
	free(value);
	return image;
}

/* ---- the oracle ---------------------------------------------------------------- */

struct row {
	uint8_t name[40];
	size_t len;
	bool has_value;
	bool has_children;
	uint64_t revision;
};

struct rows {
	struct row at[KEYS_MAX];
	size_t count;
	bool more;
};

static size_t component_len(const uint8_t *name, size_t len)
{
	size_t i;

	for (i = 0; i < len && name[i] != BLX__KEY_SEPARATOR; i++) {
	}
	return i;
}

/* Every key that is below the directory, in order, as an entry of its own or as part of the
 * last one. */
static void oracle_all(
	const struct keys *keys, const struct blx__list_spec *spec, struct rows *rows)
{
	size_t prefix = spec->key_len > 0 ? spec->key_len + 1 : 0;
	bool tree = (spec->flags & BLX__LIST_TREE) != 0;
	size_t i;

	rows->count = 0;
	for (i = 0; i < keys->count; i++) {
		const uint8_t *rest = keys->at[i].bytes + prefix;
		size_t len = keys->at[i].len - prefix;
		size_t name = 0;
		struct row *last = rows->count > 0 ? &rows->at[rows->count - 1] : NULL;

		if (keys->at[i].len <= prefix ||
			(prefix > 0 && (memcmp(keys->at[i].bytes, spec->key, spec->key_len) != 0 ||
					       keys->at[i].bytes[prefix - 1] != 0))) {
			continue;
		}
		name = tree ? len : component_len(rest, len);
		if (last == NULL || last->len != name || memcmp(last->name, rest, name) != 0) {
			last = &rows->at[rows->count++];
			*last = (struct row){.len = name};
			memcpy(last->name, rest, name);
		}
		if (name == len) {
			last->has_value = true;
			last->revision = i + 1;
		} else {
			last->has_children = true;
		}
	}
}

static void oracle(const struct keys *keys, const struct blx__list_spec *spec, struct rows *rows)
{
	size_t first = 0;

	oracle_all(keys, spec, rows);
	while (first < rows->count && spec->after_len > 0 &&
		blx__key_compare(rows->at[first].name, rows->at[first].len, spec->after,
			spec->after_len) <= 0) {
		first++;
	}
	rows->count -= first;
	memmove(rows->at, rows->at + first, rows->count * sizeof rows->at[0]);
	rows->more = spec->limit != 0 && rows->count > spec->limit;
	if (rows->more) {
		rows->count = spec->limit;
	}
}

static void assert_same(const struct rows *rows, const struct blx__buf *buf,
	const struct blx__list_page *page, const struct blx__list_spec *spec)
{
	struct blx__reader reader = blx__reader_of(buf->data, buf->len);
	size_t i;

	cr_assert_eq(page->count, rows->count, "%u, not %zu", page->count, rows->count);
	cr_assert_eq(page->more, rows->more);
	for (i = 0; i < rows->count; i++) {
		struct blx__list_entry entry;

		cr_assert_eq(blx__list_entry_get(&reader, &entry), 0);
		cr_assert_eq(entry.name_len, rows->at[i].len);
		cr_assert_arr_eq(entry.name, rows->at[i].name, entry.name_len);
		cr_assert_eq(entry.has_value, rows->at[i].has_value);
		cr_assert_eq(entry.has_children, rows->at[i].has_children);
		cr_assert_eq(entry.mod_revision, rows->at[i].revision);
		cr_assert_eq(entry.value != NULL,
			rows->at[i].has_value && (spec->flags & BLX__LIST_NO_VALUES) == 0);
	}
	cr_assert(blx__reader_done(&reader));
}

/* ---- filling -------------------------------------------------------------------- */

static void random_path(struct blx__rng *rng, char path[64])
{
	/* Bytes around the separator in the order of keys, and names that begin alike. */
	static const char *const names[] = {
		"a", "b", "a%00", "a%01", "a!", "ab", "a%00b", "%01", "%00", "c"};
	unsigned depth = 1 + (unsigned)(blx__rng_u64(rng) % 4);

	path[0] = '\0';
	while (depth-- > 0) {
		strcat(path, "/");
		strcat(path, names[blx__rng_u64(rng) % (sizeof names / sizeof names[0])]);
	}
}

static void random_key(struct blx__rng *rng, uint8_t *key, size_t *len)
{
	char path[64];
	bool dir;

	random_path(rng, path);
	cr_assert_eq(blx__path_parse(path, strlen(path), key, len, &dir, NULL), 0);
}

static void compare_once(
	struct blx__rng *rng, const struct keys *keys, const struct blx__image *image)
{
	static struct rows rows;
	uint8_t dir[BLX__KEY_LEN_MAX];
	uint8_t after[BLX__KEY_LEN_MAX];
	struct blx__list_spec spec = {.key = dir, .after = after};
	struct blx__list_page page = {0};
	struct blx__buf buf;

	spec.flags = (uint8_t)(blx__rng_u64(rng) % 4);
	spec.limit = blx__rng_u64(rng) % 2 == 0 ? 0 : (uint32_t)(blx__rng_u64(rng) % 6);
	if (blx__rng_u64(rng) % 4 != 0) {
		random_key(rng, dir, &spec.key_len);
	}
	if (blx__rng_u64(rng) % 2 != 0) {
		random_key(rng, after, &spec.after_len);
		if ((spec.flags & BLX__LIST_TREE) == 0) {
			spec.after_len = component_len(after, spec.after_len);
		}
	}
	blx__buf_init(&buf);
	oracle(keys, &spec, &rows);
	cr_assert_eq(blx__list_fill(image, &spec, &page, &buf), 0);
	assert_same(&rows, &buf, &page, &spec);
	blx__buf_finish(&buf);
}

/* The names in the directory that alice sees, each with "," behind it, and "+" if more follow; or
 * the name of the code. */
static const char *page_in(const char *dir, uint8_t flags, uint32_t limit, const char *const *rules)
{
	static char text[256];
	static struct keys keys;
	struct blx__list_spec spec = {.flags = flags, .limit = limit};
	struct blx__list_page page = {.pass = rules_pass(rules)};
	uint8_t key[BLX__KEY_LEN_MAX];
	struct blx__image *image;
	struct blx__reader reader;
	struct blx__buf buf;
	int rv;

	keys.count = 0;
	keys_add(&keys, "/a/x");
	keys_add(&keys, "/a/y");
	keys_add(&keys, "/a/z/1");
	keys_add(&keys, "/b");
	keys_sort(&keys);
	image = image_of(&keys, 3);
	cr_assert_eq(blx__path_parse(dir, strlen(dir), key, &spec.key_len, NULL, NULL), 0);
	spec.key = key;
	blx__buf_init(&buf);
	rv = blx__list_fill(image, &spec, &page, &buf);
	(void)snprintf(text, sizeof text, "%s", rv != 0 ? blx_err_name(rv) : "");
	reader = blx__reader_of(buf.data, buf.len);
	while (rv == 0 && blx__reader_left(&reader) > 0) {
		struct blx__list_entry entry;
		char name[BLX__PATH_TEXT_SIZE];

		cr_assert_eq(blx__list_entry_get(&reader, &entry), 0);
		(void)blx__path_format_name(entry.name, entry.name_len, name);
		(void)strcat(strcat(text, name), ",");
	}
	blx__buf_finish(&buf);
	blx__image_unref(image);
	rules_free();
	return strcat(text, page.more ? "+" : "");
}

static const char *seen_in(const char *dir, uint8_t flags, const char *const *rules)
{
	return page_in(dir, flags, 0, rules);
}

Test(list, a_full_page_does_not_tell_that_hidden_entries_follow)
{
	static const char *const first[] = {"\"list\" /a/x", NULL};
	static const char *const outer[] = {"\"list\" /a/**", "-\"list\" /a/y", NULL};

	cr_assert_str_eq(page_in("/a", BLX__LIST_NO_VALUES, 1, first), "x,");
	cr_assert_str_eq(page_in("/a", BLX__LIST_NO_VALUES | BLX__LIST_TREE, 1, first), "x,");
	cr_assert_str_eq(page_in("/a", BLX__LIST_NO_VALUES, 1, outer), "x,+");
	cr_assert_str_eq(page_in("/a", BLX__LIST_NO_VALUES, 2, outer), "x,z,");
}

Test(list, leaves_out_what_the_reader_may_not_see)
{
	static const char *const names[] = {"\"list\" /a/**", "-\"list\" /a/y", NULL};
	static const char *const values[] = {"\"list\" /a/**", "\"read\" /a/x", NULL};
	static const char *const none[] = {NULL};

	cr_assert_str_eq(seen_in("/a", BLX__LIST_NO_VALUES, names), "x,z,");
	cr_assert_str_eq(seen_in("/", BLX__LIST_NO_VALUES, names), "a,");
	cr_assert_str_eq(seen_in("/", BLX__LIST_NO_VALUES | BLX__LIST_TREE, names), "a/x,a/z/1,");
	cr_assert_str_eq(seen_in("/a", 0, values), "x,z,", "a directory has no value to read");
	cr_assert_str_eq(seen_in("/a", BLX__LIST_TREE, values), "x,");
	cr_assert_str_eq(seen_in("/a", 0, none), "");
}

Test(list, any_list_of_any_store_is_what_looking_at_every_key_gives)
{
	static struct keys keys;
	struct blx__rng rng;
	unsigned round;
	unsigned i;

	blx__rng_init(&rng, seed_or(20240607));
	for (round = 0; round < 60; round++) {
		unsigned count = (unsigned)(blx__rng_u64(&rng) % KEYS_MAX);
		struct blx__image *image;

		keys.count = 0;
		for (i = 0; i < count; i++) {
			char path[64];

			random_path(&rng, path);
			keys_add(&keys, path);
		}
		keys_sort(&keys);
		image = image_of(&keys, 3);
		for (i = 0; i < 300; i++) {
			compare_once(&rng, &keys, image);
		}
		blx__image_unref(image);
	}
}

Test(list, a_directory_is_one_child_however_much_is_below_it)
{
	static struct keys keys;
	struct blx__list_spec spec = {0};
	struct blx__list_page page = {0};
	struct blx__list_entry entry;
	struct blx__reader reader;
	struct blx__image *image;
	struct blx__buf buf;
	unsigned i;

	keys.count = 0;
	for (i = 0; i < 300; i++) {
		char path[32];

		(void)snprintf(path, sizeof path, "/dir/%u", i);
		keys_add(&keys, path);
	}
	keys_add(&keys, "/e");
	keys_sort(&keys);
	image = image_of(&keys, 1);
	blx__buf_init(&buf);
	cr_assert_eq(blx__list_fill(image, &spec, &page, &buf), 0);

	cr_assert_eq(page.count, 2);
	reader = blx__reader_of(buf.data, buf.len);
	cr_assert_eq(blx__list_entry_get(&reader, &entry), 0);
	cr_assert_arr_eq(entry.name, "dir", 3);
	cr_assert_not(entry.has_value);
	cr_assert(entry.has_children);
	blx__buf_finish(&buf);
	blx__image_unref(image);
}

/* ---- bytes ------------------------------------------------------------------------ */

Test(list, a_spec_survives_its_bytes_and_any_shorter_ones_are_refused)
{
	struct blx__list_spec spec = {.fresh = {.mode = BLX__FRESH_CONFIRMED, .min_revision = 9},
		.flags = 3,
		.limit = 77,
		.cursor = 12345,
		.key = (const uint8_t *)"a\0b",
		.key_len = 3,
		.after = (const uint8_t *)"c",
		.after_len = 1};
	struct blx__list_spec read;
	struct blx__buf buf;
	size_t len;

	blx__buf_init(&buf);
	blx__list_spec_put(&buf, &spec);
	cr_assert_eq(blx__list_spec_get(buf.data, buf.len, &read), 0);
	cr_assert_eq(read.fresh.mode, BLX__FRESH_CONFIRMED);
	cr_assert_eq(read.fresh.min_revision, 9);
	cr_assert_eq(read.flags, 3);
	cr_assert_eq(read.limit, 77);
	cr_assert_eq(read.cursor, 12345);
	cr_assert_eq(read.key_len, 3);
	cr_assert_arr_eq(read.after, "c", 1);
	for (len = 0; len < buf.len; len++) {
		cr_assert_eq(blx__list_spec_get(buf.data, len, &read), BLX_EPROTO);
	}
	buf.data[2] = 4; /* a flag of a later version */
	cr_assert_eq(blx__list_spec_get(buf.data, buf.len, &read), BLX_EPROTO);
	buf.data[2] = 3;
	buf.data[0] = BLX__FRESH_MAX_AGE + 1;
	cr_assert_eq(blx__list_spec_get(buf.data, buf.len, &read), BLX_EPROTO);
	blx__buf_finish(&buf);
}

Test(list, named_keys_survive_their_bytes_and_are_checked)
{
	struct blx__list_spec spec = {.flags = BLX__LIST_KEYS};
	struct blx__list_spec read;
	struct blx__buf keys;
	struct blx__buf buf;
	unsigned i;

	blx__buf_init(&keys);
	blx__buf_init(&buf);
	for (i = 0; i <= BLX_GET_MANY_MAX; i++) {
		blx__put_bytes(&keys, "a", 1);
		spec.keys = keys.data;
		spec.keys_len = keys.len;
		blx__buf_reset(&buf);
		blx__list_spec_put(&buf, &spec);
		cr_assert_eq(blx__list_spec_get(buf.data, buf.len, &read),
			i < BLX_GET_MANY_MAX ? 0 : BLX_EPROTO);
	}
	cr_assert_eq(read.keys_len, keys.len - 2, "the last that was not refused");
	spec.keys_len = 3; /* cuts a key */
	blx__buf_reset(&buf);
	blx__list_spec_put(&buf, &spec);
	cr_assert_eq(blx__list_spec_get(buf.data, buf.len, &read), BLX_EPROTO);
	blx__buf_finish(&keys);
	blx__buf_finish(&buf);
}

Test(list, keys_that_no_path_gives_are_refused)
{
	struct blx__list_spec spec = {.key = (const uint8_t *)"a\0\0b", .key_len = 4};
	struct blx__list_spec read;
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__list_spec_put(&buf, &spec);
	cr_assert_eq(blx__list_spec_get(buf.data, buf.len, &read), BLX_EPROTO);
	blx__buf_finish(&buf);
}

Test(list, entries_cut_short_are_refused)
{
	static struct keys keys;
	struct blx__list_spec spec = {0};
	struct blx__list_page page = {0};
	struct blx__list_entry entry;
	struct blx__image *image;
	struct blx__buf buf;
	size_t len;

	keys.count = 0;
	keys_add(&keys, "/a");
	image = image_of(&keys, 5);
	blx__buf_init(&buf);
	cr_assert_eq(blx__list_fill(image, &spec, &page, &buf), 0);
	for (len = 0; len < buf.len; len++) {
		struct blx__reader reader = blx__reader_of(buf.data, len);

		cr_assert_eq(blx__list_entry_get(&reader, &entry), BLX_EPROTO);
	}
	blx__buf_finish(&buf);
	blx__image_unref(image);
}

/* ---- pages held for askers --------------------------------------------------------- */

/* What list.c needs of a member. */
struct member {
	struct blx__work *submitted;
	struct blx__group group;
	struct blx__lists lists;
	struct blx__env env;
	uint64_t now_ns;
	uint64_t random;
};

struct asked {
	int code;
	struct blx__list_head head;
	uint8_t last[BLX__KEY_LEN_MAX];
	size_t last_len;
};

void blx__request_finish(struct blx__request *request, const struct blx__response *response)
{
	request->done(request, response);
}

void blx__request_fail(struct blx__request *request, int code, const char *format, ...)
{
	struct blx__response response = {.code = code};

	(void)format;
	request->done(request, &response);
}

uint64_t blx__group_age_ms(struct blx__group *group)
{
	(void)group;
	return 3;
}

static uint64_t member_mono(struct blx__env *env)
{
	return ((struct member *)env->impl)->now_ns;
}

static uint64_t member_random(struct blx__env *env)
{
	return ++((struct member *)env->impl)->random;
}

static void member_submit(struct blx__env *env, enum blx__queue queue, struct blx__work *work)
{
	cr_assert_eq(queue, BLX__QUEUE_WORK);
	((struct member *)env->impl)->submitted = work;
}

static const struct blx__env_ops member_ops = {
	.mono_ns = member_mono, .random_u64 = member_random, .submit = member_submit};
static struct member member;

static void begin(void)
{
	static struct keys keys;
	struct blx__image *image;
	unsigned i;

	memset(&member, 0, sizeof member);
	member.now_ns = 1000000000000;
	member.env = (struct blx__env){.ops = &member_ops, .impl = &member};
	member.group.info.env = &member.env;
	blx__lists_init(&member.lists, &member.group);
	cr_assert_eq(
		blx__machine_create((const uint8_t *)"0123456789abcde", &member.group.info.machine),
		0);
	keys.count = 0;
	for (i = 0; i < 20; i++) {
		char path[16];

		(void)snprintf(path, sizeof path, "/%02u", i);
		keys_add(&keys, path);
	}
	keys_sort(&keys);
	/* Ten to a page. */
	image = image_of(&keys, BLX__LIST_PAGE_BYTES / 10 + 100);
	cr_assert_eq(blx__machine_restore(member.group.info.machine, image), 0);
	blx__image_unref(image);
}

static void end(void)
{
	blx__lists_finish(&member.lists);
	blx__machine_destroy(member.group.info.machine);
}

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	struct asked *asked = request->data;
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct blx__list_entry entry = {0};
	uint32_t i;

	asked->code = response->code;
	if (response->code != 0) {
		return;
	}
	cr_assert_eq(blx__list_head_get(&reader, &asked->head), 0);
	for (i = 0; i < asked->head.count; i++) {
		cr_assert_eq(blx__list_entry_get(&reader, &entry), 0);
	}
	cr_assert(blx__reader_done(&reader));
	asked->last_len = entry.name_len;
	if (entry.name_len > 0) {
		memcpy(asked->last, entry.name, entry.name_len);
	}
}

static struct asked ask_as(const struct blx__list_spec *spec, const struct blx__subject *subject)
{
	struct asked asked = {0};
	struct blx__request request = {
		.op = BLX__OP_LIST, .done = on_done, .data = &asked, .subject = *subject};
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__list_spec_put(&buf, spec);
	request.body = buf.data;
	request.body_len = buf.len;
	blx__lists_answer(&member.lists, &request);
	blx__buf_finish(&buf);
	return asked;
}

static struct asked ask(const struct blx__list_spec *spec)
{
	static const struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};

	return ask_as(spec, &root);
}

static struct asked ask_next(const struct asked *before)
{
	struct blx__list_spec spec = {.cursor = before->head.cursor,
		.after = before->last,
		.after_len = before->last_len};

	return ask(&spec);
}

Test(pages, a_long_list_is_given_in_pages_of_one_revision, .init = begin, .fini = end)
{
	struct blx__list_spec spec = {0};
	struct asked first = ask(&spec);
	struct keys none = {.count = 0};
	struct blx__image *empty = image_of(&none, 0);
	struct asked second;

	cr_assert_eq(first.code, 0);
	cr_assert_eq(first.head.count, 10);
	cr_assert(first.head.more);
	cr_assert_neq(first.head.cursor, 0);
	cr_assert_eq(first.head.age_ms, 3);
	/* All is deleted meanwhile. */
	cr_assert_eq(blx__machine_restore(member.group.info.machine, empty), 0);
	blx__image_unref(empty);
	second = ask_next(&first);
	cr_assert_eq(second.code, 0);
	cr_assert_eq(second.head.count, 10);
	cr_assert_not(second.head.more);
	cr_assert_eq(second.head.cursor, 0);
	cr_assert_eq(second.head.revision, first.head.revision);
	cr_assert_eq(ask_next(&first).code, BLX_ESESSION, "the last page has been read");
}

Test(pages, a_worker_frees_the_image_of_a_long_list, .init = begin, .fini = end)
{
	struct asked first = ask(&(struct blx__list_spec){0});

	member.group.info.raft_started = true;
	cr_assert_eq(ask_next(&first).code, 0);
	cr_assert_not_null(member.submitted);
	member.submitted->run(member.submitted);
	member.submitted->done(member.submitted);
}

Test(pages, a_limit_leaves_no_image_behind, .init = begin, .fini = end)
{
	struct blx__list_spec spec = {.limit = 3};
	struct asked asked = ask(&spec);

	cr_assert_eq(asked.head.count, 3);
	cr_assert(asked.head.more);
	cr_assert_eq(asked.head.cursor, 0);
}

Test(pages, an_asker_who_stays_away_loses_the_rest, .init = begin, .fini = end)
{
	struct blx__list_spec spec = {0};
	struct asked asked = ask(&spec);

	member.now_ns += BLX__LIST_CURSOR_MS * UINT64_C(1000000);
	blx__lists_tick(&member.lists);
	cr_assert_eq(ask_next(&asked).code, 0, "just in time");

	asked = ask(&spec);
	member.now_ns += BLX__LIST_CURSOR_MS * UINT64_C(1000000) + 1;
	blx__lists_tick(&member.lists);
	cr_assert_eq(ask_next(&asked).code, BLX_ESESSION);
}

/* Some users take all places. Returns the first list. */
static struct asked fill_places(void)
{
	struct blx__list_spec spec = {0};
	struct blx__subject user = {.kind = BLX__SUBJECT_USER};
	struct asked first = {0};
	unsigned i;

	for (i = 0; i < BLX__LIST_CURSORS_MAX; i++) {
		struct asked asked;

		user.uid = 1000 + i / BLX__LIST_CURSORS_OF_ONE;
		member.now_ns++;
		asked = ask_as(&spec, &user);
		cr_assert_eq(asked.code, 0);
		first = i == 0 ? asked : first;
	}
	return first;
}

Test(pages, more_askers_than_places_are_told_to_wait, .init = begin, .fini = end)
{
	static const struct blx__subject other = {.kind = BLX__SUBJECT_USER, .uid = 2000};
	struct blx__list_spec spec = {0};
	struct asked first = fill_places();

	cr_assert_eq(ask_as(&spec, &other).code, BLX_EBUSY);
	member.now_ns += UINT64_C(2000000000);
	cr_assert_eq(ask_as(&spec, &other).code, 0, "in place of who has been away longest");
	cr_assert_eq(ask_next(&first).code, BLX_ESESSION);
}

Test(pages, an_administrator_does_not_wait, .init = begin, .fini = end)
{
	struct blx__list_spec spec = {0};
	struct asked first = fill_places();

	cr_assert_eq(ask(&spec).code, 0);
	cr_assert_eq(ask_next(&first).code, BLX_ESESSION);
}

Test(pages, one_asker_of_many_lists_waits_alone, .init = begin, .fini = end)
{
	static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
	static const struct blx__subject bob = {.kind = BLX__SUBJECT_CLIENT, .name = "bob"};
	struct blx__list_spec spec = {0};
	struct asked of_bob = ask_as(&spec, &bob);
	struct asked first;
	unsigned i;

	member.now_ns++;
	first = ask_as(&spec, &alice);
	for (i = 1; i < BLX__LIST_CURSORS_OF_ONE; i++) {
		member.now_ns++;
		cr_assert_eq(ask_as(&spec, &alice).code, 0);
	}
	cr_assert_eq(ask_as(&spec, &alice).code, BLX_EBUSY);
	cr_assert_eq(ask_as(&spec, &bob).code, 0);

	member.now_ns += UINT64_C(2000000000);
	cr_assert_eq(ask_as(&spec, &alice).code, 0, "in place of her oldest");
	cr_assert_eq(ask_next(&first).code, BLX_ESESSION);
	cr_assert_eq(ask_next(&of_bob).code, 0);
}

Test(pages, a_malformed_request_is_refused, .init = begin, .fini = end)
{
	struct asked asked = {0};
	struct blx__request request = {.op = BLX__OP_LIST, .done = on_done, .data = &asked};

	request.body = (const uint8_t *)"x";
	request.body_len = 1;
	blx__lists_answer(&member.lists, &request);
	cr_assert_eq(asked.code, BLX_EPROTO);
}
