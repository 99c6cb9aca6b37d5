/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A service whose program crashes, for hours of a clock of its own: three hosts with their
 * agents, what the leader decides, and units that end some time after each start.
 */
#include "fleet.h"
#include "workload/leader/decide/deciders.h"
#include "store/record/table/fields.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MS    UINT64_C(1000000)
#define S     (1000 * MS)
#define HOUR  (3600 * S)
#define STEP  (200 * MS)
#define HOSTS 3

/* A host, and its service manager with the one unit. */
struct host {
	struct fleet_host base; /* first */
	struct blx__unit_watch *watch;
	struct blx__unit_call *call; /* to be answered at the next step */
	blx_unit_status status;
	bool changed;
	uint64_t ends_ns; /* of what runs */
};

static struct {
	struct blx__scene scene;
	struct blx__waits waits;
	struct host hosts[HOSTS];
	bool is_transient; /* the unit is unloaded when it ends, whatever it came to */
	uint64_t lives_ns; /* from its start to the crash */
	bool is_restarted; /* by systemd, as soon as it has crashed */
	bool is_waiting;   /* for such a restart, already when the start is answered */
	bool tells_early;  /* the watch learns of a start before its answer */
	int refusal;       /* the code with which each start fails; 0: none */
	unsigned starts;
	unsigned moves;
} world;

/* ---- a host's units ------------------------------------------------------------- */

static void set(struct host *host, int active, int load)
{
	host->status.active = active;
	host->status.load = load;
	host->changed = true;
}

static void fake_call(struct blx__units *units, struct blx__unit_call *call)
{
	struct host *host = (struct host *)units;

	cr_assert_null(host->call);
	host->call = call;
}

static int fake_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	struct host *host = (struct host *)units;

	(void)error;
	host->watch = watch;
	host->changed = true;
	return 0;
}

static void fake_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	(void)watch;
	((struct host *)units)->watch = NULL;
}

static const struct blx__units_ops units_ops = {.call = fake_call,
	.found = fleet_found,
	.watch = fake_watch,
	.unwatch = fake_unwatch,
	.hold = fleet_hold};

static void perform(struct host *host)
{
	struct blx__unit_call *call = host->call;
	blx_error error = BLX_ERROR_INIT;

	host->call = NULL;
	if (call->verb == BLX_UNIT_START && world.refusal != 0) {
		(void)blx__error_set(&error, world.refusal, "something is missing");
	} else if (call->verb == BLX_UNIT_START || call->verb == BLX_UNIT_RESTART) {
		world.starts++;
		host->ends_ns = fleet.now_ns + world.lives_ns;
		host->status.main_pid++;
		host->status.restarts = 0;
		memset(host->status.sub, 0, sizeof host->status.sub);
		set(host, BLX_UNIT_ACTIVE, BLX_UNIT_LOADED);
		if (world.is_waiting) {
			(void)strcpy(host->status.sub, "auto-restart");
			(void)strcpy(host->status.cause, "exit status 1");
			set(host, BLX_UNIT_ACTIVATING, BLX_UNIT_LOADED);
		}
	} else {
		set(host, BLX_UNIT_INACTIVE, BLX_UNIT_LOADED);
	}
	if (world.tells_early && host->watch != NULL) {
		host->watch->changed(host->watch, &host->status);
	}
	call->done(call, &error);
}

static void units_step(struct host *host)
{
	if (host->call != NULL) {
		perform(host);
	}
	if (world.is_restarted && host->status.active == BLX_UNIT_ACTIVE &&
		fleet.now_ns >= host->ends_ns) {
		host->ends_ns = fleet.now_ns + world.lives_ns;
		host->status.main_pid++;
		host->status.restarts++;
		host->changed = true;
	} else if (host->status.active == BLX_UNIT_ACTIVE && fleet.now_ns >= host->ends_ns) {
		set(host, world.is_transient ? BLX_UNIT_INACTIVE : BLX_UNIT_HAS_FAILED,
			world.is_transient ? BLX_UNIT_NOT_FOUND : BLX_UNIT_LOADED);
	}
	if (host->changed && host->watch != NULL) {
		host->changed = false;
		host->watch->changed(host->watch, &host->status);
	}
}

