/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of a service or a VM that an operator defines: from JSON or a program's record to a
 * struct. kind is BLX_RECORD_SERVICE or BLX_RECORD_VM. */
#ifndef BLX_KIT_DEFINITION_H
#define BLX_KIT_DEFINITION_H

#include "store/record/table/structs.h"

#include <blixard/error.h>
#include <jansson.h>

union blx__definition {
	struct blx__service service;
	struct blx__vm vm;
};

/* Sets *ret_edited, which owns no memory, to base with the changes of blx_service_set(). base NULL:
 * changes is a whole definition, and a field that it lacks gets its default. BLX_EINVAL. */
int blx__definition_edit(
	int kind, const void *base, json_t *changes, void *ret_edited, blx_error *error);

/* Reads the definition in a program's record. Free *ret_definition with blx__free(). BLX_EINVAL. */
int blx__definition_unwrap(const blx_record *record, int kind,
	union blx__definition **ret_definition, blx_error *error);

/* Frees the unknown fields of a record, which are no part of a definition. */
void blx__definition_drop_extra(int kind, void *record);

/* Checks the constraints of a service or VM. name may be NULL. BLX_EINVAL. */
int blx__definition_constraints_check(
	int kind, const char *name, const void *record, blx_error *error);

#endif
