/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A unit that stayed has ended, and the keeper of its address goes on under the hold of an earlier
 * member. No signal tells of the address. Only a status that is read after the next hold has it.
 */
#include "fleet.h"
#include "support/test.h"

#define S UINT64_C(1000000000)

static struct fleet_host host = {.name = "A"};

static struct {
	struct blx__unit_watch *watch;
	struct blx__unit_call *call;
	bool is_told;   /* the watch has had its status */
	bool is_closed; /* a hold has closed the gate */
	int hold_code;
	int found_code;
} fake;

static void fake_call(struct blx__units *units, struct blx__unit_call *call)
{
	cr_assert_null(fake.call);
	fake.call = call;
}

static int fake_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	cr_assert_null(fake.watch);
	fake.watch = watch;
	fake.is_told = false;
	return 0;
}

static void fake_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	fake.watch = NULL;
}

static int fake_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	cr_assert_eq(hold->count, 0);
	fake.is_closed = fake.is_closed || fake.hold_code == 0;
	return error->code = fake.hold_code;
}

static int fake_found(struct blx__units *units, blx__units_found cb, void *data)
{
	if (fake.found_code == 0) {
		cb(data, "", "web.service");
	}
	return fake.found_code;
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
	if (fake.call != NULL) {
		fake.call->done(fake.call, &(blx_error){.code = BLX_ECANCELED});
	}
	fleet_host_finish(&host);
	fleet_finish();
}

static void look(void)
{
	blx_unit_status status = {.size = sizeof status, .load = BLX_UNIT_LOADED};

	blx__agent_look(&host.agent);
	if (fake.watch != NULL && !fake.is_told) {
		fake.is_told = true;
		status.active = fake.is_closed ? BLX_UNIT_DEACTIVATING : BLX_UNIT_INACTIVE;
		fake.watch->changed(fake.watch, &status);
	}
}

static void look_with_lease(void)
{
	for (int i = 0; i < 3; i++) {
		fleet.now_ns += S;
		blx__agent_lease(&host.agent, fleet.now_ns + 10 * S);
		look();
	}
}

static void put_elsewhere(void)
{
	feed_put(&fleet.feed, "/:services/web",
		"{\"state\":\"Starting\",\"node\":\"B\",\"owner\":\"B\",\"wanted\":\"Running\","
		"\"epoch\":1}");
}

static void assert_stop_follows(void)
{
	cr_assert_null(fake.call);
	look_with_lease();
	cr_assert_not_null(fake.call, "the address stays");
	cr_assert_eq(fake.call->verb, BLX_UNIT_STOP);
}

Test(agent_found, the_address_of_another_hosts_service_is_removed, .init = begin, .fini = end)
{
	put_elsewhere();
	look();
	assert_stop_follows();
}

Test(agent_found, the_unit_may_be_found_after_the_first_hold, .init = begin, .fini = end)
{
	put_elsewhere();
	look();
	fake.found_code = BLX_EBUSY;
	look_with_lease();
	fake.found_code = 0;
	assert_stop_follows();
}

Test(agent_found, a_stray_is_kept_until_a_hold_has_closed_its_gate, .init = begin, .fini = end)
{
	fake.hold_code = BLX_EIO;
	look_with_lease();
	fake.hold_code = 0;
	assert_stop_follows();
}
