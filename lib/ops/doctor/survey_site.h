/* SPDX-License-Identifier: Apache-2.0 */
/* Adds "served" and "deployments" to a survey, without reading all services a second time. */
#ifndef BLX_OPS_SURVEY_SITE_H
#define BLX_OPS_SURVEY_SITE_H

#include <blixard/blixard.h>
#include <jansson.h>

/* Adds nothing if the nodes could not be read. */
void blx__survey_add_served(json_t *survey);

int blx__survey_add_deployments(
	blx_client *client, const blx_read_opts *opts, json_t *survey, blx_error *error);

#endif
