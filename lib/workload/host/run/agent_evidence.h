/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps track of the services whose stored record may say that they are ready, although this host
 * knows better. The host does not attest its reports meanwhile (service/attestation.h). It does not
 * matter why a report is not stored. Loop thread only.
 */
#ifndef BLX_HOST_AGENT_EVIDENCE_H
#define BLX_HOST_AGENT_EVIDENCE_H

#include "workload/host/run/agent_impl.h"

/* Call with each new revision of the record, after entry->wish was set from it. */
void blx__agent_evidence_take(struct blx__agent_entry *entry, const struct blx__service *service);

/* Call when a report with this record was submitted, and when it has ended. */
void blx__agent_evidence_sent(struct blx__agent_entry *entry, const struct blx__service *service);
void blx__agent_evidence_ended(struct blx__agent_entry *entry, int code);

/* Call at each step of the entry. is_due: it has something to report. */
void blx__agent_evidence_poll(
	struct blx__agent_entry *entry, const struct blx__agent_step *step, bool is_due);

enum blx__report_state {
	BLX__REPORT_HOLDS,
	BLX__REPORT_OPEN,   /* a withdrawal of readiness or the unit's status is pending */
	BLX__REPORT_OVERDUE /* the withdrawal takes longer than a write should */
};

enum blx__report_state blx__agent_report_state(
	const struct blx__agent_entry *entry, uint64_t now_ns);

/* Returns whether the agent has compared its units with their records lately. */
bool blx__agent_is_watching(const struct blx__agent *agent, uint64_t now_ns);

#endif
