/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a host's start of a service waits for its "after", and what the host reports
 * meanwhile. Pure. */
#ifndef BLX_PLAN_START_ORDER_H
#define BLX_PLAN_START_ORDER_H

#include "workload/host/decide/agent.h"
#include "store/record/service/start_order.h"

/* A unit that runs is only bound to the guard. A migration has stopped a service that ran, and
 * neither it nor its rollback should leave the service down. */
bool blx__agent_start_may_wait(const struct blx__agent_wish *wish, const blx_unit_status *status);

/* Changes a step that starts the unit. awaited has that state; Ready: nothing is awaited. */
void blx__plan_start_order(const struct blx__agent_wish *wish, const char *awaited,
	enum blx__dependency state, struct blx__agent_step *step);

#endif
