/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a model small: the uses that a request cannot tell apart become one use on each node. Pure.
 */
#ifndef BLX_PLAN_MODEL_FOLD_H
#define BLX_PLAN_MODEL_FOLD_H

#include "placement/place.h"

/* The name of that use. No record can have it. */
#define BLX__FOLDED_USE "/"

/* Call it when the model has taken all nodes, and all records of this name. Unless the request
 * depends on the name, the model then keeps only its amounts. Fails with BLX_ENOMEM. */
int blx__model_fold(
	blx_place_model *model, const char *name, const struct blx__place_request *request);

#endif
