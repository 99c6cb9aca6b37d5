/* SPDX-License-Identifier: Apache-2.0 */
/* Fields of JSON texts, against what jansson makes of the whole text. */
#include "store/kv/json.h"

#include "core/base/error.h"
#include "core/base/rng.h"
#include "support/seed.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool has(const char *text, const char *fields)
{
	json_t *wanted = json_loads(fields, 0, NULL);
	bool nomem;
	bool rv = blx__json_has(text, strlen(text), wanted, &nomem);

	cr_assert_not(nomem);
	json_decref(wanted);
	return rv;
}

Test(json, what_is_no_json_object_has_no_field)
{
	static const char *const texts[] = {"", " ", "[]", "1", "\"a\"", "null", "{", "{]",
		"{\"a\"}", "{\"a\":}", "{\"a\":1", "{\"a\":1,}", "{\"a\":1}x", "{a:1}",
		"{\"a\":01}", "{\"a\":1.}", "{\"a\":.5}", "{\"a\":+1}", "{\"a\":1e}", "{\"a\":tru}",
		"{\"a\":\"\n\"}", "{\"a\":\"\\x\"}", "{\"a\":\"\\u12\"}", "{\"a\":\"\\ud800\"}",
		"{\"a\":\"\\udc00\"}", "{\"a\":\"\xff\"}", "{\"a\":\"\xc0\x80\"}",
		"{\"a\":\"\xed\xa0\x80\"}", "{\"a\":[1,]}", "{\"a\":[1 2]}", "{\"a\":1 \"b\":2}",
		"{\"a\\u0000b\":1}", "{\"a\":\"x}", "{,}"};
	size_t i;

	for (i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		cr_assert_not(has(texts[i], "{}"), "%s", texts[i]);
	}
	cr_assert(has("{}", "{}"));
	cr_assert(has(" { \"a\" : [ ] , \"b\" : { } } ", "{}"));
}

Test(json, texts_are_the_same_however_they_are_written)
{
	cr_assert(has("{\"\\u0061\":\"\\u00e4\\n\\/\\ud83d\\ude00\"}",
		"{\"a\":\"\xc3\xa4\\n/\xf0\x9f\x98\x80\"}"));
	cr_assert_not(has("{\"a\":\"xy\"}", "{\"a\":\"x\"}"));
	cr_assert_not(has("{\"a\":\"x\"}", "{\"a\":\"xy\"}"));
	cr_assert_not(has("{\"a\":\"\"}", "{\"a\":null}"));
	cr_assert(has("{\"a\":1e2}", "{\"a\":100.0}"));
	cr_assert(has("{\"a\":-0}", "{\"a\":0}"));
	cr_assert_not(has("{\"a\":100000000000000000000}", "{\"a\":1}"));
}

Test(json, a_field_that_stands_twice_is_not_equal)
{
	cr_assert_not(has("{\"a\":1,\"a\":1}", "{\"a\":1}"));
	cr_assert_not(has("{\"o\":{\"a\":1,\"a\":1}}", "{\"o\":{\"a\":1}}"));
	cr_assert_not(has("{\"o\":{\"a\":1},\"o\":{\"a\":1}}", "{\"o\":{\"a\":1}}"));
	cr_assert(has("{\"b\":1,\"b\":2,\"a\":1}", "{\"a\":1}"));
}

Test(json, depth_has_a_bound)
{
	char text[4 * BLX__JSON_DEPTH_MAX] = "{\"a\":";
	size_t len = strlen(text);
	int i;

	for (i = 1; i < BLX__JSON_DEPTH_MAX; i++) {
		text[len++] = '[';
	}
	for (i = 1; i < BLX__JSON_DEPTH_MAX; i++) {
		text[len++] = ']';
	}
	text[len] = '}';
	cr_assert(has(text, "{}"));
	memset(text + 5, '[', BLX__JSON_DEPTH_MAX);
	memset(text + 5 + BLX__JSON_DEPTH_MAX, ']', BLX__JSON_DEPTH_MAX);
	text[5 + 2 * BLX__JSON_DEPTH_MAX] = '}';
	text[6 + 2 * BLX__JSON_DEPTH_MAX] = '\0';
	cr_assert_not(has(text, "{}"));
}

/* ---- any text -----------------------------------------------------------------------
 */

