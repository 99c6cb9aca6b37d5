/* SPDX-License-Identifier: Apache-2.0 */
/* When a group has released a member, and the list of the members that leave. */
#include "cluster/plan/leaving.h"

#include "support/test.h"

static const struct blx__map_group planned = {
	.wanted = {2, {1, 2}}, .is_founded = true, .wanted_since = 7};

static bool releases_3(struct blx__group_report report)
{
	struct blx__group_ack ack = {0};

	blx__group_ack_update(&ack, &report);
	return blx__group_has_released(&planned, &ack, 3);
}

Test(leaving, only_committed_voters_with_the_latest_floor_release_a_member)
{
	const struct blx__group_report good = {
		.map_floor = 7, .is_settled = true, .voters = {1, {1}}};
	struct blx__group_report report = good;

	cr_assert(releases_3(good));
	report.map_floor = 6;
	cr_assert_not(releases_3(report), "a leader may follow a map that wants it");
	report = good;
	report.is_settled = false;
	cr_assert_not(releases_3(report), "a change is pending");
	report = good;
	blx__replicas_add(&report.voters, 3);
	cr_assert_not(releases_3(report), "it votes");
	report = good;
	for (uint64_t id = 10; report.voters.count <= BLX__REPLICAS_MAX; id++) {
		blx__replicas_add(&report.voters, id);
	}
	cr_assert_not(releases_3(report), "the report may have left it out");
}

Test(leaving, an_acknowledgement_outlasts_later_changes_but_not_the_wanted_voters)
{
	struct blx__group_ack ack = {.map_floor = 7, .voters = {1, {1}}};
	struct blx__map_group group = planned;

	blx__group_ack_update(&ack, &(struct blx__group_report){.map_floor = 7});
	cr_assert(blx__group_has_released(&group, &ack, 3));
	cr_assert_not(blx__group_has_released(&group, &ack, 2), "it is to vote");
	group.wanted_since = 8;
	cr_assert_not(blx__group_has_released(&group, &ack, 3));
	group.wanted_since = 0;
	cr_assert_not(blx__group_has_released(&group, &ack, 3), "a map of cluster version 5");
}

Test(leaving, a_group_that_never_had_a_leader_keeps_only_its_initial_voters)
{
	const struct blx__map_group group = {.wanted = {2, {1, 2}}, .wanted_since = 7};

	cr_assert(blx__group_has_released(&group, &(struct blx__group_ack){0}, 3));
	cr_assert_not(blx__group_has_released(&group, &(struct blx__group_ack){0}, 2));
}

Test(leaving, a_repeated_request_prolongs_the_time_and_a_full_list_takes_nobody)
{
	static struct blx__shard_map map;

	for (uint64_t id = 1; id <= BLX__LEAVERS_MAX; id++) {
		blx__leaving_begin(&map, id, 0);
	}
	cr_assert_not(blx__leaving_is_due(&map, 99, 0));
	cr_assert_not(blx__leaving_is_due(&map, 2, 59999));
	blx__leaving_begin(&map, 2, 60000);
	cr_assert_eq(blx__shard_map_leaver(&map, 2)->until_ms, 60000 + BLX__LEAVING_MS);

	blx__leaving_end(&map, 1);
	cr_assert_null(blx__shard_map_leaver(&map, 1));
	cr_assert_eq(map.leavers_count, BLX__LEAVERS_MAX - 1);
	cr_assert(blx__leaving_is_due(&map, 99, 0));
}
