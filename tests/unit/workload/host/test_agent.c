/* SPDX-License-Identifier: Apache-2.0 */
/* The agent over a store of its own and a table of units that only notes what it is told. */
#include "fleet.h"
#include "store/record/table/fields.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define S UINT64_C(1000000000)

static struct fleet_host host = {.name = "A"};

/* ---- the units ------------------------------------------------------------------ */

static struct {
	struct blx__unit_watch *watch;
	bool refuses;     /* each watch */
	bool others;      /* there may be watches beside the first, which hear nothing */
	const char *left; /* of a run before; NULL: nothing */
	unsigned watches;
	unsigned holds;
	size_t held; /* units in the last one */
	bool later;  /* it takes effect when the test says so */
	bool silent; /* what was left is not known yet */
	void (*held_cb)(void *data, const blx_error *error);
	void *held_data;
	struct blx__unit_call *call;
} fake;

static void fake_call(struct blx__units *units, struct blx__unit_call *call)
{
	(void)units;
	cr_assert_null(fake.call);
	fake.call = call;
}

static int fake_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	(void)units;
	cr_assert(fake.others || fake.watch == NULL);
	fake.watches++;
	if (fake.refuses && !watch->is_probe) {
		return blx__error_set(error, BLX_EPERM, "not on the list");
	}
	fake.watch = fake.watch == NULL ? watch : fake.watch;
	return 0;
}

static void fake_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	(void)units;
	cr_assert(fake.others || fake.watch == watch);
	fake.watch = fake.watch == watch ? NULL : fake.watch;
}

static int fake_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	(void)units;
	(void)error;
	cr_assert_null(fake.held_cb, "one at a time");
	fake.holds++;
	fake.held = hold->count;
	if (fake.later) {
		fake.held_cb = hold->done;
		fake.held_data = hold->data;
		return BLX__HOLD_LATER;
	}
	return 0;
}

static void hold_ends(int code)
{
	blx_error error = {.code = code};
	void (*cb)(void *, const blx_error *) = fake.held_cb;

	cr_assert_not_null(cb);
	fake.held_cb = NULL;
	cb(fake.held_data, &error);
}

static int fake_found(struct blx__units *units, blx__units_found cb, void *data)
{
	(void)units;
	if (fake.silent) {
		return BLX_EBUSY;
	}
	if (fake.left != NULL) {
		cb(data, "", fake.left);
	}
	return 0;
}

static const struct blx__units_ops fake_ops = {.call = fake_call,
	.found = fake_found,
	.watch = fake_watch,
	.unwatch = fake_unwatch,
	.hold = fake_hold};

static void tell(int active)
{
	blx_unit_status status = {.size = sizeof status, .load = BLX_UNIT_LOADED, .active = active};

	cr_assert_not_null(fake.watch);
	fake.watch->changed(fake.watch, &status);
}

static struct {
	bool taken;
	unsigned count;
	uint64_t number;
	bool has_unfenceable; /* some transaction has had that field of a report */
} submitted;

/* ---- the agent's own ------------------------------------------------------------ */

/* Nothing it reports is ever applied. */
static bool op_submit(const struct blx__txn *txn, uint64_t number, void *data)
{
	(void)data;
	submitted.has_unfenceable |= memmem(txn->ops.data, txn->ops.len, "unfenceable", 11) != NULL;
	submitted.count++;
	submitted.number = number;
	return submitted.taken;
}

static void begin(void)
{
	memset(&fake, 0, sizeof fake);
	memset(&submitted, 0, sizeof submitted);
	fleet_init(10 * S);
	fleet.now_ns = 100 * S;
	fleet.agent_ops.submit = op_submit;
	fleet_host_init(&host, &fake_ops);
}

static void end(void)
{
	blx_error canceled = {.code = BLX_ECANCELED};

	blx__agent_end(&host.agent);
	if (fake.call != NULL) {
		fake.call->done(fake.call, &canceled);
	}
	fleet_host_finish(&host);
	fleet_finish();
}

