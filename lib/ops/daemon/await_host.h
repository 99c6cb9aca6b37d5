/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Waits for what a booting host may get late: the member's addresses and its disk. Each wait is
 * logged once, shown in systemd's status, and extends the start timeout without limit.
 *
 * Only a member under systemd waits for all of these. Without it, an address among the options or a
 * directory without a member is more likely a typo, and the start fails. The member's own address
 * is awaited there too, unless the log goes to a terminal.
 */
#ifndef BLX_OPS_DAEMON_AWAIT_HOST_H
#define BLX_OPS_DAEMON_AWAIT_HOST_H

#include "ops/daemon/config.h"

#include <stdbool.h>

/* Call before the member is created. Returns false if stop_fd has become readable. Otherwise the
 * host is ready, or no wait can help, and the start reports the fault. */
bool blx__await_host(const struct config *config, int stop_fd);

/* Returns whether a start that has failed with this code is to be repeated after the next wait. */
bool blx__awaits_space(int code);

/* Waits until the disk has more space than now. Returns false if stop_fd has become readable. */
bool blx__await_space(const struct config *config, int stop_fd);

#endif
