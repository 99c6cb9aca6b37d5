/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All that one member can tell about its cluster, also without a quorum. A JSON object:
 *
 *	status         of blx_status()
 *	metrics        by member: scrape.h
 *	silent         by member that did not answer: why
 *	listened_ms    by member: its peers that were silent for less have spoken during the survey
 *	unseen         list of texts: what else could not be read
 *	nodes, services, migrations
 *	               by name: the record, and in state_ms how long it has had its state;
 *	               null if they could not be read
 *	               A service is only a summary (summary.h). It has a verdict, and may also
 *	               have cause, is_ready, is_job, is_copy, is_vip, has_ports, has_guest_address,
 *	               has_job_state, restart_pending, definition_error, unmet, confined and
 *	               missing_source
 *	outdated_ms    the age of the replica, if it is stale; null: it was never current
 *	migrated       likewise, while a node drains: the migrations that have ended
 *	vms            likewise, if a service is a VM's, or no voter has a scheduler
 *	owned          by node: the number of its services; only if services lacks some
 *	jobs           of blx_job_status(), only those with a failed run
 *	served         by name with a ready instance: whether it has an endpoint, or needs none
 *	deployments    by name: of blx_deployment_status(), only those that may be in trouble
 *	shards         of blx_shard_status(), if the cluster has shards
 *	region         of blx_region_status(), if the cluster has had a role among regions
 *	recovery       if the cluster was recovered: findings_recovery.h
 *	host_lease_ms  the setting
 *	units          after blx__survey_add_units(); by node, then by service: EXAMINER_FUNCTION
 *	reports        by node: its report at /:units
 */
#ifndef BLX_OPS_SURVEY_H
#define BLX_OPS_SURVEY_H

#include "ops/base/json.h"
#include "ops/doctor/summary.h"

#include <blixard/blixard.h>
#include <jansson.h>

/* Served by a blx_doctor_agent, without an argument. Answers with a JSON object: for each service
 * with an installed unit, the fields of blx_unit_files and the name of the unit; for any service,
 * those of host_lacks.h. */
#define EXAMINER_FUNCTION "blixard.units"

/* Likewise, with the argument {"unit", "manager"}. Answers with the fields of blx_unit_usage, and
 * the host's monotonic "clock_ms". Members before release 0.3 lack it. */
#define USAGE_FUNCTION "blixard.usage"

/* Fails only if the status cannot be had. timeout_ms is for that; each other member gets a second.
 */
int blx__survey_take(
	blx_client *client, uint32_t timeout_ms, json_t **ret_survey, blx_error *error);

/* Like blx__survey_take(), and with the same findings. But of services, deployments and VMs it
 * keeps only those that the findings need, so it does not grow with a healthy site. on_page sees
 * the summaries of all services. */
int blx__survey_take_brief(blx_client *client, uint32_t timeout_ms, summary_page_cb *on_page,
	void *data, json_t **ret_survey, blx_error *error);

/* Has each host examine its unit files. That is too much work to repeat every second. */
void blx__survey_add_units(blx_client *client, json_t *survey);

/* Adds the records of one directory to an object. */
int blx__survey_records(
	blx_client *client, int kind, const char *dir, json_t *records, blx_error *error);

/* Returns the "keys" or "bytes" of the groups besides group 0, which a member's own figures lack.
 */
static inline double survey_sharded(const json_t *survey, const char *unit)
{
	const json_t *groups = json_object_get(json_object_get(survey, "shards"), "groups");
	double sum = 0;
	size_t i;

	for (i = 0; i < json_array_size(groups); i++) {
		const json_t *group = json_array_get(groups, i);

		sum += blx__field_number(group, "group") != 0 ? blx__field_number(group, unit) : 0;
	}
	return sum;
}

#endif
