/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/program.h"
#include "store/record/table/checksum_text.h"
#include "store/record/table/field_text.h"

#include "core/base/assert.h"
#include "core/base/opts.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/table/defined.h"
#include "store/record/table/lists.h"

#include <blixard/parse.h>
#include <inttypes.h>
#include <stdio.h>

static int parse_integer(const struct blx__field *field, const char *text, json_t **ret_value,
	char *ret_warning, blx_error *error)
{
	struct blx__span span = blx__span_of(text);
	int64_t min = field->min + field->is_omitted;
	bool is_negative = min < 0 && blx__span_begins(span, '-');
	uint64_t number;
	size_t index;
	int rv;

	if (field->names != NULL && blx_parse_name(text, field->names, &index, NULL) == 0) {
		*ret_value = json_string(field->names[index]);
		return 0;
	}
	rv = blx_parse_quantity(is_negative ? span.at + 1 : text, field->unit,
		min > 0 ? (uint64_t)min : 0, (uint64_t)(is_negative ? -min : field->max), &number,
		ret_warning, error);
	if (rv != 0 && field->names != NULL) {
		return blx__typed_refuse(error, span,
			"must be a number from %" PRId64 " to %" PRId64 ", or \"%s\"", min,
			field->max, field->names[0]);
	}
	if (rv != 0 && min < 0) {
		return blx__typed_refuse(error, span,
			"must be a number from %" PRId64 " to %" PRId64, min, field->max);
	}
	if (rv == 0) {
		*ret_value = json_integer(is_negative ? -(json_int_t)number : (json_int_t)number);
	}
	return rv;
}

static int parse_enum(
	const struct blx__field *field, const char *text, json_t **ret_value, blx_error *error)
{
	const char *const *names = field->choices != NULL ? field->choices : field->names;
	size_t index;
	int rv;

	names += names[0][0] == '\0'; /* the default of a required field */
	rv = blx_parse_name(text, names, &index, error);
	if (rv == 0) {
		*ret_value = json_string(names[index]);
	}
	return rv;
}

static int parse_bool(const char *text, json_t **ret_value, blx_error *error)
{
	int value;
	int rv = blx_parse_bool(text, &value, error);

	if (rv == 0) {
		*ret_value = json_boolean(value);
	}
	return rv;
}

/* Windows writes 02-00-5E-10-00-01. */
static int parse_mac(struct blx__span text, json_t **ret_value, blx_error *error)
{
	char mac[sizeof "02:00:5e:10:00:01"];

	if (text.len != sizeof mac - 1) {
		return blx__string_parse(text, ret_value, error);
	}
	for (size_t i = 0; i < text.len; i++) {
		char c = text.at[i];

		mac[i] = (char)(c == '-' ? ':' : c >= 'A' && c <= 'F' ? c - 'A' + 'a' : c);
	}
	return blx__string_parse((struct blx__span){mac, text.len}, ret_value, error);
}

static int parse_sha256(struct blx__span text, json_t **ret_value, blx_error *error)
{
	char digest[BLX__DIGEST_SIZE] = "";
	int rv = text.len > 0 ? blx__checksum_parse(text, digest, error) : 0;

	return rv != 0 ? rv : blx__string_parse(blx__span_of(digest), ret_value, error);
}

static int parse_string(
	const struct blx__field *field, struct blx__span text, json_t **ret_value, blx_error *error)
{
	if (field->is_omitted && text.len == 0) {
		return blx__typed_refuse(
			error, text, "must not be empty; to have none, leave it out");
	}
	if (field->rule == &blx__rule_sha256) {
		return parse_sha256(text, ret_value, error);
	}
	return field->rule == &blx__rule_mac ? parse_mac(text, ret_value, error)
					     : blx__string_parse(text, ret_value, error);
}

static int parse_json(struct blx__span text, const char *form, json_t **ret_value, blx_error *error)
{
	bool nomem = false;

	*ret_value = blx__json_parse(text.at, text.len, JSON_REJECT_DUPLICATES, &nomem);
	return *ret_value != NULL || nomem ? 0 : blx__typed_refuse(error, text, "must be %s", form);
}

static int parse_pairs(const struct blx__field *field, struct blx__span text, json_t **ret_value,
	char *ret_warning, blx_error *error);

