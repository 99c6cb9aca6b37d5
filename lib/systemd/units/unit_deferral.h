/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A start takes a unit through several states, and each read of a unit costs systemd, the bus and
 * this process about 2 ms together. The agent renews its watch after each start anyway. So while
 * the agent starts a unit that is down, a signal makes its watches read only after a delay.
 */
#ifndef BLX_SYS_UNIT_DEFERRAL_H
#define BLX_SYS_UNIT_DEFERRAL_H

#include <stdint.h>

/* The job of a unit with Type=exec takes long only on a busy host. Other units may take their time,
 * and the watch then reports what they are doing. */
#define BLX__DEFER_EXEC_MS  5000
#define BLX__DEFER_OTHER_MS 500

/* After the job, for the agent to end the watch. */
#define BLX__DEFER_DONE_MS 200

struct blx__unit_manager;

/* Both are in unit_watch.c. The second sets the rest of the delay, if there is one. With 0 it ends
 * the delay at once. */
void blx__unit_watches_defer(struct blx__unit_manager *manager, const char *unit, uint32_t ms);
void blx__unit_watches_resume(struct blx__unit_manager *manager, const char *unit, uint32_t ms);

#endif
