/* SPDX-License-Identifier: Apache-2.0 */
/* The inputs of a start as bytes, which blixard-agentd reads as root. */
#include "store/record/input/delivery.h"

#include "store/record/table/added.h"
#include "support/test.h"
#include "support/txns.h"

static struct blx__delivery delivery;
static const char *options; /* of each input; NULL: none */

static int decode_inputs(unsigned kind, const char *name, const char *text, size_t count)
{
	struct blx__buf buf;
	int rv;

	blx__buf_init(&buf);
	blx__put_bytes(&buf, "", 1);
	(void)blx__buf_grow(&buf, 17); /* no pending restart, and no limits */
	while (count-- > 0) {
		blx__put_u8(&buf, (uint8_t)(options != NULL ? kind | 0x80 : kind));
		blx__put_bytes(&buf, name, strlen(name) + 1);
		blx__put_bytes(&buf, text, strlen(text) + 1);
		if (options != NULL) {
			blx__put_bytes(&buf, options, strlen(options) + 1);
		}
		blx__put_bytes(&buf, "x", 1);
	}
	cr_assert_eq(blx__delivery_decode(buf.data, buf.len - 1, &delivery), BLX_EPROTO);
	rv = blx__delivery_decode(buf.data, buf.len, &delivery);
	blx__buf_finish(&buf);
	return rv;
}

Test(delivery, names_that_could_leave_their_file_or_line_are_refused)
{
	static const char *const names[] = {
		"", "..", "../a", "a/b", ".env", "a:b", "a\nUser=0", "%n"};

	cr_assert_eq(decode_inputs(BLX__INPUT_FILE, "a.conf", "/:files/a", 1), 0);
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		cr_assert_eq(decode_inputs(BLX__INPUT_ENV, names[i], "", 1), BLX_EPROTO);
		cr_assert_eq(decode_inputs(BLX__INPUT_SECRET, names[i], "a", 1), BLX_EPROTO);
		cr_assert_eq(decode_inputs(BLX__INPUT_FILE, names[i], "/:files/a", 1), BLX_EPROTO);
	}
	cr_assert_eq(decode_inputs(BLX__INPUT_ENV, "BLIXARD_EPOCH", "9", 1), BLX_EPROTO);
	cr_assert_eq(decode_inputs(0, "a", "a", 1), BLX_EPROTO);
	cr_assert_eq(decode_inputs(BLX__INPUT_FILE + 1, "a", "a", 1), BLX_EPROTO);
}

Test(delivery, an_invalid_group_of_a_record_is_its_problem)
{
	static struct blx__service service = {.groups = {"web", "x%2Fy"}, .groups_count = 2};
	struct blx__buf buf = {0};

	blx__delivery_encode(&buf, &service, NULL);
	cr_assert_eq(blx__delivery_decode(buf.data, buf.len, &delivery), 0);
	cr_assert_not_null(strstr(delivery.problem, "groups: \"x%2Fy\" must be"));
	blx__buf_finish(&buf);
}

Test(delivery, the_number_of_secrets_is_limited)
{
	cr_assert_eq(decode_inputs(BLX__INPUT_SECRET, "a", "a", BLX__SOURCES_MAX), 0);
	cr_assert_eq(decode_inputs(BLX__INPUT_SECRET, "a", "a", BLX__SOURCES_MAX + 1), BLX_EPROTO);
}

Test(delivery, options_give_no_privilege_and_no_other_path)
{
	options = "owner=mosquitto,mode=0440";
	cr_assert_eq(decode_inputs(BLX__INPUT_SECRET, "a", "a", 1), 0);
	cr_assert(delivery.has_files);
	cr_assert_eq(decode_inputs(BLX__INPUT_SECRET, "../a", "a", 1), BLX_EPROTO);
	cr_assert_eq(decode_inputs(BLX__INPUT_ENV, "A", "a", 1), BLX_EPROTO);
	options = "mode=4755";
	cr_assert_eq(decode_inputs(BLX__INPUT_SECRET, "a", "a", 1), BLX_EPROTO);
	options = NULL;
}

static int put_at(uint32_t version, const char *path, const char *value)
{
	struct blx__key key = key_at(path);
	struct blx__txn_line line = line_at(BLX__TXN_PUT, &key, value);

	return blx__added_check_put(&line, version, NULL);
}

Test(delivery, inputs_need_cluster_version_4)
{
	static const char *const puts[][2] = {{"/:services/a", "{\"env\":{\"A\":\"\"}}"},
		{"/:services/a", "{\"secrets\":{\"a\":\"a\"}}"},
		{"/:services/a", "{\"enforce\":[\"cpu\"]}"}, {"/:secrets/a", "x"},
		{"/:secret-key", "x"}, {"/:files/a", "x"}};

	for (size_t i = 0; i < sizeof puts / sizeof puts[0]; i++) {
		cr_assert_eq(put_at(3, puts[i][0], puts[i][1]), BLX_EVERSION, "%zu", i);
		cr_assert_eq(put_at(4, puts[i][0], puts[i][1]), 0, "%zu", i);
	}
	cr_assert_eq(put_at(3, "/:services/a", "{\"env\":\"prod\"}"), 0, "a program's own field");
}

Test(delivery, options_need_cluster_version_6)
{
	static const char record[] = "{\"file_options\":{\"a\":\"mode=0440\"}}";

	cr_assert_eq(put_at(5, "/:services/a", record), BLX_EVERSION);
	cr_assert_eq(put_at(6, "/:services/a", record), 0);
}
