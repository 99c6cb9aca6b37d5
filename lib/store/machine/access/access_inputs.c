/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/access/access_inputs.h"

#include "core/base/buf.h"
#include "store/kv/json.h"
#include "store/kv/json_scan.h"
#include "store/machine/access/access_sources.h"
#include "store/record/deployment/deployment.h"
#include "store/record/input/inputs.h"
#include "store/record/input/secret.h"
#include "store/record/rule/rule.h"
#include "store/record/service/former.h"

#define NODES_DIR ":nodes"

/* The directories of the records that name inputs. A job names them in its service. */
static const char *const dirs[] = {BLX__DEPLOYMENTS_DIR, NODES_DIR, ":services"};

/* ---- the changed keys -------------------------------------------------------------- */

int blx__changed_inputs_add(
	struct blx__changed_inputs *changed, const uint8_t *key, size_t key_len, bool is_tree)
{
	struct blx__item *item;
	int rv;

	if (!blx__source_key_is(key, key_len)) {
		return 0;
	}
	rv = changed->keys == NULL ? blx__tree_create(&changed->keys) : 0;
	if (rv != 0 || (!is_tree && blx__tree_get(changed->keys, key, key_len) != NULL)) {
		return rv;
	}
	item = blx__item_create(key, key_len, "*", is_tree);
	rv = item != NULL ? blx__tree_put(&changed->keys, item) : BLX_ENOMEM;
	if (rv != 0 && item != NULL) {
		blx__item_unref(item);
	}
	return rv;
}

void blx__changed_inputs_finish(struct blx__changed_inputs *changed)
{
	blx__tree_unref(changed->keys);
	changed->keys = NULL;
}

static bool is_changed(const struct blx__changed_inputs *changed, const struct blx__key *key)
{
	for (size_t len = 1; len < key->len; len++) {
		const struct blx__item *above =
			key->bytes[len] == BLX__KEY_SEPARATOR
				? blx__tree_get(changed->keys, key->bytes, len)
				: NULL;

		if (above != NULL && above->value_len > 0) {
			return true;
		}
	}
	return blx__tree_get(changed->keys, key->bytes, key->len) != NULL;
}

/* ---- the records that name them ---------------------------------------------------- */

/* Reads one record. Most name no changed input, so this builds no tree of JSON. */
struct search {
	struct blx__json_scan scan;
	const struct blx__changed_inputs *changed;
	bool has_tokens; /* as in the pass */
	bool has_former; /* the record may have a former definition, which is JSON in a string */
	bool has_found;
	struct blx__key input; /* if it has found one */
};

static void search_source(struct search *search, enum blx__input_kind kind)
{
	char source[BLX__PATH_TEXT_SIZE];
	struct blx__json_text text = {.out = source, .room = sizeof source - 1};

	if (blx__json_next(&search->scan) != '"') {
		(void)blx__json_skip(&search->scan);
	} else if (blx__json_string(&search->scan, &text)) {
		search->has_found = blx__source_key(kind, source, &search->input) &&
				    is_changed(search->changed, &search->input);
	}
}

/* Moves to the value of element i of an object or an array. False: there is none, or the search has
 * ended. */
static bool search_enter(struct search *search, char close, size_t i, struct blx__json_text *name)
{
	bool has_more = false;

	return !search->has_found && blx__json_enter(&search->scan, close, i, &has_more) &&
	       has_more && (close == ']' || blx__json_any_name(&search->scan, name));
}

static void search_dict(struct search *search, enum blx__input_kind kind)
{
	if (blx__json_next(&search->scan) != '{') {
		(void)blx__json_skip(&search->scan);
		return;
	}
	for (size_t i = 0; search_enter(search, '}', i, &(struct blx__json_text){0}); i++) {
		search_source(search, kind);
	}
}

