/* SPDX-License-Identifier: Apache-2.0 */
/* How a definition becomes the record of a service. */
#ifndef BLX_DEFINE_SERVICE_H
#define BLX_DEFINE_SERVICE_H

#include "store/record/table/structs.h"

#include <blixard/error.h>
#include <stdbool.h>

/* Writes the definition into the record of a service, which is zeroed unless it exists. Returns
 * false if the service must come to rest before this change. */
bool blx__service_definition_take(const char *name, const struct blx__service *from, bool exists,
	struct blx__service *service);

/* Checks the program, the unit and the health check of a definition. BLX_EINVAL. */
int blx__service_unit_check(const char *name, const struct blx__service *service, blx_error *error);

/* Asks for a start or a stop in the record. wanted is Running or Stopped. */
void blx__service_set_wanted(struct blx__service *service, int wanted);

/* Numbers a request for the wanted state (service/outcome.h). Returns the number. */
int64_t blx__service_add_request(struct blx__service *service);

#endif
