/* SPDX-License-Identifier: Apache-2.0 */
/* Definitions of services and VMs as JSON: their difference, and edits of single fields. */
#ifndef BLX_KIT_DEFINITION_H
#define BLX_KIT_DEFINITION_H

#include "store/record/table/structs.h"

#include <blixard/error.h>
#include <jansson.h>
#include <stdbool.h>

/* Replaces *diff by the fields in which two structs of that kind differ, in the form of
 * blx_service_replace(). Does nothing if diff is NULL. Free *diff with blx__free(). */
int blx__definition_diff(
	int kind, const void *before, const void *after, char **diff, blx_error *error);

/* Parses and checks the changes of blx_service_set(). The caller owns *ret_changes. */
int blx__definition_changes_parse(
	const char *name, const char *text, json_t **ret_changes, blx_error *error);

/* Sets *ret_edited to the service with these changes. It owns no memory. */
int blx__definition_edit(const struct blx__service *service, json_t *changes,
	struct blx__service *ret_edited, blx_error *error);

/* The same for a VM, which is given as JSON; NULL: the defaults. */
int blx__definition_edit_vm(const char *name, const json_t *vm, json_t *changes,
	struct blx__vm *ret_edited, blx_error *error);

/* Returns whether the definition of a service or a VM has the field. */
bool blx__definition_has(int kind, const char *name);

/* Writes the definition into the record of a service, which is zeroed unless it exists. Returns
 * false if the service must come to rest before this change. */
bool blx__service_definition_take(const char *name, const struct blx__service *from, bool exists,
	struct blx__service *service);

/* Checks the program, the unit and the health check of a definition. BLX_EINVAL. */
int blx__service_unit_check(const char *name, const struct blx__service *service, blx_error *error);

/* Checks the constraints of a service or VM. name may be NULL. BLX_EINVAL. */
int blx__definition_constraints_check(
	int kind, const char *name, const void *record, blx_error *error);

#endif
