/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/names.h"
#include "store/record/vm/pool.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

static blx_error error = BLX_ERROR_INIT;

static int parse(int kind, const char *first, const char *last, struct blx__range *ret_range)
{
	struct blx__pool pool = {.kind = kind};

	(void)snprintf(pool.first, sizeof pool.first, "%s", first);
	(void)snprintf(pool.last, sizeof pool.last, "%s", last);
	return blx__pool_parse(&pool, ret_range, &error);
}

Test(pool, each_kind_counts_on_over_the_end_of_a_byte)
{
	static const struct {
		int kind;
		const char *first;
		const char *second;
	} cases[] = {{BLX_POOL_IP, "10.0.0.255/16", "10.0.1.0/16"},
		{BLX_POOL_IP, "fd00::ffff/64", "fd00::1:0/64"},
		{BLX_POOL_MAC, "02:00:00:00:00:ff", "02:00:00:00:01:00"},
		{BLX_POOL_VLAN, "255", "256"}, {BLX_POOL_CID, "4294967293", "4294967294"}};
	char text[BLX_NAME_SIZE];
	struct blx__range range;
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct blx__value value;

		cr_assert_eq(parse(cases[i].kind, cases[i].first, cases[i].second, &range), 0, "%s",
			error.message);
		value = range.first;
		blx__value_next(&value);
		blx__value_format(&range, &value, text);

		cr_assert_str_eq(text, cases[i].second);
		cr_assert_eq(blx__value_compare(&value, &range.last), 0);
	}
}

Test(pool, a_range_with_a_value_that_no_vm_may_have_is_refused)
{
	static const struct {
		int kind;
		const char *first;
		const char *last;
		const char *says;
	} cases[] = {{BLX_POOL_IP, "10.0.0.1", "10.0.0.9", "prefix length"},
		{BLX_POOL_IP, "10.0.0.9/24", "10.0.0.1", "less than"},
		{BLX_POOL_IP, "10.0.0.1/24", "10.0.1.1", "in the network"},
		{BLX_POOL_IP, "10.0.0.1/0", "240.0.0.1", "in the network"},
		{BLX_POOL_IP, "::1/0", "10.0.0.1", "reserved"},
		{BLX_POOL_IP, "::ffff:10.0.0.1/128", "10.0.0.1", "reserved"},
		{BLX_POOL_IP, "10.0.0.1/24", "fd00::1", "in the network"},
		{BLX_POOL_IP, "10.0.0.0/24", "10.0.0.9", "address of the network"},
		{BLX_POOL_IP, "10.0.0.1/24", "10.0.0.255", "broadcast"},
		{BLX_POOL_IP, "fd00::/64", "fd00::9", "address of the network"},
		{BLX_POOL_IP, "", "", "must be like"},
		{BLX_POOL_MAC, "02:00:00:00:00:01", "04:00:00:00:00:01", "same byte"},
		{BLX_POOL_MAC, "01:00:00:00:00:01", "01:00:00:00:00:02", "must be like"},
		{BLX_POOL_VLAN, "0", "9", "1 to 4094"}, {BLX_POOL_VLAN, "1", "4095", "1 to 4094"},
		{BLX_POOL_VLAN, "+1", "2", "1 to 4094"}, {BLX_POOL_CID, "2", "9", "from 3"},
		{BLX_POOL_CID, "3", "99999999999999999999999", "from 3"}};
	struct blx__range range;
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_eq(parse(cases[i].kind, cases[i].first, cases[i].last, &range),
			BLX_EINVAL, "%s", cases[i].first);
		cr_assert_not_null(strstr(error.message, cases[i].says), "%s", error.message);
	}
}

Test(pool, networks_of_one_or_two_hosts_have_no_reserved_address)
{
	struct blx__range range;

	cr_assert_eq(parse(BLX_POOL_IP, "10.0.0.0/31", "10.0.0.1", &range), 0);
	cr_assert_eq(parse(BLX_POOL_IP, "fd00::1/128", "fd00::1", &range), 0);
}

Test(pool, a_text_is_cut_between_two_characters)
{
	static const char *const cases[][2] = {{"", ""}, {"a", "a"}, {"a\xc3", "a"},
		{"a\xc3\xa4", "a\xc3\xa4"}, {"\xe2\x82", ""}, {"\xe2\x82\xac", "\xe2\x82\xac"},
		{"a\xf0\x9f\x98", "a"}};
	char text[8];
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		(void)snprintf(text, sizeof text, "%s", cases[i][0]);
		blx__text_cut_whole(text);
		cr_assert_str_eq(text, cases[i][1]);
	}
}
