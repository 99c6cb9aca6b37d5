/* SPDX-License-Identifier: Apache-2.0 */
/* How the agent follows the host's list of allowed units. No time passes in these tests. */
#include "fleet.h"
#include "support/test.h"
#include "workload/host/run/agent_preflight.h"

#define S UINT64_C(1000000000)

static struct fleet_host host = {.name = "A"};

static struct {
	struct blx__unit_watch *watch;
	uint64_t list_generation;
} fake;

static void fake_call(struct blx__units *units, struct blx__unit_call *call)
{
	(void)units;
	cr_assert_null(call, "nothing is to start");
}

static int fake_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	(void)units;
	(void)error;
	fake.watch = watch;
	return 0;
}

static void fake_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	(void)units;
	(void)watch;
	fake.watch = NULL;
}

static int fake_list_rules(struct blx__units *units, struct blx__list_rules *ret_rules)
{
	(void)units;
	*ret_rules = (struct blx__list_rules){"", fake.list_generation};
	return 0;
}

static const struct blx__units_ops fake_ops = {.call = fake_call,
	.found = fleet_found,
	.list_rules = fake_list_rules,
	.watch = fake_watch,
	.unwatch = fake_unwatch,
	.hold = fleet_hold};

static void tell_inactive(void)
{
	blx_unit_status status = {
		.size = sizeof status, .load = BLX_UNIT_LOADED, .active = BLX_UNIT_INACTIVE};

	fake.watch->changed(fake.watch, &status);
}

static void refuse(void)
{
	blx_error refusal = BLX_ERROR_INIT;

	(void)blx__error_set(&refusal, BLX_EPERM, "not on the list");
	fake.watch->refused(fake.watch, &refusal);
}

static bool submit_nothing(const struct blx__txn *txn, uint64_t number, void *data)
{
	(void)txn;
	(void)number;
	(void)data;
	return false;
}

static void begin(void)
{
	fake.watch = NULL;
	fake.list_generation = 1;
	fleet_init(10 * S);
	fleet.now_ns = 100 * S;
	fleet.agent_ops.submit = submit_nothing;
	fleet_host_init(&host, &fake_ops);
}

static void end(void)
{
	blx__agent_end(&host.agent);
	fleet_host_finish(&host);
	fleet_finish();
}

static void reconcile(void)
{
	blx__agent_lease(&host.agent, fleet.now_ns + 10 * S);
	blx__agent_look(&host.agent);
}

Test(agent_list, a_refusal_ends_with_its_list, .init = begin, .fini = end)
{
	feed_put(&fleet.feed, "/:services/web",
		"{\"state\":\"Starting\",\"wanted\":\"Running\",\"node\":\"A\",\"owner\":\"A\","
		"\"epoch\":1}");
	reconcile();
	refuse();
	reconcile();
	fake.watch->is_allowed = true;
	tell_inactive();
	reconcile();
	cr_assert(fake.watch->is_probe); /* the same list would refuse it again */

	fake.list_generation++;
	reconcile();

	cr_assert_not(fake.watch->is_probe);
}

Test(agent_list, the_refusal_of_a_preflight_ends_with_its_list, .init = begin, .fini = end)
{
	static const struct blx__preflight_run run = {.unit = "web.service"};
	struct blx__unit_row row = {.fault = BLX__UNIT_FAULT_NONE};

	cr_assert_not(blx__agent_preflight(&host.agent, &run, &row));
	refuse();
	cr_assert(blx__agent_preflight(&host.agent, &run, &row));
	cr_assert_eq(row.fault, BLX__UNIT_FAULT_FORBIDDEN);

	fake.list_generation++;
	cr_assert_not(blx__agent_preflight(&host.agent, &run, &row));
	tell_inactive();

	cr_assert(blx__agent_preflight(&host.agent, &run, &row));
	cr_assert_eq(row.fault, BLX__UNIT_FAULT_NONE);
}
