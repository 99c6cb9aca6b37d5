/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A record in memory (table/packed.h). The tables of record/ check each change: the record is
 * written as a JSON object, and the changed object is read into the kind's struct and packed again.
 */
#include "store/record/table/public.h"

#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "store/record/service/definition.h"
#include "store/record/table/fields.h"
#include "store/record/table/print.h"
#include "store/record/table/value.h"
#include "store/record/table/words.h"

#include <stdatomic.h>
#include <string.h>

#define PRINTED_SIZE 1024
#define HINTS        4096

static int no_memory(int kind, blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", blx__record_of(kind)->what);
}

/* ---- from and to structs --------------------------------------------------------------- */

/* from must be valid, as a struct is that was just decoded. */
static int pack(
	int kind, const void *from, uint64_t revision, blx_record **ret_record, blx_error *error)
{
	struct blx__packed *packed = blx__packed_create(blx__record_of(kind), from);
	blx_record *record = packed != NULL ? blx__malloc(sizeof *record) : NULL;
	bool is_service = kind == BLX_RECORD_SERVICE;

	if (record == NULL) {
		blx__packed_destroy(packed);
		return no_memory(kind, error);
	}
	*record = (blx_record){.kind = kind,
		.revision = revision,
		.packed = packed,
		.node_facts = blx__node_facts_of(kind == BLX_RECORD_HOST ? from : NULL),
		.is_restart_pending = is_service && blx__service_is_restart_pending(from)};
	if (is_service || kind == BLX_RECORD_VM) {
		record->facts = is_service ? blx__service_facts_of(from) : blx__vm_facts_of(from);
	}
	*ret_record = record;
	return 0;
}

int blx__record_wrap(
	int kind, const void *from, uint64_t revision, blx_record **ret_record, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	json_t *checked = blx__record_write(blx__record_of(kind), from, &why);

	if (checked == NULL) {
		blx__error_copy(error, &why);
		return why.code;
	}
	json_decref(checked);
	return pack(kind, from, revision, ret_record, error);
}

int blx__record_expect(const blx_record *record, int kind, blx_error *error)
{
	if (record == NULL || record->kind != kind) {
		return blx__error_set(error, BLX_EINVAL, "the record must be %s, not %s",
			blx__record_of(kind)->what,
			record != NULL ? blx__record_of(record->kind)->what : "NULL");
	}
	return 0;
}

int blx__record_unwrap(const blx_record *record, int kind, void *to, blx_error *error)
{
	int rv = blx__record_expect(record, kind, error);

	return rv != 0 || blx__packed_read(record->packed, to) == 0 ? rv : no_memory(kind, error);
}

/* ---- making and freeing ----------------------------------------------------------------- */

int blx_record_create(
	int kind, const void *json, size_t len, blx_record **ret_record, blx_error *error)
{
	BLX__ENTER(error);

	const struct blx__record *table = blx__record_of(kind);
	BLX__CLEANUP_FREE void *record = NULL;
	int rv = 0;

	if (table == NULL || ret_record == NULL || (json == NULL && len > 0)) {
		return blx__error_set(error, BLX_EINVAL,
			"record: kind %d must be one of enum blx_record_kind, and json and "
			"ret_record must not be NULL",
			kind);
	}
	record = json != NULL ? blx__malloc(table->size) : blx__calloc(1, table->size);
	if (record == NULL) {
		return no_memory(kind, error);
	}
	if (json != NULL) {
		rv = blx__record_parse(kind, json, len, record, error);
	}
	if (rv == 0) {
		/* The plain form of a placement may have any bytes. */
		rv = kind == BLX_RECORD_PLACEMENT
			     ? blx__record_wrap(kind, record, 0, ret_record, error)
			     : pack(kind, record, 0, ret_record, error);
		blx__free(*(char **)((char *)record + table->extra_at)); /* too large to clear */
	}
	return rv;
}

void blx_record_free(blx_record *record)
{
	if (record != NULL) {
		blx__packed_destroy(record->packed);
		blx__free(record);
	}
}

int blx_record_kind_of(const blx_record *record)
{
	return record != NULL ? record->kind : -1;
}

