/* SPDX-License-Identifier: Apache-2.0 */
/* The tables that "top" and the page show, as JSON: docs/schema/top.json. Pure. Each function
 * returns NULL if out of memory. */
#ifndef BLX_OPS_PANELS_H
#define BLX_OPS_PANELS_H

#include <blixard/blixard.h>
#include <jansson.h>

#define PANEL_ROWS_MAX   1000
#define PANEL_EVENTS_MAX 40

/* Of an overview (overview.h). */
json_t *blx__panel_problems(const json_t *overview);
json_t *blx__panel_members(const json_t *overview);

/* Of a survey (survey.h). Without a model, the use of the nodes is unknown. */
json_t *blx__panel_nodes(const json_t *survey, const blx_place_model *model);
json_t *blx__panel_services(const json_t *survey);
json_t *blx__panel_migrations(const json_t *survey);

/* Gives the text of each problem "links": for each of its words that names something of the survey,
 * the kind, such as "deployments". */
void blx__panel_link_problems(json_t *panel, const json_t *survey);

/* Returns an object with the first of these services in that panel, in its order. */
json_t *blx__panel_first_services(json_t *services, size_t count_max);

/* Of a timeline (timeline.h), newest first. NULL: the user may not see it. */
json_t *blx__panel_events(const json_t *timeline);

#endif
