/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/attested.h"

#include "core/base/time.h"
#include "support/test.h"

#define S        BLX__NS_PER_S
#define LEASE_MS 10000
#define GROUP    77

static struct blx__group_set set_of(unsigned group)
{
	struct blx__group_set set = {{0}};

	blx__group_set_add(&set, BLX__SYSTEM_GROUP);
	blx__group_set_add(&set, group);
	return set;
}

static bool covers(struct blx__attestation *attestation, struct blx__evidence evidence)
{
	blx__attestation_update(attestation, &evidence);
	return blx__group_set_has(&attestation->covered, GROUP);
}

Test(attested, a_group_enters_only_with_complete_evidence)
{
	const struct blx__evidence whole = {
		.has_lease = true, .is_watching = true, .current = set_of(GROUP)};
	struct blx__evidence lacking[] = {whole, whole, whole, whole, whole};
	const bool is_tolerated[] = {true, true, false, false, false};

	lacking[0].has_lease = false;
	lacking[1].open = set_of(GROUP);
	lacking[2].is_watching = false;
	lacking[3].current = set_of(GROUP + 1);
	lacking[4].overdue = set_of(GROUP);
	for (size_t i = 0; i < sizeof lacking / sizeof lacking[0]; i++) {
		struct blx__attestation attestation = {.covered = {{0}}};

		cr_assert_not(covers(&attestation, lacking[i]), "%zu", i);
		cr_assert(covers(&attestation, whole));
		cr_assert_eq(covers(&attestation, lacking[i]), is_tolerated[i], "%zu", i);
	}
}

static struct blx__node_heard judge(const struct blx__attester *attester, uint64_t now_ns)
{
	struct blx__node_heard heard = {.lagging_group = 5};

	blx__attester_judge(attester, LEASE_MS, now_ns, &heard);
	return heard;
}

Test(attested, silence_needs_no_signal)
{
	struct blx__attester attester = {.heard_ns = S};

	cr_assert_eq(
		judge(&attester, 11 * S).attested, BLX__ATTESTED_UNKNOWN, "a new leader waits");
	cr_assert_eq(judge(&attester, 12 * S).attested, BLX__ATTESTED_NO);
	attester.has_attested = true;
	cr_assert_eq(judge(&attester, 11 * S).attested, BLX__ATTESTED_YES);
	cr_assert_eq(judge(&attester, 12 * S).attested, BLX__ATTESTED_NO);
	cr_assert_eq(judge(&attester, 12 * S).lagging_group, 0);
}

Test(attested, a_gap_confirms_nothing_and_counts_after_a_second)
{
	struct blx__attester attester = {
		.last.covered = set_of(1), .has_attested = true, .heard_ns = S};
	struct blx__group_set needed = set_of(GROUP);

	blx__attestation_gap_follow(&attester.gap, &attester.last, &needed, S);
	blx__attestation_gap_follow(&attester.gap, &attester.last, &needed, 2 * S - 1);
	cr_assert_eq(judge(&attester, 2 * S - 1).attested, BLX__ATTESTED_UNKNOWN);
	cr_assert_eq(judge(&attester, 2 * S).attested, BLX__ATTESTED_NO);
	cr_assert_eq(judge(&attester, 2 * S).lagging_group, GROUP);

	needed = set_of(1); /* the other group has lost its leader */
	blx__attestation_gap_follow(&attester.gap, &attester.last, &needed, 3 * S);
	cr_assert_eq(judge(&attester, 3 * S).attested, BLX__ATTESTED_YES);
}

Test(attested, it_changes_neither_health_nor_status)
{
	const struct blx__health_limits limits = {5 * S, 30 * S};
	static struct blx__host node = {
		.lease = LEASE_MS, .health = BLX_HEALTH_HEALTHY, .status = BLX_HOST_ACTIVE};
	struct blx__node_heard heard = {.attested = BLX__ATTESTED_NO, .lagging_group = GROUP};

	cr_assert(blx__health_change(&limits, &heard, S, &node));
	cr_assert(node.unconfirmed && node.lagging_group == GROUP);
	cr_assert(node.health == BLX_HEALTH_HEALTHY && node.status == BLX_HOST_ACTIVE);
	heard = (struct blx__node_heard){.attested = BLX__ATTESTED_UNKNOWN};
	cr_assert_not(blx__health_change(&limits, &heard, S, &node), "only evidence clears it");
	heard.attested = BLX__ATTESTED_YES;
	cr_assert(blx__health_change(&limits, &heard, S, &node));
	cr_assert(!node.unconfirmed && node.lagging_group == 0);
}
