/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads directories and several values. A replica in this process is read directly, without its
 * loop. Any other member sends the list in pages, all of one revision. So does this one, if it
 * needs other groups.
 */
#include "client/api/list.h"

#include "client/api/read.h"
#include "client/handle/client.h"
#include "client/handle/root.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/path.h"
#include "store/request/list.h"

#include <stdio.h>
#include <string.h>

/* A member discards the rest of a list if its reader is away too long, or if it restarts. The
 * list is then read again, up to this many times in all. */
#define TRIES_MAX 3

/* A request and its progress. Its specs point into it, so it must not be copied. */
struct ask {
	const blx_client *client; /* borrowed */
	char what[80];            /* for messages */
	uint32_t timeout_ms;
	struct blx__list_spec whole;
	struct blx__list_spec left; /* what the next page starts with */
	uint8_t key[BLX__KEY_LEN_MAX];
	uint8_t after[BLX__KEY_LEN_MAX];
	uint8_t left_after[BLX__KEY_LEN_MAX];
	struct blx__buf keys; /* owned */
};

static bool is_of_keys(const struct ask *ask)
{
	return (ask->whole.flags & BLX__LIST_KEYS) != 0;
}

static int told(int code, const struct ask *ask, blx_error *error)
{
	return blx__error_set(error, code, "%s: %s", ask->what, blx_strerror(code));
}

/* ---- the result ------------------------------------------------------------------ */

static void entry_add(
	blx_list *list, const struct blx__list_entry *entry, const char *name, size_t name_len)
{
	blx__list_add(list,
		&(blx_list_entry){.size = sizeof(blx_list_entry),
			.value = entry->value,
			.value_len = entry->value_len,
			.revision = entry->mod_revision,
			.create_revision = entry->create_revision,
			.version = entry->version,
			.has_value = entry->has_value,
			.has_children = entry->has_children},
		name, name_len);
}

/* Adds the entries, which must be complete, because the list points into them. */
static int list_index(const struct ask *ask, blx_list *list)
{
	struct blx__reader reader = blx__reader_of(list->bytes.data, list->bytes.len);
	size_t i;

	if (blx__list_reserve(list, false) != 0) {
		return BLX_ENOMEM;
	}
	for (i = 0; i < list->encoded; i++) {
		struct blx__list_entry entry;
		char name[BLX__PATH_TEXT_SIZE];

		if (blx__list_entry_get(&reader, &entry) != 0) {
			return BLX_EPROTO;
		}
		if (!is_of_keys(ask)) {
			(void)blx__path_format_name(entry.name, entry.name_len, name);
		} else if (!blx__root_format(
				   &ask->client->root, entry.name, entry.name_len, name)) {
			return BLX_EPROTO;
		}
		entry_add(list, &entry, name, strlen(name));
	}
	if (!blx__buf_ok(&list->names)) {
		return BLX_ENOMEM;
	}
	return blx__reader_done(&reader) ? 0 : BLX_EPROTO;
}

/* ---- from the replica in this process -------------------------------------------- */

/* BLX__EMOVED: the list needs a request. */
static int list_here(blx_client *client, const struct ask *ask, blx_list *list, blx_error *error)
{
	struct blx__list_head head;
	int rv = blx__read_wait(client, &ask->whole.fresh, ask->timeout_ms, error);

	if (rv != 0) {
		return rv;
	}
	rv = client->replica->list(client, &ask->whole, &head, &list->bytes);
	if (rv != 0) {
		return rv == BLX__EMOVED ? rv : told(rv, ask, error);
	}
	list->encoded = head.count;
	list->more = head.more;
	list->revision = head.revision;
	list->age_ms = head.age_ms;
	return 0;
}

/* ---- from another member --------------------------------------------------------- */

/* Starts with the first page, at first or after the member has discarded the rest. */
static void pages_begin(struct ask *ask, blx_list *list)
{
	ask->left = ask->whole;
	blx__buf_reset(&list->bytes);
	list->encoded = 0;
}

/* Checks the name of an entry. Takes the next of the keys, if the request names them. */
static bool is_expected(
	const struct ask *ask, const struct blx__list_entry *entry, struct blx__reader *keys)
{
	const uint8_t *key;
	size_t len;

	if (!is_of_keys(ask)) {
		return entry->name_len > 0;
	}
	key = blx__get_bytes(keys, BLX__KEY_LEN_MAX, &len);
	return blx__reader_ok(keys) && len == entry->name_len &&
	       (len == 0 || memcmp(key, entry->name, len) == 0);
}

