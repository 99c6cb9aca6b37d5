/* SPDX-License-Identifier: Apache-2.0 */
/* Views. Declared by writing a value; read from the replica in this process, or from a
 * member. */
#include <blixard/view.h>

#include "client/api/list.h"
#include "client/api/read.h"
#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/machine/view_record.h"
#include "store/watch/views_wire.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The request. */
struct ask {
	struct blx__views_spec spec;
	uint8_t name[BLX__KEY_LEN_MAX];
	uint8_t after[BLX__KEY_LEN_MAX];
	char text[81]; /* the name as the caller gave it, for messages */
	uint32_t timeout_ms;
};

void blx_view_declare_opts_init(blx_view_declare_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_view_declare_opts)BLX_VIEW_DECLARE_OPTS_INIT;
	}
}

/* ---- declaring ------------------------------------------------------------------ */

static int path_of(const char *name, char ret_path[BLX__PATH_TEXT_SIZE], blx_error *error)
{
	if (!blx__path_child(BLX__VIEWS_DIR, name, ret_path)) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"view \"%.80s\": the name must not be empty or contain \"/\"",
			name != NULL ? name : "");
	}
	return 0;
}

static json_t *sums_json(const blx_view_declare_opts *opts)
{
	json_t *sums = json_array();
	size_t i;

	for (i = 0; i < opts->sums_count; i++) {
		if (json_array_append_new(sums, json_string(opts->sums[i])) != 0) {
			json_decref(sums);
			return NULL;
		}
	}
	return sums;
}

/* Returns the record as text, to be freed with blx__free(). NULL: out of memory, or a text is
 * not UTF-8. */
static char *record_of(const char *pattern, const char *by, const blx_view_declare_opts *opts)
{
	json_t *root = json_pack("{s:s, s:o}", "pattern", pattern, "sum", sums_json(opts));
	char *text = NULL;

	if (root != NULL && (by == NULL || json_object_set_new(root, "by", json_string(by)) == 0)) {
		text = blx__json_text(root, JSON_COMPACT);
	}
	json_decref(root);
	return text;
}

int blx_view_declare(blx_client *client, const char *name, const char *pattern, const char *by,
	const blx_view_declare_opts *user_opts, blx_error *error)
{
	BLX__ENTER(error);

	blx_write_opts write_opts = BLX_WRITE_OPTS_INIT;
	blx_view_declare_opts opts;
	char path[BLX__PATH_TEXT_SIZE];
	char *record;
	int rv = path_of(name, path, error);

	if (BLX__WRITE_OPTS(&opts, user_opts, BLX_VIEW_DECLARE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (rv == 0 &&
		(client == NULL || pattern == NULL || (opts.sums == NULL && opts.sums_count > 0))) {
		rv = blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"view %s: client, pattern and opts.sums must not be NULL", name);
	}
	if (rv != 0) {
		return rv;
	}
	record = record_of(pattern, by, &opts);
	if (record == NULL) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"view %s: the pattern and the fields must be UTF-8", name);
	}
	write_opts.timeout_ms = opts.timeout_ms;
	rv = blx_put(client, path, record, strlen(record), &write_opts, NULL, error);
	blx__free(record);
	return rv;
}

int blx_view_drop(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[BLX__PATH_TEXT_SIZE];
	int rv = path_of(name, path, error);

	opts.timeout_ms = timeout_ms;
	return rv != 0 ? rv : blx_delete(client, path, &opts, NULL, error);
}

/* ---- reading -------------------------------------------------------------------- */

static void value_add(blx_list *list, const struct blx__views_entry *entry)
{
	char path[BLX__PATH_TEXT_SIZE];

	blx__list_add(list,
		&(blx_list_entry){.size = sizeof(blx_list_entry),
			.value = entry->value,
			.value_len = entry->value_len,
			.revision = entry->mod_revision,
			.create_revision = entry->create_revision,
			.version = entry->version,
			.has_value = 1},
		path, blx__path_format(entry->name, entry->name_len, path));
}

/* Adds the entries, which start at offset `from` of the bytes. */
static int view_index(
	blx_list *list, size_t from, const struct blx__views_head *head, bool of_group)
{
	struct blx__reader reader = blx__reader_of(list->bytes.data, list->bytes.len);
	uint32_t i;

	reader.at = from;
	list->revision = head->revision;
	list->age_ms = head->age_ms;
	list->more = head->more;
	list->total = head->total;
	list->sums_count = head->sums_count;
	memcpy(list->sums, head->sums, sizeof list->sums);
	list->encoded = head->count;
	if (blx__list_reserve(list, !of_group) != 0) {
		return BLX_ENOMEM;
	}
	for (i = 0; i < head->count; i++) {
		struct blx__views_entry entry;

		if (blx__views_entry_get(&reader, head, of_group, &entry) != 0) {
			return BLX_EPROTO;
		}
		if (of_group) {
			value_add(list, &entry);
		} else {
			blx__list_add(list,
				&(blx_list_entry){.size = sizeof(blx_list_entry),
					.count = entry.totals.count,
					.sums = entry.totals.sums},
				entry.name, entry.name_len);
		}
	}
	if (!blx__buf_ok(&list->names)) {
		return BLX_ENOMEM;
	}
	return blx__list_take_end(list, &reader);
}

