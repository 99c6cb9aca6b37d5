/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets an idle group sleep (io/io.h). Its member decides when, and stands in for the heartbeats.
 * Loop thread only.
 */
#ifndef BLX_GROUP_SLEEP_H
#define BLX_GROUP_SLEEP_H

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* Leader only: falls asleep if all connected members have its whole log. Returns whether it did. */
bool blx__group_lead_asleep(struct blx__group *group);

/* The leader of this replica's term sleeps with that commit index. The replica falls asleep if it
 * has applied exactly that, and otherwise wakes up. Returns whether it sleeps. */
bool blx__group_follow_asleep(struct blx__group *group, uint64_t leader, uint64_t commit);

/* That leader was heard again, and nothing has changed. */
void blx__group_hear_asleep(struct blx__group *group, uint64_t now_ns);

void blx__group_wake(struct blx__group *group);
bool blx__group_is_asleep(const struct blx__group *group);

/* Returns how often any replica of the member was woken. */
uint64_t blx__group_wakes(const struct blx__group *system);

#endif
