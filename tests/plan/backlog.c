/* SPDX-License-Identifier: Apache-2.0 */
/* Many services wait for the same node. */
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/time.h"
#include "unit/workload/host/fleet.h"
#include "workload/leader/decide/hand.h"

#include <stdio.h>
#include <string.h>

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

static size_t count_placed(void)
{
	struct blx__image *image = blx__machine_pin(fleet.feed.machine);
	size_t count = blx__tree_count_at(
		blx__image_tree(image), (const uint8_t *)":placement", strlen(":placement"));

	blx__image_unref(image);
	return count;
}

static void pass_until(unsigned count)
{
	while (passes < count) {
		pass_millisecond();
	}
}

static void begin(void)
{
	char version[16];

	fleet_init(5 * FLEET_S);
	fleet.find = find_host;
	fleet.leader_ops.pin = leader_pin;
	passes = 0;
	(void)snprintf(version, sizeof version, "%u", (unsigned)BLX__FORMAT_COLOCATION);
	feed_put(&fleet.feed, "/:config/version", version);
	feed_put(&fleet.feed, "/:nodes/n",
		"{\"status\":\"Active\",\"health\":\"Healthy\",\"lease\":5000,\"member\":1,"
		"\"memory\":1000}");
	pass_until(2); /* a new leader pins twice */
	passes = 0;
}

/* fields: each with a comma before it. Shared services wait for no gate. */
static void define(unsigned number, const char *fields)
{
	char path[BLX_NAME_SIZE];
	char record[256];

	(void)snprintf(path, sizeof path, "/:services/s%u", number);
	(void)snprintf(record, sizeof record,
		"{\"state\":\"Stopped\",\"node\":\"\",\"wanted\":\"Running\",\"shared\":true%s}",
		fields);
	feed_put(&fleet.feed, path, record);
}

static void define_all(const char *fields)
{
	for (unsigned i = 0; i < SERVICES; i++) {
		define(i, fields);
	}
}

static void a_pass_places_as_many_as_it_has_moves(void)
{
	begin();
	define_all("");
	pass_until(SERVICES / BLX__MOVES_MAX + 1);
	POST(count_placed() == SERVICES);
	fleet_finish();
}

static void a_pass_fills_a_node_and_no_more(void)
{
	begin();
	define_all(",\"memory\":100");
	pass_until(1);
	POST(count_placed() == 10);
	fleet_finish();
}

static void a_service_keeps_apart_from_one_of_the_same_pass(void)
{
	begin();
	define(0, "");
	define(1, ",\"constraints\":[{\"kind\":\"apart-from\",\"values\":[\"s0\"]}]");
	pass_until(1);
	POST(count_placed() == 1);
	fleet_finish();
}

static int apply_beside_a_claim(const struct blx__txn *txn)
{
	if (count_placed() == 3) {
		feed_put(&fleet.feed, "/:capacity/n", "1"); /* as a client's reservation does */
	}
	return feed_apply(&fleet.feed, txn);
}

static int apply_beside_a_change(const struct blx__txn *txn)
{
	if (count_placed() == 1) {
		define(1, ",\"memory\":1");
	}
	return feed_apply(&fleet.feed, txn);
}

static void a_conflict_ends_the_placements_of_a_pass(
	int (*apply)(const struct blx__txn *txn), size_t placed)
{
	int (*plain)(const struct blx__txn *txn);

	begin();
	define_all("");
	plain = fleet.apply;
	fleet.apply = apply;
	pass_until(1);
	POST(count_placed() == placed);
	fleet.apply = plain;
	pass_until(2);
	POST(count_placed() == placed + BLX__MOVES_MAX);
	fleet_finish();
}

/* A node gets one colocation in a pass. */
static void the_leader_hurries_only_while_many_wait(void)
{
	unsigned ms = 0;

	begin();
	for (unsigned i = 0; i < SERVICES; i++) {
		char fields[64];

		(void)snprintf(fields, sizeof fields, ",\"colocation\":\"c%u\"", i);
		define(i, fields);
	}
	for (; count_placed() < SERVICES && ms < 10000; ms++) {
		pass_millisecond();
	}
	(void)fprintf(stderr, "%zu services were placed in %u ms\n", count_placed(), ms);
	POST(passes >= SERVICES && ms < 1000);

	passes = 0;
	for (ms = 0; ms < 1000; ms++) {
		pass_millisecond();
	}
	POST(passes <= 50);
	fleet_finish();
}

int main(void)
{
	a_pass_places_as_many_as_it_has_moves();
	a_pass_fills_a_node_and_no_more();
	a_service_keeps_apart_from_one_of_the_same_pass();
	a_conflict_ends_the_placements_of_a_pass(apply_beside_a_claim, 3);
	a_conflict_ends_the_placements_of_a_pass(apply_beside_a_change, 1);
	the_leader_hurries_only_while_many_wait();
	return 0;
}
