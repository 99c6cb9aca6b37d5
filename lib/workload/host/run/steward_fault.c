/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out whether this host can use a lease (decide/lease_fault.h), and tells the leader why not.
 */
#include "workload/host/run/steward.h"

#include "cluster/group/clone_v5.h"
#include "cluster/group/contact.h"
#include "cluster/group/group.h"
#include "cluster/group/io/disk.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/log.h"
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

static void on_told(struct blx__request *request, const struct blx__response *response)
{
	struct blx__steward *steward = request->data;

	INVARIANT(steward->fault.is_telling);
	steward->fault.is_telling = false;
	blx__group_submit_done(steward->group);
}

static void tell(struct blx__steward *steward)
{
	struct blx__steward_fault *fault = &steward->fault;
	struct blx__group *group = steward->group;

	PRE(!fault->is_telling && fault->text[0] != '\0');

	blx__buf_reset(&fault->body);
	blx__put_text(&fault->body, blx__group_own_name(group));
	blx__put_u64(&fault->body, blx__group_own_id(group));
	blx__put_u64(&fault->body, 0); /* no report of a halt */
	blx__put_text(&fault->body, fault->text);
	if (!blx__buf_ok(&fault->body)) {
		return;
	}
	fault->request = (struct blx__request){.op = BLX__OP_HOST_KEEP,
		.timeout_ms = BLX__LEASE_FAULT_EVERY_NS / BLX__NS_PER_MS,
		.body = fault->body.data,
		.body_len = fault->body.len,
		.done = on_told,
		.data = steward};
	fault->request.subject = blx__subject_of_member(blx__group_own_name(group));
	fault->is_telling = true;
	fault->told_ns = blx__group_now_ns(group);
	blx__group_submit(group, &fault->request);
}

static bool is_just_renewed(const struct blx__steward *steward)
{
	return steward->agent.hold_code == 0 && !steward->is_refused &&
	       blx__group_now_ns(steward->group) - steward->sent_ns < BLX__LEASE_FAULT_EVERY_NS;
}

void blx__steward_note_fault(struct blx__steward *steward, bool has_primary)
{
	struct blx__steward_fault *fault = &steward->fault;
	struct blx__group *group = steward->group;
	struct blx__lease_facts facts;
	char text[BLX__LEASE_FAULT_SIZE] = "";

	steward->is_refused = steward->is_refused && !blx__agent_is_licensed(&steward->agent);
	facts = blx__steward_lease_facts(steward);
	/* Without a leader no replica is current. A renewal takes a moment to reach the guard. */
	if (!has_primary || (fault->text[0] == '\0' && is_just_renewed(steward))) {
		return;
	}
	steward->agent.lacks_lease = blx__lease_fault(&facts, text);
	if (steward->agent.lacks_lease && strcmp(text, fault->text) != 0) {
		blx__log(BLX__LOG_WARN, "agent", "%s has no host lease: %s",
			blx__group_own_name(group), text);
	}
	memcpy(fault->text, text, sizeof text);
	if (steward->agent.lacks_lease && !fault->is_telling &&
		blx__group_now_ns(group) - fault->told_ns >= BLX__LEASE_FAULT_EVERY_NS &&
		blx__setting_of(blx__group_inside(group).tree, BLX__SETTING_VERSION) >=
			BLX__FORMAT_FITNESS) {
		tell(steward);
	}
}
