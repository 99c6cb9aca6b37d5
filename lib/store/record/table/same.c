/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/same.h"

#include "core/base/assert.h"

#include <string.h>

static bool has(const char *const *names, const char *name)
{
	while (*names != NULL && strcmp(*names, name) != 0) {
		names++;
	}
	return *names != NULL;
}

static size_t size_of(const struct blx__field *field)
{
	switch (field->type) {
	case BLX__FIELD_TEXT:
	case BLX__FIELD_OBJECT:
	case BLX__FIELD_DICT:
	case BLX__FIELD_WORDS:
		return field->size;
	case BLX__FIELD_ENUM:
	case BLX__FIELD_BOOL:
		return sizeof(int);
	case BLX__FIELD_INTEGER:
	case BLX__FIELD_TIME:
		return sizeof(int64_t);
	default:
		return field->size * (size_t)field->max;
	}
}

/* Decoding zeroes what it does not fill, so the bytes can be compared. */
bool blx__field_same(const struct blx__field *field, const void *a, const void *b)
{
	const char *x = a;
	const char *y = b;

	return memcmp(x + field->at, y + field->at, size_of(field)) == 0 &&
	       (field->count_at == 0 ||
		       memcmp(x + field->count_at, y + field->count_at, sizeof(size_t)) == 0);
}

static const char *extra_of(const struct blx__record *record, const void *from)
{
	const char *extra = *(char *const *)((const char *)from + record->extra_at);

	return extra != NULL ? extra : "";
}

bool blx__record_same(
	const struct blx__record *record, const void *a, const void *b, const char *const *except)
{
	bool same = strcmp(extra_of(record, a), extra_of(record, b)) == 0;
	size_t i;

	PRE(record->extra_at != 0);

	for (i = 0; same && i < record->count; i++) {
		same = has(except, record->fields[i].name) ||
		       blx__field_same(&record->fields[i], a, b);
	}
	return same;
}

bool blx__record_same_in(
	const struct blx__record *record, const void *a, const void *b, const char *const *fields)
{
	for (; *fields != NULL; fields++) {
		const struct blx__field *field = blx__field_find(record, *fields);

		if (field != NULL && !blx__field_same(field, a, b)) {
			return false;
		}
	}
	return true;
}

void blx__field_copy(const struct blx__field *field, void *to, const void *from)
{
	memcpy((char *)to + field->at, (const char *)from + field->at, size_of(field));
	if (field->count_at != 0) {
		memcpy((char *)to + field->count_at, (const char *)from + field->count_at,
			sizeof(size_t));
	}
}