/* Leaves *ret_value NULL if out of memory. */
static int parse_value(const struct blx__field *field, const char *text, json_t **ret_value,
	char *ret_warning, blx_error *error)
{
	struct blx__span span = blx__span_of(text);

	switch (field->type) {
	case BLX__FIELD_INTEGER:
		return parse_integer(field, text, ret_value, ret_warning, error);
	case BLX__FIELD_ENUM:
		return parse_enum(field, text, ret_value, error);
	case BLX__FIELD_BOOL:
		return parse_bool(text, ret_value, error);
	case BLX__FIELD_TEXTS:
		return blx__list_parse(span, ret_value, error);
	case BLX__FIELD_WORDS:
		return parse_json(
			span, "a JSON list, such as [\"/bin/sleep\", \"60\"]", ret_value, error);
	case BLX__FIELD_MAP:
		return blx__span_begins(span, '{')
			       ? parse_json(span, "a JSON object", ret_value, error)
			       : blx__labels_parse(span, ret_value, error);
	case BLX__FIELD_DICT:
		return parse_json(span, "a JSON object of strings", ret_value, error);
	case BLX__FIELD_OBJECTS:
		return parse_json(span, "a JSON list of objects", ret_value, error);
	case BLX__FIELD_OBJECT:
	case BLX__FIELD_PORTS:
		return blx__span_begins(span, '{') || !field->is_parsed
			       ? parse_json(span, "a JSON object", ret_value, error)
			       : parse_pairs(field, span, ret_value, ret_warning, error);
	default:
		return parse_string(field, span, ret_value, error);
	}
}

static int refuse_field(const struct blx__record *record, const char *name, blx_error *error)
{
	struct blx__span span = {name, strlen(name)};
	struct blx__guess guess;
	bool is_word;

	blx__guess_begin(&guess, span);
	for (size_t i = 0; i < record->count; i++) {
		(void)blx__guess_try(&guess, record->fields[i].name);
	}
	/* "note" and "mode" are words of their own, and not "node". */
	is_word = guess.name != NULL && guess.slips > 0 && span.len <= 4 &&
		  strlen(guess.name) == span.len;
	return blx__guess_refuse(&guess, "field", span, "",
		guess.name != NULL && guess.slips <= 1 && !is_word, error);
}

/* ---- objects as KEY=VALUE,KEY=VALUE --------------------------------------------- */

/* Returns the offset of the first comma outside of brackets and quotes. */
static size_t pair_len(struct blx__span rest)
{
	bool is_in_list = false;
	char quote = '\0';
	size_t len = 0;

	for (; len < rest.len && (rest.at[len] != ',' || is_in_list || quote != '\0'); len++) {
		char c = rest.at[len];

		if (quote != '\0') {
			len += c == '\\' && quote == '"' && len + 1 < rest.len;
			quote = (char)(c == quote ? '\0' : quote);
		} else if (is_in_list && (c == '"' || c == '\'')) {
			quote = c;
		} else if (c == '[' || c == ']') {
			is_in_list = c == '[';
		}
	}
	return len;
}

/* Adds the "NAME: VALUE" at *at of the list, which has made two items of it unless it was quoted.
 * Sets *headers to NULL if out of memory. */
static int take_header(const json_t *list, size_t *at, json_t **headers, blx_error *error)
{
	const char *text = json_string_value(json_array_get(list, (*at)++));
	size_t len = strcspn(text, ":");
	const char *value = text[len] != '\0' ? text + len + 1 + strspn(text + len + 1, " ") : NULL;
	char name[80];

	if (value != NULL && value[0] == '\0') {
		value = json_string_value(json_array_get(list, (*at)++));
	}
	(void)snprintf(name, sizeof name, "%.*s", (int)len, text);
	if (value == NULL || json_object_get(*headers, name) != NULL) {
		return blx__typed_refuse(error, blx__span_of(text), "%s",
			value != NULL
				? "is given twice"
				: "must be like headers=[Host: shop.example, 'Accept: a, b']");
	}
	if (json_object_set_new_nocheck(*headers, name, json_string_nocheck(value)) != 0) {
		json_decref(*headers);
		*headers = NULL;
	}
	return 0;
}