uint64_t blx_record_revision(const blx_record *record)
{
	return record != NULL ? record->revision : 0;
}

int blx_record_kind_at(const char *path, const char **ret_name)
{
	int kind;

	for (kind = 0; path != NULL && path[0] == '/' && kind < BLX_RECORD_KINDS; kind++) {
		const char *dir = blx__record_of(kind)->dir;
		size_t len = strlen(dir);

		if (strncmp(path + 1, dir, len) == 0 && path[1 + len] == '/' &&
			path[2 + len] != '\0' && strchr(path + 2 + len, '/') == NULL) {
			if (ret_name != NULL) {
				*ret_name = path + 2 + len;
			}
			return kind;
		}
	}
	return -1;
}

/* ---- reading fields --------------------------------------------------------------------- */

/* What a record has under a name. With neither value nor unknown, a field has its default. */
struct found {
	const struct blx__field *field; /* NULL: the record's kind has no such field */
	const void *value;              /* of blx__packed_value(), like the next */
	size_t count;
	json_t *unknown; /* also of an added field, to which an earlier release gave any value */
};

/* A service has some 100 fields, and a program that reads many records asks for the same names
 * again and again. A hint has the last two positions, because two names may share it. It is only
 * where a search begins, so threads may overwrite those of each other. */
static const struct blx__field *find_field(const struct blx__record *table, const char *name)
{
	static _Atomic uint16_t hints[HINTS];
	_Atomic uint16_t *hint = &hints[(uintptr_t)name % HINTS];
	uint16_t positions = atomic_load_explicit(hint, memory_order_relaxed);
	const struct blx__field *field;

	for (unsigned shift = 0; shift < 16; shift += 8) {
		size_t at = (uint8_t)(positions >> shift);

		if (at < table->count && strcmp(table->fields[at].name, name) == 0) {
			return &table->fields[at];
		}
	}
	field = blx__field_find(table, name);
	if (field != NULL) {
		atomic_store_explicit(hint,
			(uint16_t)(positions << 8 | (uint8_t)(field - table->fields)),
			memory_order_relaxed);
	}
	return field;
}

static struct found find(const blx_record *record, const char *name)
{
	struct found found = {.field = NULL};
	const json_t *unknown;

	if (record == NULL || name == NULL) {
		return found;
	}
	found.field = find_field(blx__record_of(record->kind), name);
	if (found.field != NULL) {
		found.value = blx__packed_value(record->packed, found.field, &found.count);
	}
	unknown = found.value == NULL ? blx__packed_unknown(record->packed) : NULL;
	found.unknown = unknown != NULL ? json_object_get(unknown, name) : NULL;
	return found;
}

const char *blx_record_text(const blx_record *record, const char *name)
{
	struct found found = find(record, name);
	const struct blx__packed_time *time = found.value;

	if (found.field == NULL || found.unknown != NULL) {
		return json_string_value(found.unknown);
	}
	switch (found.field->type) {
	case BLX__FIELD_TEXT:
		return found.value != NULL ? found.value : "";
	case BLX__FIELD_ENUM:
		return found.field->names[found.value != NULL ? *(const int *)found.value : 0];
	case BLX__FIELD_TIME:
		return time != NULL ? time->string : "";
	default:
		return NULL;
	}
}

int64_t blx_record_integer(const blx_record *record, const char *name)
{
	struct found found = find(record, name);

	if (json_is_boolean(found.unknown)) {
		return json_is_true(found.unknown);
	}
	if (found.field == NULL || found.unknown != NULL) {
		return json_is_integer(found.unknown) ? json_integer_value(found.unknown)
						      : INT64_MIN;
	}
	switch (found.field->type) {
	case BLX__FIELD_BOOL:
	case BLX__FIELD_ENUM:
		return found.value != NULL ? *(const int *)found.value : 0;
	case BLX__FIELD_INTEGER:
	case BLX__FIELD_TIME:
		return found.value != NULL ? *(const int64_t *)found.value : 0;
	default:
		return INT64_MIN;
	}
}

