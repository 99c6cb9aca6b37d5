/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/stored.h"

#include "core/base/error.h"
#include "ops/apply/files.h"
#include "ops/base/json.h"
#include "ops/base/pager.h"

#include <blixard/blixard.h>

/* A page of files then has at most 4 MiB. */
#define FILES_PAGE 64

/* Returns NULL if the value is not UTF-8. */
static json_t *stored_value(const blx_list_entry *entry)
{
	return !entry->has_value
		       ? json_object()
		       : json_pack("{s:I, s:s%}", "revision", (json_int_t)entry->revision, "value",
				 entry->value_len > 0 ? (const char *)entry->value : "",
				 entry->value_len);
}

/* The pages need not show one revision, because each file has a guard of its own. */
static int files_read(
	json_t *values, blx_client *client, const blx_list_opts *opts, blx_error *error)
{
	struct pager pager = {.client = client,
		.dir = blx__apply_sections[SECTION_FILES].directory,
		.opts = *opts};
	int rv = 0;

	pager.opts.flags = BLX_LIST_TREE;
	pager.opts.limit = FILES_PAGE;
	while (rv == 0 && blx__pager_next(&pager, error)) {
		const blx_list_entry *entry = &pager.entry;
		char name[FILE_NAME_SIZE];

		if (blx__file_name(entry->name, name) == NULL &&
			json_object_set_new(values, name,
				json_pack("{s:I, s:o}", "revision", (json_int_t)entry->revision,
					"value",
					json_stringn_nocheck(entry->value, entry->value_len))) !=
				0) {
			rv = blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", pager.dir);
		}
	}
	return blx__pager_finish(&pager, rv);
}

int blx__stored_read(struct stored *stored, blx_client *client, const struct section *section,
	uint32_t timeout_ms, blx_error *error)
{
	json_t **values = &stored->values[section - blx__apply_sections];
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *list = NULL;
	int rv;

	json_decref(*values);
	*values = json_object();
	if (*values == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "read %s: out of memory", section->directory);
	}
	opts.timeout_ms = timeout_ms;
	opts.consistency = BLX_READ_LINEARIZABLE;
	if (blx__section_has_files(section)) {
		return files_read(*values, client, &opts, error);
	}
	rv = blx_list_children(client, section->directory, &opts, &list, error);
	if (rv == BLX_EPERM && blx__section_has_copies(section)) {
		blx_error_init(error); /* a file of plain services needs no right there */
		return 0;
	}
	for (size_t i = 0; rv == 0 && blx_list_at(list, i, &entry) == 0; i++) {
		if (blx__field_set(*values, entry.name, stored_value(&entry)) != 0) {
			rv = blx__error_set(error, BLX_ECORRUPT,
				"%s/%s: the value is no text; remove it", section->directory,
				entry.name);
		}
	}
	blx_list_free(list);
	return rv;
}

void blx__stored_finish(struct stored *stored)
{
	for (size_t i = 0; i < SECTIONS; i++) {
		json_decref(stored->values[i]);
		stored->values[i] = NULL;
	}
}

blx_define_opts blx__stored_opts(const json_t *one)
{
	return (blx_define_opts){sizeof(blx_define_opts),
		json_string_value(json_object_get(one, "value")),
		(uint64_t)json_integer_value(json_object_get(one, "revision")), "blixard apply"};
}
