/* SPDX-License-Identifier: Apache-2.0 */
/* Bootstrap, join and recovery with the options of release 2efc159. */
#include "member.h"

#include <stdio.h>
#include <string.h>

static void expect_greeting(struct member *member)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = LONG_MS};
	blx_value *value = NULL;

	OK(blx_ready_wait(member->client, LONG_MS, &failure));
	OK(blx_get_consistent(member->client, "/greeting", &opts, &value, NULL, &failure));
	cr_assert_eq(blx_value_len(value), 2);
	blx_value_unref(value);
}

static int join(const struct member *member, const char *via)
{
	blx_join_opts opts = BLX_JOIN_OPTS_INIT;

	opts.data_dir = member->dir;
	opts.name = member->name;
	opts.address = member->address;
	opts.via = via;
	opts.timeout_ms = LONG_MS;
	return blx_cluster_join(&opts, &failure);
}

static void join_and_read(struct member *member, const char *via)
{
	OK(join(member, via));
	cr_assert_eq(join(member, via), BLX_EINUSE);
	member_start(member);
	expect_greeting(member);
}

Test(members, several_bootstrap_without_pins, .init = members_prepare, .fini = members_finish)
{
	members_bootstrap(3);
	member_put(&members[0], "/greeting", "hi");
	expect_greeting(&members[2]);
	join_and_read(&members[3], members[1].address);
	member_stop(&members[2]);
	member_start(&members[2]);
	expect_greeting(&members[2]);
}

Test(members, via_is_an_address_a_socket_or_a_token, .init = members_begin, .fini = members_finish)
{
	blx_token_opts invite = {.size = sizeof invite,
		.name = members[3].name,
		.role = BLX_TOKEN_LEARNER,
		.timeout_ms = LONG_MS};
	char *token = NULL;

	member_put(&members[0], "/greeting", "hi");
	join_and_read(&members[1], members[0].address);
	join_and_read(&members[2], members[0].socket);
	OK(blx_token_create(members[0].client, &invite, &token, &failure));
	join_and_read(&members[3], token);
	blx_text_free(token);
	OK(blx_member_promote(members[0].client, members[1].name, LONG_MS, &failure));
}

Test(members, a_failed_join_can_be_repeated, .init = members_begin, .fini = members_finish)
{
	struct member wrong = members[1];

	cr_assert_eq(join(&members[1], members[2].address), BLX_EPERM, "not of this process");
	cr_assert_not_null(strstr(failure.message, "blixard token create"), "%s", failure.message);
	cr_assert_eq(join(&members[1], NULL), BLX_EINVAL);
	(void)snprintf(wrong.address, sizeof wrong.address, "no port");
	cr_assert_eq(join(&wrong, members[0].address), BLX_EINVAL);
	OK(join(&members[1], members[0].address));
}

Test(members, several_recover_without_pins, .init = members_begin, .fini = members_finish)
{
	const blx_member list[] = {
		{members[1].name, members[1].address}, {members[2].name, members[2].address}};
	blx_recover_opts opts = BLX_RECOVER_OPTS_INIT;
	char *plan = NULL;
	size_t i;

	member_put(&members[0], "/greeting", "hi");
	member_stop(&members[0]);
	opts.from = members[0].dir;
	opts.members = list;
	opts.members_count = 2;
	opts.confirmed = 1;
	for (i = 1; i <= 2; i++) {
		opts.data_dir = members[i].dir;
		opts.name = members[i].name;
		OK(blx_recover(&opts, &plan, &failure));
		blx_text_free(plan);
		member_start(&members[i]);
	}
	expect_greeting(&members[2]);
}

static void count_message(int level, const char *component, const char *message, void *data)
{
	(void)__atomic_fetch_add((int *)data, 1, __ATOMIC_RELAXED);
}

Test(members, the_log_has_the_old_arguments, .init = members_prepare, .fini = members_finish)
{
	static int count;

	blx_log_set(count_message, BLX_LOG_DEBUG, &count);
	members_bootstrap(1);
	cr_assert_gt(__atomic_load_n(&count, __ATOMIC_RELAXED), 0);
}

Test(members, units_are_opened_at_the_given_address, .init = members_prepare,
	.fini = members_finish)
{
	blx_units_opts opts = BLX_UNITS_OPTS_INIT;
	blx_units *units = NULL;
	char address[192];

	(void)snprintf(address, sizeof address, "unix:path=%s", members[0].dir);
	opts.address = address;
	cr_assert_neq(blx_units_open(&opts, &units, &failure), 0, "nothing listens there");
	cr_assert_eq(blx_unit_call(units, BLX_UNIT_START, "a.service", 0, NULL, NULL, &failure),
		BLX_EINVAL);
}
