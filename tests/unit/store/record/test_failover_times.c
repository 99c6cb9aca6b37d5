/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/format.h"
#include "store/record/cluster/failover_times.h"
#include "support/test.h"

#include <string.h>

#define MS UINT64_C(1000000)

static struct blx__stored_settings stored;

static void set(enum blx__setting setting, uint64_t value)
{
	stored.is_set[setting] = true;
	stored.value[setting] = value;
}

static void begin(void)
{
	stored = (struct blx__stored_settings){.is_set = {false}};
	set(BLX__SETTING_VERSION, BLX__FORMAT_FAILOVER_TIME);
}

static void expect(struct blx__failover_times in_ms)
{
	struct blx__failover_times times = blx__failover_times(&stored);

	cr_assert_eq(times.failover_ns, in_ms.failover_ns * MS);
	cr_assert_eq(times.lease_ns, in_ms.lease_ns * MS);
	cr_assert_eq(times.degraded_ns, in_ms.degraded_ns * MS);
	cr_assert_eq(times.failed_ns, in_ms.failed_ns * MS);
	cr_assert_eq(times.margin_ns, in_ms.margin_ns * MS);
	cr_assert_eq(times.election_ns, in_ms.election_ns * MS);
	cr_assert_eq(times.fence_timeout_ns, in_ms.fence_timeout_ns * MS);
}

#define EXPECT(...) expect((struct blx__failover_times){__VA_ARGS__})

Test(failover_times, the_defaults_apply_without_the_setting, .init = begin)
{
	EXPECT(0, 10000, 5000, 30000, 1000, 0, 0);
	set(BLX__SETTING_FAILOVER_TIME, 0);
	EXPECT(0, 10000, 5000, 30000, 1000, 0, 0);
}

Test(failover_times, all_times_follow_the_setting, .init = begin)
{
	set(BLX__SETTING_FAILOVER_TIME, 3000 * MS);
	EXPECT(3000, 1500, 1000, 2000, 100, 250, 200);
	set(BLX__SETTING_FAILOVER_TIME, 120000 * MS);
	EXPECT(120000, 60000, 40000, 80000, 4000, 1000, 8000);
}

Test(failover_times, the_setting_has_no_effect_beside_earlier_members, .init = begin)
{
	set(BLX__SETTING_FAILOVER_TIME, 3000 * MS);
	set(BLX__SETTING_VERSION, BLX__FORMAT_FAILOVER_TIME - 1);
	EXPECT(0, 10000, 5000, 30000, 1000, 0, 0);
}

Test(failover_times, a_time_that_is_set_wins, .init = begin)
{
	set(BLX__SETTING_FAILOVER_TIME, 3000 * MS);
	set(BLX__SETTING_HOST_LEASE, 10000 * MS);
	set(BLX__SETTING_FENCE_MARGIN, 0);
	set(BLX__SETTING_DEGRADED_AFTER, 5000 * MS);
	EXPECT(3000, 10000, 5000, 5000, 0, 250, 200);
	stored.is_set[BLX__SETTING_DEGRADED_AFTER] = false;
	set(BLX__SETTING_FAILED_AFTER, 700 * MS);
	EXPECT(3000, 10000, 700, 700, 0, 250, 200);
}

Test(failover_times, an_election_and_the_fence_fit_into_each_value, .init = begin)
{
	for (uint64_t ms = 1000; ms <= 120000; ms += 7) {
		struct blx__failover_times times;
		uint64_t fence_ns;

		set(BLX__SETTING_FAILOVER_TIME, ms * MS);
		times = blx__failover_times(&stored);
		fence_ns = (times.lease_ns + times.fence_timeout_ns) * 5 / 4 + times.margin_ns;
		cr_assert(times.failed_ns <= fence_ns && times.lease_ns >= 6 * times.election_ns);
		cr_assert_leq(2 * times.election_ns + fence_ns, ms * MS);
	}
}

Test(failover_times, a_value_is_none_or_from_a_second_to_two_minutes)
{
	static const char *const texts[] = {"0", "1s", "2m", "999ms", "3", "121s", "soon"};
	uint64_t value;

	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		cr_assert_eq(blx__setting_read(BLX__SETTING_FAILOVER_TIME, texts[i],
				     strlen(texts[i]), &value),
			i < 3, "%s", texts[i]);
	}
}
