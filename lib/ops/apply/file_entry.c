/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/file_entry.h"

#include <stdio.h>
#include <string.h>

bool blx__field_has_file_entries(const char *field)
{
	return strcmp(field, "files") == 0 || strcmp(field, "secrets") == 0;
}

/* ---- reading -------------------------------------------------------------------- */

static const char *key_read(struct file_entry *entry, struct blx__file_form *form, bool is_file,
	const char *key, const char *value)
{
	if (strcmp(key, "owner") == 0) {
		return blx__file_form_set_owner(form, value);
	}
	if (strcmp(key, "mode") == 0) {
		return blx__file_form_set_mode(form, value);
	}
	if (strcmp(key, "from") != 0 && (strcmp(key, "template") != 0 || !is_file)) {
		return is_file ? "unknown key; the keys are from, template, owner and mode"
			       : "unknown key; the keys are from, owner and mode";
	}
	if (entry->source != NULL) {
		return "it has one source: \"from\" for a plain file, or \"template\"";
	}
	entry->source = value;
	form->is_template = strcmp(key, "template") == 0;
	return NULL;
}

const char *blx__file_entry_read(
	const char *field, const struct node *map, struct file_entry *ret_entry)
{
	bool is_file = strcmp(field, "files") == 0;
	struct blx__file_form form = {.mode = 0};

	*ret_entry = (struct file_entry){.source = NULL};
	for (size_t i = 0; i < map->count; i += 2) {
		const char *value = blx__node_text(map->items[i + 1]);
		const char *fault = value != NULL ? key_read(ret_entry, &form, is_file,
							    map->items[i]->text, value)
						  : "each key must have a single value";

		if (fault != NULL) {
			ret_entry->at = map->items[i];
			return fault;
		}
	}
	ret_entry->at = map;
	blx__file_form_format(&form, ret_entry->options);
	if (ret_entry->source != NULL) {
		return NULL;
	}
	return is_file ? "it needs a source, as in {from: /:files/app/conf, owner: app}"
		       : "it needs a source, as in {from: app/db, owner: app}";
}

/* ---- showing -------------------------------------------------------------------- */

/* NULL: out of memory. */
static json_t *entry_shown(json_t *source, const struct blx__file_form *form)
{
	char owner[2 * BLX__OWNER_NAME_SIZE];
	char mode[16];

	(void)snprintf(owner, sizeof owner, "%s%s%s", form->user, form->group[0] != '\0' ? ":" : "",
		form->group);
	(void)snprintf(mode, sizeof mode, "%04o", form->mode);
	return json_pack("{s:O, s:s*, s:s*}", form->is_template ? "template" : "from", source,
		"owner", owner[0] != '\0' ? owner : NULL, "mode", form->mode != 0 ? mode : NULL);
}

static bool is_spelled_as_read(const char *options, struct blx__file_form *ret_form)
{
	char again[BLX__FILE_FORM_SIZE];

	if (options == NULL || blx__file_form_parse(options, ret_form) != NULL) {
		return false;
	}
	blx__file_form_format(ret_form, again);
	return strcmp(again, options) == 0;
}

int blx__file_entries_show(json_t *definition)
{
	json_t *all = json_object_get(definition, "file_options");
	json_t *files = json_object_get(definition, "files");
	const char *name;
	json_t *options;
	void *next;

	json_object_foreach_safe(all, next, name, options)
	{
		json_t *sources = json_object_get(files, name) != NULL
					  ? files
					  : json_object_get(definition, "secrets");
		json_t *source = json_object_get(sources, name);
		struct blx__file_form form;

		if (source == NULL || !is_spelled_as_read(json_string_value(options), &form)) {
			continue;
		}
		if (json_object_set_new(sources, name, entry_shown(source, &form)) != 0) {
			return -1;
		}
		(void)json_object_del(all, name);
	}
	if (json_object_size(all) == 0) {
		(void)json_object_del(definition, "file_options");
	}
	return 0;
}
