/* SPDX-License-Identifier: Apache-2.0 */
/* The way back: from a cluster to entries, and from entries to a file. */
#ifndef BLX_APPLY_DUMP_H
#define BLX_APPLY_DUMP_H

#include "ops/apply/stored.h"

/* Adds an entry for each stored setting, file, service, VM and job. Warns of those that
 * a file cannot repeat. Errors are only reported, in desired->problems. */
void blx__dump_add(struct desired *desired, const struct stored *stored);

/* Does that for one name, which need not be stored. Returns -1 if out of memory. */
int blx__dump_add_entry(
	struct desired *desired, const struct stored *stored, size_t section, const char *name);

/* Returns the entries as a document: sorted, with units, and without fields that have their
 * default. is_for_people: with "auto" for a port, and mappings for the options of files; otherwise
 * these fields have the one type that programs expect. NULL: out of memory. */
json_t *blx__dump_document(struct desired *desired, bool is_for_people);

#endif
