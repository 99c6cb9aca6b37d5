/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/transfer/import_file.h"

#include "support/test.h"

#include <blixard/error.h>
#include <blixard/store.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The keys: "/a/b", "c*" without a value, and ".d/" NUL "%". */
static const char etcd[] =
	"{\"header\":{\"cluster_id\":14841639068965178418,\"member_id\":10276657743932975437,"
	"\"revision\":4,\"raft_term\":2},\"kvs\":[{\"key\":\"L2EvYg==\",\"create_revision\":2,"
	"\"mod_revision\":2,\"version\":1,\"value\":\"b25l\"},{\"key\":\"Yyo=\",\"version\":1},"
	"{\"key\":\"LmQvACU=\",\"value\":\"dHdvIQ==\",\"lease\":7587869753155676417}],\"count\":3}"
	"\n";

static const char consul[] =
	"[\n\t{\n\t\t\"key\": \"app/\",\n\t\t\"flags\": 0,\n\t\t\"value\": \"\"\n\t},\n"
	"\t{\n\t\t\"key\": \"app/port\",\n\t\t\"flags\": 18446744073709551615,\n"
	"\t\t\"value\": \"ODA=\"\n\t}\n]\n";

static const char own[] = "\xef\xbb\xbf{\"path\":\"/a\",\"value\":\"x\",\"revision\":3}\r\n\r\n"
			  "{\"value_base64\":\"eXo=\",\n\"path\":\"/b\"}";

/* Returns the entries, or the fault, as one text. */
static const char *read_as_text(const char *text, const char *prefix)
{
	static char got[IMPORT_FAULT_SIZE];
	struct import_file file;
	size_t i;

	if (blx__import_file_parse(text, strlen(text), prefix, &file, got) != 0) {
		cr_assert_eq(file.count, 0);
		return got;
	}
	(void)snprintf(got, sizeof got, "%zu %zu %zu", file.folders, file.leased, file.flagged);
	for (i = 0; i < file.count; i++) {
		(void)snprintf(got + strlen(got), sizeof got - strlen(got), " %zu:%s=%s",
			file.entries[i].line, file.entries[i].path, file.entries[i].value);
	}
	for (i = 0; i < file.misfits_count; i++) {
		(void)snprintf(
			got + strlen(got), sizeof got - strlen(got), " !%s", file.misfits[i].cause);
	}
	blx__import_file_finish(&file);
	return got;
}

Test(import_file, each_format_gives_its_paths_values_and_lines)
{
	cr_assert_str_eq(read_as_text(etcd, ""), "0 1 0 1:/a/b=one 1:/c%2A= 1:/%2Ed/%00%25=two!");
	cr_assert_str_eq(read_as_text(consul, "/old"), "1 0 1 7:/old/app/port=80");
	cr_assert_str_eq(read_as_text(own, ""), "0 0 0 1:/a=x 3:/b=yz");
	cr_assert_str_eq(read_as_text("# c\n[{\"path\":\"/a\",\"value\":\"#\"}, // c\n]", ""),
		"0 0 0 2:/a=#");
	cr_assert_str_eq(read_as_text("[] {\"header\":{}}", ""), "0 0 0");
}

Test(import_file, the_longest_path_fits_although_its_export_has_escapes)
{
	char text[3 * BLX_PATH_LEN_MAX + 64] = "{\"value\":\"\",\"path\":\"/";
	char fault[IMPORT_FAULT_SIZE];
	struct import_file file;
	char *end = text + strlen(text);
	size_t i;

	for (i = 1; i < BLX_PATH_LEN_MAX; i++) {
		end = stpcpy(end, "%FF");
	}
	(void)stpcpy(end, "\"}");
	cr_assert_eq(blx__import_file_parse(text, strlen(text), "", &file, fault), 0, "%s", fault);
	cr_assert_eq(strspn(file.entries[0].path, "/\xff"), BLX_PATH_LEN_MAX);
	blx__import_file_finish(&file);

	(void)stpcpy(end, "%FF\"}");
	cr_assert_eq(blx__import_file_parse(text, strlen(text), "", &file, fault), BLX_ETOOBIG);
	cr_assert_str_eq(read_as_text("{\"path\":\"/%25FF%2F%e9\",\"value\":\"\"}", ""),
		"0 0 0 1:/%25FF%2F\xe9=");
}

