/* SPDX-License-Identifier: Apache-2.0 */
/* Many services wait for the same node. "plan-backlog COUNT" prints what that many cost. */
#include "core/base/assert.h"
#include "core/base/clock.h"
#include "core/base/format.h"
#include "core/base/time.h"
#include "unit/workload/host/fleet.h"
#include "workload/leader/decide/hand.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SERVICES 200

/* How the services come to the node "n". */
enum way { SHARDED = 1, COLOCATED = 2, MIGRATED = 4, WAYS = 8 };

static unsigned way;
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

static bool leader_holds(const char *name, uint64_t *ret_revision, void *data)
{
	*ret_revision = blx__machine_revision(fleet.feed.machine);
	return true;
}

static struct blx__scene_share leader_share(void *data)
{
	return (struct blx__scene_share){.is_sharded = true, .version = 1, .holds = leader_holds};
}

static void pass_millisecond(void)
{
	fleet.now_ns += BLX__NS_PER_MS;
	fleet_lead(0, true);
}

static size_t count_placed(void)
{
	const char *dir = way & MIGRATED ? ":reservations" : ":placement";
	struct blx__image *image = blx__machine_pin(fleet.feed.machine);
	size_t count =
		blx__tree_count_at(blx__image_tree(image), (const uint8_t *)dir, strlen(dir));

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
	static const char node[] = "{\"status\":\"Active\",\"health\":\"Healthy\",\"lease\":5000,"
				   "\"member\":1,\"memory\":1000}";
	char version[16];

	fleet_init(5 * FLEET_S);
	fleet.find = find_host;
	fleet.leader_ops.pin = leader_pin;
	fleet.leader_ops.share = way & SHARDED ? leader_share : NULL;
	passes = 0;
	(void)snprintf(version, sizeof version, "%u", (unsigned)BLX__FORMAT_COLOCATION);
	feed_put(&fleet.feed, "/:config/version", version);
	feed_put(&fleet.feed, "/:nodes/n", node);
	if (way & MIGRATED) {
		feed_put(&fleet.feed, "/:nodes/m", node);
	}
	pass_until(2); /* a new leader pins twice */
	passes = 0;
}

/* The target has accepted the migration. */
static void request_migration(unsigned number)
{
	char path[BLX_NAME_SIZE];
	char record[256];

	(void)snprintf(path, sizeof path, "/:migrations/%05u", number);
	(void)snprintf(record, sizeof record,
		"{\"service\":\"s%u\",\"from\":\"m\",\"to\":\"n\",\"state\":\"Preparing\","
		"\"answer_reason\":\"Accepted\",\"timeout\":3600000}",
		number);
	feed_put(&fleet.feed, path, record);
}

/* fields: each with a comma before it. Shared services wait for no gate. */
static void define(unsigned number, const char *fields)
{
	char path[BLX_NAME_SIZE];
	char colocation[64] = "";
	char record[512];

	if (way & COLOCATED) {
		(void)snprintf(colocation, sizeof colocation, ",\"colocation\":\"c%u\"", number);
	}
	(void)snprintf(path, sizeof path, "/:services/s%u", number);
	(void)snprintf(record, sizeof record, "{%s,\"wanted\":\"Running\",\"shared\":true%s%s}",
		way & MIGRATED ? "\"state\":\"Running\",\"node\":\"m\",\"owner\":\"m\",\"epoch\":1,"
				 "\"seen\":\"Running\",\"seen_node\":\"m\""
			       : "\"state\":\"Stopped\",\"node\":\"\"",
		colocation, fields);
	feed_put(&fleet.feed, path, record);
	if (way & MIGRATED) {
		request_migration(number);
	}
}

static void define_all(unsigned count, const char *fields)
{
	for (unsigned i = 0; i < count; i++) {
		define(i, fields);
	}
}

/* A joint transaction has fewer than BLX__MOVES_MAX, and the later steps of migrations take moves.
 */
static void a_pass_places_many(void)
{
	begin();
	define_all(SERVICES, "");
	pass_until(way & (SHARDED | MIGRATED) ? SERVICES / 25 : SERVICES / BLX__MOVES_MAX + 1);
	POST(count_placed() == SERVICES);
	fleet_finish();
}