static void search_program(struct search *search)
{
	if (blx__json_next(&search->scan) != '{') {
		(void)blx__json_skip(&search->scan);
		return;
	}
	for (size_t i = 0;; i++) {
		char field[16] = "";
		struct blx__json_text name = {.out = field, .room = sizeof field - 1};

		if (!search_enter(search, '}', i, &name)) {
			return;
		}
		if (strcmp(field, "secret") == 0) {
			search_source(search, BLX__INPUT_SECRET);
		} else {
			(void)blx__json_skip(&search->scan);
		}
	}
}

static void search_value(struct search *search);

/* NOLINTNEXTLINE(misc-no-recursion): it has no former definition itself */
static void search_former(struct search *search)
{
	char fields[BLX__FORMER_SIZE];
	struct blx__json_text text = {.out = fields, .room = sizeof fields - 1};
	struct blx__json_scan outer;

	if (blx__json_next(&search->scan) != '"') {
		(void)blx__json_skip(&search->scan);
	} else if (blx__json_string(&search->scan, &text) && text.len > 0 &&
		   text.len <= text.room) {
		outer = search->scan;
		search->scan = blx__json_scan_of(fields, text.len);
		search->has_former = false;
		search_value(search);
		search->has_former = true;
		outer.bad = search->scan.bad;
		search->scan = outer;
	}
}

/* A deployment has a definition in each of its versions. */
/* NOLINTNEXTLINE(misc-no-recursion): the scan limits the depth */
static void search_value(struct search *search)
{
	char open = blx__json_next(&search->scan);

	if (open != '{' && open != '[') {
		(void)blx__json_skip(&search->scan);
		return;
	}
	for (size_t i = 0;; i++) {
		char field[24] = "";
		struct blx__json_text name = {.out = field, .room = sizeof field - 1};

		if (!search_enter(search, open == '{' ? '}' : ']', i, &name)) {
			return;
		}
		if (strcmp(field, "files") == 0) {
			search_dict(search, BLX__INPUT_FILE);
		} else if (strcmp(field, "secrets") == 0) {
			search_dict(search, BLX__INPUT_SECRET);
		} else if (search->has_tokens && strcmp(field, "program") == 0) {
			search_program(search);
		} else if (search->has_former && strcmp(field, "started_definition") == 0) {
			search_former(search);
		} else if (strcmp(field, "fence_secret") == 0) {
			search_source(search, BLX__INPUT_SECRET);
		} else if (open == '[' || strcmp(field, "versions") == 0 ||
			   strcmp(field, "template") == 0) {
			search_value(search);
		} else {
			(void)blx__json_skip(&search->scan);
		}
	}
}

static bool has_text(const struct blx__item *item, const char *text)
{
	return memmem(blx__item_value(item), item->value_len, text, strlen(text)) != NULL;
}

static int stop_at_changed(enum blx__input_kind kind, const struct blx__key *key, void *data)
{
	struct search *search = data;

	(void)kind;
	search->input = *key;
	search->has_found = is_changed(search->changed, key);
	return search->has_found;
}

static bool definition_has_changed(struct search *search, const json_t *definition)
{
	return blx__sources_each(definition, stop_at_changed, search) != 0 ||
	       (search->has_tokens && blx__token_each(definition, stop_at_changed, search) != 0);
}

/* A client with only "write" can add a field to a service or a node that is too deep for the scan.
 * That must not hide the inputs. */
static int search_parsed(struct search *search, const struct blx__item *item)
{
	bool is_nomem = false;
	json_t *root = blx__json_parse(blx__item_value(item), item->value_len, 0, &is_nomem);
	const char *secret = json_string_value(json_object_get(root, "fence_secret"));
	json_t *former = NULL;
	int rv = search->has_former ? blx__former_parse(root, &former) : 0;
	struct blx__key key;

	if (!definition_has_changed(search, root) && !definition_has_changed(search, former) &&
		secret != NULL && blx__source_key(BLX__INPUT_SECRET, secret, &key)) {
		(void)stop_at_changed(BLX__INPUT_SECRET, &key, search);
	}
	json_decref(former);
	json_decref(root);
	return is_nomem ? BLX_ENOMEM : rv;
}

