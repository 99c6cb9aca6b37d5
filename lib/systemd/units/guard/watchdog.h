/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The hardware watchdog, which resets the host unless it is fed. The environment of the guard's
 * unit configures it: BLIXARD_WATCHDOG is the device, BLIXARD_WATCHDOG_SEC its timeout.
 */
#ifndef BLX_SYS_GUARD_WATCHDOG_H
#define BLX_SYS_GUARD_WATCHDOG_H

#include "core/base/error.h"

#include <stdint.h>

struct blx__watchdog {
	int fd;              /* -1: none is configured, and the functions do nothing */
	uint64_t timeout_ns; /* 0 without one */
};

/* Starts the configured watchdog. BLX_EINVAL: the device could not keep the promise. After a
 * failure it is stopped. */
int blx__watchdog_open(struct blx__watchdog *watchdog, blx_error *error);

void blx__watchdog_feed(const struct blx__watchdog *watchdog);

/* Makes the last close of the descriptor stop the watchdog. Any other close leaves it running. */
void blx__watchdog_disarm(const struct blx__watchdog *watchdog);

void blx__watchdog_close(struct blx__watchdog *watchdog);

#endif
