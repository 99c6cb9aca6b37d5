/* SPDX-License-Identifier: Apache-2.0 */
/* What a host does about services that stay, or are in maintenance (decide/stay.h). Pure. */
#ifndef BLX_PLAN_STAY_HOST_H
#define BLX_PLAN_STAY_HOST_H

#include "workload/host/decide/agent.h"

/* Returns whether the host must leave the unit running, although it has no lease for it. */
bool blx__stay_keeps_unit(const struct blx__agent_view *view);

/* Returns whether the host starts the unit again, although it has no lease. */
bool blx__stay_revives_unit(const struct blx__agent_view *view);

/* Removes from the step what nobody has asked for, if the service is in maintenance. */
void blx__stay_suspend(const struct blx__agent_view *view, struct blx__agent_step *step);

/* Returns the enum blx_waiver that the host has to report; that of the wish: no change. */
int blx__stay_waiver_of(const struct blx__agent_view *view);

#endif
