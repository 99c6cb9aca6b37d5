/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks requests other than writes against the access rules, on the member that performs them.
 * Writes are checked when they are logged and applied (machine/access/access.h). request/op.c says
 * what each operation needs. Loop thread only.
 */
#ifndef BLX_SERVE_PERMIT_H
#define BLX_SERVE_PERMIT_H

#include "store/request/request.h"

#include <stdbool.h>

struct blx__group;

/* Returns whether the subject of the request may have it performed. If not, the request has ended
 * with BLX_EPERM. */
bool blx__request_permitted(struct blx__group *group, struct blx__request *request);

#endif
