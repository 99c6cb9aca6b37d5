/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of a deployment that an operator defines, beside those of its template. */
#include "store/record/deployment/deployment.h"

#include "store/record/table/types_impl.h"

#define COPIES(field, low) INTEGER(struct blx__update, field, low, BLX__DEPLOYMENT_COPIES_MAX)

static const struct blx__field update_fields[] = {
	{COPIES(parallel, 1), .initial = 1, DEFINED("Copies that are replaced at a time.")},
	{COPIES(min_healthy, -1), .initial = -1, .is_omitted = true,
		DEFINED("Healthy copies to keep at all times. Default: all but parallel.")},
	{COPIES(canaries, 0), DEFINED("Copies that get a new version before its promotion.")},
	{BOOL(struct blx__update, auto_promote), DEFINED("Healthy canaries promote the version.")},
	{DURATION(struct blx__update, healthy_for, 0, DAY_MS), .initial = 10000,
		DEFINED("How long a copy must be ready to count as healthy.")},
	{DURATION(struct blx__update, deadline, 1, DAY_MS), .initial = 300000,
		DEFINED("A version fails after this long without progress.")},
	{DURATION(struct blx__update, shutdown_delay, 0, DAY_MS), .initial = 1000,
		DEFINED("How long a withdrawn copy runs on.")},
	{BOOL(struct blx__update, revert), .initial = true,
		DEFINED("Return from a failed version to the last complete one.")},
};

const struct blx__record blx__update_record = PART("update", struct blx__update, update_fields);

static const char *const each_node[] = {BLX__DEPLOYMENT_EACH_NODE, NULL};

static const struct blx__field deployment_fields[] = {
	{INTEGER(struct blx__deployment, copies, 0, BLX__DEPLOYMENT_COPIES_MAX), .names = each_node,
		ALWAYS,
		DEFINED("Makes it a deployment: how many copies, or one on each node that fits.")},
	{OBJECT(struct blx__deployment, update, &blx__update_record), .example = "{parallel: 2}",
		DEFINED("How the copies are replaced; see blixard-deploy(1).")},
};

const struct blx__record blx__deployment_record = {.what = "a deployment",
	.dir = BLX__DEPLOYMENTS_DIR,
	.size = sizeof(struct blx__deployment),
	.fields = deployment_fields,
	.count = COUNT(deployment_fields)};
