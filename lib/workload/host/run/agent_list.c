/* SPDX-License-Identifier: Apache-2.0 */
/* The part of this host's report (service/unit_report.h) about its list of allowed units. */
#include "workload/host/run/agent_impl.h"

#include "core/base/format.h"
#include "store/record/table/names.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/unit_report.h"

#include <blixard/text.h>
#include <string.h>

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

void blx__agent_list_report(
	struct blx__agent *agent, const struct blx__tree *tree, struct blx__unit_report *report)
{
	struct blx__agent_entry *entry;

	report->list_fault[0] = '\0';
	report->unchecked_count = 0;
	if (blx__setting_of(tree, BLX__SETTING_VERSION) < BLX__FORMAT_FITNESS) {
		return;
	}
	report_fault(agent, report);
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
	bool is_same = strcmp(stored != NULL ? stored->list_fault : "", report->list_fault) == 0 &&
		       (stored != NULL ? stored->unchecked_count : 0) == report->unchecked_count;

	for (size_t i = 0; is_same && stored != NULL && i < report->unchecked_count; i++) {
		is_same = strcmp(stored->unchecked[i], report->unchecked[i]) == 0;
	}
	return is_same;
}
