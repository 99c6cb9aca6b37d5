/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BLX_OPS_DOCTOR_UNMET_H
#define BLX_OPS_DOCTOR_UNMET_H

#include <blixard/blixard.h>
#include <jansson.h>

/* Sets "unmet" in each service of the survey whose constraints no node can meet. A name counts as
 * unknown only if the member says that its record does not exist. */
void blx__survey_mark_unmet(blx_client *client, const blx_read_opts *opts, json_t *survey);

#endif
