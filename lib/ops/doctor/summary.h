/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads what the doctor needs of each service. A summary is a JSON object with some fields of the
 * record, without those that have their default; summary.c lists them. Most services of a large
 * site have equal summaries, and share one object. So add to a summary only what follows from it.
 */
#ifndef BLX_OPS_SUMMARY_H
#define BLX_OPS_SUMMARY_H

#include "ops/base/verdicts.h"

#include <blixard/blixard.h>
#include <jansson.h>

enum summary_use {
	SUMMARY_FOR_FINDINGS, /* only a service that is not as wanted has state_ms */
	SUMMARY_FOR_HOST      /* what a host needs to examine itself, so not every service */
};

/* Adds the summaries to an object, by the names of the services. SUMMARY_FOR_HOST needs only the
 * client of verdicts. */
int blx__summaries_read(
	struct verdicts *verdicts, enum summary_use use, json_t *services, blx_error *error);

/* Gets some summaries, by the names of the services. The object is borrowed. */
typedef void summary_page_cb(json_t *page, void *data);

struct taken_ports;

/* Passes all summaries for findings to on_page, in the order of the names, and keeps none. */
int blx__summaries_scan(struct verdicts *verdicts, struct taken_ports *ports,
	summary_page_cb *on_page, void *data, blx_error *error);

/* Adds verdict, cause, is_ready, restart_pending and definition_error to an object, as a summary
 * has them. */
void blx__summary_add_verdicts(
	struct verdicts *verdicts, json_t *service, const char *name, const blx_record *record);

/* Returns the name that clients look up: that of a copy's deployment, and otherwise name itself. */
const char *blx__summary_served_name(
	const char *name, const json_t *summary, char ret_name[BLX_NAME_SIZE]);

/* The service of a deployment's floating address, which lists and counts leave out. */
static inline bool blx__summary_is_vip(const json_t *summary)
{
	return json_object_get(summary, "is_vip") != NULL;
}

#endif