/* One header, or a list of them. */
static int parse_headers(const char *text, json_t **ret_value, blx_error *error)
{
	json_t *headers = json_object();
	json_t *list = NULL;
	int rv = 0;

	if (text[0] == '[') {
		rv = blx__list_parse(blx__span_of(text), &list, error);
	} else {
		list = json_array();
		rv = json_array_append_new(list, json_string_nocheck(text)) == 0 ? 0 : BLX_ENOMEM;
	}
	for (size_t i = 0; rv == 0 && headers != NULL && i < json_array_size(list);) {
		rv = take_header(list, &i, &headers, error);
	}
	*ret_value = rv == 0 && list != NULL ? json_incref(headers) : NULL;
	json_decref(headers);
	json_decref(list);
	return rv == BLX_ENOMEM ? 0 : rv;
}

/* People type "auto", and JSON has 0 for it. */
static int parse_port(const char *text, json_t **ret_value, char *ret_warning, blx_error *error)
{
	static const char *const words[] = {"auto", NULL};
	static const struct blx__field port = {.name = "port",
		.type = BLX__FIELD_INTEGER,
		.min = 1,
		.max = UINT16_MAX,
		.names = words};
	int rv = parse_integer(&port, text, ret_value, ret_warning, error);

	if (json_is_string(*ret_value)) {
		json_decref(*ret_value);
		*ret_value = json_integer(0);
	}
	return rv;
}

static int parse_member(const struct blx__field *field, const char *key, const char *text,
	json_t **ret_value, char *ret_warning, blx_error *error)
{
	const struct blx__field *member = blx__field_find(field->of, key);
	struct blx__span span = blx__span_of(text);

	if (member == NULL) {
		(void)refuse_field(field->of, key, error);
		if (error != NULL) {
			error->code = BLX_EINVAL; /* an object keeps no unknown fields */
		}
		return BLX_EINVAL;
	}
	if (member->type == BLX__FIELD_DICT) {
		return parse_headers(text, ret_value, error);
	}
	if (member->type != BLX__FIELD_WORDS) {
		return parse_value(member, text, ret_value, ret_warning, error);
	}
	return blx__span_begins(span, '[') || blx__span_find(span, " ") == span.len
		       ? blx__list_parse(span, ret_value, error)
		       : blx__typed_refuse(error, span,
				 "must be a list with an item for each argument, such as "
				 "[/usr/bin/pg_isready, -q]");
}

/* A key without a value is true. Sets *object to NULL if out of memory. */
static int take_pair(const struct blx__field *field, struct blx__span pair, json_t **object,
	char *ret_warning, blx_error *error)
{
	bool is_path = field->leading != NULL && blx__span_begins(pair, '/');
	size_t at = is_path ? 0 : blx__span_find(pair, "=");
	struct blx__span name = is_path ? blx__span_of(field->leading) : blx__span_before(pair, at);
	struct blx__span rest = is_path         ? pair
				: at < pair.len ? blx__span_after(pair, at + 1)
						: blx__span_of("true");
	BLX__CLEANUP_FREE char *text = blx__calloc(1, rest.len + 1);
	char warning[BLX_ERROR_MESSAGE_SIZE] = "";
	const struct blx__field *member;
	char key[64];
	json_t *value = NULL;
	int rv = 0;

	(void)snprintf(key, sizeof key, "%.*s", (int)name.len, name.at);
	for (char *c = strchr(key, '-'); field->of != NULL && c != NULL; c = strchr(c, '-')) {
		*c = '_';
	}
	member = field->of != NULL ? blx__field_find(field->of, key) : NULL;
	if (name.len == 0 || rest.len == 0 ||
		(at == pair.len && (member == NULL || member->type != BLX__FIELD_BOOL))) {
		return blx__typed_refuse(error, pair, "must be like %s", field->pairs);
	}
	if (json_object_get(*object, key) != NULL) {
		return blx__typed_refuse(error, name, "is given twice");
	}
	if (text != NULL) {
		/* A shell completes the name of a directory with a slash. */
		memcpy(text, rest.at,
			rest.len - (is_path && rest.len > 1 && rest.at[rest.len - 1] == '/'));
		rv = field->of != NULL ? parse_member(field, key, text, &value, warning, error)
				       : parse_port(text, &value, warning, error);
	}
	if (ret_warning != NULL && warning[0] != '\0') {
		memcpy(ret_warning, warning, sizeof warning);
	}
	if (rv == 0 && json_object_set_new_nocheck(*object, key, value) != 0) {
		json_decref(*object);
		*object = NULL;
	}
	return rv;
}

