/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/lease_fault.h"
#include "support/test.h"

#include <string.h>

static char text[BLX__LEASE_FAULT_SIZE];

Test(lease_fault, a_host_that_only_misses_the_leader_renews_and_has_no_fault)
{
	struct blx__lease_facts facts = {.has_lapsed = true, .hold_error = ""};

	cr_assert(blx__lease_may_renew(&facts));
	cr_assert_not(blx__lease_fault(&facts, text));
}

Test(lease_fault, a_renewal_must_take_effect_before_the_next_one)
{
	struct blx__lease_facts facts = {.awaits_revision = true, .hold_error = ""};

	cr_assert_not(blx__lease_may_renew(&facts));
	cr_assert_not(blx__lease_fault(&facts, text), "the last lease still covers it");
	facts.has_lapsed = true;
	cr_assert(blx__lease_fault(&facts, text));
	cr_assert_str_eq(text, "its replica does not catch up");
	facts.is_disk_full = true;
	cr_assert(blx__lease_fault(&facts, text));
	cr_assert_str_eq(text, "its disk is full");
}

Test(lease_fault, a_host_that_was_suspended_renews_until_its_guard_trusts_a_lease)
{
	struct blx__lease_facts facts = {.has_lapsed = true, .owes_hold = true, .hold_error = ""};

	cr_assert_not(blx__lease_may_renew(&facts));
	facts.is_resuming = true;
	cr_assert(blx__lease_may_renew(&facts));
	cr_assert(blx__lease_fault(&facts, text), "it runs nothing meanwhile");
	facts.awaits_revision = true;
	cr_assert_not(blx__lease_may_renew(&facts));
}

Test(lease_fault, a_full_disk_alone_is_no_fault)
{
	struct blx__lease_facts facts = {.is_disk_full = true, .hold_error = ""};

	cr_assert(blx__lease_may_renew(&facts));
}

Test(lease_fault, an_outdated_replica_counts_once_the_lease_has_lapsed)
{
	struct blx__lease_facts facts = {.is_outdated = true, .hold_error = ""};

	cr_assert(blx__lease_may_renew(&facts));
	facts.has_lapsed = true;
	cr_assert_not(blx__lease_may_renew(&facts));
}

Test(lease_fault, a_long_error_of_a_hold_is_cut_between_characters)
{
	char error[202] = "x";
	struct blx__lease_facts facts = {
		.has_lapsed = true, .owes_hold = true, .hold_error = error};

	for (size_t i = 1; i + 2 < sizeof error; i += 2) {
		error[i] = '\xc3';
		error[i + 1] = '\xa4';
	}
	cr_assert_not(blx__lease_may_renew(&facts));
	cr_assert(blx__lease_fault(&facts, text));
	cr_assert_not_null(strstr(text, "its lease does not reach its guard: x\xc3\xa4"));
	cr_assert_eq(text[strlen(text) - 1], '\xa4');
}
