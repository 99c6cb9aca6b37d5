/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's deciders over a store: what each look makes of it is applied, look by look. */
#include "core/base/crc32c.h"
#include "workload/leader/decide/deciders.h"
#include "store/record/table/fields.h"
#include "store/record/cluster/recover.h"
#include "support/test.h"
#include "support/txns.h"
#include "workload/leader/decide/recovery.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MS        INT64_C(1000000)
#define S         INT64_C(1000000000)

#define UNCLAIMED "{\"status\":\"Active\",\"cpu\":4000,\"memory\":4000}"

static struct {
	struct blx__tree *tree;
	uint64_t revision;
	int64_t now;
	int64_t kept_ago[4]; /* of a, b, c, d */
	int64_t leads_ago;
	char removed; /* the node that is of no member any more */
	struct blx__scene scene;
	struct blx__waits waits;
	char from[BLX_NAME_SIZE]; /* of the last move that takes something */
	size_t moves;             /* of the last look */
	const char *cleared; /* the node whose record a client replaces before moves are applied */
} world;

static int64_t kept_ago(const char *node, void *data)
{
	(void)data;
	return node[0] == '\0' ? world.leads_ago : world.kept_ago[node[0] - 'a'];
}

static bool has_member(const char *node, void *data)
{
	(void)data;
	return node[0] != world.removed;
}

static size_t key_of(int kind, const char *name, uint8_t *key)
{
	const char *dir = blx__record_of(kind)->dir;

	return (size_t)snprintf((char *)key, 128, "%s%c%s", dir, 0, name);
}

static void put(int kind, const char *name, const char *json)
{
	uint8_t key[128];
	size_t len = key_of(kind, name, key);
	struct blx__item *item = blx__item_create(key, len, json, strlen(json));

	item->create_revision = item->mod_revision = ++world.revision;
	item->version = 1;
	cr_assert_eq(blx__tree_put(&world.tree, item), 0);
}

/* "" where there is none. */
static const char *value_of(int kind, const char *name)
{
	static char text[4096];
	uint8_t key[128];
	size_t len = key_of(kind, name, key);
	const struct blx__item *item = blx__tree_get(world.tree, key, len);

	text[0] = '\0';
	if (item != NULL) {
		(void)snprintf(text, sizeof text, "%.*s", (int)blx__item_value_len(item),
			(const char *)blx__item_value(item));
	}
	return text;
}

static bool has(int kind, const char *name, const char *part)
{
	return strstr(value_of(kind, name), part) != NULL;
}

static int64_t epoch_of(int kind, const char *name)
{
	const char *at = strstr(value_of(kind, name), "\"epoch\":");

	return at != NULL ? strtoll(at + strlen("\"epoch\":"), NULL, 10) : 0;
}

static void begin(void)
{
	unsigned i;

	memset(&world, 0, sizeof world);
	world.now = 1000 * S;
	cr_assert_eq(blx__tree_create(&world.tree), 0);
	blx__scene_init(&world.scene, &world.waits);
	world.scene.has_member = has_member;
	for (i = 0; i < 3; i++) {
		char name[2] = {(char)('a' + i), '\0'};

		put(BLX_RECORD_HOST, name,
			"{\"status\":\"Active\",\"cpu\":4000,\"memory\":4000,\"lease\":1000,"
			"\"member\":1}");
	}
}

static void end(void)
{
	blx__scene_finish(&world.scene);
	blx__waits_finish(&world.waits);
	blx__tree_unref(world.tree);
}

static void apply(const struct blx__move *move)
{
	cr_assert_eq(tree_apply(&world.tree, &move->txn, ++world.revision),
		world.cleared != NULL ? BLX_ECONFLICT : 0);
	if (move->from[0] != '\0') {
		memcpy(world.from, move->from, sizeof world.from);
	}
}

static void look(void)
{
	struct blx__moves *moves = calloc(1, sizeof *moves);
	size_t i;

	world.now += 100 * MS;
	world.from[0] = '\0';
	cr_assert_eq(blx__scene_look(
			     &world.scene, world.tree, world.revision, world.now, kept_ago, NULL),
		0);
	blx__plan_all(&world.scene, moves);
	world.moves = moves->count;
	if (world.cleared != NULL) {
		put(BLX_RECORD_HOST, world.cleared, UNCLAIMED);
	}
	for (i = 0; i < moves->count; i++) {
		apply(&moves->list[i]);
	}
	blx__moves_finish(moves);
	free(moves);
}

static void looks(unsigned count)
{
	while (count-- > 0) {
		look();
	}
}