static int parse_pairs(const struct blx__field *field, struct blx__span text, json_t **ret_value,
	char *ret_warning, blx_error *error)
{
	const struct blx__record whole = {.what = "the value", .fields = field, .count = 1};
	blx_error why = BLX_ERROR_INIT;
	int rv = 0;

	PRE(field->pairs != NULL);

	*ret_value = json_object();
	while (rv == 0 && *ret_value != NULL && text.len > 0) {
		size_t len = pair_len(text);

		rv = take_pair(field, blx__span_before(text, len), ret_value, ret_warning, error);
		text = blx__span_after(text, len + (len < text.len));
	}
	if (rv == 0 && blx__field_check_added(&whole, field->name, *ret_value, &why) != 0) {
		const char *cause = strchr(why.message, '"'); /* behind "a check: " */

		return blx__error_set(error, why.code, "%s", cause != NULL ? cause : why.message);
	}
	return rv;
}

/* ---- fields --------------------------------------------------------------------- */

int blx__field_parse(const struct blx__field *field, const char *text, json_t **ret_value,
	char *ret_warning, blx_error *error)
{
	json_t *value = NULL;
	int rv = parse_value(field, text, &value, ret_warning, error);

	if (rv != 0) {
		json_decref(value);
		return rv;
	}
	if (value == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "parse: out of memory");
	}
	*ret_value = value;
	return 0;
}

int blx__field_take(
	const struct blx__field *field, json_t *given, json_t **ret_value, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv;

	/* A status has "" for none, and a program may pass that back. */
	if (!json_is_string(given) ||
		(field->type == BLX__FIELD_TEXT &&
			(!field->is_parsed || json_string_length(given) == 0))) {
		*ret_value = json_incref(given);
		return 0;
	}
	rv = blx__field_parse(field, json_string_value(given), ret_value, NULL, &why);
	return rv == 0 ? 0 : blx__error_set(error, rv, "%s: %.300s", field->name, why.message);
}

int blx__field_refuse_unknown(const struct blx__record *record, const char *name, blx_error *error)
{
	char names[BLX_ERROR_MESSAGE_SIZE] = "";
	struct near near;

	near_begin(&near, name, strlen(name));
	BLX__DEFINED_FOREACH (field, record) {
		size_t len = strlen(names);

		near_try(&near, field->name);
		(void)snprintf(
			names + len, sizeof names - len, "%s%s", len > 0 ? ", " : "", field->name);
	}
	return near_best(&near) != NULL
		       ? blx__error_set(error, BLX_EINVAL,
				 "unknown field \"%.40s\"; did you mean \"%s\"?", name,
				 near_best(&near))
		       : blx__error_set(error, BLX_EINVAL,
				 "unknown field \"%.40s\"; the fields are %s", name, names);
}

/* Returns the record of the items if name is "LIST.FIELD", and moves *name to FIELD. */
static const struct blx__record *record_of_name(const struct blx__record *record, const char **name)
{
	for (size_t i = 0; i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];
		size_t len = strlen(field->name);

		if (field->of != NULL && strncmp(*name, field->name, len) == 0 &&
			(*name)[len] == '.') {
			*name += len + 1;
			return field->of;
		}
	}
	return record;
}

int blx_parse_field(int kind, const char *field, const char *text, char **ret_json,
	char ret_warning[BLX_ERROR_MESSAGE_SIZE], blx_error *error)
{
	BLX__ENTER(error);

	const struct blx__record *record = blx__defined_table(kind);
	const struct blx__field *found;
	json_t *value = NULL;
	int rv;

	if (ret_warning != NULL) {
		ret_warning[0] = '\0';
	}
	if (record == NULL || field == NULL || text == NULL || ret_json == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"parse: needs a kind of record, a field, a string and ret_json");
	}
	record = record_of_name(record, &field);
	found = blx__field_find(record, field);
	rv = found != NULL ? blx__field_parse(found, text, &value, ret_warning, error)
			   : refuse_field(record, field, error);
	return blx__parsed_json(rv, value, ret_json, error);
}
