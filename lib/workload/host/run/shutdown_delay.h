/* SPDX-License-Identifier: Apache-2.0 */
/* At a shutdown systemd stops a host's copies by itself. Their clients must have turned away by
 * then, so each start tells the driver how long the unit is to run on. A copy's deployment has that
 * time, and may have a longer stop timeout. */
#ifndef BLX_HOST_SHUTDOWN_DELAY_H
#define BLX_HOST_SHUTDOWN_DELAY_H

#include "store/kv/tree.h"
#include "store/record/table/structs.h"

/* Returns the stop timeout of the newest version of a copy's deployment, or else the copy's. */
int64_t blx__deployment_stop_ms(const struct blx__service *copy, const struct blx__tree *tree);

/* Returns shutdown_delay_ms of struct blx__unit_setup. stop_ms is the service's stop timeout. */
uint32_t blx__shutdown_delay_ms(
	const struct blx__service *service, const struct blx__tree *tree, int64_t stop_ms);

#endif