static void random_value(struct blx__rng *rng, char *text, unsigned depth)
{
	static const char *const plain[] = {"1", "2", "1.0", "1e0", "-0", "\"\"", "\"x\"",
		"\"\\u0078\"", "true", "false", "null", "\"\xc3\xa4\"", "[]", "{}"};
	unsigned kind = (unsigned)blx__rng_below(rng, depth > 2 ? 4 : 7);
	unsigned count = (unsigned)blx__rng_below(rng, 4);
	unsigned i;

	if (kind < 4) {
		(void)strcat(text, plain[blx__rng_below(rng, sizeof plain / sizeof plain[0])]);
		return;
	}
	(void)strcat(text, kind == 4 ? "[" : "{");
	for (i = 0; i < count; i++) {
		char name[8] = {'"', (char)('a' + blx__rng_below(rng, 4)), '"', ':', '\0'};

		(void)strcat(text, i > 0 ? "," : " ");
		(void)strcat(text, kind == 4 ? "" : name);
		random_value(rng, text, depth + 1);
	}
	(void)strcat(text, kind == 4 ? " ]" : "}");
}

static bool whole_has(const json_t *object, const json_t *wanted)
{
	const char *key;
	json_t *value;

	json_object_foreach((json_t *)wanted, key, value)
	{
		const json_t *there = json_object_get(object, key);

		if (there == NULL ||
			(json_is_object(value) ? !json_is_object(there) || !whole_has(there, value)
					       : !json_equal(there, value))) {
			return false;
		}
	}
	return true;
}

static void damage(struct blx__rng *rng, char *text)
{
	size_t len = strlen(text);

	if (len > 0 && blx__rng_below(rng, 4) == 0) {
		text[blx__rng_below(rng, len)] = "{}[],:\"1x\\ "[blx__rng_below(rng, 11)];
	}
}

Test(json, agrees_with_the_whole_text_wherever_no_name_stands_twice)
{
	struct blx__rng rng;
	unsigned yes = 0;
	unsigned bad = 0;
	int i;

	cr_log_info("BLX_SEED=%llu", (unsigned long long)seed_or(7));
	blx__rng_init(&rng, seed_or(7));
	for (i = 0; i < 300000; i++) {
		char text[4096] = "";
		char fields[4096] = "";
		json_t *wanted;
		json_t *whole;
		json_t *loose;
		bool nomem;
		bool got;

		random_value(&rng, text, 0);
		random_value(&rng, fields, 1);
		damage(&rng, text);
		wanted = json_loads(fields, JSON_REJECT_DUPLICATES, NULL);
		if (!json_is_object(wanted)) {
			json_decref(wanted);
			continue;
		}
		whole = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
		loose = json_loads(text, JSON_ALLOW_NUL, NULL);
		if ((whole == NULL) == (loose == NULL)) {
			bool expected = json_is_object(whole) && whole_has(whole, wanted);

			got = blx__json_has(text, strlen(text), wanted, &nomem);
			cr_assert_eq(got, expected, "%s in %s", fields, text);
			yes += got;
			bad += whole == NULL;
		}
		json_decref(loose);
		json_decref(whole);
		json_decref(wanted);
	}
	cr_assert_gt(yes, 1000);
	cr_assert_gt(bad, 100);
}

/* ---- picking ------------------------------------------------------------------------
 */

static char *pick(const char *text, const char *const *fields)
{
	json_t *shape = json_object();
	json_t *json;
	char *dump;

	for (; *fields != NULL; fields++) {
		cr_assert_eq(blx__json_shape_add(shape, *fields), 0);
	}
	cr_assert_eq(blx__json_pick(text, strlen(text), shape, &json), 0);
	dump = json != NULL ? json_dumps(json, JSON_COMPACT | JSON_SORT_KEYS) : strdup("none");
	json_decref(json);
	json_decref(shape);
	return dump;
}

static void picks(const char *text, const char *const *fields, const char *expected)
{
	char *got = pick(text, fields);

	cr_assert_str_eq(got, expected);
	free(got);
}

Test(json, picks_what_is_asked_for_and_nothing_else)
{
	static const char *const fields[] = {"a", "o.x", "o.y.z", "o", "n", NULL};

	picks("{\"a\":1,\"b\":[{\"a\":2}],\"o\":{\"x\":\"t\",\"y\":{\"z\":true,\"q\":0}},"
	      "\"n\":null}",
		fields, "{\"a\":1,\"o\":{\"x\":\"t\",\"y\":{\"z\":true}}}");
	picks("{\"o\":5}", fields, "{\"o\":5}");
	picks("{\"a\":1,\"a\":2}", fields, "{\"a\":2}");
	picks("{\"a\":1,\"a\":[2]}", fields, "{}");
	picks("{\"a\":1", fields, "none");
	picks("[1]", fields, "none");
}
