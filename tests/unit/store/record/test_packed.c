/* SPDX-License-Identifier: Apache-2.0 */
/* A blx_record is packed, and must answer as the JSON of its struct would. */
#include "store/record/table/packed.h"

#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/table/public.h"
#include "store/record/table/value.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void assert_same_json(const json_t *expected, char *json, const char *source)
{
	char *dumped = blx__json_text(expected, JSON_COMPACT | JSON_ENCODE_ANY);

	cr_assert(dumped != NULL && json != NULL && strcmp(json, dumped) == 0, "%s: %s, not %s",
		source, json, dumped);
	blx__free(dumped);
	blx__free(json);
}

static int64_t integer_of(const struct blx__field *field, const json_t *value, bool is_unknown)
{
	const char *string = is_unknown ? NULL : json_string_value(value);
	int64_t ns;

	if (json_is_integer(value) || json_is_boolean(value)) {
		return json_is_true(value) ? 1 : json_integer_value(value);
	}
	if (string != NULL && field->type == BLX__FIELD_ENUM) {
		return blx__field_enum(field, string);
	}
	return string != NULL && field->type == BLX__FIELD_TIME && blx__time_parse(string, &ns)
		       ? ns
		       : INT64_MIN;
}

static void assert_same_string(const char *string, const json_t *value, const char *source)
{
	cr_assert(json_is_string(value)
			  ? string != NULL && strcmp(string, json_string_value(value)) == 0
			  : string == NULL,
		"%s: %s", source, string);
}

static void assert_field(const blx_record *record, const struct blx__field *field,
	const json_t *value, const char *source)
{
	bool is_unknown = json_object_get(blx__packed_unknown(record->packed), field->name) != NULL;
	char *json = NULL;

	cr_assert_eq(blx_record_json(record, field->name, &json, NULL), 0);
	assert_same_json(value, json, source);
	assert_same_string(blx_record_text(record, field->name), value, source);
	cr_assert_eq(blx_record_integer(record, field->name), integer_of(field, value, is_unknown),
		"%s", source);
	cr_assert_eq(blx_record_count(record, field->name), json_array_size(value), "%s", source);
	for (size_t i = 0; i <= json_array_size(value); i++) {
		assert_same_string(
			blx_record_item(record, field->name, i), json_array_get(value, i), source);
	}
}

/* The struct must be that of the written record, which has lost the nanoseconds. */
static void assert_struct(const blx_record *record, const json_t *written, const char *source)
{
	const struct blx__record *table = blx__record_of(record->kind);
	char *structs[2] = {malloc(table->size), malloc(table->size)};
	char *extras[2];

	cr_assert_eq(blx__record_unwrap(record, record->kind, structs[0], NULL), 0);
	cr_assert_eq(blx__record_read(table, written, structs[1], NULL), 0);
	for (size_t i = 0; i < 2; i++) {
		char **extra = (char **)(void *)(structs[i] + table->extra_at);

		extras[i] = *extra;
		*extra = NULL;
	}
	cr_assert(memcmp(structs[0], structs[1], table->size) == 0, "%s", source);
	cr_assert_str_eq(extras[0] != NULL ? extras[0] : "", extras[1] != NULL ? extras[1] : "");
	for (size_t i = 0; i < 2; i++) {
		blx__free(extras[i]);
		free(structs[i]);
	}
}

/* Returns whether source is a valid record. */
static bool assert_agrees(int kind, const struct blx__field *field, const char *source)
{
	const struct blx__record *table = blx__record_of(kind);
	void *decoded = malloc(table->size);
	int rv = blx__record_decode(table, source, strlen(source), decoded, NULL);
	json_t *written = blx__record_write(table, decoded, NULL);
	json_t *whole = blx__record_write_whole(table, decoded, NULL);
	blx_record *record = NULL;

	cr_assert_eq(blx_record_create(kind, source, strlen(source), &record, NULL), rv);
	if (rv == 0) {
		json_t *unpacked = blx__packed_write(record->packed);

		assert_same_json(written, blx__json_text(unpacked, JSON_COMPACT), source);
		assert_field(record, field, json_object_get(whole, field->name), source);
		assert_struct(record, written, source);
		json_decref(unpacked);
	}
	blx_record_free(record);
	json_decref(whole);
	json_decref(written);
	blx__record_clear(kind, decoded);
	free(decoded);
	return rv == 0;
}

static void assert_values_agree(int kind, const struct blx__field *field)
{
	static const char *const values[] = {"null", "true", "false", "0", "1", "-7", "1.5",
		"9007199254740992", "\"\"", "\"a\"", "\"a\\\"\\n\\u0001\"", "\"\\u00e9/\\u007f\"",
		"\"Running\"", "\"Failed\"", "\"2026-02-08T01:02:03.004567Z\"", "[]",
		"[\"a\",\"\"]", "[\"\\\\\"]", "[{}]",
		"[{\"kind\":\"spread\",\"limit\":2},{\"values\":[\"a\",\"b\"]}]",
		"[{\"shared\":true}]", "[{\"vlan\":7}]", "{}", "{\"b\":\"c\",\"a\":\"d\"}",
		"{\"b\":\"\\t\"}", "{\"http\":80,\"a\":1}", "{\"tcp\":\"a\"}", "{\"run\":1}"};
	char source[256];

	cr_assert(assert_agrees(kind, field, "{}"));
	cr_assert(assert_agrees(kind, field, "{\"z\":[1],\"later\":{}}"));
	for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
		(void)snprintf(source, sizeof source, "{\"%s\":%s}", field->name, values[i]);
		(void)assert_agrees(kind, field, source);
	}
}

Test(packed, each_field_reads_as_in_the_json_of_the_struct)
{
	for (int kind = 0; kind < BLX_RECORD_KINDS; kind++) {
		const struct blx__record *table = blx__record_of(kind);

		for (size_t i = 0; i < table->count; i++) {
			assert_values_agree(kind, &table->fields[i]);
		}
	}
}

Test(packed, a_value_of_any_length_is_printed_whole)
{
	const struct blx__field *env = blx__field_find(blx__record_of(BLX_RECORD_SERVICE), "env");
	char source[2048];

	for (int len = 1000; len < 1040; len++) {
		(void)snprintf(
			source, sizeof source, "{\"env\":{\"a\":\"%0*d\",\"b\":\"\"}}", len, 0);
		cr_assert(assert_agrees(BLX_RECORD_SERVICE, env, source));
	}
}

Test(packed, a_plain_placement_must_be_utf8)
{
	blx_record *record = NULL;

	cr_assert_eq(
		blx_record_create(BLX_RECORD_PLACEMENT, "n\xff", 2, &record, NULL), BLX_EINVAL);
}

static void *refuse(size_t size)
{
	return NULL;
}

Test(packed, a_struct_is_neither_wrapped_nor_dumped_without_memory)
{
	struct blx__placement placement = {.node = "n1"};
	blx_record *record = NULL;
	char *json = NULL;
	int wrapped;
	int dumped;

	json_set_alloc_funcs(refuse, free);
	wrapped = blx__record_wrap(BLX_RECORD_PLACEMENT, &placement, 0, &record, NULL);
	dumped = blx__record_dump(BLX_RECORD_PLACEMENT, &placement, &json, NULL);
	json_set_alloc_funcs(malloc, free);

	cr_assert_eq(wrapped, BLX_ENOMEM);
	cr_assert_eq(dumped, BLX_ENOMEM);
}
