/* SPDX-License-Identifier: Apache-2.0 */
/* The leader hurries while many services wait for the same node, and only then. */
#include "core/base/assert.h"
#include "core/base/time.h"
#include "unit/workload/host/fleet.h"

#include <stdio.h>

#define SERVICES 200

static unsigned passes;

static struct blx__image *leader_pin(void *data)
{
	passes++;
	return blx__machine_pin(fleet.feed.machine);
}

static struct fleet_host *find_host(const char *name)
{
	static struct fleet_host host = {.member = 1};

	host.heard_ns = fleet.now_ns;
	host.kept_ns = fleet.now_ns;
	return &host;
}

static void pass_millisecond(void)
{
	fleet.now_ns += BLX__NS_PER_MS;
	fleet_lead(0, true);
}

int main(void)
{
	const struct blx__roll *placements = &fleet.leaders[0].scene.rolls[BLX__SCENE_PLACEMENTS];
	unsigned ms = 0;

	fleet_init(5 * FLEET_S);
	fleet.find = find_host;
	fleet.leader_ops.pin = leader_pin;
	feed_put(&fleet.feed, "/:nodes/n",
		"{\"status\":\"Active\",\"health\":\"Healthy\",\"lease\":5000,\"member\":1}");
	for (unsigned i = 0; i < SERVICES; i++) {
		char path[BLX_NAME_SIZE];

		(void)snprintf(path, sizeof path, "/:services/s%u", i);
		feed_put(&fleet.feed, path,
			"{\"state\":\"Stopped\",\"node\":\"\",\"wanted\":\"Running\"}");
	}
	for (; placements->count < SERVICES && ms < 10000; ms++) {
		pass_millisecond();
	}
	(void)fprintf(stderr, "%zu services were placed in %u ms\n", placements->count, ms);
	POST(ms < 1000);

	passes = 0;
	for (ms = 0; ms < 1000; ms++) {
		pass_millisecond();
	}
	POST(passes <= 50);
	fleet_finish();
	return 0;
}