/* JSON can spell the name of a field differently only with "\u". */
static int search_record(struct search *search, const struct blx__item *item)
{
	search->has_found = false;
	if (!has_text(item, "\"files") && !has_text(item, "secret") && !has_text(item, "\\u")) {
		return 0;
	}
	search->scan = blx__json_scan_of(blx__item_value(item), item->value_len);
	search_value(search);
	return search->scan.bad ? search_parsed(search, item) : 0;
}

/* ---- the rights -------------------------------------------------------------------- */

static bool allows_below(const struct blx__pass *pass, enum blx__right right, const char *dir)
{
	return blx__pass_allows_below(pass, right, (const uint8_t *)dir, strlen(dir));
}

bool blx__pass_allows_all_inputs(const struct blx__pass *pass)
{
	for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		if (!allows_below(pass, BLX__RIGHT_SVC, dirs[i])) {
			return false;
		}
	}
	return allows_below(pass, BLX__RIGHT_SVC, BLX__SECRETS_DIR) &&
	       allows_below(pass, BLX__RIGHT_SVC, BLX__COLOCATIONS_DIR) &&
	       allows_below(pass, BLX__RIGHT_READ, BLX__FILES_DIR);
}

static bool is_service(const struct blx__item *item)
{
	return blx__item_begins(item, ":services", sizeof ":services");
}

/* Sets the key at which the record's definition takes "svc": a copy's is that of its deployment. */
static int find_definer(const struct blx__item *item, struct blx__key *ret_key)
{
	bool is_nomem = false;
	json_t *root =
		is_service(item) && (has_text(item, "copy_digest") || has_text(item, "\\u"))
			? blx__json_parse(blx__item_value(item), item->value_len, 0, &is_nomem)
			: NULL;
	const char *deployment = json_string_value(json_object_get(root, "copy_of"));

	if (json_integer_value(json_object_get(root, "copy_digest")) == 0 ||
		blx__key_child("a deployment", BLX__DEPLOYMENTS_DIR, deployment, ret_key, NULL) !=
			0) {
		memcpy(ret_key->bytes, blx__item_key(item), item->key_len);
		ret_key->len = item->key_len;
	}
	json_decref(root);
	return is_nomem ? BLX_ENOMEM : 0;
}

static int need_svc(const struct blx__pass *pass, const struct blx__subject *subject,
	const struct blx__key *key, blx_error *error)
{
	return blx__pass_allows(pass, BLX__RIGHT_SVC, key->bytes, key->len)
		       ? 0
		       : blx__access_refuse(subject, BLX__RIGHT_SVC, key->bytes, key->len, error);
}

/* The message names the record only if the subject may list it. key is of find_definer(). */
static int check_record(const struct blx__pass *pass, const struct blx__subject *subject,
	const struct blx__item *item, const struct blx__key *key, const struct blx__key *input,
	blx_error *error)
{
	char who[BLX__SUBJECT_TEXT_SIZE];
	char path[BLX__PATH_TEXT_SIZE];
	char user[BLX__PATH_TEXT_SIZE];
	blx_error why = BLX_ERROR_INIT;
	int rv = need_svc(pass, subject, key, &why);

	if (rv == 0) {
		rv = blx__item_begins(item, NODES_DIR, sizeof NODES_DIR)
			     ? need_svc(pass, subject, input, &why)
			     : blx__access_check_sources(
				       pass, subject, blx__item_value(item), item->value_len, &why);
	}
	if (rv != BLX_EPERM) {
		return rv;
	}
	(void)blx__path_format(input->bytes, input->len, path);
	(void)blx__path_format(key->bytes, key->len, user);
	return blx__pass_allows(pass, BLX__RIGHT_LIST, key->bytes, key->len)
		       ? blx__error_set(error, rv,
				 "%.80s is an input of %.80s, and takes the rights to change that: "
				 "%s",
				 path, user, why.message)
		       : blx__error_set(error, rv,
				 "%.80s is an input of a service or a fence agent that %s may not "
				 "change; that takes the right \"svc\"",
				 path, blx__subject_text(subject, who));
}

/* ---- services that are alike ------------------------------------------------------- */

