/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds of things that an operator defines. Each has the fields of a service or a VM, and may
 * have fields of its own. What the kinds have in common is in edit.h. */
#ifndef BLX_DEFINE_KINDS_H
#define BLX_DEFINE_KINDS_H

#include "store/kv/path.h"
#include "store/record/table/fields.h"

#include <blixard/error.h>

struct blx__edit;

/* A step of an edit. Returns 0 or an error code. */
typedef int blx__edit_fn(struct blx__edit *edit, blx_error *error);

struct blx__kind_row {
	const char *name;    /* in messages, and the "kind" of a change */
	const char *command; /* its noun in the command */
	const char *absent;  /* what precedes the name if there is no record */
	/* The fields of its record, and the directory of that. */
	const struct blx__record *table;
	/* BLX_RECORD_SERVICE or BLX_RECORD_VM. A definition has the defined fields of that and of
	 * table, and these, which no table defines. The list ends with NULL. */
	int record;
	const char *const *others;
	bool has_service; /* the service of its name has the fields of record */

	/* Refuses more names than a path does. May be NULL. BLX_EINVAL. */
	int (*check_name)(const char *name, blx_error *error);
	/* Checks edit->from by itself. The message names the service or VM. */
	blx__edit_fn *check;
	/* These plan edit->write from what is stored, and note the difference. */
	blx__edit_fn *merge;
	blx__edit_fn *remove;
};

enum { BLX__KIND_SERVICE, BLX__KIND_VM, BLX__KIND_DEPLOYMENT, BLX__KIND_JOB, BLX__KINDS };

extern const struct blx__kind_row blx__kinds[BLX__KINDS];

/* Checks a name, which may be NULL, and returns the path of its record. BLX_EINVAL. */
int blx__kind_path(
	int kind, const char *name, char ret_path[BLX__PATH_TEXT_SIZE], blx_error *error);

/* Refuses a name that a new record cannot have. BLX_EINVAL. */
int blx__kind_check_length(int kind, const char *name, blx_error *error);

/* Reports that there is no such record. BLX_ENOENT. */
int blx__kind_absent(int kind, const char *name, blx_error *error);

/* The hooks, in the file of each kind. */
blx__edit_fn blx__service_kind_check, blx__service_kind_merge, blx__service_kind_remove;
blx__edit_fn blx__vm_kind_check, blx__vm_kind_merge, blx__vm_kind_remove;
blx__edit_fn blx__deployment_kind_check, blx__deployment_kind_merge, blx__deployment_kind_remove;
blx__edit_fn blx__job_kind_check, blx__job_kind_merge, blx__job_kind_remove;

#endif