/* As its host writes it. */
static void seen(const char *name, int state)
{
	struct blx__service *service = calloc(1, sizeof *service);
	uint64_t revision;
	char *text;

	world.scene.tree = world.tree;
	cr_assert_eq(
		blx__scene_read(&world.scene, BLX_RECORD_SERVICE, name, service, &revision), 0);
	service->seen = state;
	if (service->state != BLX_SERVICE_MIGRATING) {
		service->state = state;
	}
	text = blx__record_encode(blx__record_of(BLX_RECORD_SERVICE), service, NULL);
	put(BLX_RECORD_SERVICE, name, text);
	free(text);
	free(service);
}

#define RUNS_ON_A                                                                                  \
	"{\"state\":\"Running\",\"node\":\"a\",\"wanted\":\"Running\",\"epoch\":4,"                \
	"\"owner\":\"a\",\"stop_agreed\":500,\"seen_node\":\"a\",\"seen\":\"Running\"}"

Test(moves, a_service_that_is_wanted_gets_a_node)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Stopped\",\"node\":\"\",\"wanted\":\"Running\",\"cpu\":1000}");

	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"a\""));
	/* Greater than any that a service of that name may have had before. */
	cr_assert_eq(epoch_of(BLX_RECORD_SERVICE, "web"), (int64_t)world.revision);
	cr_assert(has(BLX_RECORD_PLACEMENT, "web", "\"node\":\"a\""));
	cr_assert_eq(epoch_of(BLX_RECORD_PLACEMENT, "web"), (int64_t)world.revision);
	look();
	cr_assert_eq(world.moves, 0);
	end();
}

/* A record that a client has made does not say which member has the node. */
Test(moves, node_gets_nothing_before_its_member_has_written_the_record)
{
	begin();
	put(BLX_RECORD_HOST, "a", UNCLAIMED);
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Stopped\",\"node\":\"\",\"wanted\":\"Running\",\"cpu\":1000}");

	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"b\""));
	end();
}

/* The owner reports Stopped if the guard has stopped the unit, and then starts it again. */
Test(moves, stopped_service_keeps_its_room_while_it_has_an_owner)
{
	begin();
	put(BLX_RECORD_SERVICE, "db",
		"{\"state\":\"Stopped\",\"node\":\"a\",\"wanted\":\"Running\",\"epoch\":4,"
		"\"owner\":\"a\",\"seen_node\":\"a\",\"seen\":\"Stopped\",\"cpu\":4000}");
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Stopped\",\"node\":\"\",\"wanted\":\"Running\",\"cpu\":1000}");

	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"b\""));
	end();
}

Test(moves, what_has_no_place_says_why_once)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Stopped\",\"node\":\"\",\"wanted\":\"Running\",\"cpu\":9000}");

	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "No suitable nodes available"));
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"reason\":\"NoPlace\""));
	look();
	cr_assert_eq(world.moves, 0);
	end();
}

Test(moves, what_is_not_wanted_is_taken_and_forgotten_when_it_has_stopped)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Running\",\"node\":\"a\",\"wanted\":\"Stopped\",\"epoch\":4,"
		"\"owner\":\"a\",\"seen_node\":\"a\",\"seen\":\"Stopped\"}");

	look();
	cr_assert(!has(BLX_RECORD_SERVICE, "web", "\"owner\""));
	cr_assert(!has(BLX_RECORD_SERVICE, "web", "\"seen\":")); /* of before: it does not count */
	looks(3);
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"node\":\"a\""));
	seen("web", BLX_SERVICE_STOPPED);
	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"node\":\"\""));
	end();
}

Test(moves, a_lost_node_keeps_it_until_it_cannot_run_any_more)
{
	int64_t fence = (1000 + 2 * 500) * MS / 4 * 5 + S;

	begin();
	put(BLX_RECORD_SERVICE, "web", RUNS_ON_A);
	put(BLX_RECORD_HOST, "a",
		"{\"status\":\"Failed\",\"health\":\"Failed\",\"lease\":1000,\"member\":1}");

	world.kept_ago[0] = fence - 1;
	look();
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"a\""));
	world.kept_ago[0] = fence;
	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"b\""));
	cr_assert_eq(epoch_of(BLX_RECORD_SERVICE, "web"), (int64_t)world.revision);
	cr_assert_eq(epoch_of(BLX_RECORD_PLACEMENT, "web"), (int64_t)world.revision);
	cr_assert_str_eq(world.from, "a"); /* whose lease is not kept meanwhile */
	end();
}