Test(import_file, a_fault_has_its_line)
{
	static const char *const cases[][2] = {
		{"\n\nkey=value", "line 3: expected a JSON object; etcdctl prints one"},
		{"{\"path\":\"/a\",\n\"value\":}", "line 2: unexpected token"},
		{"{\"path\":\"/a\",\"value\":1}", "line 1: \"value\" must be a string"},
		{"{\"path\":\"/a\",\"value_base64\":\"eXo\"}", "line 1: \"value_base64\" is not"},
		{"{\"path\":\"/a\",\"value\":\"\",\"ttl\":1}", "line 1: unknown field \"ttl\""},
		{"{\"path\":\"/a\",\"vlaue\":\"\"}",
			"line 1: unknown field \"vlaue\"; did you mean value?"},
		{"{\"path\":\"/a\",\"value\":\"\"}\n{\"path\":\"/a\",\"value\":\"\"}",
			"line 2: /a: line 1 has"},
		{"{\"path\":\"/a\",\"value\":\"\", }", "line 1: JSON allows no comma"},
		{"{\n// c\n}", "line 2: a comment must stand between objects"},
		{"{\"path\":\"/a\\u0000b\",\"value\":\"\"}", "line 1: \"path\" must"},
		{"{\"path\":\"/a//b\",\"value\":\"\"}", "line 1: \"/a//b\" is not"},
		{"{\"path\":\"/\",\"value\":\"\"}", "line 1: \"/\" is not"},
		{"{\"key\":\"a\",\"value\":\"text\"}", "line 1: needs \"path\""},
		{"{\"kvs\":[{\"key\":\"YQ==\"},{\"key\":\"L2E=\"}]}",
			"0 0 0 1:/a= !line 1, key 2: /a: an earlier key has"},
		{"{\"kvs\":[{\"key\":\"OmE=\"}]}", "0 0 0 !line 1, key 1: /:a would be"},
		{"{\"kvs\":[],\"more\":true}", "line 1: this export of etcd lacks keys"},
		{"[{\"key\":\"a\",\"flags\":0,\"value\":\"\"}\n", "line 2: expected \",\""},
		{"\xff\xfe{", "line 1: a NUL byte, or invalid UTF-16"},
	};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		const char *got = read_as_text(cases[i][0], "");

		cr_assert(strncmp(got, cases[i][1], strlen(cases[i][1])) == 0, "%s", got);
	}
}

Test(import_file, a_document_that_was_cut_anywhere_is_refused)
{
	const char *const texts[] = {etcd, consul};
	char fault[IMPORT_FAULT_SIZE];
	struct import_file file;
	size_t len;
	size_t i;

	for (i = 0; i < 2; i++) {
		for (len = 1; len < strlen(texts[i]) - 1; len++) {
			char *cut = memcpy(
				malloc(len), texts[i], len); /* the sanitizer guards its end */

			cr_assert_eq(
				blx__import_file_parse(cut, len, "", &file, fault), BLX_EINVAL);
			free(cut);
		}
	}
}

Test(import_file, the_api_of_consul_is_read_like_its_export)
{
	cr_assert_str_eq(
		read_as_text("[{\"Key\":\"a/\",\"Flags\":0,\"Value\":null},{\"Key\":\"a/b\","
			     "\"Flags\":1,\"Value\":\"dg==\",\"Session\":\"adf4\"}]",
			""),
		"1 1 1 1:/a/b=v");
}

/* All keys of up to six of these bytes. */
Test(import_file, decoding_a_path_returns_its_key)
{
	for (unsigned number = 4; number < 1U << 14; number++) {
		char fault[IMPORT_FAULT_SIZE];
		struct import_file file;
		char decoded[16] = "";
		char key[16] = "";
		char text[80];
		size_t len = 0;
		size_t end;

		for (unsigned digits = number; digits > 3; digits /= 4) {
			key[len++] = "/a.%"[digits % 4];
		}
		(void)snprintf(text, sizeof text,
			"[{\"key\":\"%s\",\"flags\":0,\"value\":\"dg==\"}]", key);
		cr_assert_eq(blx__import_file_parse(text, strlen(text), "", &file, fault), 0);
		cr_assert_eq(file.count, 1, "%s: %s", key, fault);
		end = 0;
		for (const char *at = file.entries[0].path + 1; *at != '\0';
			at += *at == '%' ? 3 : 1) {
			decoded[end++] =
				*at != '%' ? *at
					   : (char)strtol((char[]){at[1], at[2], 0}, NULL, 16);
		}
		if (len > 1 && key[len - 1] == '/' && key[len - 2] != '/') {
			decoded[end] = '/';
		}
		cr_assert_str_eq(decoded, key + (len > 1 && key[0] == '/' && key[1] != '/'));
		blx__import_file_finish(&file);
	}
}
