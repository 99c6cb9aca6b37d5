/* SPDX-License-Identifier: Apache-2.0 */
/* The record of a deployment in an edit. */
#ifndef BLX_API_DEPLOYMENT_H
#define BLX_API_DEPLOYMENT_H

#include "store/record/deployment/deployment.h"
#include "workload/define/edit.h"

#include <blixard/deployment.h>

struct blx__deployment_edit {
	/* Changes after, or frees it and sets it to NULL to remove the record. Returns 0 or an
	 * error code. The message does not name the deployment. */
	int (*change)(struct blx__deployment_edit *edit, blx_error *error);
	void *data; /* for change */

	/* Set for change. */
	const char *name;
	struct blx__deployment before; /* its root is NULL if there is no record */
	json_t *after;                 /* owned; begins as a copy of that root, or empty */
};

/* Plans the change of the stored record, and notes the difference. */
int blx__deployment_plan(
	struct blx__edit *edit, struct blx__deployment_edit *change, blx_error *error);

/* Returns the definition with that version's template, without defaults. NULL: out of memory. */
json_t *blx__deployment_definition(
	const struct blx__deployment *deployment, const struct blx__version *version);

#endif
