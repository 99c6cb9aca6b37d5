/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/shape.h"

#include "core/base/rng.h"
#include "support/test.h"

#include <string.h>

static struct blx__pattern pattern;
static struct blx__key key;

static struct blx__shape shape_of(const char *text, struct blx__components *ret_components)
{
	struct blx__shape shape;

	cr_assert_eq(blx__pattern_parse(text, strlen(text), &pattern, NULL), 0, "%s", text);
	blx__components_of(pattern.key, pattern.key_len, ret_components);
	blx__shape_of(ret_components, &shape);
	return shape;
}

/* Returns whether the path has the extract of the pattern. */
static bool is_found(const char *text, const char *path)
{
	struct blx__components components;
	struct blx__shape shape = shape_of(text, &components);
	uint8_t wanted[BLX__EXTRACT_LEN_MAX];
	uint8_t found[BLX__EXTRACT_LEN_MAX];
	size_t wanted_len;
	size_t found_len;

	cr_assert(blx__shape_extract(&shape, &components, wanted, &wanted_len));
	cr_assert_eq(blx__path_parse(path, strlen(path), key.bytes, &key.len, NULL, NULL), 0);
	blx__components_of(key.bytes, key.len, &components);
	return blx__shape_extract(&shape, &components, found, &found_len) &&
	       found_len == wanted_len && memcmp(found, wanted, found_len) == 0;
}

static bool are_alike(const char *a, const char *b)
{
	struct blx__components components;
	struct blx__shape first = shape_of(a, &components);
	struct blx__shape second = shape_of(b, &components);

	return blx__shape_equal(&first, &second);
}

Test(shape, patterns_that_differ_in_literal_bytes_share_one)
{
	cr_assert(are_alike("/a/*/b", "/long/*/longer"));
	cr_assert(are_alike("/**/ab*c", "/**/x/**/de*y*f"));
	cr_assert_not(are_alike("/a/*/b", "/a/b/*"));
	cr_assert_not(are_alike("/a*", "/ab*"));
	cr_assert_not(are_alike("/*a", "/*ab"));
	cr_assert_not(are_alike("/a/*", "/a/*/**"));
	cr_assert_not(are_alike("/a/**", "/**/a"));
}

Test(shape, bytes_without_a_fixed_place_are_left_out)
{
	cr_assert(is_found("/a*x*b", "/ab"));
	cr_assert(is_found("/a/**/x/**/b", "/a/b"));
}

/* Writes up to four components. */
static void draw_path(struct blx__rng *rng, const char *const *names, size_t count, char *ret_path)
{
	uint64_t depth = blx__rng_below(rng, 5);

	(void)strcpy(ret_path, "/");
	while (depth-- > 0) {
		ret_path = stpcpy(stpcpy(ret_path, "/"), names[blx__rng_below(rng, count)]);
	}
}

Test(shape, a_key_has_the_extract_of_a_pattern_exactly_if_it_matches)
{
	static const char *const names[] = {"a", "b", "ab", "aba", "%00", "a%01"};
	static const char *const parts[] = {
		"a", "ab", "%00", "*", "**", "**", "a*", "*a", "a*a", "*%01", "%00*", "*b*"};
	unsigned matches = 0;
	struct blx__rng rng;
	unsigned i;

	blx__rng_init(&rng, 1);
	for (i = 0; i < 200000; i++) {
		char text[32];
		char path[32];
		const char *any_depth;
		bool found;

		draw_path(&rng, parts, sizeof parts / sizeof parts[0], text);
		draw_path(&rng, names, sizeof names / sizeof names[0], path);
		found = is_found(text, path);
		any_depth = strstr(text, "**");
		if (blx__pattern_matches(&pattern, key.bytes, key.len)) {
			cr_assert(found, "%s misses %s", text, path);
			matches++;
		} else if (strstr(text, "*b*") == NULL &&
			   (any_depth == NULL || strstr(any_depth + 2, "**") == NULL)) {
			cr_assert_not(found, "%s finds %s", text, path);
		}
	}
	cr_assert_gt(matches, 10000);
}

Test(shape, the_longest_and_the_deepest_key_fit)
{
	char path[BLX__PATH_TEXT_SIZE] = "/";
	unsigned i;

	memset(path + 1, 'a', BLX_PATH_LEN_MAX - 1);
	cr_assert(is_found(path, path));
	for (i = 1; i < BLX_PATH_DEPTH_MAX; i++) {
		path[2 * i] = '/';
	}
	cr_assert(is_found(path, path));
}
