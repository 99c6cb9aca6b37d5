/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fields that make a host run something, and so take the right "svc". These are all fields in
 * the table of a service or a VM, except those whose row says HARMLESS. So a new field
 * has the stricter right by default. The ports of a service count if one of them is "auto". Pure.
 */
#ifndef BLX_RECORD_RUN_FIELDS_H
#define BLX_RECORD_RUN_FIELDS_H

#include <stdbool.h>

/* Returns whether two decoded records of a service or a VM differ only in harmless fields. */
bool blx__record_runs_same(int kind, const void *a, const void *b);

#endif