size_t blx_record_count(const blx_record *record, const char *name)
{
	struct found found = find(record, name);
	bool is_list = found.value != NULL && (found.field->type == BLX__FIELD_TEXTS ||
						      found.field->type == BLX__FIELD_WORDS ||
						      found.field->type == BLX__FIELD_OBJECTS);

	return is_list ? found.count : json_array_size(found.unknown);
}

const char *blx_record_item(const blx_record *record, const char *name, size_t i)
{
	struct found found = find(record, name);

	if (i < found.count && found.field->type == BLX__FIELD_WORDS) {
		return (const char *)found.value + blx__words_len(found.value, i);
	}
	return i < found.count && found.field->type == BLX__FIELD_TEXTS
		       ? (const char *)found.value + i * found.field->size
		       : json_string_value(json_array_get(found.unknown, i));
}

/* Returns a new reference to a field, or to the record if name is NULL, with all defaults in it.
 * NULL: out of memory. */
static json_t *with_defaults(const blx_record *record, const char *name, const struct found *found)
{
	const struct blx__record *table = blx__record_of(record->kind);
	BLX__CLEANUP_FREE void *decoded = NULL;
	json_t *whole;
	json_t *value;

	if (found->unknown != NULL) {
		return json_incref(found->unknown);
	}
	if (found->value != NULL && found->field->type != BLX__FIELD_OBJECTS) {
		return blx__packed_write_field(record->packed, found->field);
	}
	decoded = blx__calloc(1, table->size);
	if (decoded != NULL && found->value == NULL && found->field != NULL) {
		return blx__field_write(found->field, decoded);
	}
	if (decoded == NULL || blx__packed_read(record->packed, decoded) != 0) {
		return NULL;
	}
	whole = blx__record_write_whole(table, decoded, NULL);
	blx__record_clear(record->kind, decoded);
	value = json_incref(name != NULL ? json_object_get(whole, name) : whole);
	json_decref(whole);
	return value;
}

/* NULL: out of memory. */
static char *print(const blx_record *record, const char *name, const struct found *found)
{
	char printed[PRINTED_SIZE];
	json_t *value;
	char *text;

	if (found->field != NULL && found->unknown == NULL &&
		blx__field_print(
			found->field, found->value, found->count, printed, sizeof printed)) {
		return blx__strdup(printed);
	}
	value = with_defaults(record, name, found);
	text = blx__json_text(value, JSON_COMPACT | JSON_ENCODE_ANY);
	json_decref(value);
	return text;
}

int blx_record_json(const blx_record *record, const char *field, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	struct found found = find(record, field);
	char *text;

	if (record == NULL || ret_json == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "record: record and ret_json must not be NULL");
	}
	if (field != NULL && found.field == NULL && found.unknown == NULL) {
		return blx__error_set(error, BLX_EINVAL, "%s: there is no field \"%.80s\"",
			blx__record_of(record->kind)->what, field);
	}
	text = print(record, field, &found);
	if (text == NULL) {
		return no_memory(record->kind, error);
	}
	*ret_json = text;
	return 0;
}

/* ---- changing fields -------------------------------------------------------------------- */

/* Sets all fields of changes, if the result is a valid record. Steals changes, which is NULL if
 * memory ran out. */
static int apply(blx_record *record, json_t *changes, blx_error *error)
{
	const struct blx__record *table = blx__record_of(record->kind);
	BLX__CLEANUP_FREE void *checked = blx__calloc(1, table->size);
	json_t *root = changes != NULL ? blx__packed_write(record->packed) : NULL;
	blx_record *changed = NULL;
	int rv;

	if (checked == NULL || root == NULL || json_object_update(root, changes) != 0) {
		rv = no_memory(record->kind, error);
	} else {
		rv = blx__record_read(table, root, checked, error);
	}
	json_decref(changes);
	json_decref(root);
	if (rv == 0) {
		rv = pack(record->kind, checked, record->revision, &changed, error);
		blx__record_clear(record->kind, checked);
	}
	if (rv == 0) {
		blx__packed_destroy(record->packed);
		*record = *changed;
		blx__free(changed);
	}
	return rv;
}

