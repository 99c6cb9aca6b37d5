/* SPDX-License-Identifier: Apache-2.0 */
/* The black box and the doctor's agent of a daemon. If one fails, the member runs without it. */
#ifndef BLX_OPS_DAEMON_RECORDER_H
#define BLX_OPS_DAEMON_RECORDER_H

#include "ops/daemon/config.h"

#include <blixard/node.h>

/* Before the member is created, so that the events of its recovery are recorded. */
void blx__recorder_start(const char *data_dir);
void blx__recorder_attach(blx_node *node, const struct config *config);
void blx__recorder_stop(void);

#endif
