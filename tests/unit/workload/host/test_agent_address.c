/* SPDX-License-Identifier: Apache-2.0 */
/* A unit runs, and the kernel loses its floating address: the keeper hangs, or was stopped. */
#include "fleet.h"
#include "support/test.h"
#include "systemd/units/carrier.h"

#include <string.h>

#define S UINT64_C(1000000000)

static struct fleet_host host = {.name = "A"};

static struct {
	struct blx__unit_watch *watch;
	struct blx__unit_call *call;
	bool says_running; /* some report has, like the next */
	bool says_missing;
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
	(void)error;
	cr_assert_null(fake.watch);
	fake.watch = watch;
	return 0;
}

static void fake_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	(void)units;
	cr_assert_eq(fake.watch, watch);
	fake.watch = NULL;
}

static int fake_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	(void)units;
	(void)hold;
	(void)error;
	return 0;
}

static int fake_found(struct blx__units *units, blx__units_found cb, void *data)
{
	(void)units;
	(void)cb;
	(void)data;
	return 0;
}

static const struct blx__units_ops fake_ops = {.call = fake_call,
	.found = fake_found,
	.watch = fake_watch,
	.unwatch = fake_unwatch,
	.hold = fake_hold};

static bool has_text(const struct blx__txn *txn, const char *text)
{
	return memmem(txn->ops.data, txn->ops.len, text, strlen(text)) != NULL;
}

/* No report is applied. */
static bool op_submit(const struct blx__txn *txn, uint64_t number, void *data)
{
	(void)number;
	(void)data;
	fake.says_running |= has_text(txn, "\"seen\":\"Running\"");
	fake.says_missing |= has_text(txn, "NotReady") && has_text(txn, "address is missing");
	return false;
}

static void poll_agent(void)
{
	blx__agent_lease(&host.agent, fleet.now_ns + 10 * S);
	blx__agent_look(&host.agent);
}

static void report_status(int active, unsigned lacks)
{
	blx_unit_status status = {.size = sizeof status, .load = BLX_UNIT_LOADED, .active = active};

	cr_assert_not_null(fake.watch);
	fake.watch->lacks = lacks;
	fake.watch->changed(fake.watch, &status);
}

/* A start does not interrupt a unit that runs. */
static void finish_start(void)
{
	struct blx__unit_call *call = fake.call;
	blx_error none = BLX_ERROR_INIT;

	cr_assert_not_null(call);
	cr_assert_eq(call->verb, BLX_UNIT_START);
	cr_assert_str_eq(call->setup->address, "10.0.0.50/24");
	fake.call = NULL;
	call->done(call, &none);
}

static void run_for(uint64_t ns, unsigned lacks)
{
	report_status(BLX_UNIT_ACTIVE, lacks);
	fleet.now_ns += ns;
	poll_agent();
}

static void begin(void)
{
	fleet_init(10 * S);
	fleet.now_ns = 100 * S;
	fleet.agent_ops.submit = op_submit;
	fleet_host_init(&host, &fake_ops);
	feed_put(&fleet.feed, "/:services/web",
		"{\"state\":\"Starting\",\"node\":\"A\",\"owner\":\"A\",\"seen_node\":\"A\","
		"\"wanted\":\"Running\",\"epoch\":7,\"address\":\"10.0.0.50/24\"}");
	poll_agent();
	report_status(BLX_UNIT_INACTIVE, BLX__UNIT_LACKS_ADDRESS);
	poll_agent();
	finish_start();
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

TestSuite(agent_address, .init = begin, .fini = end);

Test(agent_address, a_unit_that_has_it_is_left_alone)
{
	run_for(3 * S, 0);
	cr_assert_null(fake.call);
	cr_assert(fake.says_running);
	cr_assert_not(fake.says_missing);
}

Test(agent_address, a_unit_without_it_is_not_ready_until_a_start_restores_it)
{
	run_for(3 * S, BLX__UNIT_LACKS_ADDRESS);
	finish_start();
	run_for(S, BLX__UNIT_LACKS_ADDRESS);
	cr_assert_null(fake.call, "there is no pause between the tries");
	cr_assert(fake.says_missing);
	run_for(S, BLX__UNIT_LACKS_ADDRESS);
	finish_start();
	fake.says_running = false;
	fake.says_missing = false;
	run_for(3 * S, 0);
	cr_assert_null(fake.call);
	cr_assert(fake.says_running);
	cr_assert_not(fake.says_missing);
}

Test(agent_address, it_is_not_restored_without_a_link)
{
	fleet.now_ns += 3 * S;
	run_for(0, BLX__UNIT_LACKS_ADDRESS | BLX__UNIT_LACKS_CARRIER);
	cr_assert_null(fake.call);
	cr_assert(fake.says_missing);
}
