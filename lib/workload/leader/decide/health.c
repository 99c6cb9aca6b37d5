/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/health.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/time.h"
#include "store/record/cluster/probation.h"

#include <stdio.h>
#include <string.h>

bool blx__health_unkept(
	const struct blx__health_limits *limits, int64_t lease_ms, int64_t kept_ago_ns)
{
	int64_t lease_ns = lease_ms * BLX__NS_PER_MS;

	return lease_ms > 0 && kept_ago_ns >= limits->failed_ns && kept_ago_ns >= lease_ns;
}

/* A node that an operator has evicted is Failed whatever its health. A drained node is Draining
 * as long as it lives. */
static int status_of(const struct blx__health_facts *info, bool unkept)
{
	if (info->health == BLX_HEALTH_FAILED || info->gone || info->evicted || unkept) {
		return BLX_HOST_FAILED;
	}
	return info->draining ? BLX_HOST_DRAINING : BLX_HOST_ACTIVE;
}

static uint32_t sum_of(const char *text)
{
	return text[0] != '\0' ? blx__crc32c(0, text, strlen(text)) | 1 : 0;
}

/* An evicted host gets no lease on purpose. */
static bool lacks_lease(const struct blx__node_heard *heard, const struct blx__health_facts *facts)
{
	return heard->lease_fault != NULL && facts->lease > 0 && !facts->evicted;
}

/* Returns the lease_fault for the record. The last cause of a silent host may be outdated. */
static const char *fault_of(
	const struct blx__node_heard *heard, const struct blx__health_facts *facts)
{
	return heard->may_write_fault && lacks_lease(heard, facts) &&
			       facts->health != BLX_HEALTH_FAILED
		       ? heard->lease_fault
		       : "";
}

struct blx__health_facts blx__health_facts_of(const struct blx__host *info)
{
	return (struct blx__health_facts){.member = info->member,
		.lease = info->lease,
		.lease_lapses = info->lease_lapses,
		.probation = info->probation,
		.status = info->status,
		.health = info->health,
		.lease_fault_sum = sum_of(info->lease_fault),
		.lagging_group = (unsigned)info->lagging_group,
		.unconfirmed = info->unconfirmed != 0,
		.gone = info->gone != 0,
		.evicted = info->evicted != 0,
		.draining = info->draining != 0};
}

/* False: nothing changed. */
static bool change_facts(const struct blx__health_limits *limits,
	const struct blx__node_heard *heard, struct blx__health_facts *facts)
{
	bool unkept = blx__health_unkept(limits, facts->lease, heard->kept_ago_ns);
	struct blx__health_facts old = *facts;

	facts->gone = heard->gone;
	facts->health = heard->gone ? BLX_HEALTH_FAILED : blx__health_of(limits, heard->age_ns);
	if (facts->health == BLX_HEALTH_HEALTHY && lacks_lease(heard, facts)) {
		facts->health = BLX_HEALTH_DEGRADED;
	}
	facts->lease_fault_sum = sum_of(fault_of(heard, facts));
	facts->status = status_of(facts, unkept);
	if (heard->attested != BLX__ATTESTED_UNKNOWN) {
		facts->unconfirmed = heard->attested == BLX__ATTESTED_NO;
		facts->lagging_group = heard->lagging_group;
	}
	if (facts->gone) { /* nothing is placed there */
		POST(facts->status == BLX_HOST_FAILED);
	}
	return heard->probation.is_due || old.health != facts->health ||
	       old.status != facts->status || old.gone != facts->gone ||
	       old.lease_fault_sum != facts->lease_fault_sum ||
	       old.unconfirmed != facts->unconfirmed || old.lagging_group != facts->lagging_group;
}

bool blx__health_is_due(const struct blx__health_limits *limits,
	const struct blx__node_heard *heard, const struct blx__health_facts *facts)
{
	struct blx__health_facts copy = *facts;

	return change_facts(limits, heard, &copy);
}

/* The record goes, unless another member takes the name first (decide/depart.c). That member must
 * get the same in both cases. */
static void forget_settings(struct blx__host *info)
{
	info->labels_count = 0;
	info->taints_count = 0;
	info->fixed_count = 0;
}

static void change_probation(const struct blx__probation_step *step, struct blx__host *info)
{
	info->probation = step->state;
	if (step->lapse != NULL || step->state == BLX__PROBATION_NONE) {
		memset(info->probation_cause, 0, sizeof info->probation_cause);
	}
	if (step->lapse != NULL) {
		info->lease_lapses++;
		(void)snprintf(
			info->probation_cause, sizeof info->probation_cause, "%s", step->lapse);
	}
}

bool blx__health_change(const struct blx__health_limits *limits,
	const struct blx__node_heard *heard, int64_t time_ns, struct blx__host *info)
{
	struct blx__health_facts facts = blx__health_facts_of(info);
	int64_t heard_s = (time_ns - heard->age_ns) / BLX__NS_PER_S;

	if (!change_facts(limits, heard, &facts)) {
		return false;
	}
	if (info->health != facts.health || info->status != facts.status ||
		info->gone != facts.gone) {
		info->timestamp = time_ns;
	}
	if (facts.gone && !info->gone) {
		forget_settings(info);
	}
	info->gone = facts.gone;
	info->health = facts.health;
	info->status = facts.status;
	info->unconfirmed = facts.unconfirmed;
	info->lagging_group = facts.lagging_group;
	memset(info->lease_fault, 0, sizeof info->lease_fault);
	(void)snprintf(info->lease_fault, sizeof info->lease_fault, "%s", fault_of(heard, &facts));
	if (heard->probation.is_due) {
		change_probation(&heard->probation, info);
	}
	if (!heard->never && heard_s > info->last_heartbeat) {
		info->last_heartbeat = heard_s;
	}
	return true;
}
