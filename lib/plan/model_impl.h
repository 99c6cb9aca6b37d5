/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the model share. */
#ifndef BLX_PLAN_MODEL_IMPL_H
#define BLX_PLAN_MODEL_IMPL_H

#include "plan/model.h"

/* Finds or adds the requirements of a use. NULL: out of memory. */
struct blx__plan_ask *blx__plan_ask_make(struct blx__plan_node *node, blx__word name);

#endif
