/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/defined.h"

#include "core/base/assert.h"
#include "store/record/deployment/deployment.h"
#include "store/record/job/job.h"
#include "store/record/table/same.h"

#include <blixard/definition.h>
#include <string.h>

const struct blx__record *blx__defined_table(int kind)
{
	switch (kind) {
	case BLX_DEFINITION_DEPLOYMENT:
		return &blx__deployment_record;
	case BLX_DEFINITION_JOB:
		return &blx__job_record;
	default:
		return blx__record_of(kind);
	}
}

static bool is_defined(const struct blx__record *record, const struct blx__field *field)
{
	return field->is_defined || record->dir == NULL;
}

static const struct blx__field *search(const struct blx__record *record, size_t from, bool is_first)
{
	for (size_t i = from; i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];

		if (is_defined(record, field) && field->is_first == is_first) {
			return field;
		}
	}
	return NULL;
}

const struct blx__field *blx__defined_next(
	const struct blx__record *record, const struct blx__field *previous)
{
	size_t from = previous != NULL ? (size_t)(previous - record->fields) + 1 : 0;
	bool is_first = previous == NULL || previous->is_first;
	const struct blx__field *next;

	PRE(from <= record->count);

	next = search(record, from, is_first);
	return next == NULL && is_first ? search(record, 0, false) : next;
}

const struct blx__field *blx__defined_find(const struct blx__record *record, const char *name)
{
	const struct blx__field *field = name[0] != '\0' ? blx__field_find(record, name) : NULL;

	return field != NULL && is_defined(record, field) ? field : NULL;
}

bool blx__defined_same(const struct blx__record *record, const void *a, const void *b)
{
	BLX__DEFINED_FOREACH (field, record) {
		if (!blx__field_same(field, a, b)) {
			return false;
		}
	}
	return true;
}

void blx__defined_copy(const struct blx__record *record, void *to, const void *from)
{
	BLX__DEFINED_FOREACH (field, record) {
		blx__field_copy(field, to, from);
	}
}

void blx__defined_init(const struct blx__record *record, void *to)
{
	memset(to, 0, record->size);
	BLX__DEFINED_FOREACH (field, record) {
		void *value = (char *)to + field->at;

		if (field->type == BLX__FIELD_INTEGER) {
			INVARIANT(field->initial >= field->min && field->initial <= field->max);
			*(int64_t *)value = field->initial;
		} else if (field->type == BLX__FIELD_BOOL) {
			*(int *)value = field->initial != 0;
		} else {
			INVARIANT(field->initial == 0);
		}
	}
}

json_t *blx__field_default(const struct blx__field *field)
{
	switch (field->type) {
	case BLX__FIELD_TEXT:
	case BLX__FIELD_TIME:
		return json_string("");
	case BLX__FIELD_ENUM:
		return json_string(field->names[0]);
	case BLX__FIELD_BOOL:
		return json_boolean(field->initial != 0);
	case BLX__FIELD_INTEGER:
		return json_integer(field->initial);
	case BLX__FIELD_TEXTS:
	case BLX__FIELD_WORDS:
	case BLX__FIELD_OBJECTS:
		return json_array();
	default:
		return json_object();
	}
}

json_t *blx__defined_defaults(const struct blx__record *record)
{
	json_t *defaults = json_object();

	BLX__DEFINED_FOREACH (field, record) {
		if (json_object_set_new(defaults, field->name, blx__field_default(field)) != 0) {
			json_decref(defaults);
			return NULL;
		}
	}
	return defaults;
}
