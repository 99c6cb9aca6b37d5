/* SPDX-License-Identifier: Apache-2.0 */
/* What a waiver allows a host to do without a lease (decide/stay.h). Pure. */
#ifndef BLX_PLAN_STAY_HOST_H
#define BLX_PLAN_STAY_HOST_H

#include "workload/host/decide/lifecycle_poll.h"

/* Returns whether the host must leave the unit running, although it has no lease for it. */
bool blx__stay_keeps_unit(const struct blx__poll *poll);

/* Returns whether the host may start such a unit again, although it has no lease. */
bool blx__stay_allows_start(const struct blx__poll *poll);

/* Returns the enum blx_waiver that the host has to report; that of the wish: no change. */
int blx__stay_waiver_of(const struct blx__poll *poll);

#endif
