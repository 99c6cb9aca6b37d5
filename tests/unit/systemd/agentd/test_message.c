/* SPDX-License-Identifier: Apache-2.0 */
/* What comes from the other end: as it was written, or not at all. */
#include "core/base/mem.h"
#include "core/base/rng.h"
#include "support/pipe_net.h"
#include "support/seed.h"
#include "support/test.h"
#include "systemd/agentd/message.h"

#include <string.h>

static struct blx__buf buf;

static void begin(void)
{
	blx__buf_init(&buf);
}

static void end(void)
{
	blx__buf_finish(&buf);
}

/* ---- there and back ------------------------------------------------------------- */

static const struct blx__unit_watch watch = {.manager = "user:1000",
	.unit = "web@1.service",
	.program = "/usr/bin/web",
	.gated = true,
	.stop_timeout_ms = 1500};

static const char *const argv[] = {"/usr/bin/web", "", "--name=a b", NULL};
static const struct blx__unit_setup setup = {.service = "web",
	.node = "n1",
	.epoch = 7,
	.argv = argv,
	.stop_timeout_ms = 1500,
	.exclusive = true};
static const struct blx__unit_call call = {.verb = BLX_UNIT_START,
	.manager = "",
	.unit = "web.service",
	.setup = &setup,
	.timeout_ms = 9};

static const struct blx__hold_unit held[] = {
	{.manager = "", .unit = "a.service", .epoch = 1}, {"user:7", "b.service", UINT64_MAX}};
static const struct blx__hold hold = {.until_ns = 12345678901, .units = held, .count = 2};

static const blx_unit_status status = {.size = sizeof status,
	.load = BLX_UNIT_LOADED,
	.active = BLX_UNIT_HAS_FAILED,
	.job = 1,
	.main_pid = 4,
	.restarts = 5,
	.sub = "failed",
	.result = "exit-code",
	.text = "what it said",
	.ended = 1,
	.cause = "exit-code: exit status 1",
	.id = "web.service"};

Test(agentd_message, a_watch_is_read_as_written, .init = begin, .fini = end)
{
	struct blx__unit_watch got;

	blx__agentd_put_watch(&buf, &watch);

	cr_assert_eq(blx__agentd_get_watch(buf.data, buf.len, &got), 0);
	cr_assert_str_eq(got.manager, watch.manager);
	cr_assert_str_eq(got.unit, watch.unit);
	cr_assert_str_eq(got.program, watch.program);
	cr_assert(got.gated && !got.is_probe);
	cr_assert_eq(got.stop_timeout_ms, 1500);
}

#define DIGEST "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

Test(agentd_message, a_user_and_a_program_are_read_only_if_they_are_valid, .init = begin,
	.fini = end)
{
	static const char *const cases[][2] = {
		{"app", "../../../usr"}, {"0", DIGEST}, {"app", NULL}, {"app", DIGEST}};
	struct blx__unit_watch asking = watch;
	struct blx__unit_setup with = setup;
	struct blx__unit_call asked = call;
	struct blx__agentd_call got;
	blx_unit_status seen;

	asked.setup = &with;
	for (size_t i = 0; i < 4; i++) {
		with.user = cases[i][0];
		with.program_sha256 = cases[i][1];
		blx__buf_reset(&buf);
		blx__agentd_put_call(&buf, &asked);
		cr_assert_eq(blx__agentd_get_call(buf.data, buf.len, &got), i < 2 ? BLX_EPROTO : 0);
		blx__agentd_call_finish(&got);
	}
	cr_assert_str_eq(got.setup.user, "app");
	cr_assert_str_eq(got.setup.program_sha256, DIGEST);

	asking.user = "app";
	asking.is_delivered = true;
	blx__buf_reset(&buf);
	blx__agentd_put_watch(&buf, &asking);
	cr_assert_eq(blx__agentd_get_watch(buf.data, buf.len, &asking), 0);
	cr_assert(asking.is_delivered && strcmp(asking.user, "app") == 0);

	asking = watch;
	asking.program = NULL;
	asking.user = "app";
	blx__buf_reset(&buf);
	blx__agentd_put_watch(&buf, &asking);
	cr_assert_eq(blx__agentd_get_watch(buf.data, buf.len, &asking), 0);
	cr_assert_null(asking.user);

	blx__buf_reset(&buf);
	blx__agentd_put_status(
		&buf, &status, &(struct blx__unit_watch){.run_user = "a", .run_uid = 7});
	cr_assert_eq(blx__agentd_get_status(buf.data, buf.len, &seen, &asking), 0);
	cr_assert(asking.run_uid == 7 && strcmp(asking.run_user, "a") == 0);
}

