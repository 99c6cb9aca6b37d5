/* SPDX-License-Identifier: Apache-2.0 */
/* Changes the record of a deployment: reads it, edits it, and writes it back if it is unchanged. */
#ifndef BLX_API_DEPLOYMENT_H
#define BLX_API_DEPLOYMENT_H

#include "store/kv/path.h"
#include "store/record/deployment/deployment.h"

#include <blixard/deployment.h>

struct blx__deployment_edit {
	const char *name;
	/* Changes after, or frees it and sets it to NULL to remove the record. Returns 0 or an
	 * error code. The message need not name the deployment; if it does, set is_named. */
	int (*change)(struct blx__deployment_edit *edit, blx_error *error);
	void *data; /* for change */
	bool may_create;
	bool is_named;

	/* Set for change. */
	struct blx__deployment before; /* its root is NULL if there is no record */
	json_t *after;                 /* owned; begins as a copy of that root, or empty */

	/* The results. */
	json_t *diff; /* owned: the fields of the definition that change */
	char *text;   /* owned: the record to write; NULL: none */
	uint64_t version;
};

/* Plans the edit of a stored record. stored NULL: there is none. */
int blx__deployment_edit_plan(
	struct blx__deployment_edit *edit, const char *stored, size_t len, blx_error *error);
/* Adds the guard and the write. revision 0: there is no record. */
void blx__deployment_edit_add(
	const struct blx__deployment_edit *edit, blx_txn *txn, uint64_t revision);
/* Plans and commits, until no other write comes in between. */
int blx__deployment_edit_run(struct blx__deployment_edit *edit, blx_client *client,
	uint32_t timeout_ms, blx_error *error);
/* Frees what a plan or a run has left, also after an error. */
void blx__deployment_edit_finish(struct blx__deployment_edit *edit);

/* A change that removes the record. */
int blx__deployment_edit_remove(struct blx__deployment_edit *edit, blx_error *error);

/* Returns the definition with that version's template, without defaults. NULL: out of memory. */
json_t *blx__deployment_definition(
	const struct blx__deployment *deployment, const struct blx__version *version);

/* Checks the name, and returns the path of its record. BLX_EINVAL. */
int blx__deployment_path(const char *name, char ret_path[BLX__PATH_TEXT_SIZE], blx_error *error);

int blx__deployment_absent(const char *name, blx_error *error);

#endif