/* As the record of a migration that has ended: "migrate history" lists it. */
Test(moves, a_failover_is_remembered)
{
	char id[64];

	begin();
	put(BLX_RECORD_SERVICE, "web", RUNS_ON_A);
	put(BLX_RECORD_HOST, "a",
		"{\"status\":\"Failed\",\"health\":\"Failed\",\"lease\":1000,\"member\":1}");
	world.kept_ago[0] = 100 * S;
	look();

	(void)snprintf(id, sizeof id, "%012llx%016llx%04x", (unsigned long long)world.now / MS,
		(unsigned long long)epoch_of(BLX_RECORD_SERVICE, "web"),
		blx__crc32c(0, "web", 3) & 0xffff);
	cr_assert(has(BLX_RECORD_MIGRATED, id, "\"from\":\"a\",\"to\":\"b\""), "%s",
		value_of(BLX_RECORD_MIGRATED, id));
	cr_assert(has(BLX_RECORD_MIGRATED, id, "\"reason\":\"failover\""));
	end();
}

Test(moves, a_shared_one_need_not_be_waited_for)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Running\",\"node\":\"a\",\"wanted\":\"Running\",\"shared\":true,"
		"\"epoch\":4,\"owner\":\"a\",\"seen_node\":\"a\",\"seen\":\"Running\"}");
	put(BLX_RECORD_HOST, "a",
		"{\"status\":\"Failed\",\"health\":\"Failed\",\"lease\":1000,\"member\":1}");

	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"b\""));
	end();
}

#define MIGRATION                                                                                  \
	"{\"service\":\"web\",\"from\":\"a\",\"to\":\"b\",\"state\":\"Preparing\","                \
	"\"state_at\":\"1970-01-01T00:16:40.000Z\",\"timeout\":5000"

/* No lease ends it there, so nothing but the word of its host says that it has stopped. */
Test(moves, where_a_shared_one_was_is_remembered)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Running\",\"node\":\"a\",\"wanted\":\"Running\",\"shared\":true,"
		"\"epoch\":4,\"owner\":\"a\",\"seen_node\":\"a\",\"seen\":\"Running\"}");
	put(BLX_RECORD_HOST, "a",
		"{\"status\":\"Failed\",\"health\":\"Failed\",\"lease\":1000,\"member\":1}");
	looks(2);
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"b\""));
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"left\":[\"a\"]"));
	world.removed = 'a';
	looks(2);
	cr_assert_not(has(BLX_RECORD_SERVICE, "web", "\"left\""), "it was removed");
	end();
}

Test(moves, a_migration_goes_through_its_phases)
{
	begin();
	put(BLX_RECORD_SERVICE, "web", RUNS_ON_A);
	put(BLX_RECORD_MIGRATION, "m", MIGRATION "}");

	looks(2);
	cr_assert(has(BLX_RECORD_MIGRATION, "m", "Preparing")); /* the target has to say yes */
	put(BLX_RECORD_MIGRATION, "m", MIGRATION ",\"answer_reason\":\"Accepted\"}");
	look();
	cr_assert(has(BLX_RECORD_MIGRATION, "m", "Stopping"));
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"state\":\"Migrating\",\"node\":\"a\""));
	cr_assert(has(BLX_RECORD_RESERVATION, "web", "\"node\":\"b\""));
	looks(3);
	cr_assert(has(BLX_RECORD_MIGRATION, "m", "Stopping")); /* it runs still */
	seen("web", BLX_SERVICE_STOPPED);
	look();
	cr_assert(has(BLX_RECORD_MIGRATION, "m", "Starting"));
	cr_assert_eq(epoch_of(BLX_RECORD_SERVICE, "web"), (int64_t)world.revision);
	cr_assert_eq(epoch_of(BLX_RECORD_PLACEMENT, "web"), (int64_t)world.revision);
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"b\""));
	seen("web", BLX_SERVICE_RUNNING);
	look();
	cr_assert(has(BLX_RECORD_MIGRATION, "m", "Finalizing"));
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"state\":\"Running\",\"node\":\"b\""));
	cr_assert(has(BLX_RECORD_PLACEMENT, "web", "\"node\":\"b\""));
	look();

	cr_assert_str_eq(value_of(BLX_RECORD_MIGRATION, "m"), "");
	cr_assert_str_eq(value_of(BLX_RECORD_RESERVATION, "web"), "");
	cr_assert(has(BLX_RECORD_MIGRATED, "m", "ended_at"));
	cr_assert(!has(BLX_RECORD_MIGRATED, "m", "error"));
	cr_assert(!has(BLX_RECORD_SERVICE, "web", "migration"));
	end();
}

