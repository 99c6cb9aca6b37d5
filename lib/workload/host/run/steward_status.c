/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the leader informed of this host's status: its attestation, and why it cannot use a lease
 * (decide/lease_fault.h). Each renewal carries the status, and so a steady one costs no message. */
#include "workload/host/run/steward.h"

#include "cluster/group/clone_v5.h"
#include "cluster/group/contact.h"
#include "cluster/group/group.h"
#include "cluster/group/io/disk.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/log.h"
#include "store/machine/region/region.h"
#include "store/record/cluster/settings.h"
#include "workload/host/run/agent_impl.h"

#include <string.h>

/* The agent stops its exclusive units as soon as a hold fails. Without blixard-agentd it cannot,
 * and they run until the last hold expires. That may be a hold of the previous run. */
static bool has_lapsed(const struct blx__steward *steward, uint64_t lease_ns)
{
	const struct blx__agent *agent = &steward->agent;
	uint64_t until_ns =
		agent->held_until_ns != 0 ? agent->held_until_ns : agent->begun_ns + lease_ns;

	return steward->is_refused || (agent->hold_code != 0 && agent->hold_code != BLX_ECONNECT) ||
	       blx__group_now_ns(steward->group) >= until_ns;
}

/* The guard counts only leases that end later than the last one. So renewals are of no use while a
 * longer lease from before a change of the setting runs. */
static bool is_resuming(const struct blx__steward *steward)
{
	const struct blx__agent *agent = &steward->agent;

	return agent->hold_code == BLX_EBUSY && !agent->holding &&
	       agent->hold_until_ns == steward->length.renewed_ns + steward->length.granted_ns;
}

struct blx__lease_facts blx__steward_lease_facts(const struct blx__steward *steward)
{
	struct blx__group *group = steward->group;
	uint64_t lease_ns = steward->length.set_ns;

	return (struct blx__lease_facts){.has_lapsed = has_lapsed(steward, lease_ns),
		.awaits_revision = steward->confirmed,
		.is_outdated = !blx__currency_is_within(
			blx__group_currency(group), lease_ns / BLX__NS_PER_MS),
		.is_disk_full = blx__disk_is_full(group, blx__group_own_id(group)),
		.owes_hold = blx__agent_owes_hold(&steward->agent),
		.is_resuming = is_resuming(steward),
		.awaits_fence = steward->is_refused && blx__steward_is_other_boot(steward),
		.may_be_clone = blx__clone_is_suspected(steward->group),
		.hold_error = steward->agent.hold_error};
}

static bool is_just_renewed(const struct blx__steward *steward)
{
	return steward->agent.hold_code == 0 && !steward->is_refused &&
	       blx__group_now_ns(steward->group) - steward->sent_ns < BLX__LEASE_FAULT_EVERY_NS;
}

static void update_fault(struct blx__steward *steward, const struct blx__lease_facts *facts)
{
	char *fault = steward->status.fault;
	char text[BLX__LEASE_FAULT_SIZE] = "";

	/* A renewal takes a moment to reach the guard. */
	if (steward->agent.lacks_lease || !is_just_renewed(steward)) {
		steward->agent.lacks_lease = blx__lease_fault(facts, text);
	}
	if (steward->agent.lacks_lease && strcmp(text, fault) != 0) {
		blx__log(BLX__LOG_WARN, "agent", "%s has no host lease: %s",
			blx__group_own_name(steward->group), text);
	}
	if (steward->agent.lacks_lease || !facts->has_lapsed) {
		memcpy(fault, text, sizeof text);
	}
}

void blx__steward_update_status(struct blx__steward *steward, bool has_primary)
{
	struct blx__lease_facts facts;

	steward->is_refused = steward->is_refused && !blx__agent_is_licensed(&steward->agent);
	facts = blx__steward_lease_facts(steward);
	if (has_primary) { /* without a leader no replica is current */
		update_fault(steward, &facts);
	}
	blx__steward_attest(steward, &facts);
}

/* ---- the request ------------------------------------------------------------------ */

/* Has only what the cluster version can carry. */
static struct blx__host_status status_of(const struct blx__steward *steward)
{
	const struct blx__steward_status *own = &steward->status;
	uint64_t version =
		blx__setting_of(blx__group_inside(steward->group).tree, BLX__SETTING_VERSION);
	struct blx__host_status status = {
		.attests = own->has_evidence && version >= BLX__FORMAT_ATTESTATIONS};

