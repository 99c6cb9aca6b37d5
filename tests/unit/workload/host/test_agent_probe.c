/* SPDX-License-Identifier: Apache-2.0 */
/* Where the agent sends its probes. Link with --wrap=blx__probe_begin. */
#include "fleet.h"
#include "support/test.h"
#include "workload/host/check/prober.h"

#include <stdio.h>
#include <string.h>

static struct fleet_host host = {.name = "A"};
static struct blx__unit_watch *watched;
static struct blx__unit_call *pending;

static void note_call(struct blx__units *units, struct blx__unit_call *call)
{
	(void)units;
	pending = call;
}

static int note_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	(void)units;
	(void)error;
	watched = watch;
	return 0;
}

static void note_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	(void)units;
	(void)watch;
	watched = NULL;
}

static const struct blx__units_ops units_ops = {.call = note_call,
	.found = fleet_found,
	.watch = note_watch,
	.unwatch = note_unwatch,
	.hold = fleet_hold};

static void tell(int active)
{
	blx_unit_status status = {.size = sizeof status, .load = BLX_UNIT_LOADED, .active = active};

	if (watched != NULL) {
		watched->changed(watched, &status);
	}
}

static bool submit_nothing(const struct blx__txn *txn, uint64_t number, void *data)
{
	(void)txn;
	(void)number;
	(void)data;
	return false;
}

static struct blx__probe_request probed;

__typeof__(blx__probe_begin) __wrap_blx__probe_begin;

/* Notes the request, and begins nothing. */
struct blx__probe *__wrap_blx__probe_begin(
	struct blx__prober *prober, const struct blx__probe_request *request)
{
	(void)prober;
	if (request->kind == BLX__PROBE_TCP) {
		probed = *request;
	}
	return NULL;
}

static void start_checked(unsigned epoch, const char *address)
{
	blx_error no_error = BLX_ERROR_INIT;
	char text[512];

	(void)snprintf(text, sizeof text,
		"{\"state\":\"Starting\",\"node\":\"A\",\"owner\":\"A\",\"wanted\":\"Running\","
		"\"epoch\":%u,\"address\":\"%s\",\"ports\":{\"main\":80},\"check\":{\"tcp\":"
		"\"main\"}}",
		epoch, address);
	feed_put(&fleet.feed, "/:services/web", text);
	memset(&probed, 0, sizeof probed);
	for (int i = 0; i < 10; i++) {
		struct blx__unit_call *call = pending;

		if (call != NULL) {
			pending = NULL;
			tell(BLX_UNIT_ACTIVE);
			call->done(call, &no_error);
		} else if (watched != NULL) {
			tell(i < 2 && epoch == 1 ? BLX_UNIT_INACTIVE : BLX_UNIT_ACTIVE);
		}
		fleet.now_ns += FLEET_S;
		blx__agent_lease(&host.agent, fleet.now_ns + 10 * FLEET_S);
		blx__agent_look(&host.agent);
	}
}

/* The host never sees the service stopped between its two definitions. */
Test(agent_probes, a_probe_goes_to_the_address_of_the_current_definition)
{
	fleet_init(10 * FLEET_S);
	fleet.now_ns = 100 * FLEET_S;
	fleet.agent_ops.submit = submit_nothing;
	fleet_host_init(&host, &units_ops);
	host.agent.own_address = "127.0.0.1:1";
	feed_put(&fleet.feed, "/:config/version", "5");
	start_checked(1, "10.0.0.50/24");
	cr_assert_str_eq(probed.address, "10.0.0.50/24");
	start_checked(2, "10.0.0.51/24");
	cr_assert_str_eq(probed.address, "10.0.0.51/24");
	cr_assert_null(pending);
	blx__agent_end(&host.agent);
	fleet_host_finish(&host);
	fleet_finish();
}
