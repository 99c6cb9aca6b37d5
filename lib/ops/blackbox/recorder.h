/* SPDX-License-Identifier: Apache-2.0 */
/* Puts the log of "node run" into its black box, and serves that to the cluster. There is one for
 * the process, like the log. If it fails, the member runs without it. */
#ifndef BLX_CLI_RECORDER_H
#define BLX_CLI_RECORDER_H

#include "blackbox.h"

#include <blixard/blixard.h>

/* Its argument is the number of events, as text. It answers with blackbox_lines(). */
#define RECORDER_FUNCTION   "blixard.blackbox"
#define RECORDER_EVENTS_MAX (BLX_CALL_MAX / BLACKBOX_SLOT_SIZE)

/* Before the member is created, so that the events of its recovery are recorded. */
void recorder_start(const char *data_dir);
/* After that: the member now has the lock of the directory. */
void recorder_attach(blx_node *node, const char *data_dir);
void recorder_stop(void);

#endif