/* ---- the leader ----------------------------------------------------------------- */

static int64_t kept_ago(const char *node, void *data)
{
	(void)node;
	(void)data;
	return 0;
}

static void leader_step(void)
{
	struct blx__image *image = blx__machine_pin(fleet.feed.machine);
	struct blx__moves moves = {.count = 0};
	size_t i;

	cr_assert_eq(blx__scene_look(&world.scene, blx__image_tree(image),
			     blx__machine_revision(fleet.feed.machine), (int64_t)fleet.now_ns,
			     kept_ago, NULL),
		0);
	blx__free(blx__plan_services(&world.scene, &moves).list);
	for (i = 0; i < moves.count; i++) {
		cr_assert_eq(feed_apply(&fleet.feed, &moves.list[i].txn), 0);
		world.moves++;
	}
	blx__moves_finish(&moves);
	blx__image_unref(image);
}

/* ---- all of it ------------------------------------------------------------------ */

static void begin(bool is_transient, uint64_t lives_ns, int failures_max)
{
	char text[256];
	unsigned i;

	memset(&world, 0, sizeof world);
	world.is_transient = is_transient;
	world.lives_ns = lives_ns;
	fleet_init(10 * S);
	blx__scene_init(&world.scene, &world.waits);
	for (i = 0; i < HOSTS; i++) {
		struct host *host = &world.hosts[i];
		char path[] = "/:nodes/A";

		path[8] = (char)('A' + i);
		feed_put(&fleet.feed, path,
			"{\"status\":\"Active\",\"cpu\":4000,\"memory\":4000,\"lease\":10000,"
			"\"member\":1}");
		host->status = (blx_unit_status){.size = sizeof host->status};
		set(host, BLX_UNIT_INACTIVE, BLX_UNIT_LOADED);
		host->base.name[0] = path[8];
		host->base.member = 1;
		fleet_host_init(&host->base, &units_ops);
	}
	(void)snprintf(text, sizeof text,
		"{\"state\":\"Stopped\",\"node\":\"\",\"wanted\":\"Running\","
		"\"failures_max\":%d%s}",
		failures_max, is_transient ? ",\"command\":[\"/bin/crash\"]" : "");
	feed_put(&fleet.feed, "/:services/web", text);
}

static void end(void)
{
	blx_error canceled = {.code = BLX_ECANCELED};
	unsigned i;

	for (i = 0; i < HOSTS; i++) {
		struct host *host = &world.hosts[i];

		blx__agent_end(&host->base.agent);
		if (host->call != NULL) {
			host->call->done(host->call, &canceled);
		}
		fleet_host_finish(&host->base);
	}
	blx__scene_finish(&world.scene);
	blx__waits_finish(&world.waits);
	fleet_finish();
}

/* How many entries it costs. */
static uint64_t pass(uint64_t ns)
{
	uint64_t before = blx__machine_revision(fleet.feed.machine);
	uint64_t until = fleet.now_ns + ns;
	unsigned i;

	for (; fleet.now_ns < until; fleet.now_ns += STEP) {
		for (i = 0; i < HOSTS; i++) {
			units_step(&world.hosts[i]);
			fleet_host_step(&world.hosts[i].base);
		}
		if (fleet.now_ns % S == 0) {
			leader_step();
		}
	}
	return blx__machine_revision(fleet.feed.machine) - before;
}

/* Valid until the next call. */
static const char *record_text(void)
{
	static char text[4096];
	struct blx__image *image = blx__machine_pin(fleet.feed.machine);
	uint8_t key[] = ":services\0web";
	const struct blx__item *item = blx__tree_get(blx__image_tree(image), key, sizeof key - 1);

	(void)snprintf(text, sizeof text, "%.*s", (int)item->value_len,
		(const char *)blx__item_value(item));
	blx__image_unref(image);
	return text;
}

static int64_t number_of(const char *field)
{
	char name[64];
	const char *at;

	(void)snprintf(name, sizeof name, "\"%s\":", field);
	at = strstr(record_text(), name);
	return at != NULL ? atoll(at + strlen(name)) : 0;
}

