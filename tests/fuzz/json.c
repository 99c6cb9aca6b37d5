/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fields in the text of a JSON value: a JSON object with the wanted fields, a newline, the text.
 * kv/json scans the text without building a tree. Its results are compared with those of a
 * search in the tree that libjansson builds. A text that is not JSON has no fields.
 */
#include "targets.h"

#include "core/base/error.h"
#include "store/kv/json.h"

#include <string.h>

/* The definition of blx__json_has(). */
static bool has(const json_t *value, const json_t *wanted)
{
	const char *name;
	json_t *field;

	if (!json_is_object(wanted)) {
		return json_equal(value, wanted);
	}
	json_object_foreach((json_t *)wanted, name, field)
	{
		if (!json_is_object(value) || !has(json_object_get(value, name), field)) {
			return false;
		}
	}
	return json_is_object(value);
}

static void check_has(const json_t *value, json_t *wanted, const char *text, size_t len)
{
	bool expected = has(value, wanted);
	bool nomem;
	bool found = blx__json_has(text, len, wanted, &nomem); /* changes wanted */

	FUZZ_HOLDS(!nomem && found == expected);
	FUZZ_ALWAYS(nomem || found == expected);
}

/* Picks the fields that have the names of the wanted ones. */
static int pick(const json_t *wanted, const char *text, size_t len, json_t **ret_picked)
{
	json_t *shape = json_object();
	const char *name;
	json_t *field;
	int rv = shape != NULL ? 0 : BLX_ENOMEM;

	json_object_foreach((json_t *)wanted, name, field)
	{
		if (rv == 0) {
			rv = blx__json_shape_add(shape, name);
		}
	}
	if (rv == 0) {
		rv = blx__json_pick(text, len, shape, ret_picked);
	}
	json_decref(shape);
	return rv;
}

/* Checks that all that is picked is in the value. */
static void check_pick(const json_t *value, const json_t *wanted, const char *text, size_t len)
{
	json_t *picked = NULL;
	const char *name;
	json_t *field;
	int rv = pick(wanted, text, len, &picked);

	FUZZ_HOLDS(rv == 0);
	if (rv == 0) {
		FUZZ_ALWAYS((picked != NULL) == json_is_object(value));
	}
	json_object_foreach(picked, name, field)
	{
		/* "a.b" is the field b in the object a. */
		FUZZ_ALWAYS(
			json_is_object(field) || json_equal(field, json_object_get(value, name)));
	}
	json_decref(picked);
}

/* Returns whether the value is within the limits of kv/json.h. libjansson has wider ones. */
static bool fits(const json_t *value, unsigned depth)
{
	bool all = depth < BLX__JSON_DEPTH_MAX || !(json_is_object(value) || json_is_array(value));
	const char *name;
	json_t *part;
	size_t i;

	json_object_foreach((json_t *)value, name, part)
	{
		all = all && strlen(name) <= BLX__JSON_NAME_MAX && fits(part, depth + 1);
	}
	json_array_foreach(value, i, part)
	{
		all = all && fits(part, depth + 1);
	}
	return all;
}

/* libjansson also refuses some texts that are JSON, such as those with very large numbers. */
static bool is_malformed(const json_error_t *error)
{
	enum json_error_code code = json_error_code(error);

	return code == json_error_invalid_syntax || code == json_error_invalid_utf8 ||
	       code == json_error_premature_end_of_input ||
	       code == json_error_end_of_input_expected;
}

/* Scans a text for which libjansson has no tree to compare with. */
static void check_alone(bool malformed, json_t *wanted, const char *text, size_t len)
{
	json_t *picked = NULL;
	bool nomem;
	bool found;

	FUZZ_HOLDS(pick(wanted, text, len, &picked) == 0);
	found = blx__json_has(text, len, wanted, &nomem);
	FUZZ_HOLDS(!malformed || (picked == NULL && !found));
	json_decref(picked);
}

static void run(const uint8_t *data, size_t len)
{
	const char *newline = len > 0 ? memchr(data, '\n', len) : NULL;
	const char *text = newline != NULL ? newline + 1 : NULL;
	size_t text_len;
	json_error_t error = {.line = 0};
	json_t *wanted;
	json_t *value;

	if (newline == NULL) {
		return;
	}
	text_len = len - (size_t)(text - (const char *)data);
	if (memchr(text, '\0', text_len) != NULL) {
		return; /* libjansson overlooks a NUL after a number */
	}
	wanted = json_loadb((const char *)data, (size_t)(newline - (const char *)data),
		JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
	value = json_loadb(text, text_len, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
	if (json_is_object(wanted) && value != NULL && fits(value, 0)) {
		check_pick(value, wanted, text, text_len);
		check_has(value, wanted, text, text_len);
	} else if (json_is_object(wanted)) {
		check_alone(value == NULL && is_malformed(&error), wanted, text, text_len);
	}
	json_decref(wanted);
	json_decref(value);
}

/* One level more than the scan accepts. */
static void seed_deep(void)
{
	char text[16 + 2 * BLX__JSON_DEPTH_MAX] = "{}\n{\"a\":";
	char *at = text + strlen(text);

	memset(at, '[', BLX__JSON_DEPTH_MAX);
	memset(at + BLX__JSON_DEPTH_MAX, ']', BLX__JSON_DEPTH_MAX);
	at[2 * BLX__JSON_DEPTH_MAX] = '}';
	fuzz_seed_text("deep", text);
}

static void seed(void)
{
	seed_deep();
	fuzz_seed_text("twice", "{\"a\":1}\n{\"a\":1,\"a\":1}");
	fuzz_seed_text("array", "{\"a\":[1,{\"b\":null},[]]}\n{\"a\":[1,{\"b\":null},[]]}");
	fuzz_seed_text("escapes", "{\"\\u00e9\":\"\\ud834\\udd1e\\n\\u0000\"}\n"
				  "{\"\xc3\xa9\":\"\xf0\x9d\x84\x9e\\n\\u0000\"}");
	fuzz_seed_text("nested",
		"{\"o\":{\"zone\":\"z1\"}}\n { \"n\" : 1, \"o\" : { \"zone\" : \"z1\" ,"
		"\"x\" : [ 1 , 2 ] } }");
	fuzz_seed_text(
		"numbers", "{\"a\":1,\"b\":-1.5e3,\"c\":0}\n{\"a\":1.0,\"b\":-1500.0,\"c\":0}");
	fuzz_seed_text("words",
		"{\"a\":true,\"b\":false,\"c\":null}\n{\"a\":true,\"b\":false,\"c\":null}");
}

const struct fuzz_target fuzz_json = {.name = "json", .run = run, .seed = seed, .len_max = 1024};
