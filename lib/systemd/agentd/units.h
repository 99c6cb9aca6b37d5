/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The units of this host, for a member that is not root: a table of units/unit.h that has
 * blixard-agentd do the work. It connects to the socket of blixard-agentd, and again whenever
 * the connection is lost. Meanwhile the state of all units is unknown, and calls fail with
 * BLX_ECONNECT. Exclusive units stop when the last hold ends, as with every driver.
 */
#ifndef BLX_AGENTD_UNITS_H
#define BLX_AGENTD_UNITS_H

#include "core/os/env.h"
#include "systemd/units/unit.h"

/* Copies the path of the socket. BLX_EINVAL: the path is too long. BLX_ENOMEM. */
int blx__agentd_units_create(
	struct blx__env *env, const char *socket, struct blx__units **ret_units, blx_error *error);

#endif
