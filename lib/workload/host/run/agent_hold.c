/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the guard and the gate which units may run here, and until when. */
#include "workload/host/run/agent_impl.h"

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time.h"

#include <stdio.h>
#include <string.h>

/* The gate must not allow a unit that this host refuses to touch. It opens for a job's run only
 * after the claim, because systemd may still execute a late start of the run before. */
static bool is_to_be_held(const struct blx__agent_entry *entry)
{
	return blx__agent_may_use_lease(entry->agent) && entry->watching &&
	       entry->refused.code == 0 && !entry->wish.shared && entry->revision != 0 &&
	       !entry->has_former_unit && !entry->is_doubted && !blx__agent_is_fenced(entry) &&
	       entry->wish.job_state != BLX__JOB_PENDING &&
	       (entry->wish.receiving ||
		       (blx__agent_wish_is_to_run(&entry->wish) && !entry->wish.sending &&
			       entry->driver->is_prepared(entry)));
}

/* Call before the guard's time is extended. A unit that stays needs no lease to pass its gate. */
static void note_lapse(struct blx__agent *agent)
{
	uint64_t now = agent->ops->mono_ns(agent->data) + agent->ops->suspended_ns(agent->data);
	struct blx__agent_entry *entry;

	if (now < blx__guard_time_until_ns(&agent->guard_time)) {
		return;
	}
	blx__agent_foreach_awake (entry, agent) {
		if (!entry->watch.stays) {
			blx__agent_notify(entry, BLX__ON_GATE_CLOSED);
		}
		if (!entry->watch.stays && agent->guard_time.lease_until_ns != 0) {
			blx__agent_notify(entry, BLX__ON_LEASE_EXPIRED);
		}
	}
}

bool blx__agent_is_in_lapse(const struct blx__agent *agent)
{
	return agent->first_until_ns != 0 && !agent->stands_down &&
	       agent->held_until_ns <= agent->ops->mono_ns(agent->data);
}

/* Only the guard's time stops units, so a renewal that came in time proves nothing. */
static void count_lapse(struct blx__agent *agent)
{
	if (agent->hold_until_ns > agent->held_until_ns && blx__agent_is_in_lapse(agent)) {
		uint64_t ago_ns = agent->ops->mono_ns(agent->data) - agent->held_until_ns;

		agent->lapses++;
		blx__log(BLX__LOG_WARN, "agent",
			"%s: has a host lease again; the last one expired %llu ms ago", agent->node,
			(unsigned long long)(ago_ns / BLX__NS_PER_MS));
	}
	if (agent->first_until_ns == 0 && agent->lease_until_ns != 0) {
		agent->first_until_ns = agent->hold_until_ns;
	}
}

void blx__agent_note_held(struct blx__agent *agent, const blx_error *error)
{
	agent->held = error->code == 0;
	if (!agent->held) {
		agent->hold_due = true;
	} else {
		count_lapse(agent);
		agent->held_until_ns = agent->hold_until_ns;
		note_lapse(agent);
		blx__guard_time_note(&agent->guard_time, agent->hold_until_ns,
			agent->ops->mono_ns(agent->data), agent->ops->suspended_ns(agent->data));
		blx__agent_note_gates_closed(agent);
	}
	if (error->code != agent->hold_code && !agent->held) {
		blx__log(BLX__LOG_ERROR, "agent", "%s: starts no services: %s", agent->node,
			error->message);
	}
	agent->hold_code = error->code;
	(void)snprintf(agent->hold_error, sizeof agent->hold_error, "%.*s",
		(int)sizeof agent->hold_error - 1, agent->held ? "" : error->message);
}

/* Every later release must compute the same number, or an upgrade would end the guard. */
static uint64_t holder_of(const struct blx__agent *agent)
{
	struct blx__hash_key key = {{(uint64_t)agent->member}};

	return blx__hash(&key, agent->cluster, strlen(agent->cluster)) | 1;
}

void blx__agent_hold(struct blx__agent *agent, void (*done)(void *data, const blx_error *error))
{
	struct blx__hold hold = {.until_ns = agent->lease_until_ns,
		.holder = holder_of(agent),
		.done = done,
		.data = agent};
	struct blx__hold_unit *units = blx__calloc(agent->index.awake_count + 1, sizeof *units);
	blx_error error = BLX_ERROR_INIT;
	struct blx__agent_entry *entry;

	PRE(!agent->holding);
	PRE(agent->lease_until_ns != 0 || agent->stands_down); /* without a lease nothing may run */

	if (hold.until_ns == 0) {
		hold.until_ns = agent->ops->mono_ns(agent->data); /* ends that of a previous run */
	}
	if (units == NULL) {
		return;
	}
	blx__agent_foreach_awake (entry, agent) {
		entry->is_held = is_to_be_held(entry);
		if (!entry->is_held) {
			blx__agent_notify(entry, BLX__ON_GATE_CLOSED);
		} else {
			entry->may_be_held = true;
			INVARIANT(hold.count < agent->index.awake_count);
			units[hold.count++] = (struct blx__hold_unit){.manager = entry->manager,
				.unit = entry->unit,
				.epoch = (uint64_t)(entry->wish.receiving
							    ? entry->wish.receiver_epoch
							    : entry->wish.epoch),
				.incoming = entry->wish.receiving,
				.fence_ms = blx__agent_fence_hold(entry),
				.keeps_shorter = !entry->fence.is_known};
		}
	}
	hold.units = units;
	agent->hold_until_ns = hold.until_ns;
	agent->hold_due = false;
	agent->holding = agent->units->ops->hold(agent->units, &hold, &error) == BLX__HOLD_LATER;
	if (!agent->holding) {
		blx__agent_note_held(agent, &error);
	}
	blx__free(units);
}