static void until_starting(void)
{
	put(BLX_RECORD_SERVICE, "web", RUNS_ON_A);
	put(BLX_RECORD_MIGRATION, "m", MIGRATION ",\"answer_reason\":\"Accepted\"}");
	look();
	seen("web", BLX_SERVICE_STOPPED);
	look();
	cr_assert(has(BLX_RECORD_MIGRATION, "m", "Starting"));
}

Test(moves, a_start_that_fails_brings_it_back)
{
	begin();
	until_starting();

	seen("web", BLX_SERVICE_FAILED);
	look();
	cr_assert(has(BLX_RECORD_MIGRATION, "m", "RollingBack"));
	cr_assert(has(BLX_RECORD_MIGRATION, "m", "Migration failed: Failed to start on target: "));
	cr_assert(!has(BLX_RECORD_SERVICE, "web", "\"owner\""));
	looks(3); /* not before the target says that it does not run there */
	cr_assert(!has(BLX_RECORD_SERVICE, "web", "\"owner\""));
	seen("web", BLX_SERVICE_STOPPED);
	look();
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"a\""));
	cr_assert_eq(epoch_of(BLX_RECORD_SERVICE, "web"), (int64_t)world.revision);
	seen("web", BLX_SERVICE_RUNNING);
	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"state\":\"Running\",\"node\":\"a\""));
	cr_assert(has(BLX_RECORD_MIGRATED, "m", "Failed to start on target"));
	cr_assert_str_eq(value_of(BLX_RECORD_RESERVATION, "web"), "");
	end();
}

Test(moves, target_whose_record_was_cleared_meanwhile_does_not_get_it)
{
	begin();
	put(BLX_RECORD_SERVICE, "web", RUNS_ON_A);
	put(BLX_RECORD_MIGRATION, "m", MIGRATION ",\"answer_reason\":\"Accepted\"}");
	look();
	seen("web", BLX_SERVICE_STOPPED);

	world.cleared = "b";
	look();

	cr_assert_eq(world.moves, 1);
	cr_assert_not(has(BLX_RECORD_SERVICE, "web", "\"owner\""));
	end();
}

Test(moves, source_whose_record_was_cleared_meanwhile_does_not_get_it_back)
{
	begin();
	until_starting();
	seen("web", BLX_SERVICE_FAILED);
	look();
	seen("web", BLX_SERVICE_STOPPED);

	world.cleared = "a";
	look();

	cr_assert_eq(world.moves, 1);
	cr_assert_not(has(BLX_RECORD_SERVICE, "web", "\"owner\""));
	end();
}

Test(moves, a_source_that_does_not_stop_keeps_it)
{
	begin();
	put(BLX_RECORD_SERVICE, "web", RUNS_ON_A);
	put(BLX_RECORD_MIGRATION, "m", MIGRATION ",\"answer_reason\":\"Accepted\"}");
	look();

	world.now += 5 * S;
	looks(2);

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"a\""));
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"epoch\":4")); /* nobody else ever had it */
	cr_assert(has(BLX_RECORD_MIGRATION, "m", "Failed to stop on source"));
	end();
}

Test(moves, a_target_that_says_no_ends_it)
{
	begin();
	put(BLX_RECORD_SERVICE, "web", RUNS_ON_A);
	put(BLX_RECORD_MIGRATION, "m",
		MIGRATION ",\"answer_reason\":\"Refused\","
			  "\"answer\":\"web.service is masked there\"}");

	look();

	cr_assert(has(BLX_RECORD_MIGRATED, "m",
		"Migration failed: Target node cannot accept service: web.service is masked"));
	cr_assert(has(BLX_RECORD_MIGRATED, "m", "\"error_reason\":\"Refused\""));
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"a\""));
	end();
}

Test(moves, the_second_of_two_migrations_of_one_service_ends)
{
	begin();
	put(BLX_RECORD_SERVICE, "web", RUNS_ON_A);
	put(BLX_RECORD_MIGRATION, "m", MIGRATION ",\"answer_reason\":\"Accepted\"}");
	look();
	put(BLX_RECORD_MIGRATION, "n", MIGRATION ",\"answer_reason\":\"Accepted\"}");

	look();

	cr_assert(has(BLX_RECORD_MIGRATED, "n", "Service state changed during migration"));
	cr_assert(has(BLX_RECORD_MIGRATION, "m", "Stopping"));
	end();
}

Test(moves, one_of_a_service_that_is_gone_ends)
{
	begin();
	put(BLX_RECORD_MIGRATION, "m", MIGRATION ",\"answer_reason\":\"Accepted\"}");

	look();

	cr_assert(has(BLX_RECORD_MIGRATED, "m", "Service not found"));
	end();
}

