/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Programs that watch the accounts of a run with shards, by the calls of <blixard/watch.h>. While
 * the faults last, they close their watches at any moment, and open them again: from now, from a
 * revision or from their position. Afterwards they keep them, so that a watch that stalls is found.
 */
#ifndef BLX_SIM_CONSUMERS_H
#define BLX_SIM_CONSUMERS_H

#include "guest.h"

struct sim_groups;
struct sim_consumers;

struct sim_consumers *sim_consumers_create(struct sim_groups *groups, struct sim_guests *guests);
void sim_consumers_destroy(struct sim_consumers *consumers);

/* Lets one of them open a watch over all groups at this member soon. */
void sim_consumers_aim(struct sim_consumers *consumers, struct sim_member *member);

/* Returns whether each has an open watch that has reported all changes. Otherwise says which has
 * not. */
bool sim_consumers_done(const struct sim_consumers *consumers, char *ret_why, size_t size);

/* Lets time pass until all watches and handles are closed. They must leave nothing behind. */
void sim_consumers_stop(struct sim_consumers *consumers);

#endif
