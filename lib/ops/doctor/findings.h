/* SPDX-License-Identifier: Apache-2.0 */
/* Finds what is wrong with a cluster. Pure: it reads nothing but the survey (survey.h). */
#ifndef BLX_OPS_FINDINGS_H
#define BLX_OPS_FINDINGS_H

#include <jansson.h>

/* Returns a list of {"severity", "check", "text", "remedy"}. The severity is "critical" if
 * something does not work now, and those come first; otherwise "warning". NULL: out of memory. */
json_t *blx__findings_of(const json_t *survey);

#endif
