/* SPDX-License-Identifier: Apache-2.0 */
/* The moves of "node restore" and "node fill", by the library's plan. finale.h judges them. */
#ifndef SIM_COMEBACK_H
#define SIM_COMEBACK_H

#include "member.h"

/* Plans by the member's replica. Returns whether a service should move to the node. */
bool sim_comeback_choose(const struct sim_member *member, const char *node, bool is_fill,
	char ret_service[BLX_NAME_SIZE]);

/* Returns how many services, runs and copies are on the node. */
unsigned sim_comeback_load(const struct sim_member *member, const char *node);

#endif
