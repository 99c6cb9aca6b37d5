/* SPDX-License-Identifier: Apache-2.0 */
/* Sends WATCHDOG=1 only after the member's loop has answered a read. There is one read at a
 * time, and three in each watchdog period. A loop that hangs does not answer, so systemd
 * restarts the member. */
#ifndef BLX_OPS_DAEMON_WATCHDOG_H
#define BLX_OPS_DAEMON_WATCHDOG_H

#include <blixard/blixard.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct watchdog {
	blx_client *client; /* borrowed from the node */
	int wake_fd;        /* eventfd, written when the loop answers */
	uint64_t period_ms; /* 0: no watchdog */
	int64_t next_ms;    /* time of the next read */
	bool asking;
	atomic_bool answered;
};

void blx__watchdog_init(struct watchdog *watchdog, blx_client *client, int wake_fd);
/* Does what is due at now_ms of the monotonic clock. The watchdog must outlive the node. */
void blx__watchdog_tick(struct watchdog *watchdog, int64_t now_ms);
/* Returns the time until the next tick is due; -1: never. */
int blx__watchdog_wait_ms(const struct watchdog *watchdog, int64_t now_ms);

#endif
