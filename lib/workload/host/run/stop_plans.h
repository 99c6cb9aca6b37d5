/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the service manager told how units are to stop (BLX__UNIT_PREPARE_STOP). Each pass of the
 * agent names all plans that it wants, and the others are withdrawn. The plans are kept apart from
 * the entries, which end with their records.
 */
#ifndef BLX_HOST_STOP_PLANS_H
#define BLX_HOST_STOP_PLANS_H

#include "workload/host/run/agent_impl.h"

#define BLX__STOP_PLAN_UNITS_MAX 32

struct blx__stop_plan {
	uint32_t timeout_ms; /* 0: the unit keeps the timeout of its start */
	size_t later_count;
	const char *later[BLX__STOP_PLAN_UNITS_MAX]; /* the units that stop after it */
};

/* Copies the plan. Returns false while a stop should wait for its timeout. One call ends that wait,
 * even if it fails. */
bool blx__stop_plans_want(const struct blx__agent_entry *entry, const struct blx__stop_plan *plan);

/* Ends the pass, and makes the calls that are due. */
void blx__stop_plans_send(struct blx__agent *agent);

/* Call when no call is in flight. The manager keeps what it was told. */
void blx__stop_plans_finish(struct blx__agent *agent);

#endif
