/* SPDX-License-Identifier: Apache-2.0 */
/* Decides the next record of a service or a VM from its definition in a file. The rules are those
 * of the library's functions that define, start and stop, which each make a write of their own.
 * Pure. */
#ifndef BLX_DEFINITION_NEXT_H
#define BLX_DEFINITION_NEXT_H

#include "desired.h"

#include <stdbool.h>

/* Returns whether no host has the service or VM, or may still run it. whole has every field. */
bool definition_is_at_rest(const struct section *section, const json_t *whole);

/*
 * Sets *ret_next to the record with the definition of the file. stored has every field; NULL: the
 * record is new. The caller owns *ret_next, which has every field, too.
 *
 * BLX_ECONFLICT: the change must wait until it has stopped. BLX_EINVAL, BLX_ENOMEM.
 */
int definition_next(const struct section *section, const char *name, const json_t *stored,
	json_t *given, json_t **ret_next, char fault[DESIRED_FAULT_SIZE]);

#endif
