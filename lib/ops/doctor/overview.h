/* SPDX-License-Identifier: Apache-2.0 */
/* What "blixard status" shows, as JSON: docs/schema/status.json. Pure. */
#ifndef BLX_OPS_OVERVIEW_H
#define BLX_OPS_OVERVIEW_H

#include <jansson.h>

/* Condenses a survey (survey.h). NULL: out of memory. */
json_t *blx__overview_of(const json_t *survey);

#endif
