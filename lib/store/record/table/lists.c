/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/lists.h"

#include "core/base/opts.h"
#include "store/kv/json.h"

#include <blixard/parse.h>

static int no_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "parse: out of memory");
}

/* Hands the value over, or frees it after a failure. */
static int finish(int rv, json_t *value, json_t **ret_value)
{
	if (rv != 0) {
		json_decref(value);
		return rv;
	}
	*ret_value = value;
	return 0;
}

int blx__parsed_json(int rv, json_t *value, char **ret_json, blx_error *error)
{
	char *text = rv == 0 ? blx__json_text(value, JSON_COMPACT | JSON_ENCODE_ANY) : NULL;

	json_decref(value);
	if (text == NULL) {
		return rv != 0 ? rv : no_memory(error);
	}
	*ret_json = text;
	return 0;
}

int blx__string_parse(struct blx__span text, json_t **ret_value, blx_error *error)
{
	json_t *value = json_stringn(text.at, text.len);

	if (value != NULL) {
		return finish(0, value, ret_value);
	}
	value = json_stringn_nocheck(text.at, text.len); /* tells the two causes apart */
	return finish(
		value != NULL ? blx__typed_refuse(error, text, "is not UTF-8") : no_memory(error),
		value, ret_value);
}

static int append(json_t *list, struct blx__span item, blx_error *error)
{
	json_t *value = NULL;
	int rv = blx__string_parse(item, &value, error);

	return rv != 0 || json_array_append_new(list, value) == 0 ? rv : no_memory(error);
}

/* ---- lists ---------------------------------------------------------------------- */

static bool is_quote(struct blx__span text)
{
	return blx__span_begins(text, '"') || blx__span_begins(text, '\'');
}

/* Takes an item, which ends at a byte of ends unless it is in quotes, and the comma after it.
 * Returns the fault; NULL: none. */
static const char *take_item(struct blx__span *rest, const char *ends, struct blx__span *ret_item)
{
	if (is_quote(*rest)) {
		struct blx__span inside = {rest->at + 1, rest->len - 1};

		*ret_item = (struct blx__span){
			inside.at, blx__span_find(inside, (const char[]){rest->at[0], '\0'})};
		if (ret_item->len == inside.len) {
			return "a quote is not closed";
		}
		*rest = blx__span_after(inside, ret_item->len + 1);
	} else {
		size_t len = blx__span_find(*rest, ends);

		*ret_item = blx__span_before(*rest, len);
		*rest = blx__span_after(*rest, len);
	}
	if (blx__span_begins(*rest, ',')) {
		*rest = blx__span_after(*rest, 1);
	}
	return ret_item->len == 0 ? "an item is empty" : NULL;
}

static int append_all(json_t *list, struct blx__span text, struct blx__span rest, const char *ends,
	blx_error *error)
{
	int rv = list != NULL ? 0 : no_memory(error);

	while (rv == 0 && rest.len > 0) {
		struct blx__span item;
		const char *fault = take_item(&rest, ends, &item);

		rv = fault != NULL ? blx__typed_refuse(error, text, "%s", fault)
				   : append(list, item, error);
	}
	return rv;
}

static bool is_strings(const json_t *list)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		if (json_string_length(json_array_get(list, i)) == 0) {
			return false;
		}
	}
	return json_is_array(list);
}

int blx__list_parse(struct blx__span text, json_t **ret_value, blx_error *error)
{
	struct blx__span rest = text;
	json_t *list;

	if (blx__span_begins(text, '[')) {
		bool nomem = false;

		if (text.at[text.len - 1] != ']') {
			return blx__typed_refuse(error, text, "the bracket is not closed");
		}
		/* JSON has escapes, and the other form has none. */
		list = blx__json_parse(text.at, text.len, 0, &nomem);
		if (nomem || is_strings(list)) {
			return finish(nomem ? no_memory(error) : 0, list, ret_value);
		}
		json_decref(list);
		rest = blx__span_after(blx__span_before(text, text.len - 1), 1);
	}
	list = json_array();
	return finish(append_all(list, text, rest, ", ", error), list, ret_value);
}

/* ---- labels --------------------------------------------------------------------- */

/* Returns whether a value looks like two labels without a comma between them. */
static bool lacks_comma(struct blx__span value)
{
	struct blx__span rest = blx__span_after(value, blx__span_find(value, " "));

	return blx__span_find(rest, "=") < rest.len;
}

