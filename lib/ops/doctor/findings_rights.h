/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the access rules that grant a write whose effect takes a right that their subject lacks. */
#ifndef BLX_OPS_FINDINGS_RIGHTS_H
#define BLX_OPS_FINDINGS_RIGHTS_H

#include "ops/doctor/exam.h"

#include <blixard/client.h>

/* Adds "rules" to the survey: by name of such a rule, one example. Adds nothing if the rules are
 * disabled, or the client may not read them. */
void blx__survey_add_rights(blx_client *client, json_t *survey);

void blx__findings_check_rights(struct exam *exam);

#endif
