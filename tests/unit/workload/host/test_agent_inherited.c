/* SPDX-License-Identifier: Apache-2.0 */
/* A unit of a removed service runs here, and copies on other hosts have the same unit. */
#include "fleet.h"
#include "support/test.h"

#include <stdio.h>

#define S UINT64_C(1000000000)

enum { WATCHES_MAX = 4 };

static struct fleet_host host = {.name = "A"};
static struct blx__unit_watch *watches[WATCHES_MAX];
static bool is_answering;
static struct blx__unit_call *pending;

static void fake_call(struct blx__units *units, struct blx__unit_call *call)
{
	cr_assert_null(pending);
	pending = call;
}

static void replace_watch(const struct blx__unit_watch *old, struct blx__unit_watch *new)
{
	size_t i = 0;

	while (i < WATCHES_MAX && watches[i] != old) {
		i++;
	}
	cr_assert_lt(i, WATCHES_MAX);
	watches[i] = new;
}

static int fake_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	replace_watch(NULL, watch);
	return 0;
}

static void fake_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	replace_watch(watch, NULL);
}

static int fake_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	return 0;
}

static int fake_found(struct blx__units *units, blx__units_found cb, void *data)
{
	cb(data, "", "app.service");
	return 0;
}

static void begin(void)
{
	static const struct blx__units_ops ops = {.call = fake_call,
		.found = fake_found,
		.watch = fake_watch,
		.unwatch = fake_unwatch,
		.hold = fake_hold};

	fleet_init(10 * S);
	fleet.now_ns = 100 * S;
	fleet_host_init(&host, &ops);
}

static void end(void)
{
	blx__agent_end(&host.agent);
	if (pending != NULL) {
		pending->done(pending, &(blx_error){.code = BLX_ECANCELED});
	}
	fleet_host_finish(&host);
	fleet_finish();
}

static void pass_seconds(unsigned count)
{
	blx_unit_status status = {
		.size = sizeof status, .load = BLX_UNIT_LOADED, .active = BLX_UNIT_ACTIVE};

	while (count-- > 0) {
		fleet.now_ns += S;
		blx__agent_lease(&host.agent, fleet.now_ns + 10 * S);
		blx__agent_look(&host.agent);
		for (size_t i = 0; is_answering && i < WATCHES_MAX; i++) {
			if (watches[i] != NULL) {
				watches[i]->changed(watches[i], &status);
			}
		}
	}
}

static void put_copy(const char *path, const char *node)
{
	char text[256];

	(void)snprintf(text, sizeof text,
		"{\"state\":\"Running\",\"node\":\"%s\",\"owner\":\"%s\",\"wanted\":\"Running\","
		"\"epoch\":1,\"shared\":true,\"unit\":\"app.service\",\"copy_of\":\"app\","
		"\"copy_digest\":1}",
		node, node);
	feed_put(&fleet.feed, path, text);
}

Test(agent_inherited, the_stop_outlasts_the_copy_that_had_it, .init = begin, .fini = end)
{
	put_copy("/:services/app.1", "B");
	put_copy("/:services/app.2", "C");
	pass_seconds(3);
	cr_assert_null(pending);

	feed_delete_tree(&fleet.feed, "/:services/app.1");
	pass_seconds(3);
	is_answering = true;
	pass_seconds(3);

	cr_assert_not_null(pending, "the unit runs on");
	cr_assert_eq(pending->verb, BLX_UNIT_STOP);
}
