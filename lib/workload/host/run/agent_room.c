/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the agent does if the cluster has more services than it can watch. The services of this host
 * come first. Those of other hosts need an entry only for their gate, and a service manager cannot
 * load a unit for each service of a large cluster.
 */
#include "workload/host/run/agent_impl.h"

#include "core/base/log.h"
#include "store/kv/json_scan.h"
#include "store/record/service/on_node.h"
#include "store/record/service/unit_report.h"

/* Offering all services again takes long, so it waits until a good part of the room is free. */
#define REOPEN_BELOW (BLX__AGENT_FOREIGN_MAX - BLX__AGENT_FOREIGN_MAX / 8)

static void note_foreign(struct blx__agent *agent)
{
	if (!agent->lacks_foreign) {
		blx__log(BLX__LOG_WARN, "agent",
			"%s: watches only %d units, so some exclusive services of other hosts have "
			"no "
			"gate here: do not enable their units, or start them by hand",
			agent->node, BLX__AGENT_FOREIGN_MAX);
	}
	agent->lacks_foreign = true;
}

/* Returns whether the record's own field "shared" is true. */
static bool says_shared(const struct blx__item *item)
{
	struct blx__json_scan scan = blx__json_scan_of(blx__item_value(item), item->value_len);
	bool more = blx__json_next(&scan) == '{';
	size_t i;

	for (i = 0; more && blx__json_enter(&scan, '}', i, &more) && more; i++) {
		struct blx__json_text name = {.same_as = "shared", .same_len = strlen("shared")};

		if (blx__json_any_name(&scan, &name) && !name.differs &&
			name.len == name.same_len) {
			return blx__json_next(&scan) == 't';
		}
		more = blx__json_skip(&scan);
	}
	return false;
}

bool blx__agent_may_admit(const struct blx__agent *agent, const struct blx__item *item)
{
	if (blx__agent_may_observe(agent) || blx__record_may_name(item, agent->node)) {
		return true; /* also if it has an escape, which could hide a field */
	}
	return !(agent->lacks_foreign && agent->count >= BLX__AGENT_FOREIGN_MAX) &&
	       (blx__record_may_name(item, "epoch") || blx__record_may_name(item, "Running")) &&
	       !says_shared(item);
}

bool blx__agent_admit(struct blx__agent *agent, const struct blx__agent_wish *wish)
{
	if (!blx__agent_is_own(wish)) {
		if (agent->count >= BLX__AGENT_FOREIGN_MAX) {
			note_foreign(agent);
		}
		return agent->count < BLX__AGENT_FOREIGN_MAX;
	}
	if (agent->count == BLX__AGENT_UNITS_MAX && !agent->lacks_own) {
		blx__log(BLX__LOG_ERROR, "agent",
			"%s: has more than %d services, and does not run the others: move some "
			"away",
			agent->node, BLX__AGENT_UNITS_MAX);
		agent->lacks_own = true;
	}
	return agent->count < BLX__AGENT_UNITS_MAX;
}

bool blx__agent_keeps_observing(const struct blx__agent_entry *entry)
{
	bool has_failed = entry->was_given && blx__agent_unit_fault(entry) != BLX__UNIT_FAULT_NONE;

	return entry->revision != 0 && entry->wish.wanted != BLX_SERVICE_UNKNOWN &&
	       entry->agent->count <=
		       (has_failed ? BLX__AGENT_FOREIGN_MAX : BLX__AGENT_OBSERVED_MAX);
}

/* The unit keeps its gate, because nobody removes a drop-in. */
bool blx__agent_evict(const struct blx__agent_entry *entry)
{
	bool goes = entry->agent->count > BLX__AGENT_FOREIGN_MAX &&
		    !blx__agent_is_own(&entry->wish) &&
		    (!entry->watching || blx__agent_is_down(entry)) &&
		    (entry->refused.code != 0 || entry->driver->is_tidy(entry));

	if (goes) {
		note_foreign(entry->agent);
	}
	return goes;
}

bool blx__agent_reopen(struct blx__agent *agent)
{
	bool for_own = agent->lacks_own && agent->count < BLX__AGENT_UNITS_MAX;
	bool for_foreign = agent->lacks_foreign && agent->count < REOPEN_BELOW;

	agent->lacks_own = agent->lacks_own && !for_own;
	agent->lacks_foreign = agent->lacks_foreign && !for_foreign;
	return for_own || for_foreign;
}
