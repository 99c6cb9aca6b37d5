/* SPDX-License-Identifier: Apache-2.0 */
/* What the machines of groups check when services are sharded. */
#include "groups.h"
#include "store/machine/region/region.h"
#include "support/test.h"

#include <string.h>

#define WEB    "/:services/web"
#define FRESH  "={\"state\":\"Stopped\"}"
#define FORGED "={\"state\":\"Stopped\",\"epoch\":7}"

static void begin(void)
{
	groups_init();
	groups_prefix = (struct blx__prefix){.slots = 4, .len = 9, .key = ":services"};
	cr_assert_eq(group_map(0, 1), 0);
	move_all(0, 1, 15);
}

#define SERVICES .init = begin, .fini = groups_finish

/* The transaction begins with a key of group 0. seq 0: it is one of the deciders. */
static int commit(uint64_t seq, const char *txn)
{
	struct attempt *attempt = attempt_of(seq, txn);

	cr_assert_eq(attempt_prepare(attempt, 1), 0);
	return attempt_end(attempt);
}

Test(services, each_group_keeps_clients_from_the_fields_of_members, SERVICES)
{
	cr_assert_eq(group_write(1, 0, WEB FORGED), BLX_EPERM);
	cr_assert_eq(group_write(1, 0, WEB FRESH), 0);
	cr_assert_eq(group_write(1, 0, WEB FORGED), BLX_EPERM);
	cr_assert_eq(group_write(1, 0, "/:vms/web={\"wanted\":\"Stopped\"}"), BLX_ECONFLICT);
}

Test(services, a_part_is_refused_only_if_its_branch_is_taken, SERVICES)
{
	cr_assert_eq(commit(1, "/a=1 " WEB FORGED), BLX_EPERM);
	cr_assert_eq(commit(2, "?/none /a=2 | " WEB FORGED), BLX_EPERM);
	cr_assert_eq(commit(3, "?/none " WEB FORGED), BLX_ECONFLICT);
	cr_assert_str_eq(group_get(0, "/a"), "absent");
	cr_assert_str_eq(group_get(1, WEB), "absent");

	cr_assert_eq(commit(4, "?/none " WEB FORGED " | /a=4 " WEB FRESH), 0);

	cr_assert_str_eq(group_get(0, "/a"), "4/1");
	cr_assert_str_eq(group_get(1, WEB), "{\"state\":\"Stopped\"}/1");
	cr_assert_eq(group_count(1, BLX__LEDGER_LOCK), 0);
}

Test(services, one_lock_covers_all_records_of_a_name, SERVICES)
{
	cr_assert_eq(attempt_prepare(attempt_of(1, "/a=1 " WEB FRESH), 1), 0);

	cr_assert_eq(group_write(1, 0, "/:vms/web={\"wanted\":\"Stopped\"}"), BLX__ELOCKED);
	cr_assert_eq(group_write(1, 0, "/:vms/other={\"wanted\":\"Stopped\"}"), 0);
}

Test(services, the_deciders_commit_once_without_a_session_and_without_rules, SERVICES)
{
	struct attempt *attempt = attempt_of(0, "/a=1 " WEB FORGED);

	cr_assert_eq(attempt_prepare(attempt, 1), 0);
	cr_assert_eq(attempt_decide(attempt), BLX__VERDICT_THEN);

	cr_assert_eq(attempt_end(attempt), 0, "a copy of the decision");

	cr_assert_str_eq(group_get(0, "/a"), "1/1");
	cr_assert_str_eq(group_get(1, WEB), "{\"state\":\"Stopped\",\"epoch\":7}/1");
}

Test(services, a_migration_must_be_in_the_slot_of_its_service, SERVICES)
{
	cr_assert_eq(group_write(1, 0, "/:migrations/m={\"service\":\"alice\"}"), BLX_EINVAL);
	cr_assert_eq(group_write(1, 0, "/:migrations/m66774a5c={\"service\":\"alice\"}"), 0);
}

Test(services, an_older_migration_is_an_obstacle, .init = groups_init, .fini = groups_finish)
{
	const struct blx__prefix prefix = {.slots = 4, .len = 9, .key = ":services"};

	cr_assert_eq(group_write(0, 0, "/:migrations/m66774a5c={\"service\":\"alice\"}"), 0);
	cr_assert_null(blx__services_obstacle(&prefix, group_inside(0).tree));

	cr_assert_eq(group_write(0, 0, "/:migrations/x={\"service\":\"alice\"}"), 0);

	cr_assert_not_null(blx__services_obstacle(&prefix, group_inside(0).tree));
	cr_assert_null(blx__services_obstacle(&groups_prefix, group_inside(0).tree));
}

static int order(uint8_t verb)
{
	struct blx__region_command command = {.verb = verb,
		.generation = blx__machine_region(groups[0].steady.machine)->generation};
	struct blx__buf bytes = {0};
	int code;

	if (verb == BLX__REGION_FOLLOW) {
		command.bytes = (struct blx__span){(const uint8_t *)"unix:/s", 7};
	}
	blx__region_command_put(&bytes, &command);
	code = group_command(0, &(struct blx__ledger_command){.verb = BLX__VERB_REGION,
					.bytes = {bytes.data, bytes.len}});
	blx__buf_finish(&bytes);
	return code;
}

Test(services, a_promotion_waits_until_all_services_are_back, SERVICES)
{
	cr_assert_eq(order(BLX__REGION_DEMOTE), 0);
	move_all(1, 0, 7);
	cr_assert_neq(order(BLX__REGION_PROMOTE), 0);

	move_all(1, 0, 8);

	cr_assert_eq(order(BLX__REGION_PROMOTE), 0);
}

Test(services, a_follower_frees_the_room_of_migrations_when_they_are_back, SERVICES)
{
	cr_assert_eq(commit(0, "/:reservations/alice={} /:migrations/m66774a5c={\"service\":"
			       "\"alice\",\"from\":\"a\",\"to\":\"b\",\"state\":\"Stopping\"}"),
		0);
	cr_assert_eq(order(BLX__REGION_DEMOTE), 0);
	cr_assert_eq(order(BLX__REGION_FOLLOW), 0);
	move_all(1, 0, 15);
	groups_prefix.slots = 0;

	cr_assert_eq(group_map(0, 2), 0);

	cr_assert_str_eq(group_get(0, "/:reservations/alice"), "absent");
}
