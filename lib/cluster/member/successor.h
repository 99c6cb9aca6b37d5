/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the voter that can commit a demotion or removal: one with links to a majority of the
 * remaining voters. A leader that lacks these links hands over to that voter, whose own check then
 * decides (group/membership/majority.h). Leader only, on the loop thread.
 */
#ifndef BLX_MEMBER_SUCCESSOR_H
#define BLX_MEMBER_SUCCESSOR_H

#include "store/request/request.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__node;

/* Returns the voter that can lead without that member. It is this member if possible. 0: none. */
uint64_t blx__successor_find(const struct blx__node *node, uint64_t leaving);

/* Returns true if only another voter can commit the change. The request then waits for the transfer
 * of leadership. */
bool blx__successor_takes_over(struct blx__node *node, struct blx__request *request);

#endif
