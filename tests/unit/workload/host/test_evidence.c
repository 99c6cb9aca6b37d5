/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/agent_evidence.h"

#include "core/base/time.h"
#include "support/test.h"

static uint64_t mono_ns(void *data)
{
	return BLX__NS_PER_S;
}

Test(evidence, a_failed_check_is_owed_behind_another_report)
{
	static const struct blx__agent_ops ops = {.mono_ns = mono_ns};
	static struct blx__agent agent = {.ops = &ops};
	static struct blx__agent_entry entry = {.agent = &agent,
		.revision = 1,
		.report = 1,
		.known = true,
		.status.active = BLX_UNIT_ACTIVE,
		.evidence.may_say_ready = true};
	struct blx__agent_step step = {.is_readiness = true, .readiness = BLX_READINESS_READY};

	blx__agent_evidence_poll(&entry, &step, true);
	cr_assert_eq(blx__agent_report_state(&entry, 2 * BLX__NS_PER_S), BLX__REPORT_HOLDS);
	step.readiness = BLX_READINESS_NOT_READY;
	blx__agent_evidence_poll(&entry, &step, true);
	cr_assert_eq(blx__agent_report_state(&entry, 2 * BLX__NS_PER_S), BLX__REPORT_OVERDUE);
}

Test(evidence, an_ended_unit_is_open_before_its_report_is_due)
{
	static const struct blx__agent_ops ops = {.mono_ns = mono_ns};
	static struct blx__agent agent = {.ops = &ops};
	static struct blx__agent_entry entry = {.agent = &agent,
		.revision = 1,
		.known = true,
		.status.active = BLX_UNIT_INACTIVE,
		.evidence.may_say_ready = true};
	const struct blx__agent_step waits = {.awaited = BLX__IF_SETTLED};

	blx__agent_evidence_poll(&entry, &waits, false);
	cr_assert_eq(blx__agent_report_state(&entry, 2 * BLX__NS_PER_S), BLX__REPORT_OPEN);
	entry.status.active = BLX_UNIT_ACTIVATING;
	cr_assert_eq(blx__agent_report_state(&entry, 2 * BLX__NS_PER_S), BLX__REPORT_HOLDS,
		"a job that runs is as its record says");
}

Test(evidence, a_conflict_leaves_a_doubt_only_until_the_record_that_caused_it)
{
	static const struct blx__agent_ops ops = {.mono_ns = mono_ns};
	static struct blx__agent agent = {.ops = &ops};
	static const struct blx__service unready = {.wanted = BLX_SERVICE_RUNNING};
	static struct blx__agent_entry entry = {.agent = &agent,
		.revision = 1,
		.known = true,
		.status.active = BLX_UNIT_INACTIVE,
		.wish = {.owned = true, .seen = BLX_SERVICE_RUNNING}};

	blx__agent_evidence_sent(&entry, &unready);
	blx__agent_evidence_ended(&entry, BLX_ECONFLICT);
	cr_assert_eq(blx__agent_report_state(&entry, BLX__NS_PER_S), BLX__REPORT_OPEN);
	blx__agent_evidence_take(&entry, &unready);
	cr_assert_eq(blx__agent_report_state(&entry, BLX__NS_PER_S), BLX__REPORT_HOLDS);

	blx__agent_evidence_sent(&entry, &unready);
	blx__agent_evidence_take(&entry, &unready);
	blx__agent_evidence_ended(&entry, BLX_ECONFLICT);
	cr_assert_eq(blx__agent_report_state(&entry, BLX__NS_PER_S), BLX__REPORT_HOLDS);
}