/* Returns the length of the value at the beginning of rest. A first value with "=" in it, such as
 * a URL or "cn=a,dc=b", shows that the text is no list of labels. */
static size_t label_value_len(struct blx__span rest, bool is_first)
{
	size_t len = blx__span_find(rest, "=");

	if (len == rest.len) {
		return rest.len - (rest.len > 0 && rest.at[rest.len - 1] == ',');
	}
	for (size_t comma = len; comma-- > 0;) {
		if (rest.at[comma] == ',') {
			return comma;
		}
	}
	return is_first ? rest.len
			: len + blx__span_find(
					(struct blx__span){rest.at + len, rest.len - len}, ",");
}

static int take_label(
	json_t *labels, struct blx__span text, struct blx__span *rest, blx_error *error)
{
	size_t at = blx__span_find(*rest, "=,");
	struct blx__span key = blx__span_before(*rest, at);
	struct blx__span value;
	json_t *pair;
	int rv;

	if (at == rest->len || rest->at[at] != '=' || key.len == 0 || key.at[key.len - 1] == '!' ||
		(at + 1 < rest->len && rest->at[at + 1] == '=')) {
		return blx__typed_refuse(error, text, "must be KEY=VALUE[,KEY=VALUE ...]");
	}
	*rest = blx__span_after(*rest, at + 1);
	at = label_value_len(*rest, json_object_size(labels) == 0);
	value = blx__span_before(*rest, at);
	*rest = blx__span_after(*rest, at + (at < rest->len));
	if (lacks_comma(value)) {
		return blx__typed_refuse(error, text, "needs a comma between the labels");
	}
	pair = json_array();
	rv = pair != NULL ? append(pair, key, error) : no_memory(error);
	rv = rv != 0 ? rv : append(pair, value, error);
	if (rv == 0 && json_object_set(labels, json_string_value(json_array_get(pair, 0)),
			       json_array_get(pair, 1)) != 0) {
		rv = no_memory(error);
	}
	json_decref(pair);
	return rv;
}

int blx__labels_parse(struct blx__span text, json_t **ret_value, blx_error *error)
{
	struct blx__span rest = text;
	json_t *labels = json_object();
	int rv = labels != NULL ? 0 : no_memory(error);

	while (rv == 0 && rest.len > 0) {
		rv = take_label(labels, text, &rest, error);
	}
	return finish(rv, labels, ret_value);
}

/* ---- selectors ------------------------------------------------------------------ */

struct selector {
	struct blx__span text;
	struct blx__span rest;
	json_t *list;
	json_t *values; /* of the last term, borrowed from list; NULL: it has none */
	bool is_open;   /* plain words add to values */
	blx_error *error;
};

static int selector_refuse(const struct selector *selector, const char *cause)
{
	return blx__typed_refuse(selector->error, selector->text,
		"%s; a selector is like \"disk=ssd, rack!=r1, os in (a, b), gpu, !old\"", cause);
}

/* Takes what precedes the next comma, and that comma. */
static struct blx__span selector_take(struct selector *selector)
{
	size_t len = blx__span_find(selector->rest, ",");
	struct blx__span word = blx__span_before(selector->rest, len);

	selector->rest = blx__span_after(selector->rest, len + (len < selector->rest.len));
	return word;
}

static int selector_add(
	struct selector *selector, const char *kind, struct blx__span key, bool has_values)
{
	json_t *name = NULL;
	json_t *term;
	int rv;

	if (key.len == 0 || blx__span_find(key, "!<>") < key.len) {
		return selector_refuse(
			selector, key.len == 0 ? "a key is missing" : "unknown operator");
	}
	rv = blx__string_parse(key, &name, selector->error);
	if (rv != 0) {
		return rv;
	}
	term = json_pack(has_values ? "{s:s, s:O, s:[]}" : "{s:s, s:O}", "kind", kind, "key", name,
		"values");
	json_decref(name);
	selector->values = json_object_get(term, "values");
	selector->is_open = false;
	return json_array_append_new(selector->list, term) == 0 ? 0 : no_memory(selector->error);
}

static int selector_take_value(struct selector *selector)
{
	struct blx__span value;
	const char *fault = take_item(&selector->rest, ",", &value);

	if (fault != NULL) {
		return selector_refuse(selector, value.len == 0 ? "a value is missing" : fault);
	}
	return lacks_comma(value) ? selector_refuse(selector, "a comma is missing")
				  : append(selector->values, value, selector->error);
}

