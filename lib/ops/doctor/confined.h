/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the running services whose constraints rule out every other node. */
#ifndef BLX_OPS_DOCTOR_CONFINED_H
#define BLX_OPS_DOCTOR_CONFINED_H

#include <blixard/blixard.h>
#include <jansson.h>
#include <stdbool.h>

/* Zero all but the client at first. */
struct confined_search {
	blx_client *client;     /* borrowed */
	blx_place_model *model; /* owned; read for the first service that needs it */
	bool has_read;          /* or has tried to */
};

/* Sets "confined" in each such summary, to the reason against one node. Sets none if the placement
 * model cannot be read. */
void blx__confined_mark(struct confined_search *search, json_t *services);

void blx__confined_finish(struct confined_search *search);

#endif
