/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decodes the JSON of a record. Most of that work would be jansson's tree, so a record in the
 * encoder's form is scanned straight into its struct: known fields with valid values, in the order
 * of the table, and sorted names. The scan refuses nothing. It leaves any other input to
 * blx__record_read().
 */
#include "store/kv/json.h"
#include "store/kv/json_scan.h"
#include "store/record/table/dict.h"
#include "store/record/table/fields.h"
#include "store/record/service/ports.h"

#include <string.h>

#define WORD_SIZE  64 /* for the name of an enum value, or a time */
#define DIGITS_MAX 18 /* these always fit into 63 bits */

struct decoder {
	struct blx__json_scan scan;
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

static bool scan_words(
	struct blx__json_scan *scan, const struct blx__field *field, char *to, size_t *count)
{
	const char *end = to + field->size;
	bool more;

	if (blx__json_next(scan) != '[') {
		return false;
	}
	for (; blx__json_enter(scan, ']', *count, &more) && more; ++*count) {
		if (to == end || !scan_string(scan, to, (size_t)(end - to))) {
			return false;
		}
		to += strlen(to) + 1;
	}
	return !scan->bad;
}

/* The name must sort after the last one, so it is no duplicate. */
static bool scan_next_name(struct blx__json_scan *scan, const char *last, char *to, size_t size)
{
	struct blx__json_text text = {.out = to, .room = size - 1};

	return blx__json_name(scan, &text) && text.len <= text.room && strcmp(last, to) < 0;
}

static bool scan_ports(struct blx__json_scan *scan, struct blx__port *ports, size_t *count)
{
	bool more;

	if (blx__json_next(scan) != '{') {
		return false;
	}
	for (; blx__json_enter(scan, '}', *count, &more) && more; ++*count) {
		struct blx__port *port = &ports[*count];
		int64_t number;

		if (*count == BLX__PORTS_MAX ||
			!scan_next_name(scan, *count > 0 ? port[-1].name : "", port->name,
				sizeof port->name) ||
			!blx__port_name_ok(port->name) || !scan_integer(scan, &number) ||
			number < 0 || number > UINT16_MAX) {
			return false;
		}
		port->number = (uint16_t)number;
	}
	return !scan->bad;
}

static bool scan_dict(struct blx__json_scan *scan, const struct blx__field *field, char *to)
{
	const char *end = to + field->size - 1; /* the last byte ends the dictionary */
	const char *last = "";
	bool more;

	if (blx__json_next(scan) != '{') {
		return false;
	}
	for (size_t i = 0; blx__json_enter(scan, '}', i, &more) && more; i++) {
		if (i == (size_t)field->max || to == end ||
			!scan_next_name(scan, last, to, (size_t)(end - to)) ||
			!field->dict->name.ok(to)) {
			return false;
		}
		last = to;
		to += strlen(to) + 1;
		if (to == end || !scan_string(scan, to, (size_t)(end - to)) ||
			!field->dict->value.ok(to)) {
			return false;
		}
		to += strlen(to) + 1;
	}
	return !scan->bad;
}

static bool scan_object(struct decoder *decoder, const struct blx__record *record, char *base);

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tables are nested */
static bool scan_objects(
	struct decoder *decoder, const struct blx__field *field, char *to, size_t *count)
{
	bool more;

	if (blx__json_next(&decoder->scan) != '[') {
		return false;
	}
	for (; blx__json_enter(&decoder->scan, ']', *count, &more) && more; ++*count) {
		if (*count == (size_t)field->max ||
			!scan_object(decoder, field->of, to + *count * field->size)) {
			return false;
		}
	}
	return !decoder->scan.bad;
}

/* The keys of a map are in any order, so jansson finds duplicates. */
static bool scan_map(struct decoder *decoder, const struct blx__record *record,
	const struct blx__field *field, char *base)
{
	const char *begin = decoder->scan.at;
	json_t *json;
	bool is_read;

	if (!blx__json_skip(&decoder->scan)) {
		return false;
	}
	json = blx__json_parse(
		begin, (size_t)(decoder->scan.at - begin), JSON_REJECT_DUPLICATES, &decoder->nomem);
	is_read = json != NULL && blx__field_read(record, field, json, base) == 0;
	json_decref(json);
	return is_read;
}

/* NOLINTNEXTLINE(misc-no-recursion): likewise */
static bool scan_value(struct decoder *decoder, const struct blx__record *record,
	const struct blx__field *field, char *base)
{
	struct blx__json_scan *scan = &decoder->scan;
	void *count = base + field->count_at;
	void *to = base + field->at;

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
		return scan_strings(scan, field, to, count);
	case BLX__FIELD_WORDS:
		return scan_words(scan, field, to, count);
	case BLX__FIELD_PORTS:
		return scan_ports(scan, to, count);
	case BLX__FIELD_DICT:
		return scan_dict(scan, field, to);
	case BLX__FIELD_OBJECT:
		return scan_object(decoder, field->of, to);
	case BLX__FIELD_OBJECTS:
		return scan_objects(decoder, field, to, count);
	default:
		return scan_map(decoder, record, field, base);
	}
}

/* Skips "name": if the input continues with exactly that. */
static bool skip_name(struct blx__json_scan *scan, const char *name)
{
	const char *at = scan->at + 1;

	while (at < scan->end && *name != '\0' && *at == *name) {
		at++;
		name++;
	}
	if (*name != '\0' || scan->end - at < 2 || *scan->at != '"' || at[0] != '"' ||
		at[1] != ':') {
		return false;
	}
	scan->at = at + 2;
	return true;
}

/* NOLINTNEXTLINE(misc-no-recursion): likewise */
static bool scan_object(struct decoder *decoder, const struct blx__record *record, char *base)
{
	const struct blx__field *end = record->fields + record->count;
	const struct blx__field *field = record->fields; /* only ascends, so none repeats */
	struct blx__json_scan *scan = &decoder->scan;
	bool more;

	if (blx__json_next(scan) != '{') {
		return false;
	}
	for (size_t i = 0; blx__json_enter(scan, '}', i, &more) && more; i++, field++) {
		/* Most fields are absent, and their first letter tells. */
		const char *first = scan->end - scan->at > 1 ? scan->at + 1 : "";

		while (field < end && (field->name[0] != *first || !skip_name(scan, field->name))) {
			field++;
		}
		if (field == end || !scan_value(decoder, record, field, base) ||
			blx__field_check(record, field, base, NULL) != 0) {
			return false;
		}
	}
	return !scan->bad;
}

int blx__record_decode(
	const struct blx__record *record, const void *text, size_t len, void *to, blx_error *error)
{
	struct decoder decoder = {.scan = blx__json_scan_of(len > 0 ? text : "", len)};
	json_t *root = NULL;
	int rv;

	memset(to, 0, record->size);
	if (scan_object(&decoder, record, to) && blx__json_done(&decoder.scan)) {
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
