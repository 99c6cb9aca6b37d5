/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Describes a change of a record in one line for the log: which node failed and why, where a
 * service went and why. Pure.
 */
#ifndef BLX_PLAN_TOLD_H
#define BLX_PLAN_TOLD_H

#include "store/kv/tree.h"

#include <blixard/record.h>
#include <stdbool.h>
#include <stddef.h>

#define BLX__TOLD_SIZE 768

struct blx__told {
	char text[BLX__TOLD_SIZE];
	bool is_of_node;          /* otherwise of a service, or of its migration */
	char name[BLX_NAME_SIZE]; /* of the node or the service */
};

/* Describes a change of a node, a service or a migration. Either item may be NULL, but not
 * both. False: the record is of another kind, or the change does not matter to an operator. */
bool blx__told_change(const struct blx__item *old_item, const struct blx__item *new_item,
	struct blx__told *ret_told);

/* The same for a record below /:jobs, in job/job_told.c. */
bool blx__told_job_change(const struct blx__item *old_item, const struct blx__item *new_item,
	struct blx__told *ret_told);

/* The same for a record below /:deployments, in copies/rollout_told.c. */
bool blx__told_deployment_change(const struct blx__item *old_item, const struct blx__item *new_item,
	struct blx__told *ret_told);

#endif
