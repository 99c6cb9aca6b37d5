/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults of "node restore" and "node fill", and what finale.h judges these by. */
#ifndef SIM_COMEBACK_H
#define SIM_COMEBACK_H

#include "member.h"

/* Returns how many services, runs and copies are on the node. */
unsigned sim_comeback_load(const struct sim_member *member, const char *node);

#endif