/* KEY=VALUE, KEY==VALUE or KEY!=VALUE; at is the offset of the first "=". */
static int selector_take_equality(struct selector *selector, size_t at)
{
	struct blx__span rest = selector->rest;
	bool is_negated = at > 0 && rest.at[at - 1] == '!';
	bool is_double = !is_negated && at + 1 < rest.len && rest.at[at + 1] == '=';
	int rv = selector_add(selector, is_negated ? "label-not-in" : "label-in",
		blx__span_before(rest, at - is_negated), true);

	selector->rest = blx__span_after(rest, at + 1 + is_double);
	selector->is_open = !is_negated && !is_double;
	if (rv == 0 &&
		(blx__span_begins(selector->rest, '=') || blx__span_begins(selector->rest, '~'))) {
		return selector_refuse(selector, "unknown operator");
	}
	return rv != 0 ? rv : selector_take_value(selector);
}

/* KEY in (VALUES) or KEY notin (VALUES); at is the offset of "(". */
static int selector_take_set(struct selector *selector, size_t at, struct blx__span key, bool is_in)
{
	struct blx__span inside = blx__span_after(selector->rest, at + 1);
	size_t len = blx__span_find(inside, ")");
	int rv = selector_add(selector, is_in ? "label-in" : "label-not-in", key, true);

	if (rv != 0 || len == inside.len) {
		return rv != 0 ? rv : selector_refuse(selector, "the parenthesis is not closed");
	}
	selector->rest = blx__span_after(inside, len + 1);
	if (selector_take(selector).len > 0) {
		return selector_refuse(selector, "a comma is missing");
	}
	if (len == 0) {
		return selector_refuse(selector, "a value is missing");
	}
	return append_all(selector->values, selector->text, blx__span_before(inside, len), ", ",
		selector->error);
}

/* KEY or !KEY. */
static int selector_take_key(struct selector *selector)
{
	struct blx__span word = selector_take(selector);
	bool is_negated = blx__span_begins(word, '!');
	struct blx__span key = blx__span_after(word, is_negated);

	if (blx__span_find(key, " ()") < key.len) {
		return selector_refuse(selector, "unknown operator");
	}
	return selector_add(selector, is_negated ? "label-absent" : "label-exists", key, false);
}

static int selector_take_term(struct selector *selector)
{
	struct blx__span rest = selector->rest;
	size_t at = blx__span_find(rest, ",=(");
	struct blx__span head = blx__span_before(rest, at);
	size_t key_len = blx__span_find(head, " ");
	struct blx__span op = blx__span_after(head, key_len);

	if (at < rest.len && rest.at[at] == '(' &&
		(blx__span_is(op, "in") || blx__span_is(op, "notin") ||
			blx__span_is(op, "not in"))) {
		return selector_take_set(
			selector, at, blx__span_before(head, key_len), blx__span_is(op, "in"));
	}
	at = blx__span_find(rest, ",=");
	if (at < rest.len && rest.at[at] == '=') {
		return selector_take_equality(selector, at);
	}
	return selector->is_open && !blx__span_begins(rest, '!') ? selector_take_value(selector)
								 : selector_take_key(selector);
}

int blx__selector_parse(struct blx__span text, json_t **ret_value, blx_error *error)
{
	struct selector selector = {
		.text = text, .rest = text, .list = json_array(), .error = error};
	int rv = selector.list != NULL ? 0 : no_memory(error);

	while (rv == 0 && selector.rest.len > 0) {
		rv = selector_take_term(&selector);
	}
	return finish(rv, selector.list, ret_value);
}

/* ---- the public functions ------------------------------------------------------- */

static int parse_by(int (*parse)(struct blx__span, json_t **, blx_error *), const char *text,
	char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	json_t *value = NULL;
	int rv;

	if (text == NULL || ret_json == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "parse: text and ret_json must not be NULL");
	}
	rv = parse(blx__span_of(text), &value, error);
	return blx__parsed_json(rv, value, ret_json, error);
}

int blx_parse_list(const char *text, char **ret_json, blx_error *error)
{
	return parse_by(blx__list_parse, text, ret_json, error);
}

int blx_parse_selector(const char *text, char **ret_json, blx_error *error)
{
	return parse_by(blx__selector_parse, text, ret_json, error);
}
