/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/settings.h"
#include "store/kv/txn.h"
#include "store/record/cluster/zone.h"
#include "support/test.h"
#include "support/txns.h"

#include <string.h>

#define S  UINT64_C(1000000000)
#define MS UINT64_C(1000000)

static uint64_t value;

static bool parse(enum blx__setting setting, const char *text)
{
	value = 0;
	return blx__setting_parse(setting, text, strlen(text), &value);
}

Test(settings, durations_are_read_and_nothing_else)
{
	cr_assert(parse(BLX__SETTING_FAILED_AFTER, "5s") && value == 5 * S);
	cr_assert(parse(BLX__SETTING_FAILED_AFTER, "500ms\n") && value == 500 * MS);
	cr_assert(parse(BLX__SETTING_FAILED_AFTER, "2m") && value == 120 * S);
	cr_assert(parse(BLX__SETTING_FAILED_AFTER, "750") && value == 750 * MS);
	cr_assert(parse(BLX__SETTING_FAILED_AFTER, "1440m") && value == 86400 * S);
	cr_assert_not(parse(BLX__SETTING_FAILED_AFTER, "1441m"));
	cr_assert_not(parse(BLX__SETTING_FAILED_AFTER, ""));
	cr_assert_not(parse(BLX__SETTING_FAILED_AFTER, "s"));
	cr_assert_not(parse(BLX__SETTING_FAILED_AFTER, "-5s"));
	cr_assert(parse(BLX__SETTING_FAILED_AFTER, "5h") && value == 18000 * S);
	cr_assert_not(parse(BLX__SETTING_FAILED_AFTER, "25h"));
	cr_assert_not(parse(BLX__SETTING_FAILED_AFTER, "5ss"));
	cr_assert_not(parse(BLX__SETTING_FAILED_AFTER, "99999999999999999999s"));
}

Test(settings, a_stored_value_of_the_first_release_counts_as_the_nearest_bound)
{
	cr_assert(!parse(BLX__SETTING_HOST_LEASE, "5m") && value == 60 * S);
	cr_assert(!parse(BLX__SETTING_HOST_LEASE, "soon") && value == 0);
	cr_assert(!parse(BLX__SETTING_ACL_ENABLED, "2") && value == 0);
}

static int check(int kind, const char *key, size_t key_len, const char *text)
{
	struct blx__txn_line line = {.kind = (enum blx__txn_kind)kind,
		.key = (const uint8_t *)key,
		.key_len = key_len,
		.value = (const uint8_t *)text,
		.value_len = strlen(text)};
	blx_error error = BLX_ERROR_INIT;
	int rv = line_check(&line, blx__setting_put_check, &error);

	if (rv != 0) {
		cr_assert_not_null(strstr(error.message, "/:config/"), "%s", error.message);
	}
	return rv;
}

#define CHECK(key, text) check(BLX__TXN_PUT, key, sizeof(key) - 1, text)

Test(settings, hours_are_refused_while_older_members_would_ignore_them)
{
	static const char key[] = ":config\0autopilot.demote_after";
	struct blx__txn_line put = {.key = (const uint8_t *)key,
		.key_len = sizeof key - 1,
		.value = (const uint8_t *)"2h",
		.value_len = 2};

	cr_assert_eq(blx__setting_v3_check(&put, NULL), BLX_EVERSION);
	put.value = (const uint8_t *)"2m";
	cr_assert_eq(blx__setting_v3_check(&put, NULL), 0);
}

