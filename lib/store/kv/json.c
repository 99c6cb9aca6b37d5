/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/json.h"

#include "core/base/assert.h"
#include "core/base/c_locale.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "store/kv/json_scan.h"

#include <string.h>

/* ---- parsing ---------------------------------------------------------------------------- */

/* jansson converts a decimal point of one byte, and aborts on a longer one. Other locales stay:
 * jansson calls localeconv(), whose result all threads share. */
#define JANSSON_LOCALE BLX__C_LOCALE_IF(blx__locale_has_wide_point())

json_t *blx__json_loadb(const void *text, size_t len, size_t flags)
{
	JANSSON_LOCALE;

	return json_loadb(text, len, flags, NULL);
}

json_t *blx__json_loads(const char *text, size_t flags)
{
	return text != NULL ? blx__json_loadb(text, strlen(text), flags) : NULL;
}

/* Returns the index after the string that begins at text[at]. */
static size_t skip_quoted(const char *text, size_t len, size_t at)
{
	for (at++; at < len && text[at] != '"'; at++) {
		at += text[at] == '\\';
	}
	return at + 1;
}

bool blx__json_is_too_deep(const void *data, size_t len)
{
	const char *text = data;
	size_t depth = 0;
	size_t at = 0;

	while (at < len && depth <= BLX__JSON_TREE_DEPTH_MAX) {
		char c = text[at];

		if (c == '[' || c == '{') {
			depth++;
		} else if (depth == 0 && c != ' ' && c != '\t' && c != '\n' && c != '\r') {
			return false; /* a parser stops here */
		} else if (c == ']' || c == '}') {
			depth--;
		}
		at = c == '"' ? skip_quoted(text, len, at) : at + 1;
	}
	return depth > BLX__JSON_TREE_DEPTH_MAX;
}

static json_t *parse(const void *text, size_t len, size_t flags, bool *ret_nomem, bool *ret_unsure)
{
	JANSSON_LOCALE;
	json_error_t error = {.line = 0}; /* the code, too: it is not always set */
	json_t *json = json_loadb(text, len, flags, &error);
	enum json_error_code code =
		json != NULL ? json_error_invalid_syntax : json_error_code(&error);

	/* Without memory for an object or an array, libjansson sets no error. Without memory for a
	 * text or a number, it calls them an invalid token. */
	*ret_nomem = code == json_error_unknown || code == json_error_out_of_memory;
	*ret_unsure = json == NULL && code == json_error_invalid_syntax;
	return json;
}

json_t *blx__json_parse(const void *text, size_t len, size_t flags, bool *ret_nomem)
{
	bool unsure;
	json_t *json = parse(text, len, flags, ret_nomem, &unsure);
	void *token;

	if (!unsure) {
		return json;
	}
	/* No token is longer than the text. If there is memory for one now, a second attempt gives
	 * the true result. */
	token = blx__malloc(len + 1);
	if (token == NULL) {
		*ret_nomem = true;
		return NULL;
	}
	blx__free(token);
	return parse(text, len, flags, ret_nomem, &unsure);
}

/* The state of a scan for fields. */
struct look {
	struct blx__json_scan scan;
	json_t *taken; /* replaces a field in wanted once it was found */
	bool nomem;
};

static bool match_value(struct look *look, json_t *wanted, bool exact);

/* ---- comparing ------------------------------------------------------------------------ */

/* Parses the number with jansson. NULL: jansson cannot represent it, or out of memory. */
static json_t *number_of(struct look *look, const char *at, size_t len)
{
	bool nomem;
	json_t *number = blx__json_parse(at, len, JSON_DECODE_ANY, &nomem);

	look->nomem = look->nomem || nomem;
	return number;
}

static bool match_number(struct look *look, const json_t *wanted)
{
	const char *at = look->scan.at;
	json_t *number;
	bool same;

	if (!blx__json_skip_number(&look->scan)) {
		return false;
	}
	number = number_of(look, at, (size_t)(look->scan.at - at));
	same = number != NULL && json_equal(number, wanted);
	json_decref(number);
	return same;
}