/* It is to run on that node. unit NULL: as the service is called. */
static void put(const char *path, const char *unit, const char *owner)
{
	struct blx__service *service = calloc(1, sizeof *service);
	char *text;

	cr_assert_not_null(service);
	strcpy(service->unit, unit != NULL ? unit : "");
	strcpy(service->node, owner);
	strcpy(service->owner, owner);
	service->state = BLX_SERVICE_STARTING;
	service->wanted = BLX_SERVICE_RUNNING;
	service->epoch = 1;
	text = blx__record_encode(blx__record_of(BLX_RECORD_SERVICE), service, NULL);
	cr_assert_not_null(text);
	feed_put(&fleet.feed, path, text);
	free(text);
	free(service);
}

static void put_web(const char *owner)
{
	put("/:services/web", "web.service", owner);
}

/* A look with a lease for ten seconds more. */
static void look(void)
{
	blx__agent_lease(&host.agent, fleet.now_ns + 10 * S);
	blx__agent_look(&host.agent);
}

/* ---- tests ---------------------------------------------------------------------- */

Test(agent_acts, what_is_to_run_here_is_watched_and_held, .init = begin, .fini = end)
{
	put_web("A");
	look();
	cr_assert_not_null(fake.watch);
	cr_assert_str_eq(fake.watch->unit, "web.service");
	cr_assert(fake.watch->gated);
	cr_assert_eq(fake.held, 1);
}

/* The gate binds it to the guard, which is not there yet: one that runs would be stopped. */
Test(agent_acts, what_may_run_here_is_not_gated_before_it_is_started, .init = begin, .fini = end)
{
	look();
	put_web("A");
	look();
	cr_assert_not(fake.watch->gated);
	put_web("B");
	look();
	cr_assert(fake.watch->gated);
}

Test(agent_acts, what_is_to_run_elsewhere_is_not_held, .init = begin, .fini = end)
{
	put_web("B");
	look();
	cr_assert_eq(fake.held, 0);
}

/* Somebody starts the unit here, and systemd runs its conditions for a second. */
static void start_by_hand(void)
{
	static const blx_unit_status status = {.size = sizeof status,
		.load = BLX_UNIT_LOADED,
		.active = BLX_UNIT_ACTIVATING,
		.sub = "condition",
		.job = 1};

	fake.watch->changed(fake.watch, &status);
	fleet.now_ns += S;
	look();
}

Test(agent_acts, a_slow_gate_may_refuse_a_start_but_not_hang, .init = begin, .fini = end)
{
	put_web("B");
	look();
	start_by_hand();
	fleet.now_ns += 3 * S;
	look();
	cr_assert_null(fake.call);
	fleet.now_ns += S;
	look();
	cr_assert_not_null(fake.call);
	cr_assert_eq(fake.call->verb, BLX_UNIT_STOP);
}

Test(agent_acts, a_start_that_gets_past_the_gate_is_stopped_at_once, .init = begin, .fini = end)
{
	put_web("B");
	look();
	start_by_hand();
	cr_assert_null(fake.call);
	tell(BLX_UNIT_ACTIVATING);
	look();
	cr_assert_not_null(fake.call);
	cr_assert_eq(fake.call->verb, BLX_UNIT_STOP);
}

Test(agent_acts, a_gate_that_is_not_loaded_is_not_waited_for, .init = begin, .fini = end)
{
	put_web("B");
	look();
	fake.watch->is_gate_pending = true;
	start_by_hand();
	cr_assert_not_null(fake.call);
	cr_assert_eq(fake.call->verb, BLX_UNIT_STOP);
}

Test(agent_acts, what_this_host_refuses_to_touch_is_not_held, .init = begin, .fini = end)
{
	fake.refuses = true;
	put_web("A");
	look();
	cr_assert(fake.watch->is_probe && !fake.watch->gated, "only seen");
	cr_assert_gt(fake.holds, 0);
	cr_assert_eq(fake.held, 0);
}

