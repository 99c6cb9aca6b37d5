/* SPDX-License-Identifier: Apache-2.0 */
/* The decider of autopilot. */
#include "cluster/plan/pilot.h"
#include "core/base/time.h"
#include "support/test.h"

#include <string.h>

#define S     BLX__NS_PER_S
#define COUNT 9

static struct blx__pilot_member members[COUNT];
static enum blx__pilot_verdict verdicts[COUNT];
static struct blx__pilot_facts facts;

/* A letter for each member. Voters: V stable, U unstable, S silent, D dead, O overdue. The same in
 * lower case for learners. */
static void given(unsigned voters, const char *letters)
{
	unsigned i;

	facts = (struct blx__pilot_facts){.members = members,
		.count = (unsigned)strlen(letters),
		.settings = {voters, 3, 10 * S, 60 * S, 600 * S}};
	for (i = 0; i < facts.count; i++) {
		int kind = letters[i] | 0x20;

		members[i] = (struct blx__pilot_member){.id = i + 1,
			.is_voter = letters[i] < 'a',
			.steady_ns = kind == 'v'   ? 10 * S
				     : kind == 'u' ? 9 * S
						   : 0,
			.silent_ns = kind == 's'   ? 59 * S
				     : kind == 'd' ? 60 * S
				     : kind == 'o' ? 600 * S
						   : 0,
			.format = kind == 'v' || kind == 'u' ? 3 : 0};
	}
}

/* Returns the verdicts of all members that are not stable voters. */
static const char *decided(void)
{
	static char text[256];
	unsigned i;

	(void)blx__plan_pilot(&facts, verdicts);
	text[0] = '\0';
	for (i = 0; i < facts.count; i++) {
		if (verdicts[i] != BLX__PILOT_FINE) {
			strcat(strcat(text, text[0] != '\0' ? " " : ""),
				blx__pilot_verdict_name(verdicts[i]));
		}
	}
	return text;
}

Test(pilot, removes_nobody_before_the_stable_time)
{
	given(3, "VVVs");
	facts.settings.remove_ns = S / 100;
	members[3].silent_ns = 9 * S;
	cr_assert_str_eq(decided(), "silent");
	members[3].silent_ns = 10 * S;
	cr_assert_str_eq(decided(), "remove");
}

Test(pilot, follows_its_rules)
{
	static const struct {
		unsigned voters;
		const char *letters;
		const char *verdicts;
	} cases[] = {
		{3, "VVVv", "enough"},
		{3, "VVVVV", ""},
		{5, "VVVvv", "promote queued"},
		{5, "VVVuv", "unstable promote"},
		{5, "VVVb", "behind"},
		{5, "VUUv", "unstable unstable unsettled"},
		{3, "VVSv", "silent enough"},
		{3, "VVO", "floor"},
		{3, "VVDv", "floor promote"},
		{3, "VVDV", "demote"},
		{5, "VVVVD", "no-gain"},
		{5, "VVVVO", "demote"},
		{5, "VVVDD", "demote queued"},
		{5, "VVVDDv", "queued queued promote"},
		{5, "VVVSO", "silent unsettled"},
		{5, "VVVUO", "unstable unsettled"},
		{5, "VVDD", "unsettled unsettled"},
		{3, "VVVdo", "silent remove"},
		{3, "VVVooo", "outage outage outage"},
	};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		given(cases[i].voters, cases[i].letters);
		cr_assert_str_eq(
			decided(), cases[i].verdicts, "%s: %s", cases[i].letters, decided());
	}
}

Test(pilot, promotes_no_replica_joiner_or_far_member)
{
	given(5, "VVVvvv");
	members[3].is_exempt = true;
	members[4].is_joining = true;
	members[5].is_far = true;

	cr_assert_str_eq(decided(), "exempt joining far");
}

Test(pilot, waits_for_a_learner_in_an_empty_zone)
{
	given(5, "VVVvu");
	members[4].zone = 1;

	cr_assert_str_eq(decided(), "queued unstable");
	members[4].steady_ns = 10 * S;
	cr_assert_str_eq(decided(), "queued promote");
}

Test(pilot, keeps_what_groups_or_services_need)
{
	given(3, "VVVDVVoo");
	members[3].is_needed_by_group = true;
	members[6].is_needed_by_group = true;
	members[7].has_services = true;

	cr_assert_str_eq(decided(), "groups groups services");
}

Test(pilot, waits_during_an_upgrade_or_a_change)
{
	given(5, "VVVvo");
	members[1].format = 4;

	cr_assert_str_eq(decided(), "versions versions");
	members[1].format = 3;
	facts.is_changing = true;
	cr_assert_str_eq(decided(), "changing changing");
}

/* Members 2, 3 and 4 go down 5 s apart. Returns the number of changes. */
static unsigned reboot_three(uint64_t down_ns)
{
	const uint64_t step_ns = S / 4;
	unsigned changes = 0;
	uint64_t now_ns;

	for (now_ns = 0; now_ns < 60 * S; now_ns += step_ns) {
		unsigned voters = 0;
		unsigned up = 0;
		unsigned i;
		int chosen;

		for (i = 0; i < facts.count; i++) {
			uint64_t at_ns = i < 2 ? UINT64_MAX : (i - 2) * 5 * S;
			bool is_down = now_ns >= at_ns && now_ns - at_ns < down_ns;

			members[i].silent_ns = is_down ? members[i].silent_ns + step_ns : 0;
			members[i].steady_ns = is_down ? 0 : members[i].steady_ns + step_ns;
			voters += members[i].is_voter;
			up += members[i].is_voter && !is_down;
		}
		cr_assert_gt(2 * up, voters, "%u of %u voters are up", up, voters);
		chosen = blx__plan_pilot(&facts, verdicts);
		if (chosen >= 0) {
			cr_assert_neq(verdicts[chosen], BLX__PILOT_REMOVE);
			members[chosen].is_voter = verdicts[chosen] == BLX__PILOT_PROMOTE;
			changes++;
		}
	}
	return changes;
}

/* hashicorp/consul#8118 */
Test(pilot, keeps_the_quorum_in_a_rolling_reboot)
{
	unsigned changes = 0;
	uint64_t down_s;
	uint64_t stable_s;
	uint64_t demote_ns;

	for (down_s = 1; down_s <= 10; down_s++) {
		for (stable_s = 1; stable_s <= 10; stable_s += 3) {
			for (demote_ns = S / 4; demote_ns <= 11 * S; demote_ns += S / 4) {
				given(5, "VVVVV");
				facts.settings.stable_ns = stable_s * S;
				facts.settings.demote_ns = demote_ns;
				changes += reboot_three(down_s * S - S / 2);
				cr_assert_str_eq(decided(), "");
			}
		}
	}
	cr_assert_gt(changes, 0);
}
