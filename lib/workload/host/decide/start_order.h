/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a host's start of a service waits for its "after". Pure. */
#ifndef BLX_PLAN_START_ORDER_H
#define BLX_PLAN_START_ORDER_H

#include "workload/host/decide/agent.h"

/* A unit that runs is only bound to the guard. A migration has stopped a service that ran, and
 * neither it nor its rollback should leave the service down. status may be NULL. */
bool blx__agent_start_may_wait(const struct blx__agent_wish *wish, const blx_unit_status *status);

#endif