Test(moves, so_many_that_have_ended_are_kept)
{
	char id[16];
	unsigned i;

	begin();
	for (i = 0; i < BLX__MIGRATED_MAX; i++) {
		(void)snprintf(id, sizeof id, "m%03u", i);
		put(BLX_RECORD_MIGRATED, id, MIGRATION "}");
	}
	put(BLX_RECORD_MIGRATION, "z", MIGRATION "}");

	look();

	cr_assert_str_eq(value_of(BLX_RECORD_MIGRATED, "m000"), "");
	cr_assert_str_neq(value_of(BLX_RECORD_MIGRATED, "m001"), "");
	cr_assert_str_neq(value_of(BLX_RECORD_MIGRATED, "z"), "");
	end();
}

Test(moves, failovers_at_once_leave_no_more_behind_than_are_kept)
{
	char name[16];
	unsigned left = 0;
	unsigned i;

	begin();
	for (i = 0; i < BLX__MIGRATED_MAX; i++) {
		(void)snprintf(name, sizeof name, "0000000000%02u", i);
		put(BLX_RECORD_MIGRATED, name, MIGRATION "}");
	}
	put(BLX_RECORD_SERVICE, "web", RUNS_ON_A);
	put(BLX_RECORD_SERVICE, "two", RUNS_ON_A);
	put(BLX_RECORD_HOST, "a",
		"{\"status\":\"Failed\",\"health\":\"Failed\",\"lease\":1000,\"member\":1}");
	world.kept_ago[0] = 100 * S;
	for (i = 0; i < 10; i++) {
		look();
	}

	cr_assert(!has(BLX_RECORD_SERVICE, "web", "\"owner\":\"a\""));
	cr_assert(!has(BLX_RECORD_SERVICE, "two", "\"owner\":\"a\""), "%s",
		value_of(BLX_RECORD_SERVICE, "two"));
	for (i = 0; i < BLX__MIGRATED_MAX; i++) {
		(void)snprintf(name, sizeof name, "0000000000%02u", i);
		left += value_of(BLX_RECORD_MIGRATED, name)[0] != '\0';
	}
	cr_assert_eq(left, BLX__MIGRATED_MAX - 2, "%u", left);
	end();
}

Test(moves, a_drained_node_sends_the_highest_priority_first)
{
	begin();
	put(BLX_RECORD_SERVICE, "low", RUNS_ON_A);
	put(BLX_RECORD_SERVICE, "mid", RUNS_ON_A);
	put(BLX_RECORD_SERVICE, "top",
		"{\"state\":\"Running\",\"node\":\"a\",\"wanted\":\"Running\",\"priority\":9,"
		"\"epoch\":4,\"owner\":\"a\",\"seen_node\":\"a\",\"seen\":\"Running\"}");
	put(BLX_RECORD_HOST, "a",
		"{\"status\":\"Draining\",\"draining\":true,\"lease\":1000,"
		"\"member\":1,\"cpu\":4000}");

	look();

	cr_assert_eq(world.moves, 2 + 1); /* drain.parallel, and the placement of the third */
	cr_assert_eq(world.scene.migrations_count, 0);
	look();
	cr_assert_eq(world.scene.migrations_count, 2);
	cr_assert_str_eq(world.scene.migrations[0]->record.service, "top");
	cr_assert_str_eq(world.scene.migrations[1]->record.service, "low");
	end();
}

Test(moves, at_the_deadline_what_is_left_is_taken)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Running\",\"node\":\"a\",\"wanted\":\"Running\",\"cpu\":4000,"
		"\"epoch\":4,\"owner\":\"a\",\"seen_node\":\"a\",\"seen\":\"Running\"}");
	put(BLX_RECORD_HOST, "a",
		"{\"status\":\"Draining\",\"draining\":true,\"lease\":1000,"
		"\"member\":1,\"cpu\":4000,"
		"\"memory\":1,\"drain_deadline\":\"1970-01-01T00:16:41.000Z\"}");
	put(BLX_RECORD_HOST, "b", "{\"status\":\"Active\",\"lease\":1000,\"member\":1,\"cpu\":1}");
	put(BLX_RECORD_HOST, "c", "{\"status\":\"Active\",\"lease\":1000,\"member\":1,\"cpu\":1}");

	look();
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"a\"")); /* it has nowhere to go */
	world.now += S;
	look();

	cr_assert(!has(BLX_RECORD_SERVICE, "web", "\"owner\""));
	end();
}