/* The list was another when it was started: that it does not run here would be a lie. */
Test(agent_acts, one_that_runs_and_may_not_be_touched_is_not_said_to_have_stopped, .init = begin,
	.fini = end)
{
	static const blx_unit_status up = {
		.size = sizeof up, .load = BLX_UNIT_LOADED, .active = BLX_UNIT_ACTIVE};
	static const blx_unit_status down = {
		.size = sizeof down, .load = BLX_UNIT_LOADED, .active = BLX_UNIT_INACTIVE};
	char why[BLX__DETAIL_MAX];

	submitted.taken = true;
	fake.refuses = true;
	put_web("A");
	look();
	fake.watch->changed(fake.watch, &up);
	fleet.now_ns += 10 * S;
	look();
	cr_assert_eq(submitted.count, 0);
	cr_assert_null(fake.call);
	cr_assert_eq(blx__agent_can_run(&host.agent, "web", why), BLX_ENOPLACE);
	cr_assert_str_eq(why, "not on the list");
	fake.watch->changed(fake.watch, &down);
	fleet.now_ns += 10 * S;
	look();
	cr_assert_eq(submitted.count, 1);
	cr_assert_null(fake.call);
	blx__agent_ended(&host.agent, submitted.number, 0);
}

/* Ends the call of the agent, which must have that verb, without an error. */
static void call_ends(int verb)
{
	struct blx__unit_call *call = fake.call;
	blx_error none = BLX_ERROR_INIT;

	cr_assert_not_null(call);
	cr_assert_eq(call->verb, verb);
	fake.call = NULL;
	call->done(call, &none);
}

/* On a busy host the stop ends before a look has seen the unit down. */
Test(agent_acts, the_stop_of_a_replaced_command_is_reported, .init = begin, .fini = end)
{
	feed_put(&fleet.feed, "/:services/web",
		"{\"state\":\"Starting\",\"node\":\"A\",\"owner\":\"A\",\"seen_node\":\"A\","
		"\"wanted\":\"Running\",\"epoch\":7,\"command\":[\"/bin/old\"]}");
	look();
	tell(BLX_UNIT_INACTIVE);
	look();
	call_ends(BLX_UNIT_START);
	tell(BLX_UNIT_ACTIVE);
	feed_put(&fleet.feed, "/:services/web",
		"{\"state\":\"Starting\",\"node\":\"A\",\"owner\":\"A\",\"seen_node\":\"A\","
		"\"wanted\":\"Running\",\"epoch\":7,\"restart\":1}");
	look();
	call_ends(BLX_UNIT_RESTART);
	cr_assert_null(fake.watch->program, "a driver may send the watch again at any time");
	feed_put(&fleet.feed, "/:services/web",
		"{\"state\":\"Running\",\"node\":\"A\",\"seen_node\":\"A\","
		"\"wanted\":\"Stopped\",\"epoch\":7,\"command\":[\"/bin/new\"]}");
	look();
	tell(BLX_UNIT_ACTIVE);
	look();
	call_ends(BLX_UNIT_STOP);
	submitted.count = 0;
	tell(BLX_UNIT_INACTIVE);
	look();
	cr_assert_str_eq(fake.watch->program, "/bin/new");
	tell(BLX_UNIT_INACTIVE);
	look();
	cr_assert_eq(submitted.count, 1);
}

/* owner "": the service is to leave. */
static void put_with_address(const char *owner)
{
	char text[256];

	(void)snprintf(text, sizeof text,
		"{\"state\":\"Starting\",\"node\":\"A\",\"owner\":\"%s\",\"seen_node\":\"A\","
		"\"wanted\":\"Running\",\"epoch\":7,\"address\":\"10.0.0.50/24\"}",
		owner);
	feed_put(&fleet.feed, "/:services/web", text);
	look();
}

static void begin_with_address(void)
{
	begin();
	put_with_address("A");
	tell(BLX_UNIT_INACTIVE);
	look();
	call_ends(BLX_UNIT_START);
}

static void assert_one_start(void)
{
	tell(BLX_UNIT_ACTIVE);
	look();
	call_ends(BLX_UNIT_START);
	tell(BLX_UNIT_ACTIVE);
	fleet.now_ns += S;
	look();
	cr_assert_null(fake.call);
}

TestSuite(address, .init = begin_with_address, .fini = end);

Test(address, a_unit_started_by_hand_after_a_lapse_gets_it)
{
	fleet.now_ns += 20 * S;
	tell(BLX_UNIT_INACTIVE);
	blx__agent_look(&host.agent);
	look();
	assert_one_start();
}

Test(address, it_returns_after_a_lapse_that_the_member_has_slept_through)
{
	fleet.now_ns += 20 * S;
	look();
	assert_one_start();
}

