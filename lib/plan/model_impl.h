/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the model share. */
#ifndef BLX_PLAN_MODEL_IMPL_H
#define BLX_PLAN_MODEL_IMPL_H

#include "plan/model.h"

/* Finds or adds the requirements of a use. NULL: out of memory. */
struct blx__plan_ask *blx__plan_ask_make(struct blx__plan_node *node, blx__word name);

/* Returns the use of that name, or NULL. */
struct blx__plan_use *blx__plan_use_of(const struct blx__plan_node *node, blx__word name);
/* Adds an empty use, which the node must not have yet. NULL: out of memory. */
struct blx__plan_use *blx__plan_use_append(struct blx__plan_node *node, blx__word name);

/* False: out of memory. */
bool blx__plan_constraint_words(struct blx__words *words, const struct blx__constraint *from,
	struct blx__plan_constraint *to);

/* Adds or replaces a node. It has no uses afterwards. Fails with BLX_ENOMEM. */
int blx__model_set_node(blx_place_model *model, const char *name, const struct blx__host *info);
/* False: there is no such node. */
bool blx__model_drop_node(blx_place_model *model, const char *name);

#endif