static void a_pass_fills_a_node_and_no_more(void)
{
	begin();
	define_all(SERVICES / 10, ",\"memory\":100");
	pass_until(1);
	POST(count_placed() == 10);
	pass_until(3);
	POST(count_placed() == 10);
	fleet_finish();
}

static void only_the_first_of_two_gets_the_node(const char *first, const char *second)
{
	begin();
	define(0, first);
	define(1, second);
	pass_until(2);
	POST(count_placed() == 1);
	fleet_finish();
}

static void two_that_exclude_each_other_do_not_share_a_pass(void)
{
	static const char port[] = ",\"ports\":{\"http\":80}";
	static const char unit[] = ",\"unit\":\"web.service\"";

	only_the_first_of_two_gets_the_node(
		"", ",\"constraints\":[{\"kind\":\"apart-from\",\"values\":[\"s0\"]}]");
	only_the_first_of_two_gets_the_node(port, port);
	if (way & SHARDED && !(way & MIGRATED)) { /* two groups can each accept such a service */
		only_the_first_of_two_gets_the_node(unit, unit);
	}
}

static int apply_beside_a_claim(const struct blx__txn *txn)
{
	if (count_placed() == (way & SHARDED ? 0 : 3)) {
		feed_put(&fleet.feed, "/:capacity/n", "1"); /* as a client's reservation does */
	}
	return feed_apply(&fleet.feed, txn);
}

static int apply_beside_a_change(const struct blx__txn *txn)
{
	if (count_placed() == (way & SHARDED ? 0 : 1)) {
		define(1, ",\"memory\":1");
	}
	return feed_apply(&fleet.feed, txn);
}

/* Sharded services share a transaction, so none of them gets the node. */
static void a_conflict_ends_the_placements_of_a_pass(
	int (*apply)(const struct blx__txn *txn), size_t placed)
{
	int (*plain)(const struct blx__txn *txn);

	begin();
	define_all(10, "");
	plain = fleet.apply;
	fleet.apply = apply;
	pass_until(1);
	POST(count_placed() == (way & SHARDED ? 0 : placed));
	fleet.apply = plain;
	pass_until(2);
	POST(count_placed() == 10);
	fleet_finish();
}

static void the_leader_hurries_only_while_many_wait(void)
{
	unsigned ms = 0;

	begin();
	define_all(SERVICES, "");
	pass_until(1);
	for (; count_placed() < 3 * (size_t)BLX__MOVES_MAX; ms++) {
		pass_millisecond();
	}
	POST(passes == 3 && ms < 20);

	passes = 0;
	for (ms = 0; ms < 1000; ms++) {
		pass_millisecond();
	}
	POST(passes <= 50);
	fleet_finish();
}

static void print_cost(unsigned count)
{
	int64_t began_ns;

	begin();
	define_all(count, "");
	began_ns = blx__read_clock_ns(CLOCK_THREAD_CPUTIME_ID);
	while (count_placed() < count) {
		pass_until(passes + 1);
	}
	printf("%5u passes, %7.3f s of CPU time: %s%s%s\n", passes,
		(double)(blx__read_clock_ns(CLOCK_THREAD_CPUTIME_ID) - began_ns) / 1e9,
		way & SHARDED ? "sharded " : "", way & COLOCATED ? "colocations" : "services",
		way & MIGRATED ? " that migrate" : "");
	fleet_finish();
}

int main(int argc, char **argv)
{
	if (argc > 1) {
		for (way = 0; way < WAYS; way++) {
			print_cost((unsigned)strtoul(argv[1], NULL, 10));
		}
		return 0;
	}
	the_leader_hurries_only_while_many_wait();
	for (way = 0; way < WAYS; way++) {
		(void)fprintf(stderr, "way %u\n", way); /* for a failure */
		a_pass_places_many();
		a_pass_fills_a_node_and_no_more();
		two_that_exclude_each_other_do_not_share_a_pass();
		a_conflict_ends_the_placements_of_a_pass(apply_beside_a_claim, 3);
		a_conflict_ends_the_placements_of_a_pass(apply_beside_a_change, 1);
	}
	return 0;
}
