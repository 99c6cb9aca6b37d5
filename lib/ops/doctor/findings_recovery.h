/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What is left to do after a restore, a recovery or a promotion. Each item is a finding that has
 * "awaited". A survey of such a cluster has the object "recovery":
 *
 *	revision      of the recovery; its first token is above that. 0 after a promotion
 *	from_cluster, hosts
 *	              of /:config/recovered
 *	fence         the value of /:config/recovered.fence, while that exists
 *	wait          then also the leader's answer for BLX_FORMER_HOSTS, if it has given one
 *	data          by service that may wait for its data: its "record", and by node the "copies"
 *	              of blx_service_inspect_data()
 */
#ifndef BLX_OPS_FINDINGS_RECOVERY_H
#define BLX_OPS_FINDINGS_RECOVERY_H

#include "ops/base/json.h"
#include "ops/doctor/exam.h"

#include <blixard/client.h>

/* Adds all but "data". */
void blx__survey_add_recovery(blx_client *client, json_t *survey);
/* Adds "data". That is too much work to repeat every second. */
void blx__survey_add_recovered_data(blx_client *client, json_t *survey);

static inline double blx__survey_recovery_revision(const json_t *survey)
{
	return blx__field_number(json_object_get(survey, "recovery"), "revision");
}

/* Returns whether the cluster was recovered, and a service that is to run is not ready. */
bool blx__survey_is_recovering(const json_t *survey);

/* Adds the hosts, the time and the data. Other checks put their own findings on the list. */
void blx__findings_check_recovery(struct exam *exam);
void blx__findings_check_recovered_data(struct exam *exam);

/* Puts the last finding, that the node lacks the key for secrets, on the list. */
void blx__findings_await_key(struct exam *exam, const char *node);

/* Returns whether the list has that item. */
bool blx__findings_await(const struct exam *exam, const char *kind, const char *name);

/* Returns whether the list says all that is to be said about the node of a former member. */
bool blx__findings_cover_node(const struct exam *exam, const char *name, const json_t *node);

/* Adds the list as "recovery" to an overview that has its findings, unless it is empty. */
void blx__overview_add_recovery(json_t *overview);

#endif
