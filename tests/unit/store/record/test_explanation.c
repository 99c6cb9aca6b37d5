/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/explanation.h"
#include "support/test.h"

#include <string.h>

static struct blx__service service = {.wanted = BLX_SERVICE_RUNNING, .owner = "n1", .epoch = 1};

static void assert_derived(int reason, const char *detail)
{
	cr_assert_eq(service.reason, reason);
	cr_assert_str_eq(service.detail, detail);
}

Test(explanation, an_obstacle_of_the_leader_hides_what_the_host_says_while_it_lasts)
{
	cr_assert(blx__explanation_set_leader(&service, BLX_REASON_NODE_SILENT, "silent"));
	blx__explanation_set_host(&service, BLX_REASON_CHECK_FAILED, "500");
	assert_derived(BLX_REASON_NODE_SILENT, "silent");
	cr_assert_eq(blx__explanation_of_host(&service).reason, BLX_REASON_CHECK_FAILED);
	cr_assert_not(blx__explanation_set_leader(&service, BLX_REASON_NODE_SILENT, "silent"));
	cr_assert(blx__explanation_set_leader(&service, BLX_REASON_NONE, ""));
	assert_derived(BLX_REASON_CHECK_FAILED, "500");
}

Test(explanation, why_a_service_leaves_outlasts_a_stop_that_hangs)
{
	service.owner[0] = '\0';
	(void)blx__explanation_set_leader(&service, BLX_REASON_NODE_DRAINED, "drained");
	blx__explanation_set_host(&service, BLX_REASON_STOP_FAILED, "busy");
	assert_derived(BLX_REASON_STOP_FAILED, "busy");
	blx__explanation_set_host(&service, BLX_REASON_NONE, "");
	assert_derived(BLX_REASON_NODE_DRAINED, "drained");
}

/* A writer that has said its piece has nothing more to write, whatever a client has stored. */
Test(explanation, both_come_to_rest_from_any_record)
{
	static const int reasons[] = {BLX_REASON_NONE, BLX_REASON_NO_PLACE, BLX_REASON_NODE_DRAINED,
		BLX_REASON_NODE_SILENT, BLX_REASON_STOP_FAILED, BLX_REASON_NO_DATA};
	static const int said[] = {BLX_REASON_NONE, BLX_REASON_STOP_FAILED};
	const size_t n = sizeof reasons / sizeof reasons[0];

	for (size_t i = 0; i < n * n * n * n * 4; i++) {
		int leader = reasons[i % n] == BLX_REASON_STOP_FAILED ? 0 : reasons[i % n];
		int host = said[i / (n * n * n * n) % 2];

		blx__explanations_clear(&service);
		service.reason = reasons[i / n % n];
		service.host_reason = reasons[i / (n * n) % n];
		service.leader_reason = reasons[i / (n * n * n) % n];
		service.owner[0] = i / (n * n * n * n * 2) ? 'n' : '\0';
		blx__explanation_set_host(&service, host, "");
		(void)blx__explanation_set_leader(&service, leader, "");
		blx__explanation_set_host(&service, host, "");
		cr_assert_eq(blx__explanation_of_host(&service).reason, host, "%zu", i);
		cr_assert_not(blx__explanation_set_leader(&service, leader, ""), "%zu", i);
	}
}

Test(explanation, below_version_6_a_hidden_note_is_not_written)
{
	static struct blx__service before;

	service.reason = BLX_REASON_NODE_SILENT;
	before = service;
	blx__explanation_set_host(&service, BLX_REASON_MANAGER_SILENT, "no bus");
	cr_assert_not(blx__explanations_strip_v5(&before, &service));

	before.reason = service.reason = BLX_REASON_CHECK_FAILED;
	cr_assert_eq(blx__explanation_of_host(&service).reason, BLX_REASON_CHECK_FAILED);
	blx__explanation_set_host(&service, BLX_REASON_MANAGER_SILENT, "no bus");
	cr_assert(blx__explanations_strip_v5(&before, &service));
	assert_derived(BLX_REASON_MANAGER_SILENT, "no bus");
	cr_assert(service.host_reason == BLX_REASON_NONE && service.host_detail[0] == '\0');
}

Test(explanation, a_long_detail_ends_with_a_whole_character)
{
	char text[BLX__DETAIL_MAX + 1] = "";

	memset(text, 'x', BLX__DETAIL_MAX - 2);
	memcpy(text + BLX__DETAIL_MAX - 2, "\xc3\xa4", 3);
	blx__explanation_set_host(&service, BLX_REASON_UNIT_FAILED, text);
	cr_assert_eq(strlen(service.detail), BLX__DETAIL_MAX - 2);
	cr_assert_eq(service.detail[BLX__DETAIL_MAX - 1], '\0');
}
