/* SPDX-License-Identifier: Apache-2.0 */
/* Adds "served", "deployments" and "jobs" to a survey, without reading all services again. */
#ifndef BLX_OPS_SURVEY_SITE_H
#define BLX_OPS_SURVEY_SITE_H

#include <blixard/blixard.h>
#include <jansson.h>
#include <stdbool.h>

/* Returns for each node whether it has a valid address. */
json_t *blx__survey_addressed(const json_t *survey);
/* Returns whether clients have an address for the service. addressed is such a result. */
bool blx__summary_has_address(const json_t *service, const json_t *addressed);

/* Adds nothing if the nodes could not be read. */
void blx__survey_add_served(json_t *survey);

/* is_brief: as for blx__survey_take_brief(). */
int blx__survey_add_deployments(blx_client *client, const blx_read_opts *opts, bool is_brief,
	json_t *survey, blx_error *error);
int blx__survey_add_jobs(
	blx_client *client, const blx_read_opts *opts, json_t *survey, blx_error *error);

#endif