/* The keeper ends when the gate closes. The stop of the unit cannot follow without the bus. */
Test(address, it_returns_after_a_migration_that_has_not_stopped_the_unit)
{
	tell(BLX_UNIT_LOST);
	put_with_address("");
	put_with_address("A");
	assert_one_start();
}

Test(address, a_start_that_fails_to_restore_it_is_repeated)
{
	blx_error lost = {.code = BLX_ECONNECT};
	struct blx__unit_call *call;

	fleet.now_ns += 20 * S;
	tell(BLX_UNIT_ACTIVE);
	look();
	call = fake.call;
	cr_assert_not_null(call);
	fake.call = NULL;
	call->done(call, &lost);
	fleet.now_ns += S;
	assert_one_start();
}

/* By a driver that has to ask somebody else. */
Test(agent_acts, a_start_that_the_lost_lease_has_ended_is_no_failure, .init = begin, .fini = end)
{
	blx_error refused = {.code = BLX_ESKIPPED};
	struct blx__unit_call *start;

	put_web("A");
	look();
	tell(BLX_UNIT_INACTIVE);
	look();
	start = fake.call;
	fake.call = NULL;
	fleet.now_ns += 20 * S;
	look();
	start->done(start, &refused);
	submitted.count = 0;
	tell(BLX_UNIT_INACTIVE);
	fleet.now_ns += S / 2;
	look();
	cr_assert_eq(submitted.count, 0);
	call_ends(BLX_UNIT_START);
}

Test(agent_acts, what_turns_out_to_be_refused_is_only_seen, .init = begin, .fini = end)
{
	blx_error refusal = BLX_ERROR_INIT;
	char why[BLX__DETAIL_MAX];

	put_web("A");
	look();
	cr_assert_eq(fake.held, 1);
	(void)blx__error_set(&refusal, BLX_EPERM, "not on the list");

	fake.watch->refused(fake.watch, &refusal);
	look();

	cr_assert(fake.watch->is_probe && !fake.watch->gated);
	cr_assert_eq(fake.held, 0);
	fake.watches = 0;
	cr_assert_eq(blx__agent_can_run(&host.agent, "web", why), BLX_ENOPLACE);
	cr_assert_str_eq(why, "not on the list");
	cr_assert_eq(fake.watches, 0); /* or each question would wait for the answer again */
	fleet.now_ns += 10 * S;
	cr_assert_eq(blx__agent_can_run(&host.agent, "web", why), BLX_EBUSY);
	cr_assert_eq(fake.watches, 1); /* the list may have changed */
}

Test(agent_acts, a_name_that_no_unit_has_is_neither_watched_nor_held, .init = begin, .fini = end)
{
	put("/:services/a%0A99 - sshd", NULL, "A");
	put("/:services/50%25", NULL, "A");
	look();
	cr_assert_eq(fake.watches, 0);
	cr_assert_gt(fake.holds, 0);
	cr_assert_eq(fake.held, 0);
}

/* As a snapshot of another version may have it. */
Test(agent_acts, a_record_that_names_no_unit_is_not_taken, .init = begin, .fini = end)
{
	feed_put(&fleet.feed, "/:services/x",
		"{\"state\":\"Starting\",\"node\":\"A\",\"owner\":\"A\",\"wanted\":\"Running\","
		"\"epoch\":7,\"unit\":\"../../victim\"}");
	feed_put(&fleet.feed, "/:services/y",
		"{\"state\":\"Starting\",\"node\":\"A\",\"owner\":\"A\",\"wanted\":\"Running\","
		"\"epoch\":7,\"unit\":\"a\\n99 - sshd.service\"}");
	look();
	cr_assert_eq(fake.watches, 0);
	cr_assert_eq(fake.held, 0);
}

Test(agent_acts, one_that_is_asked_about_is_let_go_in_time, .init = begin, .fini = end)
{
	char why[BLX__DETAIL_MAX];

	feed_put(&fleet.feed, "/:services/web", "{\"shared\":true,\"name\":\"web\"}");
	look();
	cr_assert_null(fake.watch);
	cr_assert_eq(blx__agent_can_run(&host.agent, "nothing", why), BLX_ENOENT);
	cr_assert_eq(blx__agent_can_run(&host.agent, "web", why), BLX_EBUSY);
	tell(BLX_UNIT_INACTIVE);
	cr_assert_eq(blx__agent_can_run(&host.agent, "web", why), 0);
	fleet.now_ns += 40 * S;
	look();
	cr_assert_null(fake.watch);
}

