/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/packed.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/json.h"
#include "store/record/table/dict.h"
#include "store/record/table/encode.h"
#include "store/record/table/words.h"

#include <string.h>

#define FIELDS_MAX 128
#define ALIGNMENT  sizeof(int64_t)

struct slot {
	uint32_t at;  /* from the start of the packed record */
	uint32_t len; /* 0: the field has no value */
};

struct blx__packed {
	const struct blx__record *table;
	char *extra;         /* owned; as in the struct */
	json_t *unknown;     /* owned; the same, parsed */
	struct slot slots[]; /* one for each field of the table; the values follow */
};

/* Returns 0 for a default, unless the field is always written. */
static size_t len_of(const struct blx__field *field, const char *base)
{
	const char *text = base + field->at;

	if (blx__field_has_default(field, base) && !field->always) {
		return 0;
	}
	switch (field->type) {
	case BLX__FIELD_TEXT:
		return strlen(text) + 1;
	case BLX__FIELD_DICT:
		return blx__dict_len(text) + 1;
	case BLX__FIELD_WORDS:
		return blx__words_len(text, blx__field_count(field, base));
	case BLX__FIELD_ENUM:
	case BLX__FIELD_BOOL:
		return sizeof(int);
	case BLX__FIELD_INTEGER:
		return sizeof(int64_t);
	case BLX__FIELD_TIME:
		return sizeof(struct blx__packed_time);
	case BLX__FIELD_OBJECT:
		return field->size;
	default:
		return field->size * blx__field_count(field, base);
	}
}

static void pack_value(const struct blx__field *field, const void *from, size_t len, void *to)
{
	struct blx__packed_time *time = to;

	if (field->type == BLX__FIELD_TIME) {
		blx__time_format(*(const int64_t *)from, time->string);
		time->ns = *(const int64_t *)from / BLX__NS_PER_MS * BLX__NS_PER_MS;
	} else {
		memcpy(to, from, len);
	}
}

static bool pack_extra(struct blx__packed *packed, const char *extra)
{
	packed->extra = extra != NULL ? blx__strdup(extra) : NULL;
	packed->unknown = extra != NULL ? blx__json_loads(extra, 0) : NULL;
	return extra == NULL || (packed->extra != NULL && packed->unknown != NULL);
}

struct blx__packed *blx__packed_create(const struct blx__record *table, const void *from)
{
	size_t count = table->count;
	size_t size = sizeof(struct blx__packed) + count * sizeof(struct slot);
	struct {
		const struct blx__field *field;
		struct slot slot;
	} values[FIELDS_MAX]; /* most fields of a record have none */
	size_t values_count = 0;
	struct blx__packed *packed;
	const char *base = from;

	PRE(count <= FIELDS_MAX);
	PRE(table->extra_at != 0);

	for (const struct blx__field *field = table->fields; field < table->fields + count;
		field++) {
		size_t len = len_of(field, base);

		if (len > 0) {
			values[values_count].field = field;
			values[values_count++].slot =
				(struct slot){.at = (uint32_t)size, .len = (uint32_t)len};
			size += (len + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
		}
	}
	packed = blx__malloc(size);
	if (packed == NULL) {
		return NULL;
	}
	packed->table = table;
	memset(packed->slots, 0, count * sizeof(struct slot));
	for (size_t i = 0; i < values_count; i++) {
		const struct blx__field *field = values[i].field;
		struct slot slot = values[i].slot;

		packed->slots[field - table->fields] = slot;
		pack_value(field, base + field->at, slot.len, (char *)packed + slot.at);
	}
	if (!pack_extra(packed, *(char *const *)(const void *)(base + table->extra_at))) {
		blx__packed_destroy(packed);
		return NULL;
	}
	return packed;
}

void blx__packed_destroy(struct blx__packed *packed)
{
	if (packed != NULL) {
		json_decref(packed->unknown);
		blx__free(packed->extra);
		blx__free(packed);
	}
}

const void *blx__packed_value(
	const struct blx__packed *packed, const struct blx__field *field, size_t *ret_count)
{
	const struct slot *slot = &packed->slots[field - packed->table->fields];
	const char *value = (const char *)packed + slot->at;

	if (slot->len == 0) {
		*ret_count = 0;
		return NULL;
	}
	if (field->type == BLX__FIELD_WORDS) {
		*ret_count = blx__words_count(value, slot->len);
	} else {
		*ret_count = field->count_at != 0 ? slot->len / field->size : 0;
	}
	return value;
}

json_t *blx__packed_unknown(const struct blx__packed *packed)
{
	return packed->unknown;
}

int blx__packed_read(const struct blx__packed *packed, void *to)
{
	const struct blx__record *table = packed->table;
	char *extra = packed->extra != NULL ? blx__strdup(packed->extra) : NULL;
	char *base = memset(to, 0, table->size);

	if (packed->extra != NULL && extra == NULL) {
		return BLX_ENOMEM;
	}
	memcpy(base + table->extra_at, (const void *)&extra, sizeof extra);
	for (size_t i = 0; i < table->count; i++) {
		const struct blx__field *field = &table->fields[i];
		size_t count;
		const void *value = blx__packed_value(packed, field, &count);

		if (value != NULL) {
			memcpy(base + field->at, value,
				field->type == BLX__FIELD_TIME ? sizeof(int64_t)
							       : packed->slots[i].len);
		}
		if (count > 0) {
			memcpy(base + field->count_at, &count, sizeof count);
		}
	}
	return 0;
}

json_t *blx__packed_write_field(const struct blx__packed *packed, const struct blx__field *field)
{
	size_t count;
	const void *value = blx__packed_value(packed, field, &count);

	PRE(value != NULL);
	return field->type == BLX__FIELD_TIME
		       ? json_string(((const struct blx__packed_time *)value)->string)
		       : blx__field_write_value(field, value, count);
}

json_t *blx__packed_write(const struct blx__packed *packed)
{
	json_t *root = json_object();
	int rv = root != NULL ? 0 : -1;

	for (size_t i = 0; rv == 0 && i < packed->table->count; i++) {
		const struct blx__field *field = &packed->table->fields[i];

		if (packed->slots[i].len > 0) {
			rv = json_object_set_new(
				root, field->name, blx__packed_write_field(packed, field));
		}
	}
	if (rv != 0 || (packed->unknown != NULL &&
			       json_object_update_missing(root, packed->unknown) != 0)) {
		json_decref(root);
		return NULL;
	}
	return root;
}