Test(moves, one_that_waits_for_a_place_is_on_no_node)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Stopped\",\"node\":\"a\",\"wanted\":\"Running\",\"epoch\":4,"
		"\"cpu\":9000,\"seen_node\":\"a\",\"seen\":\"Stopped\"}");
	put(BLX_RECORD_PLACEMENT, "web", "{\"node\":\"a\",\"epoch\":4}");

	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"state\":\"Stopped\",\"node\":\"\""));
	cr_assert(has(BLX_RECORD_SERVICE, "web", "No suitable nodes available"));
	cr_assert_str_eq(value_of(BLX_RECORD_PLACEMENT, "web"), "");
	look();
	cr_assert_eq(world.moves, 0);
	end();
}

Test(moves, one_that_fails_too_often_goes_elsewhere)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Failed\",\"node\":\"a\",\"wanted\":\"Running\",\"failures_max\":3,"
		"\"failures\":3,\"epoch\":4,\"owner\":\"a\",\"seen_node\":\"a\","
		"\"seen\":\"Failed\"}");

	look();
	cr_assert(!has(BLX_RECORD_SERVICE, "web", "\"owner\""));
	seen("web", BLX_SERVICE_STOPPED); /* which is all that its host says of it now */
	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"b\""));
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"failures_before\":3"));
	end();
}

Test(moves, one_that_failed_elsewhere_as_often_stays_for_longer)
{
	static const char *const failures[] = {"5", "7", "8"};
	unsigned i;

	for (i = 0; i < 3; i++) {
		char text[512];

		begin();
		(void)snprintf(text, sizeof text,
			"{\"state\":\"Failed\",\"node\":\"a\",\"wanted\":\"Running\","
			"\"failures_max\":2,\"failures\":%s,\"failures_before\":4,\"epoch\":4,"
			"\"owner\":\"a\",\"seen_node\":\"a\",\"seen\":\"Failed\"}",
			failures[i]);
		put(BLX_RECORD_SERVICE, "web", text);
		look();
		cr_assert_eq(has(BLX_RECORD_SERVICE, "web", "\"owner\""), i < 2, "%u", i);
		end();
	}
}

Test(moves, a_token_is_greater_than_that_of_another_service_of_the_name_before)
{
	int64_t before;

	begin();
	put(BLX_RECORD_SERVICE, "web", "{\"state\":\"Stopped\",\"wanted\":\"Running\"}");
	look();
	before = epoch_of(BLX_RECORD_SERVICE, "web");
	put(BLX_RECORD_SERVICE, "web", "{\"state\":\"Stopped\",\"wanted\":\"Running\"}");
	look();

	cr_assert_gt(epoch_of(BLX_RECORD_SERVICE, "web"), before);
	end();
}

Test(moves, one_that_was_adopted_gets_its_token_first)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"wanted\":\"Running\",\"node\":\"a\",\"owner\":\"a\",\"seen_node\":\"a\"}");

	look();

	cr_assert_eq(epoch_of(BLX_RECORD_SERVICE, "web"), (int64_t)world.revision);
	cr_assert_eq(epoch_of(BLX_RECORD_PLACEMENT, "web"), (int64_t)world.revision);
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"a\""));
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"stop_agreed\":5000"), "as its host has it");
	look();
	cr_assert_eq(world.moves, 0);
	end();
}

Test(moves, what_a_record_says_beside_is_put_right)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Stopped\",\"node\":\"c\",\"wanted\":\"Running\",\"epoch\":4,"
		"\"owner\":\"a\",\"seen_node\":\"a\",\"seen\":\"Running\"}");
	put(BLX_RECORD_PLACEMENT, "web", "c");

	looks(2);

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"state\":\"Running\",\"node\":\"a\""));
	cr_assert(has(BLX_RECORD_PLACEMENT, "web", "\"node\":\"a\""));
	cr_assert_eq(epoch_of(BLX_RECORD_PLACEMENT, "web"), 4);
	cr_assert_eq(world.moves, 0);
	end();
}

Test(moves, one_whose_migration_is_gone_goes_on_from_there)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Migrating\",\"node\":\"a\",\"wanted\":\"Running\",\"epoch\":4,"
		"\"migration\":\"m\",\"seen_node\":\"a\",\"seen\":\"Stopped\"}");
	put(BLX_RECORD_RESERVATION, "web", "{\"node\":\"b\",\"state\":\"Bound\"}");

	looks(2);

	cr_assert(!has(BLX_RECORD_SERVICE, "web", "migration"));
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"state\":\"Starting\""));
	cr_assert_str_eq(value_of(BLX_RECORD_RESERVATION, "web"), "");
	end();
}

Test(moves, one_that_is_shared_is_retired_when_it_has_stopped)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Running\",\"node\":\"a\",\"wanted\":\"Stopped\",\"shared\":true,"
		"\"epoch\":4,\"owner\":\"a\",\"seen_node\":\"a\",\"seen\":\"Running\"}");

	looks(3);
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"state\":\"Running\""));
	seen("web", BLX_SERVICE_STOPPED);
	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"state\":\"Stopped\",\"node\":\"\""));
	end();
}