static int check_field(const blx_record *record, const char *field, blx_error *error)
{
	if (record == NULL || field == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "record: record and field must not be NULL");
	}
	if (blx__field_find(blx__record_of(record->kind), field) == NULL) {
		return blx__error_set(error, BLX_EINVAL, "%s: there is no field \"%.80s\"",
			blx__record_of(record->kind)->what, field);
	}
	return 0;
}

/* Sets one field. Steals value, which is NULL if it could not be made. */
static int set(blx_record *record, const char *field, json_t *value, blx_error *error)
{
	if (blx__field_check_added(blx__record_of(record->kind), field, value, error) != 0) {
		json_decref(value);
		return BLX_EINVAL;
	}
	return apply(record, value != NULL ? json_pack("{s:o}", field, value) : NULL, error);
}

/* jansson refuses invalid UTF-8 and a lack of memory alike. */
static int check_text(const char *field, const char *text, blx_error *error)
{
	json_t *made = text != NULL ? json_string(text) : NULL;

	json_decref(made);
	return made != NULL ? 0
			    : blx__error_set(error, BLX_EINVAL,
				      "record: \"%s\" must be a text in UTF-8", field);
}

int blx_record_set_text(blx_record *record, const char *field, const char *text, blx_error *error)
{
	BLX__ENTER(error);

	int rv = check_field(record, field, error);

	if (rv == 0) {
		rv = check_text(field, text, error);
	}
	return rv == 0 ? set(record, field, json_string(text), error) : rv;
}

/* Returns an integer in the form that the field has in JSON. If it has none, returns the integer
 * itself, which the table of the record then refuses by name. */
static json_t *integer_json(const struct blx__field *field, int64_t value)
{
	char time[BLX__TIME_SIZE];
	int64_t i = 0;

	if (field->type == BLX__FIELD_BOOL && (value == 0 || value == 1)) {
		return json_boolean(value);
	}
	if (field->type == BLX__FIELD_TIME && value >= 0) {
		blx__time_format(value, time);
		return json_string(time);
	}
	while (field->type == BLX__FIELD_ENUM && field->names[i] != NULL) {
		if (i == value) {
			return json_string(field->names[i]);
		}
		i++;
	}
	return json_integer(value);
}

int blx_record_set_integer(blx_record *record, const char *field, int64_t value, blx_error *error)
{
	BLX__ENTER(error);

	int rv = check_field(record, field, error);

	return rv == 0 ? set(record, field,
				 integer_json(blx__field_find(blx__record_of(record->kind), field),
					 value),
				 error)
		       : rv;
}

int blx_record_set_items(blx_record *record, const char *field, const char *const *items,
	size_t count, blx_error *error)
{
	BLX__ENTER(error);

	json_t *list;
	size_t i;
	int rv = check_field(record, field, error);

	if (rv == 0 && items == NULL && count > 0) {
		rv = blx__error_set(error, BLX_EINVAL, "record: items must not be NULL");
	}
	for (i = 0; rv == 0 && i < count; i++) {
		rv = check_text(field, items[i], error);
	}
	if (rv != 0) {
		return rv;
	}
	list = json_array();
	for (i = 0; list != NULL && i < count; i++) {
		if (json_array_append_new(list, json_string(items[i])) != 0) {
			json_decref(list);
			list = NULL;
		}
	}
	return set(record, field, list, error);
}

int blx_record_set_json(blx_record *record, const char *field, const char *json, blx_error *error)
{
	BLX__ENTER(error);

	json_t *value;
	int rv = field != NULL ? check_field(record, field, error) : 0;

	if (rv != 0) {
		return rv;
	}
	if (record == NULL || json == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "record: record and json must not be NULL");
	}
	value = blx__json_loads(json, JSON_REJECT_DUPLICATES | JSON_DECODE_ANY);
	if (value == NULL || (field == NULL && !json_is_object(value))) {
		const char *what = blx__record_of(record->kind)->what;

		json_decref(value);
		return field != NULL ? blx__error_set(error, BLX_EINVAL,
					       "%s: \"%s\" must be valid JSON", what, field)
				     : blx__error_set(error, BLX_EINVAL,
					       "%s: json must be a JSON object", what);
	}
	return field != NULL ? set(record, field, value, error) : apply(record, value, error);
}
