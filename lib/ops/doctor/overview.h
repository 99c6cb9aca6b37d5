/* SPDX-License-Identifier: Apache-2.0 */
/* What "blixard status" shows, as JSON: docs/schema/status.json. Pure. */
#ifndef BLX_OPS_OVERVIEW_H
#define BLX_OPS_OVERVIEW_H

#include <jansson.h>

/* Condenses a survey (survey.h). The totals of services need a whole one. NULL: out of memory. */
json_t *blx__overview_of(const json_t *survey);

/* Adds these summaries to the number of services of each owner. Takes owned and returns it. NULL:
 * out of memory. */
json_t *blx__overview_count_owned(json_t *owned, json_t *services);

#endif