Test(moves, what_a_lost_host_cannot_say_is_so_by_its_fence)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Running\",\"node\":\"a\",\"wanted\":\"Stopped\",\"epoch\":4,"
		"\"seen_node\":\"a\",\"stop_agreed\":500}");
	look();
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"state\":\"Running\""));

	world.kept_ago[0] = (1000 + 2 * 500) * MS / 4 * 5 + S;
	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"seen\":\"Stopped\""));
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"state\":\"Stopped\",\"node\":\"\""));
	cr_assert_str_eq(world.from, "a");
	end();
}

Test(moves, what_is_out_of_place_is_moved)
{
	begin();
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Running\",\"node\":\"a\",\"wanted\":\"Running\",\"epoch\":4,"
		"\"constraints\":[{\"kind\":\"not-node\",\"values\":[\"a\"]}],"
		"\"owner\":\"a\",\"seen_node\":\"a\",\"seen\":\"Running\"}");

	looks(2);

	cr_assert_eq(world.scene.migrations_count, 1);
	cr_assert_str_eq(world.scene.migrations[0]->record.reason, "rebalance");
	cr_assert_str_eq(world.scene.migrations[0]->record.to, "b");
	end();
}

/* (60 s of lease and twice the time to stop) * 5/4, and 1 s of margin. */
Test(moves, after_a_recovery_nothing_starts_that_the_old_cluster_may_run)
{
	struct blx__item *fence = NULL;

	begin();
	fence = blx__item_create(BLX__RECOVER_FENCE_KEY, BLX__RECOVER_FENCE_LEN, "", 0);
	fence->create_revision = fence->mod_revision = ++world.revision;
	cr_assert_eq(blx__tree_put(&world.tree, fence), 0);
	put(BLX_RECORD_SERVICE, "web", "{\"wanted\":\"Running\",\"epoch\":4,\"stop_agreed\":2000}");
	put(BLX_RECORD_SERVICE, "slow",
		"{\"wanted\":\"Running\",\"epoch\":4,\"stop_agreed\":20000}");
	put(BLX_RECORD_SERVICE, "all", "{\"wanted\":\"Running\",\"shared\":true}");
	world.leads_ago = 81 * S - 1;
	looks(4);
	cr_assert(has(BLX_RECORD_SERVICE, "all", "\"owner\""), "it may run twice");
	cr_assert_not(has(BLX_RECORD_SERVICE, "web", "\"owner\""));
	world.leads_ago = 81 * S;
	looks(4);
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\""));
	cr_assert_not(has(BLX_RECORD_SERVICE, "slow", "\"owner\""));
	cr_assert(blx__recovery_is_open(&world.scene));
	world.leads_ago = 126 * S;
	looks(4);
	cr_assert(has(BLX_RECORD_SERVICE, "slow", "\"owner\""));
	cr_assert_not(blx__recovery_is_open(&world.scene));
	end();
}

/* The member cannot claim its node before that. */
Test(moves, service_of_an_unclaimed_node_counts_as_stopped_after_the_longest_fence)
{
	begin();
	put(BLX_RECORD_HOST, "a", UNCLAIMED);
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Unknown\",\"node\":\"\",\"wanted\":\"Running\",\"cpu\":9000,"
		"\"epoch\":4,\"stop_agreed\":500,\"seen_node\":\"a\"}");

	world.kept_ago[0] = blx__fence_ns(BLX__LEASE_MAX_MS, 500, S) - 1;
	looks(3);
	cr_assert_not(has(BLX_RECORD_SERVICE, "web", "\"seen\":"));
	world.kept_ago[0]++;
	looks(3);

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"seen\":\"Stopped\""));
	end();
}

Test(moves, repeated_migrations_to_a_replaced_node_do_not_keep_its_new_member_out, .init = begin,
	.fini = end)
{
	put(BLX_RECORD_HOST, "b",
		"{\"status\":\"Failed\",\"lease\":1000,\"member\":1,\"gone\":true}");
	for (char id[] = "m0"; id[1] < '3'; id[1]++) {
		put(BLX_RECORD_MIGRATION, id,
			"{\"service\":\"web\",\"from\":\"a\",\"to\":\"b\",\"state\":"
			"\"Preparing\"}");
		look();
	}
	cr_assert(!has(BLX_RECORD_HOST, "b", "gone"), "%s", value_of(BLX_RECORD_HOST, "b"));
}