static int told_failed(int code, const struct ask *ask, blx_error *error)
{
	switch (code) {
	case BLX_ENOENT:
		return blx__error_set(
			error, code, "view %s: no such view; declare it first", ask->text);
	case BLX_EQUOTA:
		return blx__error_set(error, code,
			"view %s: there are more than %d views; drop some", ask->text,
			BLX_VIEWS_MAX);
	case BLX_EBUSY:
		return blx__error_set(error, code,
			"view %s: still being built, or behind the store; try again", ask->text);
	default:
		return blx__error_set(error, code, "view %s: %s", ask->text, blx_strerror(code));
	}
}

/* BLX__EMOVED: the read needs a request. */
static int read_here(blx_client *client, const struct ask *ask, blx_list *list, blx_error *error)
{
	struct blx__views_head head;
	int rv = blx__read_wait(client, &ask->spec.fresh, ask->timeout_ms, error);

	if (rv != 0) {
		return rv;
	}
	rv = client->replica->view(client, &ask->spec, &head, &list->bytes);
	if (rv == BLX__EMOVED) {
		blx__buf_reset(&list->bytes);
		return rv;
	}
	if (rv == 0) {
		rv = view_index(list, 0, &head, (ask->spec.flags & BLX__VIEWS_GROUP) != 0);
	}
	return rv != 0 ? told_failed(rv, ask, error) : 0;
}

static int answer_take(const struct ask *ask, const uint8_t *body, size_t len, blx_list *list)
{
	struct blx__reader reader = blx__reader_of(body, len);
	struct blx__views_head head;
	int rv = blx__views_head_get(&reader, &head);

	if (rv != 0) {
		return rv;
	}
	blx__buf_append(&list->bytes, body, len);
	if (!blx__buf_ok(&list->bytes)) {
		return BLX_ENOMEM;
	}
	return view_index(list, reader.at, &head, (ask->spec.flags & BLX__VIEWS_GROUP) != 0);
}

/* Returns whether the member has answered with a code alone. */
static bool is_of_view(int code)
{
	return code == BLX_ENOENT || code == BLX_EQUOTA || code == BLX_EBUSY;
}

static int read_there(blx_client *client, const struct ask *ask, blx_list *list, blx_error *error)
{
	struct blx__buf body;
	struct blx__ask call = {.op = BLX__OP_VIEW,
		.timeout_ms = ask->timeout_ms,
		.encoded = &body,
		.what = "view",
		.object = ask->text};
	struct blx__answer answer;
	int rv;

	blx__buf_init(&body);
	blx__views_spec_put(&body, &ask->spec);
	rv = blx__client_call(client, &call, &answer, error);
	if (rv == 0) {
		rv = answer_take(ask, answer.body, answer.body_len, list);
		rv = rv != 0 ? told_failed(rv, ask, error) : 0;
	} else if (is_of_view(rv)) {
		(void)told_failed(rv, ask, error);
	}
	blx__answer_finish(&answer);
	return rv;
}

/* Encodes the view's name as in keys. */
static int ask_name(struct ask *ask, const char *name, blx_error *error)
{
	ask->spec.name = ask->name;
	if (name == NULL || name[0] == '\0' || strchr(name, '/') != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"view \"%.80s\": the name must not be empty or contain \"/\"",
			name != NULL ? name : "");
	}
	return blx__path_parse_name(name, strlen(name), ask->name, &ask->spec.name_len, error);
}

static int ask_after(struct ask *ask, const char *after, blx_error *error)
{
	bool dir;

	if (after == NULL) {
		return 0;
	}
	ask->spec.after = ask->after;
	if ((ask->spec.flags & BLX__VIEWS_GROUP) != 0) {
		return blx__path_parse(
			after, strlen(after), ask->after, &ask->spec.after_len, &dir, error);
	}
	ask->spec.after_len = strlen(after);
	if (ask->spec.after_len > sizeof ask->after) {
		return blx__error_set(
			error, BLX_EINVAL, "view %s: the name of the group is too long", ask->text);
	}
	memcpy(ask->after, after, ask->spec.after_len);
	return 0;
}