Test(agentd_message, only_an_exclusive_unit_has_an_address_and_only_a_valid_one, .init = begin,
	.fini = end)
{
	struct blx__unit_setup with = *call.setup;
	struct blx__unit_call asked = call;
	struct blx__agentd_call got;

	asked.setup = &with;
	for (int i = 0; i < 3; i++) {
		with.address = i == 0 ? "10.0.0.5 x" : "10.0.0.5/24";
		with.exclusive = i != 1;
		blx__buf_reset(&buf);
		blx__agentd_put_call(&buf, &asked);
		cr_assert_eq(blx__agentd_get_call(buf.data, buf.len, &got), i < 2 ? BLX_EPROTO : 0);
	}
	cr_assert_str_eq(got.setup.address, "10.0.0.5/24");
	blx__agentd_call_finish(&got);
}

Test(agentd_message, only_a_shared_unit_delays_a_shutdown, .init = begin, .fini = end)
{
	struct blx__unit_setup with = *call.setup;
	struct blx__unit_call asked = call;
	struct blx__agentd_call got;

	asked.setup = &with;
	with.shutdown_delay_ms = 2000;
	for (int i = 0; i < 2; i++) {
		with.exclusive = i == 0;
		blx__buf_reset(&buf);
		blx__agentd_put_call(&buf, &asked);
		cr_assert_eq(
			blx__agentd_get_call(buf.data, buf.len, &got), i == 0 ? BLX_EPROTO : 0);
	}
	cr_assert_eq(got.setup.shutdown_delay_ms, 2000);
	blx__agentd_call_finish(&got);
}

Test(agentd_message, a_call_is_read_as_written, .init = begin, .fini = end)
{
	struct blx__agentd_call got;
	size_t i;

	blx__agentd_put_call(&buf, &call);

	cr_assert_eq(blx__agentd_get_call(buf.data, buf.len, &got), 0);
	cr_assert_eq(got.unit.verb, BLX_UNIT_START);
	cr_assert_str_eq(got.unit.unit, call.unit);
	cr_assert_eq(got.unit.setup, &got.setup);
	cr_assert_str_eq(got.setup.service, "web");
	cr_assert_str_eq(got.setup.node, "n1");
	cr_assert_eq(got.setup.epoch, 7);
	cr_assert(got.setup.exclusive);
	for (i = 0; argv[i] != NULL; i++) {
		cr_assert_str_eq(got.setup.argv[i], argv[i]);
	}
	cr_assert_null(got.setup.argv[i]);
	blx__agentd_call_finish(&got);
}

Test(agentd_message, a_call_has_as_many_words_as_a_record, .init = begin, .fini = end)
{
	static const char *many[BLX__WORDS_MAX + 2];
	static char script[BLX__COMMAND_SIZE];
	struct blx__unit_setup with = setup;
	struct blx__unit_call asked = call;
	struct blx__agentd_call got;

	memset(script, 'x', sizeof script - 1);
	for (size_t i = 0; i < BLX__WORDS_MAX; i++) {
		many[i] = i == BLX__WORDS_MAX - 1 ? script : "a";
	}
	with.argv = many;
	asked.setup = &with;
	blx__agentd_put_call(&buf, &asked);
	cr_assert_eq(blx__agentd_get_call(buf.data, buf.len, &got), 0);
	cr_assert_str_eq(got.setup.argv[BLX__WORDS_MAX - 1], script);
	cr_assert_null(got.setup.argv[BLX__WORDS_MAX]);
	blx__agentd_call_finish(&got);

	many[BLX__WORDS_MAX] = "a";
	blx__buf_reset(&buf);
	blx__agentd_put_call(&buf, &asked);
	cr_assert_eq(blx__agentd_get_call(buf.data, buf.len, &got), BLX_EPROTO);
}

