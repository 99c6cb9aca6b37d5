/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An item of a service's "secrets" or "files" as a mapping. A site file may write
 *
 *	secrets: {passwd: {from: mqtt/passwd, owner: mosquitto}}
 *
 * for a record with "secrets": {"passwd": "mqtt/passwd"} and "file_options": {"passwd":
 * "owner=mosquitto"}.
 */
#ifndef BLX_APPLY_FILE_ENTRY_H
#define BLX_APPLY_FILE_ENTRY_H

#include "core/base/file_form.h"
#include "ops/apply/syntax.h"

struct file_entry {
	const char *source; /* borrowed from the mapping */
	char options[BLX__FILE_FORM_SIZE];
	const struct node *at; /* after a mistake: where it is */
};

/* Returns whether the items of that field may be mappings. */
bool blx__field_has_file_entries(const char *field);

/* Returns NULL, or a constant that says what is wrong. */
const char *blx__file_entry_read(
	const char *field, const struct node *map, struct file_entry *ret_entry);

/* Moves the "file_options" of a definition into such mappings, where these give the same record.
 * Returns -1 if out of memory. */
int blx__file_entries_show(json_t *definition);

#endif
