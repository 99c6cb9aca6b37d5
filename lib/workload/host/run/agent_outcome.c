/* SPDX-License-Identifier: Apache-2.0 */
/* The host's part in the outcomes of requests (service/outcome.h). Only the owner can prove that a
 * start is done, and only the host of a unit sees that its stop took SIGKILL. */
#include "workload/host/run/agent_impl.h"

#include "core/base/format.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/outcome.h"

#include <signal.h>
#include <string.h>

static bool has_outcomes(const struct blx__tree *tree)
{
	return blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_OUTCOMES;
}

/* The record still says Running while this host carries out a stop that a start has overruled. */
static bool has_proof(const struct blx__agent_entry *entry)
{
	return entry->wish.owned && blx__agent_is_answered(entry) &&
	       blx__unit_is_up(&entry->status) && !entry->start.busy && !entry->stop.busy;
}

void blx__agent_outcome_take(struct blx__agent_entry *entry, const struct blx__service *service)
{
	struct blx__agent_outcome *outcome = &entry->outcome;

	if (service->epoch != outcome->epoch ||
		(outcome->has_told_kill && service->seen_at != outcome->seen_at)) {
		outcome->was_killed = outcome->has_told_kill = false;
	}
	outcome->epoch = service->epoch;
	outcome->seen_at = service->seen_at;
	outcome->awaits_proof = blx__service_has_outcome_due(service, true) &&
				!blx__service_has_outcome_due(service, false);
}

void blx__agent_outcome_note_kill(struct blx__agent_entry *entry)
{
	entry->outcome.was_killed = true;
	entry->outcome.has_told_kill = false;
}

/* A main process that was killed before its unit began to stop has crashed. For a guest, the
 * SIGTERM after a timeout of ExecStop= is a kill already. */
void blx__agent_outcome_observe(struct blx__agent_entry *entry, const blx_unit_status *status)
{
	bool was_stopping =
		entry->status.active == BLX_UNIT_DEACTIVATING && entry->status.main_pid != 0;

	if (strcmp(status->sub, "stop-sigkill") == 0 ||
		(was_stopping && status->exit_signal == SIGKILL) ||
		(was_stopping && entry->wish.vm && strcmp(status->result, "timeout") == 0)) {
		blx__agent_outcome_note_kill(entry);
	}
}

bool blx__agent_outcome_is_due(const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	return entry->outcome.awaits_proof && has_proof(entry) && has_outcomes(tree);
}

void blx__agent_outcome_report(struct blx__agent_entry *entry, const struct blx__tree *tree,
	const struct blx__agent_step *step, struct blx__service *service)
{
	bool reports_state = step->seen != BLX_SERVICE_UNKNOWN;

	entry->outcome.has_told_kill = entry->outcome.has_told_kill || reports_state;
	if (!has_outcomes(tree)) {
		return;
	}
	if (reports_state) { /* a restart may report its stop first, and ends later */
		service->killed = entry->outcome.was_killed ||
				  (service->killed &&
					  blx__requests_open(&service->requests, service->wanted));
	}
	blx__service_end_requests(service, has_proof(entry));
}