static int ask_init(struct ask *ask, const blx_client *client, const char *name, const char *group,
	const blx_list_opts *user_opts, blx_error *error)
{
	blx_read_opts read = BLX_READ_OPTS_INIT;
	blx_list_opts opts;
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_LIST_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	*ask = (struct ask){.timeout_ms = opts.timeout_ms, .spec.limit = opts.limit};
	(void)snprintf(ask->text, sizeof ask->text, "%s", name != NULL ? name : "");
	if ((opts.flags & ~(uint32_t)BLX_LIST_NO_VALUES) != 0) {
		return blx__error_set(error, BLX_EINVAL, "view %s: unknown flags: %#x", ask->text,
			(unsigned)opts.flags);
	}
	BLX__READ_OPTS_COPY(&read, &opts);
	rv = blx__read_fresh(client, &read, &ask->spec.fresh, error);
	if (rv != 0) {
		return rv;
	}
	if ((opts.flags & BLX_LIST_NO_VALUES) != 0) {
		ask->spec.flags |= BLX__VIEWS_NO_VALUES;
	}
	if (group != NULL) {
		ask->spec.flags |= BLX__VIEWS_GROUP;
		ask->spec.group = (const uint8_t *)group;
		ask->spec.group_len = strlen(group);
	}
	rv = ask_name(ask, name, error);
	if (rv == 0 && ask->spec.group_len > BLX__KEY_LEN_MAX) {
		rv = blx__error_set(
			error, BLX_EINVAL, "view %s: the name of the group is too long", name);
	}
	return rv != 0 ? rv : ask_after(ask, opts.after, error);
}

static int view_read(blx_client *client, const char *name, const char *group,
	const blx_list_opts *opts, blx_list **ret_list, blx_error *error)
{
	struct ask ask;
	blx_list *list;
	int rv;

	if (client == NULL || ret_list == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "view: client and ret_list must not be NULL");
	}
	rv = ask_init(&ask, client, name, group, opts, error);
	if (rv != 0) {
		return rv;
	}
	list = blx__list_create();
	if (list == NULL) {
		return told_failed(BLX_ENOMEM, &ask, error);
	}
	rv = blx__read_is_here(client, &ask.spec.fresh) ? read_here(client, &ask, list, error)
							: BLX__EMOVED;
	if (rv == BLX__EMOVED) {
		rv = read_there(client, &ask, list, error);
	}
	if (rv != 0) {
		blx_list_free(list);
		return rv;
	}
	*ret_list = list;
	return 0;
}

/* ---- asynchronous reads ---------------------------------------------------------- */

struct pending {
	struct ask ask;
	blx_list_cb cb;
	void *data;
};

static void on_read(const struct blx__response *response, void *data)
{
	struct pending *pending = data;
	blx_list_cb cb = pending->cb;
	void *user_data = pending->data;
	blx_error error = BLX_ERROR_INIT;
	blx_list *list = NULL;
	int rv = response->code;

	if (rv == 0) {
		list = blx__list_create();
		rv = list == NULL
			     ? BLX_ENOMEM
			     : answer_take(&pending->ask, response->body, response->body_len, list);
	}
	if (response->code != 0 && !is_of_view(rv)) {
		(void)blx__response_error(response, &error);
	} else if (rv != 0) {
		(void)told_failed(rv, &pending->ask, &error);
		blx_list_free(list);
		list = NULL;
	}
	blx__free(pending);
	cb(rv, &error, list, user_data);
}

static int pending_start(
	blx_client *client, struct pending *pending, blx_op **ret_op, blx_error *error)
{
	struct blx__buf body;
	struct blx__ask call = {.op = BLX__OP_VIEW,
		.timeout_ms = pending->ask.timeout_ms,
		.encoded = &body,
		.what = "view",
		.object = pending->ask.text,
		.ret_op = ret_op};

	blx__buf_init(&body);
	blx__views_spec_put(&body, &pending->ask.spec);
	return blx__client_start(client, &call, on_read, pending, error);
}

static int view_read_async(blx_client *client, const char *name, const char *group,
	const blx_list_opts *opts, const struct pending *want, blx_op **ret_op, blx_error *error)
{
	struct pending *pending;
	int rv;

	if (client == NULL || want->cb == NULL) {
		return blx__error_set(error, BLX_EINVAL, "view: client and cb must not be NULL");
	}
	pending = blx__memdup(want, sizeof *want);
	if (pending == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "view: out of memory");
	}
	rv = ask_init(&pending->ask, client, name, group, opts, error);
	if (rv == 0) {
		rv = pending_start(client, pending, ret_op, error);
	}
	if (rv != 0) {
		blx__free(pending);
	}
	return rv;
}

/* ---- the public calls ------------------------------------------------------------ */

int blx_view_groups(blx_client *client, const char *name, const blx_list_opts *opts,
	blx_list **ret_list, blx_error *error)
{
	BLX__ENTER(error);
	return view_read(client, name, NULL, opts, ret_list, error);
}

int blx_view_values(blx_client *client, const char *name, const char *group,
	const blx_list_opts *opts, blx_list **ret_list, blx_error *error)
{
	BLX__ENTER(error);
	return view_read(client, name, group != NULL ? group : "", opts, ret_list, error);
}

int blx_view_groups_async(blx_client *client, const char *name, const blx_list_opts *opts,
	blx_list_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct pending want = {.cb = cb, .data = data};

	return view_read_async(client, name, NULL, opts, &want, ret_op, error);
}

int blx_view_values_async(blx_client *client, const char *name, const char *group,
	const blx_list_opts *opts, blx_list_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct pending want = {.cb = cb, .data = data};

	return view_read_async(
		client, name, group != NULL ? group : "", opts, &want, ret_op, error);
}