Test(settings, what_one_cannot_be_is_refused_before_it_is_logged)
{
	cr_assert_eq(CHECK(":config\0quota.bytes", "0"), 0);
	cr_assert_eq(CHECK(":config\0quota.bytes", "1048576\n"), 0);
	cr_assert_eq(CHECK(":config\0quota.bytes", "9999999999999999999"), 0);
	cr_assert_eq(CHECK(":config\0quota.bytes", ""), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0quota.bytes", "\n"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0quota.bytes", "-1"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0quota.keys", "1M"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0quota.keys", "99999999999999999999"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0health.failed_after", "20s"), 0);
	cr_assert_eq(CHECK(":config\0health.failed_after", "soon"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0health.degraded_after", "2d"), BLX_EINVAL);
}

Test(settings, a_preference_is_a_list_of_zones_for_the_cluster_or_a_group)
{
	cr_assert_eq(CHECK(":config\0leader.prefer", "eu/a,eu,us-1\n"), 0);
	cr_assert_eq(CHECK(":config\0leader.prefer.127", ""), 0);
	cr_assert_eq(CHECK(":config\0leader.prefer.0", "eu"), 0);
	cr_assert_eq(CHECK(":config\0leader.prefer", "eu,"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0leader.prefer", "eu, us"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0leader.prefer", "eu/"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0leader.prefer.128", "eu"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0leader.prefer.01", "eu"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0leader.prefer.", "eu"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0leader.preferred", "eu"), BLX_EINVAL);
}

Test(settings, a_zone_has_the_rank_of_the_first_entry_that_contains_it)
{
	struct blx__preference preference = {.text = "eu/a,us,eu", .len = 10};

	cr_assert_eq(blx__preference_rank(&preference, "eu/a"), 0);
	cr_assert_eq(blx__preference_rank(&preference, "us/a"), 1);
	cr_assert_eq(blx__preference_rank(&preference, "eu/ab"), 2);
	cr_assert_eq(blx__preference_rank(&preference, "europe"), 3);
	cr_assert_eq(blx__preference_rank(&preference, ""), 3);
	cr_assert_eq(blx__zone_distance("eu/a", "eu/a"), BLX__SAME_ZONE);
	cr_assert_eq(blx__zone_distance("eu", "eu/a"), BLX__SAME_REGION);
	cr_assert_eq(blx__zone_distance("eu/a", "europe/a"), BLX__FAR);
	cr_assert_eq(blx__zone_distance("", ""), BLX__FAR);
}

/* What is taken is what holds. */
Test(settings, one_out_of_its_range_is_refused_not_bent)
{
	cr_assert_eq(CHECK(":config\0host.lease", "60s"), 0);
	cr_assert_eq(CHECK(":config\0host.lease", "70s"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0host.lease", "60001"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0host.lease", "40ms"), 0);
	cr_assert_eq(CHECK(":config\0host.lease", "39ms"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0host.lease", "0"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0health.degraded_after", "0"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0health.failed_after", "9ms"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0health.failed_after", "86400001ms"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0fence.margin", "0"), 0);
	cr_assert_eq(CHECK(":config\0fence.margin", "1441m"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0acl.enabled", "1"), 0);
	cr_assert_eq(CHECK(":config\0acl.enabled", "2"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0acl.enabled", "yes"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0drain.parallel", "0"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0drain.parallel", "1"), 0);
	cr_assert_eq(CHECK(":config\0drain.parallel", "1000"), 0);
	cr_assert_eq(CHECK(":config\0drain.parallel", "1001"), BLX_EINVAL);
	cr_assert(parse(BLX__SETTING_HOST_LEASE, "1m") && value == 60 * S);
	cr_assert_not(parse(BLX__SETTING_HOST_LEASE, "2m"));
}

Test(settings, reserved_names_are_of_settings_or_refused)
{
	cr_assert_eq(CHECK(":config\0quota.bytes.mine", "x"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0host.leaze", "1s"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0health.", "1s"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0fence.margins", "1s"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0drain.paralel", "1"), BLX_EINVAL);
	cr_assert_eq(CHECK(":config\0quota.bytes\0x", "x"), BLX_EINVAL);
}

Test(settings, others_may_be_anything)
{
	cr_assert_eq(CHECK(":config\0hostess", "x"), 0);
	cr_assert_eq(CHECK(":config\0my.quota.bytes", "x"), 0);
	cr_assert_eq(CHECK(":config\0quota", "x"), 0);
	cr_assert_eq(CHECK(":confi\0quota.bytes", "x"), 0);
	cr_assert_eq(CHECK("quota.bytes", "x"), 0);
}