static bool match_string(struct look *look, const json_t *wanted)
{
	struct blx__json_text text = {
		.same_as = json_string_value(wanted), .same_len = json_string_length(wanted)};

	return blx__json_string(&look->scan, &text) && !text.differs && text.len == text.same_len;
}

static bool match_array(struct look *look, json_t *wanted)
{
	size_t count = json_array_size(wanted);
	bool more;
	size_t i;

	for (i = 0; blx__json_enter(&look->scan, ']', i, &more) && more; i++) {
		if (i >= count || !match_value(look, json_array_get(wanted, i), true)) {
			return false;
		}
	}
	return !look->scan.bad && i == count;
}

/* Returns the field with this name. NULL: it is not wanted. */
static json_t *field_of(const json_t *object, const struct blx__json_text *name)
{
	return name->len <= BLX__JSON_NAME_MAX ? json_object_get(object, name->out) : NULL;
}

static bool match_field(struct look *look, json_t *object, const char *name, bool exact)
{
	json_t *wanted = json_object_get(object, name);
	bool same;

	PRE(wanted != NULL); /* other fields are skipped */

	if (wanted == look->taken) {
		return false; /* the field occurs twice */
	}
	json_incref(wanted);
	same = match_value(look, wanted, exact);
	json_decref(wanted);
	if (same && json_object_set(object, name, look->taken) != 0) {
		look->nomem = true;
		same = false;
	}
	return same;
}

/* exact: other fields are not allowed. */
static bool match_object(struct look *look, json_t *wanted, bool exact)
{
	char out[BLX__JSON_NAME_MAX + 1];
	size_t found = 0;
	bool more;
	size_t i;

	PRE(json_is_object(wanted));

	for (i = 0; blx__json_enter(&look->scan, '}', i, &more) && more; i++) {
		struct blx__json_text name = {.out = out, .room = BLX__JSON_NAME_MAX};

		if (!blx__json_name(&look->scan, &name)) {
			return false;
		}
		if (field_of(wanted, &name) != NULL) {
			found++;
			if (!match_field(look, wanted, out, exact)) {
				return false;
			}
		} else if (exact || !blx__json_skip(&look->scan)) {
			return false;
		}
	}
	INVARIANT(found <= json_object_size(wanted)); /* a field is taken once */
	return !look->scan.bad && found == json_object_size(wanted);
}

static bool match_value(struct look *look, json_t *wanted, bool exact)
{
	switch (blx__json_next(&look->scan)) {
	case '{':
		return json_is_object(wanted) && match_object(look, wanted, exact);
	case '[':
		return json_is_array(wanted) && match_array(look, wanted);
	case '"':
		return json_is_string(wanted) && match_string(look, wanted);
	case 't':
		return json_is_true(wanted) && blx__json_skip(&look->scan);
	case 'f':
		return json_is_false(wanted) && blx__json_skip(&look->scan);
	case 'n':
		return json_is_null(wanted) && blx__json_skip(&look->scan);
	default:
		return json_is_number(wanted) && match_number(look, wanted);
	}
}

bool blx__json_has(const void *text, size_t len, json_t *wanted, bool *ret_nomem)
{
	struct look look = {.scan = blx__json_scan_of(text, len), .taken = json_array()};
	bool has = look.taken != NULL && blx__json_next(&look.scan) == '{' &&
		   match_object(&look, wanted, false) && blx__json_done(&look.scan);

	*ret_nomem = look.nomem || look.taken == NULL;
	json_decref(look.taken);
	return has && !*ret_nomem;
}

/* ---- picking -------------------------------------------------------------------------- */

/* Marks a name in a shape whose own value is wanted. Field names are split at '.', so none
 * can collide with it. */
#define HERE "."

int blx__json_shape_add(json_t *shape, const char *field)
{
	char name[BLX__JSON_NAME_MAX + 1];

	for (;;) {
		size_t len = strcspn(field, ".");
		json_t *below;

		if (len > BLX__JSON_NAME_MAX) {
			return 0; /* no value can have this field */
		}
		memcpy(name, field, len);
		name[len] = '\0';
		below = json_object_get(shape, name);
		if (below == NULL) {
			below = json_object();
			if (json_object_set_new(shape, name, below) != 0) {
				return BLX_ENOMEM;
			}
		}
		if (field[len] == '\0') {
			return json_object_set_new(below, HERE, json_true()) == 0 ? 0 : BLX_ENOMEM;
		}
		shape = below;
		field += len + 1;
	}
}