Test(moves, new_member_gets_its_node_without_the_drivers_of_the_former, .init = begin, .fini = end)
{
	put(BLX_RECORD_HOST, "b",
		"{\"status\":\"Failed\",\"lease\":1000,\"member\":1,\"gone\":true,"
		"\"zone\":\"east\",\"drivers\":[\"old\"],\"drivers_only\":true}");

	look();

	cr_assert(has(BLX_RECORD_HOST, "b", "east"));
	cr_assert(!has(BLX_RECORD_HOST, "b", "drivers"), "%s", value_of(BLX_RECORD_HOST, "b"));
}

/* apply() also checks that no move of a pass fails because of another. */
Test(moves, many_requests_for_one_service_do_not_starve_other_deciders, .init = begin, .fini = end)
{
	put(BLX_RECORD_SERVICE, "web", RUNS_ON_A);
	put(BLX_RECORD_HOST, "b",
		"{\"status\":\"Failed\",\"lease\":1000,\"member\":1,\"gone\":true}");
	for (unsigned i = 0; i < 2 * BLX__MOVES_MAX; i++) {
		char id[16];

		(void)snprintf(id, sizeof id, "m%03u", i);
		put(BLX_RECORD_MIGRATION, id, MIGRATION "}");
	}
	put(BLX_RECORD_SERVICE, "db",
		"{\"state\":\"Stopped\",\"node\":\"\",\"wanted\":\"Running\"}");

	look();

	cr_assert(has(BLX_RECORD_MIGRATED, "m000", "it does not answer"));
	cr_assert(has(BLX_RECORD_SERVICE, "db", "\"owner\""));
	cr_assert(!has(BLX_RECORD_HOST, "b", "gone"));
}

Test(moves, migration_in_progress_comes_before_requests_for_its_service, .init = begin, .fini = end)
{
	put(BLX_RECORD_SERVICE, "web", RUNS_ON_A);
	put(BLX_RECORD_MIGRATION, "m", MIGRATION ",\"answer_reason\":\"Accepted\"}");
	look();
	seen("web", BLX_SERVICE_STOPPED);
	put(BLX_RECORD_MIGRATION, "earlier", MIGRATION "}");

	look();
	cr_assert(has(BLX_RECORD_MIGRATION, "m", "Starting"));
	look();
	cr_assert(has(BLX_RECORD_MIGRATED, "earlier", "StateChanged"));
}

static void begin_with_version_4(void)
{
	begin();
	cr_assert_eq(blx__tree_put(&world.tree,
			     blx__item_create((const uint8_t *)BLX__SETTING_VERSION_KEY,
				     BLX__SETTING_VERSION_KEY_LEN, "4", 1)),
		0);
}

#define HOST "{\"status\":\"Active\",\"cpu\":4000,\"memory\":4000,\"lease\":1000,\"member\":1"

Test(moves, service_remembers_a_drained_node_although_the_drain_has_ended,
	.init = begin_with_version_4, .fini = end)
{
	put(BLX_RECORD_SERVICE, "web",
		"{\"state\":\"Stopped\",\"node\":\"b\",\"wanted\":\"Running\",\"shared\":true,"
		"\"epoch\":4,\"owner\":\"b\",\"seen_node\":\"b\",\"seen\":\"Stopped\"}");
	put(BLX_RECORD_HOST, "b", HOST ",\"draining\":true}");
	look();
	cr_assert(has(BLX_RECORD_SERVICE, "web", "NodeDrained"));

	put(BLX_RECORD_HOST, "b", HOST "}");
	seen("web", BLX_SERVICE_STOPPED);
	look();

	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"owner\":\"a\""));
	cr_assert(has(BLX_RECORD_SERVICE, "web", "\"moved_from\":\"b\""));
}

Test(moves, unbound_service_still_waits_when_a_node_in_maintenance_has_no_record,
	.init = begin_with_version_4, .fini = end)
{
	put(BLX_RECORD_SERVICE, "db",
		"{\"state\":\"Running\",\"node\":\"d\",\"wanted\":\"Running\",\"epoch\":4,"
		"\"owner\":\"d\",\"seen_node\":\"d\",\"seen\":\"Running\","
		"\"node_maintenance\":true,\"waiver\":\"InEffect\"}");
	world.removed = 'd';
	world.kept_ago[3] = 1000 * S;

	looks(5);

	cr_assert(!has(BLX_RECORD_SERVICE, "db", "node_maintenance"));
	cr_assert(has(BLX_RECORD_SERVICE, "db", "\"owner\":\"d\""));
	cr_assert(has(BLX_RECORD_SERVICE, "db", "its silent host may still run it"));
}