/* ---- tests ---------------------------------------------------------------------- */

static const uint64_t lives[] = {0, 300 * MS, 3 * S, 20 * S, 45 * S, 100 * S};
#define LIVES (sizeof lives / sizeof lives[0])

/* Whether its unit is unloaded when it ends or not, and whether it is moved or not. */
Test(crash, one_that_crashes_for_an_hour_costs_an_entry_a_minute)
{
	static const int failures_max[] = {0, 1, 3, 10};
	size_t i;

	for (i = 0; i < 2 * LIVES * 4; i++) {
		uint64_t early;
		uint64_t later;

		begin(i % 2 == 1, lives[i / 2 % LIVES], failures_max[i / 2 / LIVES]);
		early = pass(600 * S);
		later = pass(HOUR);
		(void)printf("lives %5.1f s, max %2d: %2u starts, %2u moves, %2u + %2u entries\n",
			(double)world.lives_ns / 1e9, failures_max[i / 2 / LIVES], world.starts,
			world.moves, (unsigned)early, (unsigned)later);
		cr_assert_leq(early, 60);
		cr_assert_leq(later, 60);
		cr_assert_gt(world.starts, 20);
		end();
	}
}

Test(crash, it_is_moved_after_as_many_as_it_may_have)
{
	size_t i;

	for (i = 0; i < 2 * LIVES; i++) {
		begin(i % 2 == 1, lives[i / 2], 3);
		while (world.starts < 4) {
			(void)pass(STEP);
		}
		cr_assert_eq(number_of("failures_before"), 3, "%zu", i);
		cr_assert_gt(number_of("epoch"), 1);
		end();
	}
}

Test(crash, one_that_systemd_starts_again_is_counted_and_moved)
{
	uint64_t early;
	uint64_t later;
	size_t i;

	for (i = 0; i < LIVES; i++) {
		begin(false, lives[i], 3);
		world.is_restarted = true;
		while (number_of("failures_before") == 0 && fleet.now_ns < 5000 * S) {
			(void)pass(STEP);
		}
		cr_assert_eq(number_of("failures_before"), 3, "%zu", i);
		early = pass(600 * S);
		cr_assert_leq(early, 60, "%zu: %u", i, (unsigned)early);
		later = pass(HOUR);
		cr_assert_leq(later, 70, "%zu: %u", i, (unsigned)later);
		end();
	}
}

/* The watch and the answer to the start race. An earlier run may have left a count of restarts,
 * which the start resets. */
Test(crash, one_right_after_the_start_is_reported_once_while_systemd_waits)
{
	unsigned i;
	unsigned h;

	for (i = 0; i < 2 * 3; i++) {
		begin(false, 0, 0);
		world.is_waiting = true;
		world.tells_early = i % 2 == 1;
		for (h = 0; h < HOSTS; h++) {
			world.hosts[h].status.restarts = i / 2;
		}
		(void)pass(10 * S);
		cr_assert_eq(world.starts, 1);
		cr_assert_not_null(strstr(record_text(), "exit status 1; systemd starts it again"),
			"%u: %s", i, record_text());
		for (h = 0; h < HOSTS; h++) {
			world.hosts[h].changed = true;
		}
		(void)pass(50 * S);
		cr_assert_eq(number_of("failures"), 1, "%u", i);
		end();
	}
}

static void ask_restart(void)
{
	char text[4096];

	(void)snprintf(text, sizeof text, "{\"restart\":1,%s", record_text() + 1);
	feed_put(&fleet.feed, "/:services/web", text);
}

Test(crash, a_restart_does_not_wait_for_systemd_and_its_crash_answers_it)
{
	begin(false, 0, 0);
	world.is_waiting = true;
	(void)pass(10 * S);
	ask_restart();
	(void)pass(10 * S);
	cr_assert_eq(world.starts, 2);
	cr_assert_eq(number_of("failures"), 2);
	cr_assert_eq(number_of("restarted"), 1, "%s", record_text());
	end();
}

