/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's checks of a write, before it is proposed. Loop thread only. */
#ifndef BLX_GROUP_VET_H
#define BLX_GROUP_VET_H

#include "store/request/request.h"

struct blx__group;

/* Checks the command by itself and against the current state. Sets the effort of the request, and
 * charges its account. */
int blx__vet_write(struct blx__group *group, struct blx__request *request, blx_error *error);

#endif
