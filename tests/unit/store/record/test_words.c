/* SPDX-License-Identifier: Apache-2.0 */
/* Command lines in records, up to their limits. */
#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/service/definition.h"
#include "store/record/service/health_check.h"
#include "store/record/service/unit_strings.h"
#include "store/record/table/added.h"
#include "store/record/table/fields.h"
#include "store/record/table/words.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>

static char text[4 * BLX__COMMAND_SIZE];
static struct blx__service service;
static blx_error error;

/* Returns before, a list of "/p" and count words of len bytes, and after. */
static const char *json_with(const char *before, size_t count, size_t len, const char *after)
{
	char *end = stpcpy(stpcpy(text, before), "[\"/p\"");

	for (size_t i = 0; i < count; i++) {
		end = stpcpy(end, ",\"");
		memset(end, 'a' + (int)(i % 26), len);
		end = stpcpy(end + len, "\"");
	}
	(void)stpcpy(stpcpy(end, "]"), after);
	return text;
}

static int decode(const char *json)
{
	error = (blx_error)BLX_ERROR_INIT;
	return blx__record_decode(
		blx__record_of(BLX_RECORD_SERVICE), json, strlen(json), &service, &error);
}

#define SERVICE "{\"state\":\"Unknown\",\"node\":\"\",\"command\":"

Test(words, a_command_returns_whole_up_to_each_limit)
{
	static const size_t shapes[][2] = {{1, BLX__COMMAND_SIZE - sizeof "/p" - 1},
		{BLX__WORDS_MAX - 1, 10}, {BLX__WORDS_MAX - 1, 0}, {0, 0}};

	for (size_t i = 0; i < sizeof shapes / sizeof shapes[0]; i++) {
		size_t count = shapes[i][0];
		blx_record *record = NULL;
		char *again;

		/* The order of the encoder is scanned, and any other is parsed. */
		cr_assert_eq(
			decode(json_with("{\"command\":", count, shapes[i][1], ",\"node\":\"\"}")),
			0);
		cr_assert_eq(service.command_count, count + 1);
		cr_assert_eq(decode(json_with(SERVICE, count, shapes[i][1], "}")), 0);
		again = blx__record_encode(blx__record_of(BLX_RECORD_SERVICE), &service, NULL);
		cr_assert_str_eq(again, text);
		blx__free(again);

		cr_assert_eq(
			blx_record_create(BLX_RECORD_SERVICE, text, strlen(text), &record, NULL),
			0);
		cr_assert_eq(blx_record_count(record, "command"), count + 1);
		cr_assert_eq(strlen(blx_record_item(record, "command", count)),
			count > 0 ? shapes[i][1] : 2);
		cr_assert_null(blx_record_item(record, "command", count + 1));
		cr_assert_eq(blx_record_json(record, "command", &again, NULL), 0);
		cr_assert_str_eq(again, json_with("", count, shapes[i][1], ""));
		blx__free(again);
		blx_record_free(record);
	}
}

Test(words, a_refusal_names_the_limit_and_the_amount)
{
	cr_assert_eq(decode(json_with(SERVICE, 1, BLX__COMMAND_SIZE - 3, "}")), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "12288 bytes"), "%s", error.message);
	cr_assert_not_null(strstr(error.message, "has 12289"), "%s", error.message);
	cr_assert_eq(decode(json_with(SERVICE, BLX__WORDS_MAX, 1, "}")), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "1024 words, but has 1025"), "%s", error.message);
	cr_assert_eq(decode(SERVICE "[\"/p\",1]}"), BLX_EINVAL);
}

Test(words, only_the_program_is_short)
{
	cr_assert_eq(decode(json_with(SERVICE, 1, 5000, "}")), 0);
	cr_assert_eq(blx__unit_strings_check("web", &service, NULL), 0);
	service.command[2] = '/';
	service.command_count = 1;
	cr_assert_eq(blx__unit_strings_check("web", &service, &error), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "may have 255"), "%s", error.message);
}

/* Records of earlier releases have the digest of the command that runs. */
Test(words, the_digest_is_that_of_each_word_with_its_nul)
{
	cr_assert_eq(decode(SERVICE "[\"/p\",\"\",\"a\",\"\"]}"), 0);
	cr_assert_eq(
		blx__service_command_digest(&service), (int64_t)blx__crc32c(0, "/p\0\0a\0", 7) + 1);
}

Test(words, the_last_byte_of_a_check_counts)
{
	int64_t digest;

	cr_assert_eq(
		decode(json_with("{\"check\":{\"command\":", 1, BLX__CHECK_COMMAND_SIZE - 4, "}}")),
		0);
	digest = blx__check_digest(&service);
	service.check.command[BLX__CHECK_COMMAND_SIZE - 2] = 'z';
	cr_assert_neq(blx__check_digest(&service), digest);
}

static int check_put(const char *path, const char *value, uint32_t version)
{
	struct blx__key key = key_at(path);
	struct blx__txn_line line = line_at(BLX__TXN_PUT, &key, value);

	return blx__added_check_put(&line, version, NULL);
}

Test(words, a_long_command_needs_version_5)
{
	static const struct {
		const char *path;
		const char *before;
		const char *after;
		size_t words;
	} places[] = {{"/:services/a", "{\"command\":", "}", 16},
		{"/:services/a", "{\"check\":{\"command\":", "}}", 8},
		{"/:vms/a", "{\"check\":{\"command\":", "}}", 8},
		{"/:deployments/a", "{\"versions\":[{\"template\":{\"command\":", "}},{}]}", 16},
		{"/:deployments/a",
			"{\"versions\":[{\"template\":{\"check\":{\"command\":", "}}}]}", 8}};

	for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
		const size_t shapes[][2] = {
			{places[i].words - 1, 255}, {places[i].words, 1}, {1, 256}};

		for (size_t k = 0; k < 3; k++) {
			(void)json_with(
				places[i].before, shapes[k][0], shapes[k][1], places[i].after);
			cr_assert_eq(check_put(places[i].path, text, 4), k == 0 ? 0 : BLX_EVERSION,
				"%zu %zu", i, k);
			cr_assert_eq(check_put(places[i].path, text, 5), 0);
		}
	}
}