	if (version >= BLX__FORMAT_FITNESS) {
		memcpy(status.fault, own->fault, strlen(own->fault));
	}
	if (status.attests) {
		status.attestation = own->attestation;
	}
	return status;
}

static void group_set_encode(struct blx__buf *body, const struct blx__group_set *set)
{
	for (size_t i = 0; i < sizeof set->bits; i++) {
		blx__put_u8(body, set->bits[i]);
	}
}

static uint8_t flags_of(const struct blx__steward *steward, enum blx__keep_form form)
{
	uint8_t flags = form == BLX__KEEP_STATUS ? BLX__KEEP_ONLY_STATUS : 0;

	if (blx__setting_of(blx__group_inside(steward->group).tree, BLX__SETTING_VERSION) <
		BLX__FORMAT_HOST_PROBATION) {
		return flags;
	}
	if (form == BLX__KEEP_RENEWAL &&
		blx__steward_lapses_to_tell(steward) != steward->told_lapses) {
		flags = BLX__KEEP_AFTER_LAPSE;
	}
	return steward->length.granted_ns == 0 ? flags | BLX__KEEP_BEFORE_FIRST : flags;
}

/* loop/hosts.c has the layout. */
struct blx__host_status blx__steward_encode(
	const struct blx__steward *steward, enum blx__keep_form form, struct blx__buf *body)
{
	struct blx__group *group = steward->group;
	bool is_halted = form == BLX__KEEP_HALTED;
	struct blx__host_status status =
		is_halted ? (struct blx__host_status){.attests = false} : status_of(steward);
	uint64_t halted_in =
		is_halted ? blx__machine_region(blx__group_machine(group))->generation : 0;

	blx__buf_reset(body);
	blx__put_text(body, blx__group_own_name(group));
	blx__put_u64(body, blx__group_own_id(group));
	if (!blx__steward_names_boot(steward)) {
		blx__steward_v5_encode(status.fault, form, halted_in, body);
		return status;
	}
	blx__put_u64(body, halted_in);
	blx__put_text(body, status.fault);
	blx__put_u8(body, flags_of(steward, form));
	blx__put_u64(body, (uint64_t)steward->boot.id);
	if (status.attests) {
		group_set_encode(body, &status.attestation.covered);
		group_set_encode(body, &status.attestation.led);
	}
	return status;
}

/* If a renewal with an older status is answered later, told differs again. */
static void on_answered(struct blx__request *request, const struct blx__response *response)
{
	struct blx__steward *steward = request->data;

	INVARIANT(steward->status.is_sending);
	steward->status.is_sending = false;
	if (response->code == 0) {
		steward->status.told = steward->status.in_request;
	}
	blx__group_submit_done(steward->group);
}

/* The leader forgets a fault that is not repeated, because its host may be dead by then. */
static bool is_due(const struct blx__steward *steward)
{
	const struct blx__steward_status *own = &steward->status;
	struct blx__host_status status = status_of(steward);
	bool may_repeat =
		blx__group_now_ns(steward->group) - own->sent_ns >= BLX__LEASE_FAULT_EVERY_NS;

	if (status.fault[0] != '\0' && may_repeat) {
		return true;
	}
	return memcmp(&status, &own->told, sizeof status) != 0 &&
	       steward->length.recorded_ns != 0 && blx__steward_names_boot(steward);
}

void blx__steward_send_status(struct blx__steward *steward)
{
	struct blx__steward_status *status = &steward->status;
	struct blx__group *group = steward->group;

	if (status->term != blx__group_term(group)) {
		status->term = blx__group_term(group);
		status->told = (struct blx__host_status){.attests = false};
	}
	if (status->is_sending || !is_due(steward)) {
		return;
	}
	status->in_request = blx__steward_encode(steward, BLX__KEEP_STATUS, &status->body);
	if (!blx__buf_ok(&status->body)) {
		return;
	}
	status->request = (struct blx__request){.op = BLX__OP_HOST_KEEP,
		.timeout_ms = BLX__LEASE_FAULT_EVERY_NS / BLX__NS_PER_MS,
		.body = status->body.data,
		.body_len = status->body.len,
		.done = on_answered,
		.data = steward};
	status->request.subject = blx__subject_of_member(blx__group_own_name(group));
	status->is_sending = true;
	status->sent_ns = blx__group_now_ns(group);
	blx__group_submit(group, &status->request);
}
