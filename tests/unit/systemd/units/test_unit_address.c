/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/address.h"
#include "store/record/table/net.h"
#include "systemd/units/address/state.h"

#include "support/test.h"

#define MS UINT64_C(1000000)

/* The latest removal by check_lifetime() of Linux, if the last check was wait_ms before the end. */
static uint64_t removal_ms(uint32_t lifetime_s, uint64_t wait_ms)
{
	uint64_t timer_ms = wait_ms + 250 > 1000 ? wait_ms + 250 : 1000;

	return lifetime_s * UINT64_C(1000) - wait_ms + timer_ms + timer_ms / 8;
}

Test(address, the_kernel_removes_an_address_within_the_limit)
{
	for (uint64_t limit_ms = 0; limit_ms < 200000; limit_ms += 37) {
		uint32_t lifetime_s = blx__address_lifetime_s(limit_ms * MS);

		for (uint64_t wait = 0; lifetime_s > 0 && wait <= lifetime_s * 1000U; wait += 250) {
			if (removal_ms(lifetime_s, wait) * MS >
				blx__address_expiry_ns(lifetime_s)) {
				cr_assert(false, "a lifetime of %u s ends too late", lifetime_s);
			}
		}
		cr_assert(lifetime_s == 0 || blx__address_expiry_ns(lifetime_s) <= limit_ms * MS);
	}
}

Test(address, the_least_stop_timeout_leaves_a_lifetime_at_the_end_of_the_lease)
{
	cr_assert(blx__address_lifetime_s(MS * 2 * BLX__ADDRESS_STOP_MIN_MS) >= 2);
	cr_assert_eq(blx__address_lifetime_s(2000 * MS), 0);
}

static bool contains(const char *network, const char *address)
{
	struct blx__ip_net net;
	struct blx__ip_net own;

	cr_assert(blx__net_parse(network, &net) && blx__net_parse(address, &own));
	return blx__net_contains(&net, &own);
}

Test(address, a_network_contains_the_addresses_of_its_family_and_prefix)
{
	cr_assert(contains("10.0.0.48/28", "10.0.0.63/8"));
	cr_assert(!contains("10.0.0.48/28", "10.0.0.64/8"));
	cr_assert(!contains("10.0.0.48/28", "10.0.0.47"));
	cr_assert(contains("10.0.0.5", "10.0.0.5/24"));
	cr_assert(!contains("10.0.0.5", "10.0.0.4/24"));
	cr_assert(contains("0.0.0.0/0", "192.0.2.1"));
	cr_assert(!contains("::/0", "192.0.2.1"));
	cr_assert(!contains("10.0.0.0/8", "::ffff:10.0.0.1"));
	cr_assert(contains("FD00:0::/63", "fd00:0:0:1::5"));
	cr_assert(!contains("fd00::/64", "fd00:0:0:1::5"));
}

Test(address, wrong_networks_are_refused)
{
	static const char *const wrong[] = {"", "/8", "10.0.0", "10.0.0.*", "10.0.0.0/",
		"10.0.0.0/33", "10.0.0.0/-1", "10.0.0.0/8/8", "fd00::/129", "fd00::1%eth0", "host"};
	struct blx__ip_net net;

	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		cr_assert(!blx__net_parse(wrong[i], &net), "%s", wrong[i]);
	}
}