/* Appends the entries of a page, and notes where the next page starts. The reader must be after
 * the head. */
static int page_take(struct ask *ask, blx_list *list, struct blx__reader *reader,
	const struct blx__list_head *head)
{
	struct blx__reader keys = blx__reader_of(ask->left.keys, ask->left.keys_len);
	const uint8_t *bytes = reader->data + reader->at;
	size_t begin = reader->at;
	struct blx__list_entry entry = {0};
	uint32_t i;

	for (i = 0; i < head->count; i++) {
		if (blx__list_entry_get(reader, &entry) != 0 || !is_expected(ask, &entry, &keys)) {
			return BLX_EPROTO;
		}
	}
	if (is_of_keys(ask)) {
		ask->left.keys += keys.at;
		ask->left.keys_len -= keys.at;
	} else if (head->count > 0) {
		memcpy(ask->left_after, entry.name, entry.name_len);
		ask->left.after = ask->left_after;
		ask->left.after_len = entry.name_len;
	}
	blx__buf_append(&list->bytes, bytes, reader->at - begin);
	list->encoded += head->count;
	return blx__buf_ok(&list->bytes) ? blx__list_take_end(list, reader) : BLX_ENOMEM;
}

static int page_read(
	struct ask *ask, blx_list *list, const uint8_t *body, size_t len, bool *ret_goes_on)
{
	struct blx__reader reader = blx__reader_of(body, len);
	struct blx__list_spec *left = &ask->left;
	struct blx__list_head head;
	int rv = blx__list_head_get(&reader, &head);

	if (rv == 0) {
		rv = page_take(ask, list, &reader, &head);
	}
	if (rv != 0) {
		return rv;
	}
	if (left->cursor == 0) {
		list->revision = head.revision;
		list->age_ms = head.age_ms;
	}
	list->more = head.more;
	*ret_goes_on = head.more && head.count > 0 && head.cursor != 0;
	left->cursor = head.cursor;
	left->fresh = (struct blx__fresh){0}; /* later pages have the same revision */
	if (left->limit != 0) {
		left->limit -= head.count < left->limit ? head.count : left->limit;
		*ret_goes_on = *ret_goes_on && left->limit > 0;
	}
	return 0;
}

static int page_ask(
	blx_client *client, struct ask *ask, blx_list *list, bool *ret_goes_on, blx_error *error)
{
	struct blx__buf body;
	struct blx__ask call = {.op = BLX__OP_LIST,
		.timeout_ms = ask->timeout_ms,
		.encoded = &body,
		.what = ask->what};
	struct blx__answer answer;
	int rv;

	blx__buf_init(&body);
	blx__list_spec_put(&body, &ask->left);
	rv = blx__client_call(client, &call, &answer, error);
	if (rv == 0) {
		rv = page_read(ask, list, answer.body, answer.body_len, ret_goes_on);
		if (rv != 0) {
			(void)told(rv, ask, error);
		}
	}
	blx__answer_finish(&answer);
	return rv;
}

static int list_there(blx_client *client, struct ask *ask, blx_list *list, blx_error *error)
{
	int tries = 0;
	bool goes_on;
	int rv;

	do {
		pages_begin(ask, list);
		do {
			goes_on = false;
			rv = page_ask(client, ask, list, &goes_on, error);
		} while (rv == 0 && goes_on);
	} while (rv == BLX_ESESSION && ++tries < TRIES_MAX);
	return rv;
}

/* ---- the requests ---------------------------------------------------------------- */

