/* SPDX-License-Identifier: Apache-2.0 */
/* Finds nodes on which more is reserved than they have, as after a running service has grown. */
#ifndef BLX_OPS_CAPACITY_H
#define BLX_OPS_CAPACITY_H

#include "ops/doctor/exam.h"

#include <blixard/client.h>

/* Adds "reserved" to a survey. That reads all services again, so it is too much work to repeat
 * every second. Adds nothing if the model of the placement cannot be read. */
void blx__survey_add_reserved(blx_client *client, json_t *survey);

void blx__findings_check_capacity(struct exam *exam, const char *name, const json_t *reserved);

#endif
