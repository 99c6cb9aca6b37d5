/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/foreign_keys.h"
#include "core/base/mem.h"
#include "support/test.h"

static struct blx__service service;

Test(foreign_keys, only_a_key_with_the_name_of_a_report_blocks_a_host)
{
	static char others[] = "{\"env\":1,\"maintenance\":\"weekly\",\"team\":\"a\"}";
	static char report[] = "{\"readiness\":\"high\"}";

	cr_assert_not(blx__foreign_keys_block_host(&service));
	service.extra = others;
	cr_assert_not(blx__foreign_keys_block_host(&service));
	service.extra = report;
	cr_assert(blx__foreign_keys_block_host(&service));
}

Test(foreign_keys, a_renamed_key_replaces_no_other)
{
	static char extra[] = "{\"killed\":\"a\",\"outcomes\":\"b\",\"outcomes@former\":\"c\"}";
	char *renamed;

	service.extra = extra;
	service.extra = renamed = blx__foreign_keys_rename(&service);
	cr_assert_str_eq(renamed,
		"{\"killed@former\":\"a\",\"outcomes@former\":\"c\",\"outcomes@former2\":\"b\"}");
	cr_assert_not(blx__foreign_keys_block_host(&service));
	blx__free(renamed);
}