Test(agentd_message, a_call_without_a_setup_has_none, .init = begin, .fini = end)
{
	struct blx__unit_call stop = {
		.verb = BLX_UNIT_STOP, .manager = "system", .unit = "web.service"};
	struct blx__agentd_call got;

	blx__agentd_put_call(&buf, &stop);

	cr_assert_eq(blx__agentd_get_call(buf.data, buf.len, &got), 0);
	cr_assert_null(got.unit.setup);
}

Test(agentd_message, a_hold_is_read_as_written, .init = begin, .fini = end)
{
	struct blx__hold_unit *units;
	struct blx__hold got;

	blx__agentd_put_hold(&buf, &hold);

	cr_assert_eq(blx__agentd_get_hold(buf.data, buf.len, &got, &units), 0);
	cr_assert_eq(got.until_ns, hold.until_ns);
	cr_assert_eq(got.count, 2);
	cr_assert_str_eq(got.units[1].manager, "user:7");
	cr_assert_str_eq(got.units[1].unit, "b.service");
	cr_assert_eq(got.units[1].epoch, UINT64_MAX);
	blx__free(units);
}

Test(agentd_message, only_a_limit_can_keep_a_shorter_one, .init = begin, .fini = end)
{
	static const struct blx__hold_unit sent[] = {
		{.manager = "", .unit = "a.service", .fence_ms = 100, .keeps_shorter = true},
		{.manager = "", .unit = "b.service", .fence_ms = 100},
		{.manager = "", .unit = "c.service", .keeps_shorter = true}};
	struct blx__hold_unit *units;
	struct blx__hold got;

	blx__agentd_put_hold(&buf, &(struct blx__hold){.until_ns = 1, .units = sent, .count = 3});

	cr_assert_eq(blx__agentd_get_hold(buf.data, buf.len, &got, &units), 0);
	for (size_t i = 0; i < 3; i++) {
		cr_assert_eq(units[i].fence_ms, sent[i].fence_ms);
		cr_assert_eq(units[i].keeps_shorter, i == 0, "an older agentd refuses the flag");
	}
	blx__free(units);
}

Test(agentd_message, a_state_is_read_as_written, .init = begin, .fini = end)
{
	blx_unit_status got;

	blx__agentd_put_status(&buf, &status, NULL);

	cr_assert_eq(blx__agentd_get_status(buf.data, buf.len, &got, NULL), 0);
	cr_assert_eq(memcmp(&got, &status, sizeof got), 0);
}

Test(agentd_message, an_error_is_read_as_written, .init = begin, .fini = end)
{
	blx_error error = BLX_ERROR_INIT;
	blx_error got;

	(void)blx__error_set(&error, BLX_EPERM, "not on the list");
	blx__agentd_put_error(&buf, &error);

	cr_assert_eq(blx__agentd_get_error(buf.data, buf.len, &got), 0);
	cr_assert_eq(got.code, BLX_EPERM);
	cr_assert_str_eq(got.message, "not on the list");
}

/* ---- what is refused ------------------------------------------------------------ */

Test(agentd_message, names_that_lead_elsewhere_are_refused, .init = begin, .fini = end)
{
	static const char *const units[] = {"../../x.service", "a;b.service", "web", "",
		"a b.service", "50%n.service", "a\n9 - sshd.service", "/etc/x.service"};
	static const char *const managers[] = {
		"user", "user:", "user:-1", "user:01", "root", "../x"};
	struct blx__unit_watch one = watch;
	struct blx__unit_watch got;
	size_t i;

	for (i = 0; i < sizeof units / sizeof units[0]; i++) {
		one.unit = units[i];
		blx__buf_reset(&buf);
		blx__agentd_put_watch(&buf, &one);
		cr_assert_eq(
			blx__agentd_get_watch(buf.data, buf.len, &got), BLX_EPROTO, "%s", units[i]);
	}
	one.unit = watch.unit;
	for (i = 0; i < sizeof managers / sizeof managers[0]; i++) {
		one.manager = managers[i];
		blx__buf_reset(&buf);
		blx__agentd_put_watch(&buf, &one);
		cr_assert_eq(blx__agentd_get_watch(buf.data, buf.len, &got), BLX_EPROTO, "%s",
			managers[i]);
	}
}

