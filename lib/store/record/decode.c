/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decodes the JSON of a record. Most of that work would be jansson's tree, so a record in the
 * encoder's form is scanned straight into its struct: known fields with valid values, in the order
 * of the table. The scan refuses nothing. It leaves any other input to blx__record_read().
 */
#include "store/kv/json.h"
#include "store/kv/json_scan.h"
#include "store/record/fields.h"

#include <string.h>

#define WORD_SIZE  64 /* for the name of a field or of an enum value, or a time */
#define DIGITS_MAX 18 /* these always fit into 63 bits */

struct decoder {
	const struct blx__record *record;
	struct blx__json_scan scan;
	char *base; /* borrowed; the struct */
	bool nomem;
};

static bool scan_string(struct blx__json_scan *scan, char *to, size_t size)
{
	struct blx__json_text text = {.out = to, .room = size - 1};

	return blx__json_string(scan, &text) && strlen(to) == text.len;
}

static bool scan_enum(struct blx__json_scan *scan, const struct blx__field *field, int *to)
{
	char name[WORD_SIZE];

	return scan_string(scan, name, sizeof name) && (*to = blx__field_enum(field, name)) >= 0;
}

static bool scan_bool(struct blx__json_scan *scan, int *to)
{
	char first = blx__json_next(scan);

	*to = first == 't';
	return (first == 't' || first == 'f') && blx__json_skip(scan);
}

static bool scan_integer(struct blx__json_scan *scan, int64_t *to)
{
	bool is_negative = blx__json_next(scan) == '-';
	const char *digit = scan->at + is_negative;
	int64_t value = 0;

	if (!blx__json_skip_number(scan) || scan->at - digit > DIGITS_MAX) {
		return false;
	}
	for (; digit < scan->at && *digit >= '0' && *digit <= '9'; digit++) {
		value = value * 10 + (*digit - '0');
	}
	*to = is_negative ? -value : value;
	return digit == scan->at;
}

static bool scan_time(struct blx__json_scan *scan, int64_t *to)
{
	char time[WORD_SIZE];

	return scan_string(scan, time, sizeof time) && blx__time_parse(time, to);
}

static bool scan_strings(
	struct blx__json_scan *scan, const struct blx__field *field, char *to, size_t *count)
{
	bool more;

	if (blx__json_next(scan) != '[') {
		return false;
	}
	for (; blx__json_enter(scan, ']', *count, &more) && more; ++*count) {
		if (*count == (size_t)field->max ||
			!scan_string(scan, to + *count * field->size, field->size)) {
			return false;
		}
	}
	return !scan->bad;
}

/* Objects have rules of their own, which work on jansson's tree. */
static bool scan_nested(struct decoder *decoder, const struct blx__field *field)
{
	const char *begin = decoder->scan.at;
	json_t *json;
	bool is_read;

	if (!blx__json_skip(&decoder->scan)) {
		return false;
	}
	json = blx__json_parse(
		begin, (size_t)(decoder->scan.at - begin), JSON_REJECT_DUPLICATES, &decoder->nomem);
	is_read = json != NULL && blx__field_read(decoder->record, field, json, decoder->base) == 0;
	json_decref(json);
	return is_read;
}

static bool scan_value(struct decoder *decoder, const struct blx__field *field)
{
	struct blx__json_scan *scan = &decoder->scan;
	void *to = decoder->base + field->at;

	switch (field->type) {
	case BLX__FIELD_TEXT:
		return scan_string(scan, to, field->size);
	case BLX__FIELD_ENUM:
		return scan_enum(scan, field, to);
	case BLX__FIELD_BOOL:
		return scan_bool(scan, to);
	case BLX__FIELD_INTEGER:
		return scan_integer(scan, to);
	case BLX__FIELD_TIME:
		return scan_time(scan, to);
	case BLX__FIELD_TEXTS:
		return scan_strings(scan, field, to, (void *)(decoder->base + field->count_at));
	default:
		return scan_nested(decoder, field);
	}
}

static bool scan_record(struct decoder *decoder)
{
	/* The fields after the last one read. So a repeated field is not found. */
	struct blx__record rest = *decoder->record;
	struct blx__json_scan *scan = &decoder->scan;
	bool more;

	if (blx__json_next(scan) != '{') {
		return false;
	}
	for (size_t i = 0; blx__json_enter(scan, '}', i, &more) && more; i++) {
		char name[WORD_SIZE];
		struct blx__json_text text = {.out = name, .room = sizeof name - 1};
		const struct blx__field *field =
			blx__json_name(scan, &text) && text.len <= text.room
				? blx__field_find(&rest, name)
				: NULL;

		if (field == NULL || !scan_value(decoder, field) ||
			blx__field_check(decoder->record, field, decoder->base, NULL) != 0) {
			return false;
		}
		rest.count -= (size_t)(field + 1 - rest.fields);
		rest.fields = field + 1;
	}
	return blx__json_done(scan);
}

int blx__record_decode(
	const struct blx__record *record, const void *text, size_t len, void *to, blx_error *error)
{
	struct decoder decoder = {
		.record = record, .scan = blx__json_scan_of(len > 0 ? text : "", len), .base = to};
	json_t *root = NULL;
	int rv;

	memset(to, 0, record->size);
	if (scan_record(&decoder)) {
		return 0;
	}
	if (!decoder.nomem) {
		root = blx__json_parse(text, len, JSON_REJECT_DUPLICATES, &decoder.nomem);
	}
	if (decoder.nomem) {
		memset(to, 0, record->size);
		return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", record->what);
	}
	rv = blx__record_read(record, root, to, error);
	json_decref(root);
	return rv;
}
