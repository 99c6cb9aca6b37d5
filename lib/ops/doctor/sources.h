/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the secrets and files that services name, and that the store lacks. */
#ifndef BLX_OPS_SOURCES_H
#define BLX_OPS_SOURCES_H

#include <blixard/blixard.h>
#include <jansson.h>

/* Adds "missing_source" to each such service of a survey (survey.h). Stops at an error other than a
 * lacking right. */
void blx__survey_mark_sources(blx_client *client, const blx_read_opts *opts, json_t *survey);

#endif
