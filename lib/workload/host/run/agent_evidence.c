/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/agent_evidence.h"

#include "core/base/time.h"
#include "store/record/service/verdict.h"

/* An ordinary write ends sooner, and so costs no further message to the leader. */
#define OVERDUE_NS (200 * BLX__NS_PER_MS)

/* The agent waits as long for the status of a unit before it reports the silence. */
#define BLIND_NS (3 * BLX__NS_PER_S)

static bool says_ready(const struct blx__service *service)
{
	return blx__service_facts_of(service).cause == BLX__BECAUSE_READY;
}

static void owe(struct blx__agent_entry *entry)
{
	const struct blx__agent *agent = entry->agent;

	if (entry->evidence.may_say_ready && entry->evidence.owed_ns == 0) {
		entry->evidence.owed_ns = agent->ops->mono_ns(agent->data);
	}
}

static void note_stored(struct blx__agent_entry *entry, bool may_say_ready)
{
	entry->evidence.may_say_ready = may_say_ready;
	entry->evidence.owed_ns = may_say_ready ? entry->evidence.owed_ns : 0;
}

void blx__agent_evidence_take(struct blx__agent_entry *entry, const struct blx__service *service)
{
	entry->evidence.is_undecided = false; /* it has the report in flight, or defeats it */
	note_stored(entry, entry->wish.owned && says_ready(service));
}

void blx__agent_evidence_sent(struct blx__agent_entry *entry, const struct blx__service *service)
{
	entry->evidence.is_undecided = true;
	entry->evidence.withdraws = !says_ready(service);
	if (entry->evidence.withdraws) {
		owe(entry);
	} else {
		entry->evidence.may_say_ready = entry->wish.owned;
		entry->evidence.owed_ns = 0;
	}
}

/* After a failure, the replica may lack the stored record. Others may have made that one ready
 * again, by a start after a stop, if it still has this host's report that the unit runs. A record
 * that came first explains the end, and no later one would take that doubt back. */
void blx__agent_evidence_ended(struct blx__agent_entry *entry, int code)
{
	if (!entry->evidence.is_undecided) {
		return;
	}
	if (code == 0 && entry->evidence.withdraws) {
		note_stored(entry, false);
	} else if (code != 0 && entry->wish.owned && entry->wish.seen == BLX_SERVICE_RUNNING) {
		note_stored(entry, true);
	}
}

static bool withdraws_readiness(const struct blx__agent_step *step)
{
	return (step->is_readiness || step->seen == BLX_SERVICE_RUNNING) &&
	       step->readiness == BLX_READINESS_NOT_READY;
}

void blx__agent_evidence_poll(
	struct blx__agent_entry *entry, const struct blx__agent_step *step, bool is_due)
{
	if (!is_due && entry->report == 0) {
		entry->evidence.owed_ns = 0;
	} else if (withdraws_readiness(step) ||
		   (blx__agent_is_answered(entry) && !blx__unit_is_up(&entry->status))) {
		owe(entry); /* also behind another report, or in the pause after a failed one */
	}
}

enum blx__report_state blx__agent_report_state(
	const struct blx__agent_entry *entry, uint64_t now_ns)
{
	if (!entry->evidence.may_say_ready || entry->revision == 0) {
		return BLX__REPORT_HOLDS;
	}
	if (entry->evidence.owed_ns != 0) {
		return now_ns >= entry->evidence.owed_ns + OVERDUE_NS ? BLX__REPORT_OVERDUE
								      : BLX__REPORT_OPEN;
	}
	if (blx__agent_is_answered(entry)) {
		/* The report of an end may not be due yet. A job is "activating" while it runs. */
		return blx__unit_is_inactive(&entry->status) ? BLX__REPORT_OPEN : BLX__REPORT_HOLDS;
	}
	return entry->watching && now_ns < entry->silent_ns + BLIND_NS ? BLX__REPORT_OPEN
								       : BLX__REPORT_HOLDS;
}

bool blx__agent_is_watching(const struct blx__agent *agent, uint64_t now_ns)
{
	return agent->polled_ns != 0 && now_ns < agent->polled_ns + BLIND_NS;
}