/* To watch it again for each question would forget the answer, which wakes who asks, for ever. */
Test(agent_acts, who_asks_about_an_alias_is_told_so, .init = begin, .fini = end)
{
	blx_unit_status alias = {
		.size = sizeof alias, .load = BLX_UNIT_LOADED, .active = BLX_UNIT_ACTIVE};
	char why[BLX__DETAIL_MAX];
	unsigned i;

	(void)strcpy(alias.id, "httpd.service");
	put_web("B");
	look();
	fake.watch->changed(fake.watch, &alias);
	fake.watches = 0;
	for (i = 0; i < 3; i++) {
		cr_assert_eq(blx__agent_can_run(&host.agent, "web", why), BLX_ENOPLACE);
		cr_assert_not_null(strstr(why, "another name of httpd.service"), "%s", why);
	}
	cr_assert_eq(fake.watches, 0);
	put("/:services/web", "httpd.service", "B");
	look();
	cr_assert_str_eq(fake.watch->unit, "httpd.service");
}

/* Given here just before somebody asks about it, between two looks: what the question took
 * of the record must not hide from the next look that it is to run here. */
Test(agent_acts, one_that_is_asked_about_as_it_comes_here_stays, .init = begin, .fini = end)
{
	char why[BLX__DETAIL_MAX];

	look();
	cr_assert_eq(fake.held, 0);
	put_web("A");
	cr_assert_eq(blx__agent_can_run(&host.agent, "web", why), BLX_EBUSY);
	tell(BLX_UNIT_ACTIVE);
	blx__agent_look(&host.agent); /* no new lease */
	cr_assert_eq(fake.held, 1);
	fleet.now_ns += 40 * S;
	look();
	fleet.now_ns += S;
	look();
	cr_assert_not_null(fake.watch);
	cr_assert_eq(fake.held, 1);
}

/* One that fails at once would keep a processor busy. */
Test(agent_acts, a_report_that_fails_is_not_made_again_at_once, .init = begin, .fini = end)
{
	unsigned i;

	submitted.taken = true;
	put_web("A");
	look();
	tell(BLX_UNIT_ACTIVE);
	look(); /* it is started to be set up, under this epoch */
	cr_assert_not_null(fake.call);
	fake.call->done(fake.call, &(blx_error)BLX_ERROR_INIT);
	fake.call = NULL;
	for (i = 0; i < 10; i++) {
		tell(BLX_UNIT_ACTIVE);
		look();
		cr_assert_eq(submitted.count, 1);
		if (i == 0) {
			blx__agent_ended(&host.agent, submitted.number, BLX_EBUSY);
		}
		fleet.now_ns += S / 200;
	}
	fleet.now_ns += S / 10;
	look();
	cr_assert_eq(submitted.count, 2);
	blx__agent_ended(&host.agent, submitted.number, BLX_ECONFLICT);
	look();
	cr_assert_eq(submitted.count, 3);
	blx__agent_ended(&host.agent, submitted.number, 0);
}

/* A member of version 4 could not read the report. */
Test(agent_acts, an_unfenceable_unit_is_reported_from_version_5_on, .init = begin, .fini = end)
{
	feed_put(&fleet.feed, "/:config/version", "4");
	put_web("B");
	look();
	(void)strcpy(fake.watch->unfenceable, "it pulls in db.service");
	tell(BLX_UNIT_INACTIVE);
	look();
	cr_assert(!submitted.has_unfenceable);
	feed_put(&fleet.feed, "/:config/version", "5");
	look();
	cr_assert(submitted.has_unfenceable);
}

/* ---- of no record, and of two ------------------------------------------------------- */

static void ends(struct blx__unit_call *call)
{
	blx_error none = BLX_ERROR_INIT;

	fake.call = NULL;
	call->done(call, &none);
}

static void is_stopped_and_forgotten(void)
{
	cr_assert_not_null(fake.call);
	cr_assert_eq(fake.call->verb, BLX_UNIT_STOP);
	ends(fake.call);
	tell(BLX_UNIT_INACTIVE);
	look();
	cr_assert_null(fake.watch);
}

