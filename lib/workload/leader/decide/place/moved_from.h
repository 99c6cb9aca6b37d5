/* SPDX-License-Identifier: Apache-2.0 */
/* Notes where a service came from, so that it can return there. Pure. */
#ifndef BLX_PLAN_MOVED_FROM_H
#define BLX_PLAN_MOVED_FROM_H

#include "workload/leader/decide/hand.h"

/* Updates moved_from of a service that has got a node. node: that had it before; empty:
 * none. is_displaced: the cluster had to take it from there. */
void blx__comeback_note(const struct blx__hand *hand, const char *node, bool is_displaced);

#endif
