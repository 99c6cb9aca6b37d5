/* SPDX-License-Identifier: Apache-2.0 */
/* Follows the host's list of allowed units, and fills that part of its report
 * (service/unit_report.h). */
#include "workload/host/run/agent_impl.h"

#include "core/base/format.h"
#include "store/record/table/names.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/unit_report.h"

#include <blixard/text.h>
#include <string.h>

/* The list may now lack another line than the record says. */
static void renew_refusal(struct blx__agent_entry *entry)
{
	if (entry->refused.code == BLX_EPERM && entry->wish.owned &&
		entry->wish.seen == BLX_SERVICE_FAILED && blx__agent_is_down(entry)) {
		blx__agent_notify(entry, BLX__ON_REFUSAL_STALE);
		blx__agent_forget(entry);
		entry->agent->hold_due = true;
	}
}

static void note_hidden(struct blx__agent_report *report, const char *rules)
{
	size_t start = strlen(BLX__LIST_HIDDEN);

	memset(report->list_hidden, 0, sizeof report->list_hidden);
	if (strncmp(rules, BLX__LIST_HIDDEN, start) == 0) {
		(void)blx_text_escape(rules + start, strcspn(rules + start, "\n"),
			report->list_hidden, sizeof report->list_hidden);
		blx__text_cut_whole(report->list_hidden);
	}
}

/* No record says which failures were refusals. An operator changes the list rarely, so one further
 * try of the other failed services costs little. */
void blx__agent_list_follow(struct blx__agent *agent)
{
	struct blx__units *units = agent->units;
	struct blx__agent_entry *entry;
	struct blx__list_rules rules;

	if (units->ops->list_rules == NULL || units->ops->list_rules(units, &rules) != 0 ||
		rules.generation == agent->report.list_generation) {
		return;
	}
	if (agent->report.list_generation != 0) {
		blx__agent_foreach_awake (entry, agent) {
			entry->refused_ns = 0; /* a refusal by the former list need not stand */
			blx__agent_notify(entry, BLX__ON_CAUSE_GONE);
			renew_refusal(entry);
		}
	}
	agent->report.list_generation = rules.generation;
	note_hidden(&agent->report, rules.text);
}

/* While the table cannot tell, as during a restart of blixard-agentd, the report stays as it is. */
static void report_fault(struct blx__agent *agent, struct blx__unit_report *report)
{
	struct blx__units *units = agent->units;
	const char *fault = units->ops->list_fault != NULL ? units->ops->list_fault(units) : "";

	if (fault != NULL) {
		(void)blx_text_escape(
			fault, strlen(fault), report->list_fault, sizeof report->list_fault);
		blx__text_cut_whole(report->list_fault);
	} else if (agent->report.stored != NULL) {
		memcpy(report->list_fault, agent->report.stored->list_fault,
			sizeof report->list_fault);
	}
}

static const char *hidden_of(const struct blx__agent *agent)
{
	const struct blx__agent_report *report = &agent->report;

	return report->list_generation == 0 && report->stored != NULL ? report->stored->list_hidden
								      : report->list_hidden;
}

void blx__agent_list_report(
	struct blx__agent *agent, const struct blx__tree *tree, struct blx__unit_report *report)
{
	struct blx__agent_entry *entry;

	report->list_fault[0] = '\0';
	report->list_hidden[0] = '\0';
	report->unchecked_count = 0;
	if (blx__setting_of(tree, BLX__SETTING_VERSION) < BLX__FORMAT_FITNESS) {
		return;
	}
	report_fault(agent, report);
	if (blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_USERS) {
		memcpy(report->list_hidden, hidden_of(agent), sizeof report->list_hidden);
	}
	blx__agent_foreach_awake (entry, agent) {
		if (blx__agent_is_unchecked(entry) &&
			report->unchecked_count < BLX__UNCHECKED_MAX) {
			memcpy(report->unchecked[report->unchecked_count++], entry->service,
				sizeof entry->service);
		}
	}
}

bool blx__agent_list_is_stored(
	const struct blx__agent *agent, const struct blx__unit_report *report)
{
	const struct blx__unit_report *stored = agent->report.stored;
	bool is_same =
		strcmp(stored != NULL ? stored->list_fault : "", report->list_fault) == 0 &&
		strcmp(stored != NULL ? stored->list_hidden : "", report->list_hidden) == 0 &&
		(stored != NULL ? stored->unchecked_count : 0) == report->unchecked_count;

	for (size_t i = 0; is_same && stored != NULL && i < report->unchecked_count; i++) {
		is_same = strcmp(stored->unchecked[i], report->unchecked[i]) == 0;
	}
	return is_same;
}