Test(agent_acts, what_lost_its_record_is_stopped, .init = begin, .fini = end)
{
	put_web("A");
	look();
	tell(BLX_UNIT_ACTIVE);
	look();
	if (fake.call != NULL) { /* it is bound to the guard */
		ends(fake.call);
		tell(BLX_UNIT_ACTIVE);
	}
	feed_line(&fleet.feed, BLX__TXN_DELETE, "/:services/web", NULL);
	cr_assert_eq(feed_commit(&fleet.feed), 0);

	look();

	cr_assert_eq(fake.held, 0);
	is_stopped_and_forgotten();
}

Test(agent_acts, what_a_run_before_left_is_stopped_once_the_replica_is_confirmed, .init = begin,
	.fini = end)
{
	fake.left = "old.service";
	blx__agent_look(&host.agent);
	cr_assert_null(fake.watch); /* its record may be on its way */
	look();
	cr_assert_not_null(fake.watch);
	cr_assert_str_eq(fake.watch->unit, "old.service");
	cr_assert(!fake.watch->gated);
	tell(BLX_UNIT_ACTIVE);
	look();
	is_stopped_and_forgotten();
}

Test(agent_acts, what_was_left_and_is_of_a_record_is_not_touched, .init = begin, .fini = end)
{
	fake.left = "old.service";
	feed_put(&fleet.feed, "/:services/web",
		"{\"shared\":true,\"unit\":\"old.service\",\"owner\":\"B\"}");
	look();
	cr_assert_null(fake.watch);
}

Test(agent_acts, what_was_left_is_stopped_although_its_name_is_defined_again, .init = begin,
	.fini = end)
{
	fake.left = "web.service";
	feed_put(&fleet.feed, "/:services/web", "{\"unit\":\"web.service\"}");
	look();
	cr_assert_not_null(fake.watch);
	tell(BLX_UNIT_ACTIVE);

	look();

	cr_assert_not_null(fake.call);
	cr_assert_eq(fake.call->verb, BLX_UNIT_STOP);
	ends(fake.call);
}

Test(agent_acts, of_two_with_one_unit_the_older_has_it, .init = begin, .fini = end)
{
	put("/:services/web", "one.service", "B");
	look();
	cr_assert_not_null(fake.watch);
	tell(BLX_UNIT_INACTIVE);
	fake.others = true;
	put("/:services/app", "one.service", "A");
	look();
	look();
	cr_assert_eq(fake.held, 0); /* app is to run here, but the unit is not app's */
	cr_assert_null(fake.call);
	cr_assert_gt(submitted.count, 0); /* which is told */
}

Test(agent_acts, the_younger_is_still_refused_after_its_record_has_changed, .init = begin,
	.fini = end)
{
	put("/:services/web", "one.service", "B");
	look();
	tell(BLX_UNIT_INACTIVE);
	fake.others = true;
	put("/:services/app", "one.service", "A");
	look();
	put("/:services/app", "one.service", "A");
	submitted.count = 0;

	look();

	cr_assert_gt(submitted.count, 0);
}

/* ---- a hold that takes effect later ------------------------------------------------- */

Test(agent_acts, nothing_is_started_before_the_gate_knows_it, .init = begin, .fini = end)
{
	fake.later = true;
	put_web("A");
	look();
	tell(BLX_UNIT_INACTIVE);
	look();
	cr_assert_null(fake.call);

	hold_ends(0);

	cr_assert_not_null(fake.call);
	cr_assert_eq(fake.call->verb, BLX_UNIT_START);
}

/* Otherwise a renewal of the lease would look like its end. */
Test(agent_acts, what_runs_goes_on_while_the_hold_is_renewed, .init = begin, .fini = end)
{
	put_web("A");
	look();
	tell(BLX_UNIT_ACTIVE);
	look();
	ends(fake.call);
	tell(BLX_UNIT_ACTIVE);
	fake.later = true;
	fleet.now_ns += S;
	look();
	tell(BLX_UNIT_ACTIVE);
	fleet.now_ns += S;
	look();
	cr_assert_null(fake.call);

	hold_ends(0);
	blx__agent_look(&host.agent);
	hold_ends(0); /* the one for the lease that was renewed meanwhile */

	cr_assert_null(fake.call);
}

