/* SPDX-License-Identifier: Apache-2.0 */
/* The black box and the doctor's agent of "node run". If one fails, the member runs without it. */
#ifndef BLX_CLI_RECORDER_H
#define BLX_CLI_RECORDER_H

#include "config.h"

#include <blixard/node.h>

/* Before the member is created, so that the events of its recovery are recorded. */
void recorder_start(const char *data_dir);
void recorder_attach(blx_node *node, const struct config *config);
void recorder_stop(void);

#endif