Test(crash, a_failure_right_after_a_restart_answers_it)
{
	begin(false, HOUR, 0);
	(void)pass(10 * S);
	world.lives_ns = 0;
	ask_restart();
	while (number_of("failures") == 0) {
		(void)pass(STEP);
	}
	cr_assert_eq(number_of("restarted"), 1, "%s", record_text());
	end();
}

/* Restarts that follow each other closely clear the cause before the agent reads it. */
Test(crash, the_report_is_corrected_once_when_systemd_gives_up)
{
	struct host *host = world.hosts;

	begin(false, 0, 0);
	world.is_restarted = true;
	while (number_of("failures") < 4) {
		(void)pass(STEP);
	}
	while (host->status.active != BLX_UNIT_ACTIVE) {
		host++;
	}
	host->status.restarts++;
	set(host, BLX_UNIT_ACTIVATING, BLX_UNIT_LOADED);
	while (number_of("failures") < 5) {
		(void)pass(STEP);
	}
	cr_assert_not_null(strstr(record_text(), "failed: systemd starts it again"));
	(void)strcpy(host->status.cause, "exit status 1");
	set(host, BLX_UNIT_HAS_FAILED, BLX_UNIT_LOADED);
	cr_assert_eq(pass(10 * S), 1);
	cr_assert_not_null(strstr(record_text(), "failed: exit status 1; systemd has given up"));
	cr_assert_eq(number_of("failures"), 5);
	end();
}

/* systemd 257 leaves the unit in this state if its separate gate refuses the restart. */
Test(crash, a_restart_that_systemd_has_dropped_is_repeated)
{
	struct host *host = world.hosts;

	begin(false, HOUR, 0);
	(void)pass(10 * S);
	while (host->status.active != BLX_UNIT_ACTIVE) {
		cr_assert_lt(++host - world.hosts, HOSTS);
	}
	host->status.restarts++;
	host->status.job = 1;
	(void)strcpy(host->status.sub, "auto-restart-queued");
	set(host, BLX_UNIT_ACTIVATING, BLX_UNIT_LOADED);
	(void)pass(10 * S);
	cr_assert_eq(world.starts, 1, "systemd still has its job");
	host->status.job = 0;
	host->changed = true;
	(void)pass(10 * S);
	cr_assert_eq(world.starts, 2);
	cr_assert_eq(number_of("failures"), 1);
	cr_assert_not_null(strstr(record_text(), "\"state\":\"Running\""), "%s", record_text());
	end();
}

/* While its bus is lost nothing is known of it, and then what was known before. */
Test(crash, a_restart_that_is_told_twice_is_one_failure)
{
	blx_unit_status lost = {.size = sizeof lost, .active = BLX_UNIT_LOST};
	int64_t before;
	unsigned i;

	begin(false, 3 * S, 0);
	world.is_restarted = true;
	while (number_of("failures") == 0) {
		(void)pass(STEP);
	}
	world.lives_ns = HOUR;
	(void)pass(10 * S);
	before = number_of("failures");
	for (i = 0; i < HOSTS; i++) {
		if (world.hosts[i].watch != NULL) {
			world.hosts[i].watch->changed(world.hosts[i].watch, &lost);
			world.hosts[i].changed = true;
		}
	}
	(void)pass(10 * S);
	cr_assert_eq(number_of("failures"), before);
	end();
}

/* The member is paused beyond its lease, and has a new one before it sees what the guard has done.
 */
static void lose_lease(struct host *host)
{
	fleet.now_ns += 20 * S;
	fleet_host_step(&host->base);
	set(host, BLX_UNIT_HAS_FAILED, BLX_UNIT_LOADED);
}

Test(crash, a_lost_lease_is_named_and_is_no_failure)
{
	struct host *host = world.hosts;

	begin(false, HOUR, 0);
	(void)pass(10 * S);
	while (host->status.active != BLX_UNIT_ACTIVE) {
		cr_assert_lt(++host - world.hosts, HOSTS);
	}
	for (unsigned starts = 2; starts < 6; starts++) {
		bool is_named = false;

		lose_lease(host);
		for (int i = 0; i < 10; i++) {
			(void)pass(STEP);
			is_named =
				is_named || strstr(record_text(), "the lease of its host") != NULL;
		}
		cr_assert(is_named, "%s", record_text());
		cr_assert_eq(number_of("failures"), 0, "%s", record_text());
		cr_assert_eq(world.starts, starts);
	}
	host->ends_ns = fleet.now_ns;
	(void)pass(2 * S);
	cr_assert_eq(number_of("failures"), 1, "a crash of the next run counts");
	end();
}