Test(agent_acts, it_is_not_said_to_have_stopped_while_the_gate_may_let_it_start, .init = begin,
	.fini = end)
{
	submitted.taken = true;
	put_web("A");
	look();
	tell(BLX_UNIT_ACTIVE);
	look();
	ends(fake.call);
	feed_put(&fleet.feed, "/:services/web",
		"{\"state\":\"Stopping\",\"node\":\"A\",\"owner\":\"A\",\"wanted\":\"Stopped\","
		"\"epoch\":1,\"unit\":\"web.service\",\"seen\":\"Running\",\"seen_node\":\"A\"}");
	fake.later = true;
	submitted.count = 0;
	look();
	tell(BLX_UNIT_INACTIVE);
	look();
	cr_assert_eq(submitted.count, 0);

	hold_ends(0);

	cr_assert_eq(submitted.count, 0); /* that status is from before the hold */
	tell(BLX_UNIT_INACTIVE);
	blx__agent_look(&host.agent);
	cr_assert_eq(submitted.count, 1);
	blx__agent_ended(&host.agent, submitted.number, 0);
}

Test(agent_acts, a_hold_that_fails_is_sent_again, .init = begin, .fini = end)
{
	fake.later = true;
	put_web("A");
	look();
	tell(BLX_UNIT_INACTIVE);
	hold_ends(BLX_ECONNECT);
	cr_assert_null(fake.call);
	fake.holds = 0;

	blx__agent_look(&host.agent);
	cr_assert_eq(fake.holds, 1);
	hold_ends(0);

	cr_assert_not_null(fake.call);
}

Test(agent_acts, what_was_left_is_asked_for_until_it_is_known, .init = begin, .fini = end)
{
	fake.left = "old.service";
	fake.silent = true;
	look();
	cr_assert_null(fake.watch);
	fake.silent = false;

	look();

	cr_assert_not_null(fake.watch);
	cr_assert_str_eq(fake.watch->unit, "old.service");
}

/* The key begins like the directory, because somebody has mistyped it. */
Test(agent_acts, what_is_beside_the_services_is_none, .init = begin, .fini = end)
{
	put_web("A");
	feed_put(&fleet.feed, "/:services-a", "{}");
	put("/:services-b", "b.service", "A");

	look();

	cr_assert_eq(host.agent.count, 1);
	cr_assert_eq(fake.held, 1);
}

/* ---- more services than room ---------------------------------------------------- */

static void put_foreign(unsigned count)
{
	char path[32];
	unsigned i;

	fake.others = true;
	for (i = 0; i < count; i++) {
		(void)snprintf(path, sizeof path, "/:services/f%05u", i);
		feed_put(&fleet.feed, path,
			"{\"state\":\"Running\",\"node\":\"B\",\"owner\":\"B\",\"epoch\":1}");
	}
}

Test(agent_acts, services_of_other_hosts_never_crowd_out_its_own, .init = begin, .fini = end)
{
	put_foreign(BLX__AGENT_FOREIGN_MAX + 1);
	put_web("A");
	look();
	cr_assert_eq(fake.held, 1);
	cr_assert(host.agent.lacks_foreign && !host.agent.lacks_own);

	put("/:services/f08192", NULL, "A"); /* it was left out */
	look();
	cr_assert_eq(fake.held, 2);
	cr_assert_eq(
		host.agent.count, BLX__AGENT_FOREIGN_MAX + 2, "each of the others may still run");
	tell(BLX_UNIT_INACTIVE);
	look();
	cr_assert_eq(host.agent.count, BLX__AGENT_FOREIGN_MAX + 1);
}

Test(agent_acts, what_was_left_out_is_gated_once_there_is_room, .init = begin, .fini = end)
{
	char path[32];
	unsigned i;

	put_foreign(BLX__AGENT_FOREIGN_MAX + 5);
	look();
	for (i = 0; i < BLX__AGENT_FOREIGN_MAX / 4; i++) {
		(void)snprintf(path, sizeof path, "/:services/f%05u", i);
		feed_put(&fleet.feed, path, "{\"state\":\"Stopped\",\"node\":\"\"}");
	}
	look();
	look();
	cr_assert_not(host.agent.lacks_foreign);
	cr_assert_eq(host.agent.count, BLX__AGENT_FOREIGN_MAX + 5 - i);
}

