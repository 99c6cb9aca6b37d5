/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/stored.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "ops/apply/copies.h"
#include "ops/apply/files.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"
#include "ops/base/pager.h"

#include <blixard/blixard.h>
#include <stdlib.h>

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

/* Sets the fields of changes in a stored record, and removes those that are null there. Returns -1
 * if out of memory. */
static int record_patch(json_t *one, const char *changes)
{
	json_t *record = json_loads(blx__field_string(one, "value"), 0, NULL);
	json_t *fields = json_loads(changes, 0, NULL);
	const char *name;
	json_t *value;
	char *text;
	int rv = 0;

	json_object_foreach(fields, name, value)
	{
		if (json_is_null(value)) {
			(void)json_object_del(record, name);
		} else {
			rv |= json_object_set(record, name, value);
		}
	}
	text = rv == 0 && fields != NULL ? blx__json_text_dump(record, JSON_COMPACT) : NULL;
	rv = text != NULL ? json_object_set_new(one, "value", json_string(text)) : -1;
	free(text);
	json_decref(fields);
	json_decref(record);
	return rv;
}

static void copies_drop(json_t *values, const char *deployment)
{
	size_t len = strlen(deployment);
	const char *name;
	json_t *one;
	void *next;

	json_object_foreach_safe(values, next, name, one)
	{
		if (strncmp(name, deployment, len) == 0 && name[len] == '.' &&
			blx__copies_is_copy(json_object_get(one, "value"))) {
			(void)json_object_del(values, name);
		}
	}
}

/* A VM and a job also have a service of their name. */
int blx__stored_assume_stopped(struct stored *stored, size_t section, const char *name)
{
	static const char *const at_rest[SECTIONS] = {
		[SECTION_SERVICES] =
			"{\"wanted\": \"Stopped\", \"state\": \"Stopped\", \"node\": null, "
			"\"owner\": null, \"migration\": null, \"seen\": null, \"seen_node\": "
			"null}",
		[SECTION_DEPLOYMENTS] = "{\"wanted\": \"Stopped\"}",
		[SECTION_VMS] =
			"{\"wanted\": \"Stopped\", \"state\": \"Stopped\", \"phase\": null, "
			"\"host_node\": null}",
		[SECTION_JOBS] = "{\"suspended\": true, \"runs\": null}"};
	json_t *service = json_object_get(stored->values[SECTION_SERVICES], name);

	PRE(section < SECTIONS && at_rest[section] != NULL);

	if (section == SECTION_DEPLOYMENTS) {
		copies_drop(stored->values[SECTION_SERVICES], name);
		copies_drop(stored->values[SECTION_VMS], name);
	} else if (section != SECTION_SERVICES && service != NULL &&
		   record_patch(service, at_rest[SECTION_SERVICES]) != 0) {
		return -1;
	}
	return record_patch(json_object_get(stored->values[section], name), at_rest[section]);
}

blx_define_opts blx__stored_opts(const json_t *one)
{
	return (blx_define_opts){sizeof(blx_define_opts),
		json_string_value(json_object_get(one, "value")),
		(uint64_t)json_integer_value(json_object_get(one, "revision")), "blixard apply"};
}
