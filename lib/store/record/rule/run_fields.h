/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fields that make a host run something, and so take the right "svc". These are all fields in
 * the table of a service or a VM, except those that run_fields.c declares harmless. So a new field
 * has the stricter right by default. Pure.
 */
#ifndef BLX_RECORD_RUN_FIELDS_H
#define BLX_RECORD_RUN_FIELDS_H

#include <stdbool.h>

/* Returns the harmless fields of BLX_RECORD_SERVICE or BLX_RECORD_VM. A part of an object has a
 * name such as "check.every". The list ends with NULL. */
const char *const *blx__harmless_fields(int kind);

/* Returns whether two decoded records of that kind differ only in harmless fields. */
bool blx__record_runs_same(int kind, const void *a, const void *b);

#endif