Test(agent_acts, a_service_that_only_a_question_saw_can_be_removed, .init = begin, .fini = end)
{
	char why[BLX__DETAIL_MAX];

	feed_put(&fleet.feed, "/:services/db", "{}");
	look();
	put_web("A");
	cr_assert_eq(blx__agent_can_run(&host.agent, "web", why), BLX_EBUSY);
	feed_delete_tree(&fleet.feed, "/:services/web");
	look();
	cr_assert_eq(fake.held, 0);
}

Test(agent_acts, only_the_record_itself_says_whether_it_is_shared, .init = begin, .fini = end)
{
	feed_put(&fleet.feed, "/:services/a",
		"{\"state\":\"Running\",\"node\":\"B\",\"epoch\":1,\"shared\":true}");
	feed_put(&fleet.feed, "/:services/b",
		"{\"x\":{\"shared\":true},\"share\":true,\"state\":\"Running\",\"node\":\"B\","
		"\"epoch\":1,\"shared\":false}");
	look();
	cr_assert_eq(host.agent.count, 1);
	cr_assert_str_eq(fake.watch->unit, "b.service");
}

/* ---- dormant entries ------------------------------------------------------------- */

static void begin_dormant(void)
{
	begin();
	put_web("B");
	look();
	cr_assert_eq(host.agent.index.awake_count, 1, "the unit may run here");
	tell(BLX_UNIT_INACTIVE);
	look();
	cr_assert_eq(host.agent.index.awake_count, 0);
	cr_assert(fake.watch->gated);
}

Test(dormant, a_unit_that_comes_up_is_stopped, .init = begin_dormant, .fini = end)
{
	tell(BLX_UNIT_ACTIVE);
	look();
	cr_assert_not_null(fake.call);
	cr_assert_eq(fake.call->verb, BLX_UNIT_STOP);
}

Test(dormant, a_service_that_moves_here_is_held_and_started, .init = begin_dormant, .fini = end)
{
	put_web("A");
	look();
	cr_assert_eq(fake.held, 1);
	cr_assert_not_null(fake.call);
	cr_assert_eq(fake.call->verb, BLX_UNIT_START);
}

Test(dormant, a_removed_service_loses_its_watch, .init = begin_dormant, .fini = end)
{
	feed_delete_tree(&fleet.feed, "/:services/web");
	look();
	cr_assert_null(fake.watch);
}

Test(dormant, the_unit_is_not_left_to_a_younger_service, .init = begin_dormant, .fini = end)
{
	fake.others = true;
	put("/:services/also", "web.service", "A");
	look();
	cr_assert_eq(fake.held, 0);
	put("/:services/other", NULL, "B"); /* the units are settled again */
	look();
	cr_assert_eq(fake.held, 0);
}

Test(dormant, an_entry_makes_room_for_a_service_of_this_host, .init = begin_dormant, .fini = end)
{
	put_foreign(BLX__AGENT_FOREIGN_MAX);
	look();
	cr_assert_not_null(fake.watch);
	put("/:services/own", NULL, "A");
	look();
	cr_assert_null(fake.watch);
	cr_assert_eq(host.agent.count, BLX__AGENT_FOREIGN_MAX);
}

/* ---- leftovers ------------------------------------------------------------------ */

static unsigned tidied;

static bool fake_tidy(struct blx__units *units, struct blx__unit_call *call)
{
	(void)units;
	cr_assert_str_eq(call->unit, "web.service");
	tidied++;
	return false;
}

static void look_later(void)
{
	for (int i = 0; i < 3; i++) {
		fleet.now_ns += S;
		look();
	}
}

/* While the unit is watched, it stays in the guard's list. */
Test(agent_acts, a_unit_is_tidied_again_when_its_service_is_removed, .init = begin, .fini = end)
{
	static struct blx__units_ops ops;

	ops = fake_ops;
	ops.tidy = fake_tidy;
	host.units.ops = &ops;
	put_web("A");
	look();
	put_web("B");
	look();
	tell(BLX_UNIT_INACTIVE);
	look_later();
	cr_assert_eq(tidied, 1);
	feed_delete_tree(&fleet.feed, "/:services/");
	look_later();
	cr_assert_null(fake.watch);
	cr_assert_eq(tidied, 2);
}
