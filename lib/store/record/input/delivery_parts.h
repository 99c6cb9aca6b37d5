/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a delivery (input/delivery.h), for the code that fills its templates. Pure. */
#ifndef BLX_RECORD_DELIVERY_PARTS_H
#define BLX_RECORD_DELIVERY_PARTS_H

#include "store/record/input/delivery.h"
#include "store/record/input/kept.h"

/* Begins a delivery. With a problem, that is all of it. */
void blx__delivery_encode_head(
	struct blx__buf *buf, const struct blx__service *service, const char *problem);

void blx__delivery_encode_input(struct blx__buf *buf, const struct blx__input *input);
/* Appends all inputs of a service that has passed blx__delivery_check(). A port that its host has
 * yet to assign is 0. */
void blx__delivery_encode_inputs(
	struct blx__buf *buf, const struct blx__service *service, const struct blx__tree *tree);

/* In a delivery of that service, replaces each secret whose version the store still has, because a
 * new key may have sealed it. False: out of memory, and nothing has changed. */
bool blx__delivery_reseal(
	struct blx__buf *buf, const struct blx__service *service, const struct blx__tree *tree);

/* Returns whether the store has another version of a secret that the delivery has as a variable. */
bool blx__delivery_has_outdated_variable(
	const struct blx__buf *buf, const struct blx__kept_id *id, const struct blx__tree *tree);

/* Finds the secret or file with that name. */
bool blx__delivery_find(
	const struct blx__delivery *delivery, const char *name, struct blx__input *ret_input);

#endif