Test(crash, the_wait_for_the_next_start_doubles)
{
	static const unsigned waits_s[] = {1, 2, 4, 8, 16, 32, 64, 120, 120, 120};
	unsigned i;

	begin(true, 300 * MS, 0);
	while (world.starts < 1) {
		(void)pass(STEP);
	}
	for (i = 0; i < sizeof waits_s / sizeof waits_s[0]; i++) {
		uint64_t from = fleet.now_ns;
		uint64_t took;

		while (world.starts < i + 2) {
			(void)pass(STEP);
		}
		took = fleet.now_ns - from - world.lives_ns;
		cr_assert(took >= waits_s[i] * S && took < waits_s[i] * S + 2 * S, "%u: %llu ms", i,
			(unsigned long long)(took / MS));
	}
	end();
}

Test(crash, a_new_command_does_not_wait_for_the_failures_of_the_old_one)
{
	char text[4096];

	begin(true, 300 * MS, 0);
	while (number_of("failures") < 6) {
		(void)pass(STEP);
	}
	(void)pass(2 * S);
	cr_assert_eq(world.starts, 6);
	(void)snprintf(text, sizeof text, "%s", record_text());
	memcpy(strstr(text, "/bin/crash"), "/bin/fixed", sizeof "/bin/fixed" - 1);
	feed_put(&fleet.feed, "/:services/web", text);
	(void)pass(2 * S);
	cr_assert_eq(world.starts, 7);
	end();
}

/* To run it again at once would make of each restart of a member another try. */
Test(crash, a_run_of_the_member_waits_for_what_the_one_before_waited_for)
{
	struct host *host = NULL;
	unsigned starts;
	unsigned i;

	begin(false, 300 * MS, 0);
	while (world.starts < 6) {
		(void)pass(STEP);
	}
	(void)pass(2 * S);
	starts = world.starts;
	for (i = 0; i < HOSTS; i++) {
		if (world.hosts[i].status.active == BLX_UNIT_HAS_FAILED) {
			host = &world.hosts[i];
		}
	}
	cr_assert_not_null(host);
	for (i = 0; i < 20; i++) {
		blx__agent_end(&host->base.agent);
		fleet_host_finish(&host->base);
		host->watch = NULL;
		fleet_host_init(&host->base, &units_ops);
		(void)pass(S);
	}
	cr_assert_eq(world.starts, starts);
	(void)pass(20 * S);
	cr_assert_eq(world.starts, starts + 1);
	end();
}

Test(crash, failures_are_forgotten_while_it_runs)
{
	begin(false, 300 * MS, 0);
	while (number_of("failures") < 5) {
		(void)pass(STEP);
	}
	world.lives_ns = 100 * HOUR;
	(void)pass(100 * S);
	cr_assert_eq(number_of("failures"), 5);
	(void)pass(300 * S);
	cr_assert_eq(number_of("failures"), 2);
	cr_assert_leq(pass(HOUR), 2);
	cr_assert_eq(number_of("failures"), 0);
	end();
}

/* The unit has never run, so it has no crash to live down. */
Test(crash, one_that_lacked_a_secret_counts_as_running_once_it_starts)
{
	begin(true, 100 * HOUR, 0);
	world.refusal = BLX_EDEPENDENCY;
	(void)pass(100 * S);
	cr_assert_geq(number_of("failures"), 6); /* a crashed one would have to run for 30 s */
	world.refusal = 0;
	while (world.starts == 0) {
		(void)pass(STEP);
	}
	(void)pass(2 * S);
	cr_assert_not_null(strstr(record_text(), "\"state\":\"Running\""), "%s", record_text());
	cr_assert_null(strstr(record_text(), "something is missing"), "%s", record_text());
	end();
}