static json_t *pick_object(struct look *look, const json_t *shape);

static json_t *pick_string(struct look *look)
{
	char out[BLX__JSON_TEXT_MAX + 1];
	struct blx__json_text text = {.out = out, .room = BLX__JSON_TEXT_MAX};
	json_t *string;

	if (!blx__json_string(&look->scan, &text) || text.len > BLX__JSON_TEXT_MAX) {
		return NULL;
	}
	string = json_stringn(out, text.len);
	look->nomem = look->nomem || string == NULL; /* the scan has checked its UTF-8 */
	return string;
}

static json_t *pick_number(struct look *look)
{
	const char *at = look->scan.at;

	if (!blx__json_skip_number(&look->scan) || look->scan.at - at > BLX__JSON_NUMBER_MAX) {
		return NULL;
	}
	return number_of(look, at, (size_t)(look->scan.at - at));
}

/* Returns NULL if the value is not picked. Moves past the value in either case. */
static json_t *pick_value(struct look *look, const json_t *shape)
{
	char first = blx__json_next(&look->scan);

	if (first == '{') {
		return pick_object(look, shape);
	}
	if (json_object_get(shape, HERE) == NULL || first == '[' || first == 'n') {
		(void)blx__json_skip(&look->scan);
		return NULL;
	}
	if (first == 't' || first == 'f') {
		return blx__json_skip(&look->scan) ? json_boolean(first == 't') : NULL;
	}
	return first == '"' ? pick_string(look) : pick_number(look);
}

/* If a name occurs twice, the last value counts, as for a reader that parses the whole
 * value. */
static void pick_field(struct look *look, const json_t *below, json_t *object, const char *name)
{
	json_t *value = pick_value(look, below);

	(void)json_object_del(object, name);
	if (value != NULL && json_object_set_new(object, name, value) != 0) {
		look->nomem = true;
	}
}

static json_t *pick_object(struct look *look, const json_t *shape)
{
	char out[BLX__JSON_NAME_MAX + 1];
	json_t *object = json_object();
	bool more;
	size_t i;

	look->nomem = look->nomem || object == NULL;
	for (i = 0; !look->nomem && blx__json_enter(&look->scan, '}', i, &more) && more; i++) {
		struct blx__json_text name = {.out = out, .room = BLX__JSON_NAME_MAX};
		const json_t *below;

		/* Skips names with a NUL, as blx__json_skip() does. Otherwise the picked fields
		 * would depend on the other fields in the shape. */
		if (!blx__json_any_name(&look->scan, &name)) {
			break;
		}
		below = strlen(out) == name.len ? json_object_get(shape, out) : NULL;
		if (json_is_object(below)) {
			pick_field(look, below, object, out);
		} else {
			(void)blx__json_skip(&look->scan);
		}
	}
	return object;
}

int blx__json_pick(const void *text, size_t len, const json_t *shape, json_t **ret_json)
{
	struct look look = {.scan = blx__json_scan_of(text, len)};
	json_t *object = NULL;

	if (blx__json_next(&look.scan) == '{') {
		object = pick_object(&look, shape);
		if (look.nomem || !blx__json_done(&look.scan)) {
			json_decref(object);
			object = NULL;
		}
	}
	if (look.nomem) {
		return BLX_ENOMEM;
	}
	*ret_json = object;
	return 0;
}

char *blx__json_text(const json_t *root, size_t flags)
{
	JANSSON_LOCALE;
	size_t size = root != NULL ? json_dumpb(root, NULL, 0, flags) : 0;
	char *text = size > 0 ? blx__malloc(size + 1) : NULL;

	if (text == NULL) {
		return NULL;
	}
	if (json_dumpb(root, text, size, flags) != size) {
		blx__free(text);
		return NULL;
	}
	text[size] = '\0';
	return text;
}
