/* SPDX-License-Identifier: Apache-2.0 */
/* Waits of a client whose rights to watch are limited. tests/testing has the other cases. */
#include "client/kit/await.h"
#include "client/kit/change.h"
#include "core/base/error.h"
#include "one.h"
#include "support/test.h"

#define PATH "/:reservations/x"

/* The record changes once, after this many checks. */
#define CHANGE_AT 3

static struct one one;
static blx_client *alice;
static unsigned checks;

static void begin(void)
{
	one_init(&one, true);
	alice = one_open_client(&one, "alice");
	(void)one_put(&one, PATH, "{\"node\":\"a\",\"cpu\":1}");
	(void)one_put(&one, "/:acl/read",
		"{\"subject\":\"*\",\"pattern\":\"/**\",\"rights\":[\"read\"]}");
	(void)one_put(&one, "/:config/acl.enabled", "1");
}

static void end(void)
{
	blx_client_free(alice);
	one_finish(&one);
}

static int check(struct blx__await *await, blx_error *error)
{
	blx_value *value;

	cr_assert_eq(blx_get(alice, PATH, NULL, &value, NULL, error), 0, "%s", error->message);
	blx__await_record(await, BLX_RECORD_RESERVATION, "x", blx_value_revision(value));
	blx_value_free(value);
	if (++checks == CHANGE_AT) {
		(void)one_put(&one, PATH, "{\"node\":\"a\",\"cpu\":2}");
	}
	(void)blx__error_set(error, BLX_ETIMEOUT, "not yet");
	return checks < *(unsigned *)await->data ? BLX__AWAIT_PENDING : 0;
}

/* With a pause of a second between most of them, these checks would not fit into the time. */
static void assert_polls(void)
{
	unsigned count = 25;
	struct blx__await await = {.client = alice,
		.until_ns = blx__until_ns(15000),
		.poll_ms = 20,
		.check = check,
		.data = &count};

	cr_assert_eq(blx__await(&await, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(checks, count);
	cr_assert_str_eq(await.path, PATH);
}

Test(await, polls_if_the_watch_is_refused, .init = begin, .fini = end)
{
	assert_polls();
}

Test(await, polls_if_the_rules_hide_the_events, .init = begin, .fini = end)
{
	(void)one_put(&one, "/:acl/watch",
		"{\"subject\":\"*\",\"pattern\":\"/app/**\",\"rights\":[\"watch\"]}");
	assert_polls();
}
