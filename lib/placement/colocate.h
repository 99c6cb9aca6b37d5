/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses one node for all services of a colocation. Pure. */
#ifndef BLX_PLAN_COLOCATE_H
#define BLX_PLAN_COLOCATE_H

#include "placement/place.h"

struct blx__colocate {
	struct blx__place_request requests[BLX__COLOCATION_MAX]; /* each has a name */
	size_t count;                                            /* at least 1 */
	const char *only;  /* the one node to consider; NULL: all */
	const char *avoid; /* NULL: none */

	/* The result. The names are borrowed from the model. */
	const char *node;    /* NULL: none fits */
	const char *nearest; /* then the node with the fewest reasons; NULL: there is none */
	char why[BLX_PLACE_REASON_SIZE]; /* its first reason, or why no node can ever fit */
};

/* Judges each request as if the others were on the node already. Adds only words to the model.
 * Returns 0 also if no node fits. BLX_ENOMEM. */
int blx__colocate(blx_place_model *model, struct blx__colocate *colocate);

#endif