/* Thousands of services may name one file, and to parse each would hold up the applying thread. So
 * one that is like the last allowed one is only scanned. */
struct likeness {
	struct blx__buf allowed; /* the fields of that one; empty: there is none */
	bool is_copy;            /* so its name did not matter */
	struct blx__buf fields;  /* of the current one */
};

/* Sets the text of all fields that check_record() depends on. Empty: that is not known. */
static void fields_read(const struct blx__item *item, struct blx__buf *fields)
{
	static const char *const names[] = {"colocation", "copy_digest", "copy_of", "files",
		"program", "secrets", "started_definition", "versions"};
	struct blx__json_scan scan = blx__json_scan_of(blx__item_value(item), item->value_len);
	bool has_more = false;

	blx__buf_reset(fields);
	if (blx__json_next(&scan) != '{') {
		return;
	}
	for (size_t i = 0; blx__json_enter(&scan, '}', i, &has_more) && has_more; i++) {
		char field[24] = "";
		struct blx__json_text name = {.out = field, .room = sizeof field - 1};
		const char *start = scan.at;

		if (!blx__json_any_name(&scan, &name) || !blx__json_skip(&scan)) {
			break;
		}
		for (size_t k = 0; k < sizeof names / sizeof names[0]; k++) {
			if (strcmp(field, names[k]) == 0) {
				blx__buf_append(fields, start, (size_t)(scan.at - start));
			}
		}
	}
	if (!blx__json_done(&scan) || !blx__buf_ok(fields)) {
		blx__buf_reset(fields);
	}
}

static bool is_like_allowed(
	struct likeness *likeness, const struct blx__pass *pass, const struct blx__item *item)
{
	fields_read(item, &likeness->fields);
	return likeness->fields.len > 0 && likeness->fields.len == likeness->allowed.len &&
	       memcmp(likeness->fields.data, likeness->allowed.data, likeness->fields.len) == 0 &&
	       (likeness->is_copy ||
		       blx__pass_allows(pass, BLX__RIGHT_SVC, blx__item_key(item), item->key_len));
}

static int check_user(struct likeness *likeness, const struct blx__pass *pass,
	const struct blx__subject *subject, const struct blx__item *item,
	const struct blx__key *input, blx_error *error)
{
	struct blx__key key;
	int rv;

	if (is_service(item) && is_like_allowed(likeness, pass, item)) {
		return 0;
	}
	rv = find_definer(item, &key);
	rv = rv != 0 ? rv : check_record(pass, subject, item, &key, input, error);
	if (rv == 0 && is_service(item)) {
		struct blx__buf former = likeness->allowed;

		likeness->allowed = likeness->fields;
		likeness->fields = former;
		likeness->is_copy = blx__key_is_within(
			key.bytes, key.len, BLX__DEPLOYMENTS_DIR, strlen(BLX__DEPLOYMENTS_DIR));
	}
	return rv;
}

int blx__access_check_inputs(const struct blx__pass *pass, const struct blx__subject *subject,
	const struct blx__tree *tree, const struct blx__changed_inputs *changed, blx_error *error)
{
	struct search search = {
		.changed = changed, .has_tokens = pass->has_tokens, .has_former = pass->has_tokens};
	struct likeness likeness = {.is_copy = false};
	int rv = 0;

	for (size_t i = 0; changed->keys != NULL && i < sizeof dirs / sizeof dirs[0]; i++) {
		size_t len = strlen(dirs[i]) + 1; /* the NUL separates the components */
		struct blx__cursor cursor;
		const struct blx__item *item =
			blx__cursor_seek(&cursor, tree, (const uint8_t *)dirs[i], len);

		for (; rv == 0 && blx__item_begins(item, dirs[i], len);
			item = blx__cursor_next(&cursor)) {
			rv = search_record(&search, item);
			if (rv == 0 && search.has_found) {
				rv = check_user(
					&likeness, pass, subject, item, &search.input, error);
			}
		}
	}
	blx__buf_finish(&likeness.allowed);
	blx__buf_finish(&likeness.fields);
	return rv;
}
