/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/channel.h"

#include "support/test.h"

#include <string.h>

static const struct blx__channel_ask asks[] = {
	{7, "n1", 9, BLX__CHANNEL_OPEN, .spec = {BLX__CHANNEL_VM_LOGS, 3, "web", 100, INT64_MAX}},
	{0, "n2", UINT64_MAX, BLX__CHANNEL_READ, .offset = 5, .wait_ms = BLX__CHANNEL_WAIT_MAX_MS},
	{0, "n3", 1, BLX__CHANNEL_WRITE, .offset = 6, .bytes = (const uint8_t *)"ab", .len = 2},
	{0, "n4", 2, .step = BLX__CHANNEL_CLOSE},
};

static int pass(const struct blx__channel_ask *ask)
{
	struct blx__channel_ask got;
	struct blx__buf buf;
	int rv;

	blx__buf_init(&buf);
	blx__channel_ask_put(&buf, ask);
	for (size_t len = 0; len < buf.len; len++) {
		cr_assert_eq(blx__channel_ask_get(buf.data, len, &got), BLX_EPROTO);
	}
	rv = blx__channel_ask_get(buf.data, buf.len, &got);
	if (rv == 0) {
		cr_assert(got.min_revision == ask->min_revision && got.id == ask->id);
		cr_assert(got.offset == ask->offset && got.wait_ms == ask->wait_ms);
		cr_assert(got.spec.number == ask->spec.number && got.spec.flags == ask->spec.flags);
		cr_assert_eq(got.spec.amount, ask->spec.amount);
		cr_assert_str_eq(got.node, ask->node);
		cr_assert_str_eq(got.spec.name, ask->spec.name);
		cr_assert(got.len == ask->len && (got.len == 0 || got.bytes[1] == 'b'));
	}
	blx__buf_finish(&buf);
	return rv;
}

Test(channel, each_step_is_read_as_written_and_no_prefix_of_it)
{
	for (size_t i = 0; i < sizeof asks / sizeof asks[0]; i++) {
		cr_assert_eq(pass(&asks[i]), 0, "%zu", i);
	}
}

Test(channel, values_beyond_their_limits_are_refused)
{
	struct blx__channel_ask odd[] = {asks[0], asks[0], asks[1], asks[3]};

	odd[0].spec.amount++;
	odd[1].spec.flags = 0x80;
	odd[2].wait_ms++;
	odd[3].step++;

	for (size_t i = 0; i < sizeof odd / sizeof odd[0]; i++) {
		cr_assert_eq(pass(&odd[i]), BLX_EPROTO, "%zu", i);
	}
}

Test(channel, a_line_of_the_helper_gives_its_code_and_message)
{
	static const struct {
		const char *line;
		int code;
		const char *text;
	} cases[] = {
		{"{\"code\":\"BLX_OK\",\"size\":4}", 0, ""},
		{"{\"progress\":{}}", 1, ""},
		{"{\"code\":\"BLX_ENOENT\",\"message\":\"no runner\"}", BLX_ENOENT, "no runner"},
		{"{\"code\":\"BLX_ENEW\",\"message\":\"new\"}", BLX_EFAILED, "new"},
		{"{\"code\":\"BLX_E?\"}", BLX_EFAILED, ""},
		{"{\"code\":\"BLX_OK\",\"size\":-1}", BLX_EPROTO, "malformed"},
		{"{\"code\":0}", BLX_EPROTO, "malformed"},
		{"", BLX_EPROTO, "malformed"},
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		const char *line = cases[i].line;
		blx_error error = BLX_ERROR_INIT;
		uint64_t size = 0;

		cr_assert_eq(blx__channel_answer_get(line, strlen(line), &size, &error),
			cases[i].code, "%s", line);
		cr_assert_not_null(strstr(error.message, cases[i].text), "%s", error.message);
		cr_assert_eq(size, i == 0 ? 4 : 0);
	}
}
