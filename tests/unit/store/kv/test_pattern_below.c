/* SPDX-License-Identifier: Apache-2.0 */
/* What a pattern says of a whole subtree, against matching each path of a small world. */
#include "store/kv/pattern.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

#define NAMES       3
#define DEPTH       5
#define PATHS_MAX   400
#define PATTERN_MAX 4

static const char *const names[NAMES] = {"a", "b", "ab"};
static const char *const parts[] = {"a", "b", "*", "a*", "**"};

struct path {
	char text[24];
	uint8_t key[BLX__KEY_LEN_MAX];
	size_t len;
};

/* All paths of up to DEPTH names, each before those below it. */
static struct path paths[PATHS_MAX];
static unsigned paths_count;

static void path_add(const char *text)
{
	struct path *path = &paths[paths_count++];

	cr_assert_lt(paths_count, PATHS_MAX);
	(void)snprintf(path->text, sizeof path->text, "%s", text);
	cr_assert_eq(blx__path_parse(text, strlen(text), path->key, &path->len, NULL, NULL), 0);
}

static void paths_make(void)
{
	unsigned first = 0;
	unsigned depth;
	unsigned i;
	unsigned k;

	paths_count = 0;
	path_add("/");
	for (depth = 1; depth < DEPTH; depth++) {
		unsigned end = paths_count;

		for (i = first; i < end; i++) {
			for (k = 0; k < NAMES; k++) {
				char text[24];

				(void)snprintf(text, sizeof text, "%s/%s",
					i > 0 ? paths[i].text : "", names[k]);
				path_add(text);
			}
		}
		first = end;
	}
}

static bool is_below(const struct path *path, const struct path *dir)
{
	return dir->len == 0 || path == dir ||
	       (path->len > dir->len && memcmp(path->key, dir->key, dir->len) == 0 &&
		       path->key[dir->len] == BLX__KEY_SEPARATOR);
}

static void compare(const struct blx__pattern *pattern, const char *text, const struct path *dir)
{
	bool covers = blx__pattern_covers(pattern, dir->key, dir->len);
	bool reaches = blx__pattern_reaches(pattern, dir->key, dir->len);
	bool any = false;
	unsigned i;

	for (i = 0; i < paths_count; i++) {
		if (is_below(&paths[i], dir)) {
			bool matches = blx__pattern_matches(pattern, paths[i].key, paths[i].len);

			any = any || matches;
			cr_assert(matches || !covers, "%s covers %s without %s", text, dir->text,
				paths[i].text);
		}
	}
	cr_assert(reaches || !any, "%s reaches something below %s", text, dir->text);
	/* What it reaches may be deeper than the paths of this world. */
	if (reaches && strlen(dir->text) <= 2) {
		cr_assert(any, "%s reaches nothing below %s", text, dir->text);
	}
}

/* Adds each part to the pattern in turn, and compares it for each directory. */
static void extend(const char *before, unsigned count)
{
	size_t i;
	unsigned k;

	for (i = 0; i < sizeof parts / sizeof parts[0]; i++) {
		struct blx__pattern pattern;
		char text[32];

		(void)snprintf(text, sizeof text, "%s/%s", before, parts[i]);
		cr_assert_eq(blx__pattern_parse(text, strlen(text), &pattern, NULL), 0);
		for (k = 0; k < 13; k++) {
			compare(&pattern, text, &paths[k]);
		}
		if (count + 1 < PATTERN_MAX) {
			extend(text, count + 1);
		}
	}
}

Test(pattern_below, agrees_with_matching_each_path, .init = paths_make)
{
	extend("", 0);
}

static bool covers(const char *text, const char *dir)
{
	struct blx__pattern pattern;
	struct blx__key key = key_at(dir);

	cr_assert_eq(blx__pattern_parse(text, strlen(text), &pattern, NULL), 0);
	return blx__pattern_covers(&pattern, key.bytes, key.len);
}

Test(pattern_below, a_subtree_is_covered_by_what_ends_with_any_depth)
{
	cr_assert(covers("/**", "/"));
	cr_assert(covers("/a/**", "/a"));
	cr_assert(covers("/a/**", "/a/b/c"));
	cr_assert(covers("/*/x*/**", "/a/xy"));
	cr_assert(covers("/a/**/**", "/a"));
	cr_assert_not(covers("/a/**", "/"));
	cr_assert_not(covers("/a/*", "/a"));
	cr_assert_not(covers("/a/*/**", "/a"), "/a itself is not");
	cr_assert_not(covers("/", "/"));
}