Test(agentd_message, unknown_verbs_are_refused, .init = begin, .fini = end)
{
	static const int verbs[] = {0, BLX_UNIT_KILL + 1, 255};
	struct blx__agentd_call got;
	size_t i;

	for (i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
		struct blx__unit_call one = call;

		one.verb = verbs[i];
		blx__buf_reset(&buf);
		blx__agentd_put_call(&buf, &one);
		cr_assert_eq(blx__agentd_get_call(buf.data, buf.len, &got), BLX_EPROTO);
	}
}

/* ---- any bytes ------------------------------------------------------------------ */

/* Writes the n-th valid message. Returns its kind. */
static uint8_t write_valid(size_t n)
{
	blx_error error = BLX_ERROR_INIT;

	blx__buf_reset(&buf);
	switch (n % 5) {
	case 0:
		blx__agentd_put_watch(&buf, &watch);
		return BLX__AGENTD_WATCH;
	case 1:
		blx__agentd_put_call(&buf, &call);
		return BLX__AGENTD_CALL;
	case 2:
		blx__agentd_put_hold(&buf, &hold);
		return BLX__AGENTD_HOLD;
	case 3:
		blx__agentd_put_status(&buf, &status, NULL);
		return BLX__AGENTD_STATUS;
	default:
		(void)blx__error_set(&error, BLX_EPERM, "no");
		blx__agentd_put_error(&buf, &error);
		return BLX__AGENTD_DONE;
	}
}

static int decode_hold(const uint8_t *data, size_t len)
{
	struct blx__hold_unit *units;
	struct blx__hold got;
	int rv = blx__agentd_get_hold(data, len, &got, &units);

	if (rv == 0) {
		blx__free(units);
	}
	return rv;
}

/* In memory of exactly that length, so that a sanitizer sees a read beyond it. */
static int decode(uint8_t kind, size_t len)
{
	uint8_t *exact = blx__memdup(buf.data, len);
	struct blx__unit_watch a_watch;
	struct blx__agentd_call a_call = {.argv = NULL};
	blx_unit_status a_status;
	blx_error an_error;
	int rv = kind == BLX__AGENTD_WATCH    ? blx__agentd_get_watch(exact, len, &a_watch)
		 : kind == BLX__AGENTD_CALL   ? blx__agentd_get_call(exact, len, &a_call)
		 : kind == BLX__AGENTD_HOLD   ? decode_hold(exact, len)
		 : kind == BLX__AGENTD_STATUS ? blx__agentd_get_status(exact, len, &a_status, NULL)
					      : blx__agentd_get_error(exact, len, &an_error);

	blx__agentd_call_finish(&a_call);
	blx__free(exact);
	return rv;
}

Test(agentd_message, a_message_that_is_cut_short_is_refused, .init = begin, .fini = end)
{
	size_t n;

	for (n = 0; n < 5; n++) {
		uint8_t kind = write_valid(n);
		size_t whole = buf.len;
		size_t len;

		cr_assert_eq(decode(kind, whole), 0);
		for (len = 0; len < whole; len++) {
			bool is_shorter_hold = kind == BLX__AGENTD_HOLD && (len == 8 || len == 30);

			cr_assert_eq(decode(kind, len), is_shorter_hold ? 0 : BLX_EPROTO,
				"kind %u, %zu of %zu bytes", kind, len, whole);
		}
	}
}

Test(agentd_message, no_bytes_do_harm, .init = begin, .fini = end)
{
	struct blx__rng rng;
	size_t n;

	blx__rng_init(&rng, seed_any());
	for (n = 0; n < 200000; n++) {
		uint8_t kind = write_valid(n);
		size_t changes = 1 + blx__rng_below(&rng, 4);

		while (changes-- > 0) {
			buf.data[blx__rng_below(&rng, buf.len)] = (uint8_t)blx__rng_u64(&rng);
		}
		(void)decode(kind, 1 + blx__rng_below(&rng, buf.len));
	}
}