/* Initializes the request for a directory. ask_finish() frees it, also after an error. */
static int ask_init(struct ask *ask, const blx_client *client, const char *path,
	const blx_list_opts *user_opts, blx_error *error)
{
	blx_read_opts read = BLX_READ_OPTS_INIT;
	blx_list_opts opts;
	int rv;

	*ask = (struct ask){.client = client, .whole = {.key = ask->key, .after = ask->after}};
	if (BLX__OPTS(&opts, user_opts, BLX_LIST_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (path == NULL) {
		return blx__error_set(error, BLX_EINVAL, "list: no path given");
	}
	(void)snprintf(ask->what, sizeof ask->what, "list %s", path);
	if ((opts.flags & ~(uint32_t)(BLX_LIST_NO_VALUES | BLX_LIST_TREE)) != 0) {
		return blx__error_set(error, BLX_EINVAL, "%s: unknown flags: %#x", ask->what,
			(unsigned)opts.flags);
	}
	BLX__READ_OPTS_COPY(&read, &opts);
	rv = blx__read_fresh(client, &read, &ask->whole.fresh, error);
	if (rv == 0) {
		rv = blx__root_path(client, path, ask->key, &ask->whole.key_len, error);
	}
	if (rv == 0 && opts.after != NULL && opts.after[0] != '\0') {
		rv = blx__path_parse_name(
			opts.after, strlen(opts.after), ask->after, &ask->whole.after_len, error);
	}
	ask->timeout_ms = opts.timeout_ms;
	ask->whole.limit = opts.limit;
	if ((opts.flags & BLX_LIST_NO_VALUES) != 0) {
		ask->whole.flags |= BLX__LIST_NO_VALUES;
	}
	if ((opts.flags & BLX_LIST_TREE) != 0) {
		ask->whole.flags |= BLX__LIST_TREE;
	}
	return rv;
}

static int keys_put(struct ask *ask, const blx_client *client, const char *const *paths,
	size_t count, blx_error *error)
{
	size_t i;

	for (i = 0; i < count; i++) {
		size_t len;
		int rv;

		if (paths[i] == NULL) {
			return blx__error_set(
				error, BLX_EINVAL, "%s: path number %zu is NULL", ask->what, i);
		}
		rv = blx__root_path(client, paths[i], ask->key, &len, error);
		if (rv != 0) {
			return rv;
		}
		blx__put_bytes(&ask->keys, ask->key, len);
	}
	ask->whole.keys = ask->keys.data;
	ask->whole.keys_len = ask->keys.len;
	return blx__buf_ok(&ask->keys) ? 0 : told(BLX_ENOMEM, ask, error);
}

/* Initializes the request for several values. ask_finish() frees it, also after an error. */
static int ask_init_keys(struct ask *ask, const blx_client *client, const char *const *paths,
	size_t count, const blx_read_opts *user_opts, blx_error *error)
{
	blx_read_opts opts;
	int rv;

	*ask = (struct ask){.client = client, .whole = {.flags = BLX__LIST_KEYS}};
	(void)snprintf(ask->what, sizeof ask->what, "get %zu values", count);
	if (BLX__OPTS(&opts, user_opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (paths == NULL && count > 0) {
		return blx__error_set(error, BLX_EINVAL, "%s: paths must not be NULL", ask->what);
	}
	if (count > BLX_GET_MANY_MAX) {
		return blx__error_set(error, BLX_ETOOBIG,
			"%s: too many paths: one call reads at most %d", ask->what,
			BLX_GET_MANY_MAX);
	}
	ask->timeout_ms = opts.timeout_ms;
	rv = blx__read_fresh(client, &opts, &ask->whole.fresh, error);
	return rv != 0 ? rv : keys_put(ask, client, paths, count, error);
}

static void ask_finish(struct ask *ask)
{
	blx__buf_finish(&ask->keys);
}

/* ---- blocking calls -------------------------------------------------------------- */

static int read_list(blx_client *client, struct ask *ask, blx_list **ret_list, blx_error *error)
{
	blx_list *list = blx__list_create();
	int rv;

	if (list == NULL) {
		return told(BLX_ENOMEM, ask, error);
	}
	rv = blx__read_is_here(client, &ask->whole.fresh) ? list_here(client, ask, list, error)
							  : BLX__EMOVED;
	if (rv == BLX__EMOVED) {
		rv = list_there(client, ask, list, error);
	}
	if (rv == 0) {
		rv = list_index(ask, list);
		rv = rv != 0 ? told(rv, ask, error) : 0;
	}
	if (rv != 0) {
		blx_list_free(list);
		return rv;
	}
	*ret_list = list;
	return 0;
}

/* ---- asynchronous calls ---------------------------------------------------------- */

struct pending {
	struct ask ask;
	blx_list *list; /* owned */
	int tries;
	int code; /* of the pages */
	blx_list_cb cb;
	void *data;
};

static void pending_free(struct pending *pending)
{
	blx_list_free(pending->list);
	ask_finish(&pending->ask);
	blx__free(pending);
}

/* Takes a page, and asks for the next one. */
static bool on_page(const struct blx__response *response, void *data, struct blx__buf *ret_body)
{
	struct pending *pending = data;
	bool goes_on = false;

	if (response->code == 0) {
		pending->code = page_read(
			&pending->ask, pending->list, response->body, response->body_len, &goes_on);
	} else if (response->code == BLX_ESESSION && ++pending->tries < TRIES_MAX) {
		pages_begin(&pending->ask, pending->list);
		goes_on = true;
	}
	if (goes_on) {
		blx__list_spec_put(ret_body, &pending->ask.left);
	}
	return goes_on;
}

static void on_listed(const struct blx__response *response, void *data)
{
	struct pending *pending = data;
	blx_list_cb cb = pending->cb;
	void *user_data = pending->data;
	blx_error error = BLX_ERROR_INIT;
	blx_list *list = NULL;
	int rv = response->code;

	if (rv != 0) {
		(void)blx__response_error(response, &error);
	} else {
		rv = pending->code != 0 ? pending->code : list_index(&pending->ask, pending->list);
		if (rv == 0) {
			list = pending->list;
			pending->list = NULL;
		} else {
			(void)told(rv, &pending->ask, &error);
		}
	}
	pending_free(pending);
	cb(rv, &error, list, user_data);
}

static int pending_create(const blx_client *client, blx_list_cb cb, void *data,
	struct pending **ret_pending, blx_error *error)
{
	struct pending *pending;

	if (client == NULL || cb == NULL) {
		return blx__error_set(error, BLX_EINVAL, "list: client and cb must not be NULL");
	}
	pending = blx__calloc(1, sizeof *pending);
	if (pending == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "list: out of memory");
	}
	pending->cb = cb;
	pending->data = data;
	*ret_pending = pending;
	return 0;
}

/* After success, on_listed() frees pending. */
static int pending_start(
	blx_client *client, struct pending *pending, blx_op **ret_op, blx_error *error)
{
	struct blx__buf body;
	struct blx__ask call = {.op = BLX__OP_LIST,
		.timeout_ms = pending->ask.timeout_ms,
		.encoded = &body,
		.what = pending->ask.what,
		.ret_op = ret_op,
		.next = on_page};

	pending->list = blx__list_create();
	if (pending->list == NULL) {
		return told(BLX_ENOMEM, &pending->ask, error);
	}
	pages_begin(&pending->ask, pending->list);
	blx__buf_init(&body);
	blx__list_spec_put(&body, &pending->ask.left);
	return blx__client_start(client, &call, on_listed, pending, error);
}

/* ---- the public calls ------------------------------------------------------------ */

int blx_list_children(blx_client *client, const char *path, const blx_list_opts *opts,
	blx_list **ret_list, blx_error *error)
{
	BLX__ENTER(error);

	struct ask ask;
	int rv;

	if (client == NULL || ret_list == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "list: client and ret_list must not be NULL");
	}
	rv = ask_init(&ask, client, path, opts, error);
	if (rv == 0) {
		rv = read_list(client, &ask, ret_list, error);
	}
	ask_finish(&ask);
	return rv;
}

int blx_get_many(blx_client *client, const char *const *paths, size_t count,
	const blx_read_opts *opts, blx_list **ret_list, blx_error *error)
{
	BLX__ENTER(error);

	struct ask ask;
	int rv;

	if (client == NULL || ret_list == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "get: client and ret_list must not be NULL");
	}
	rv = ask_init_keys(&ask, client, paths, count, opts, error);
	if (rv == 0) {
		rv = read_list(client, &ask, ret_list, error);
	}
	ask_finish(&ask);
	return rv;
}

int blx_list_children_async(blx_client *client, const char *path, const blx_list_opts *opts,
	blx_list_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct pending *pending = NULL;
	int rv = pending_create(client, cb, data, &pending, error);

	if (rv != 0) {
		return rv;
	}
	rv = ask_init(&pending->ask, client, path, opts, error);
	if (rv == 0) {
		rv = pending_start(client, pending, ret_op, error);
	}
	if (rv != 0) {
		pending_free(pending);
	}
	return rv;
}

int blx_get_many_async(blx_client *client, const char *const *paths, size_t count,
	const blx_read_opts *opts, blx_list_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct pending *pending = NULL;
	int rv = pending_create(client, cb, data, &pending, error);

	if (rv != 0) {
		return rv;
	}
	rv = ask_init_keys(&pending->ask, client, paths, count, opts, error);
	if (rv == 0) {
		rv = pending_start(client, pending, ret_op, error);
	}
	if (rv != 0) {
		pending_free(pending);
	}
	return rv;
}
