/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives a unit back to this host: removes its gate, so that it starts without the cluster.
 *
 * The first start of a service relies on the gates that the hosts have confirmed, so a release
 * must never remove a gate after its confirmation. A host confirms only for a service of its
 * replica, by a watch of the agent. A release therefore begins only while the confirmed replica
 * has no service with the unit, and the agent has no entry for the unit. The watch of a later
 * definition begins after the call, and the table of units writes the gate again.
 *
 * Loop thread only.
 */
#ifndef BLX_HOST_RELEASE_H
#define BLX_HOST_RELEASE_H

#include "workload/host/run/steward.h"

/* Answers BLX__OP_RELEASE, or forwards it to the member that it names. The replica must be
 * confirmed. BLX_EBUSY: ask again. BLX_ENOSYS: this member is not a host. */
void blx__release_answer(struct blx__steward *steward, struct blx__request *request);

#endif
