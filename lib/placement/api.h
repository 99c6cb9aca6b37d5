/* SPDX-License-Identifier: Apache-2.0 */
/* Converts a program's placement requests to those of place.h. */
#ifndef BLX_KIT_PLACE_H
#define BLX_KIT_PLACE_H

#include "placement/place.h"

struct blx__place_ask {
	struct blx__place_request request; /* its texts are borrowed from the program */
	struct blx__constraint constraints[BLX__CONSTRAINTS_MAX];
};

/* Checks and converts a request. Free *ret_ask with blx__free(). BLX_EINVAL, BLX_ENOMEM. */
int blx__place_ask_of(
	const blx_place_request *from, struct blx__place_ask **ret_ask, blx_error *error);

#endif
