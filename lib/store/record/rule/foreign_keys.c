/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/foreign_keys.h"

#include "core/base/assert.h"
#include "store/kv/json.h"
#include "store/record/rule/writers.h"

/* Returns the name of the first such key, which is static; NULL: there is none. */
static const char *find_blocking(const json_t *unknown)
{
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);

	for (size_t i = 0; i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];

		if (field->is_added && json_object_get(unknown, field->name) != NULL &&
			blx__service_writer(field) >= BLX__WRITER_HOST) {
			return field->name;
		}
	}
	return NULL;
}

bool blx__foreign_keys_block_host(const struct blx__service *service)
{
	json_t *unknown = service->extra != NULL ? blx__json_loads(service->extra, 0) : NULL;
	bool blocks = service->extra != NULL && (unknown == NULL || find_blocking(unknown) != NULL);

	json_decref(unknown);
	return blocks;
}

/* The new name may be taken, too. False: out of memory. */
static bool rename_key(json_t *unknown, const char *name)
{
	json_t *key = json_sprintf("%s@former", name);
	bool is_renamed;

	for (size_t i = 2; key != NULL && json_object_get(unknown, json_string_value(key)) != NULL;
		i++) {
		json_decref(key);
		key = json_sprintf("%s@former%zu", name, i);
	}
	is_renamed = key != NULL &&
		     json_object_set(unknown, json_string_value(key),
			     json_object_get(unknown, name)) == 0 &&
		     json_object_del(unknown, name) == 0;
	json_decref(key);
	return is_renamed;
}

char *blx__foreign_keys_rename(const struct blx__service *service)
{
	json_t *unknown;
	const char *name;
	char *text;

	PRE(service->extra != NULL);

	unknown = blx__json_loads(service->extra, 0);
	do {
		name = find_blocking(unknown);
	} while (name != NULL && rename_key(unknown, name));
	text = name == NULL ? blx__json_text(unknown, JSON_COMPACT | JSON_SORT_KEYS) : NULL;
	json_decref(unknown);
	return text;
}
