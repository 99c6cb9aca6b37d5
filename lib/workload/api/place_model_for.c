/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the placement model for one request, page by page. */
#include <blixard/placement.h>

#include "client/api/read.h"
#include "client/kit/change.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/texts.h"
#include "placement/api.h"
#include "placement/model_fold.h"
#include "store/kv/path.h"
#include "store/record/service/use.h"

#include <string.h>

#define PAGE_ENTRIES 256

/* The directories whose records of one name merge into a use. */
static const char *const use_dirs[] = {
	"/:reservations", "/:services", ("/" BLX__USES_DIR), "/:vms"};
#define USE_DIRS (sizeof use_dirs / sizeof use_dirs[0])

struct cursor {
	const char *dir;
	blx_list *page; /* owned */
	size_t next;
	blx_list_entry entry; /* name NULL: the directory has ended */
	struct blx__key key;  /* of the entry */
};

struct reader {
	blx_client *client;
	blx_list_opts opts;
	uint64_t until_ns;
	blx_place_model *model; /* owned */
	struct cursor cursors[USE_DIRS];
	char name[BLX__PATH_TEXT_SIZE]; /* that is being merged */
};

static int cursor_turn(struct reader *reader, struct cursor *cursor, blx_error *error)
{
	blx_list *last = cursor->page; /* it has opts.after */
	int rv;

	reader->opts.timeout_ms = blx__left_ms(reader->until_ns);
	reader->opts.after = cursor->entry.name;
	cursor->page = NULL;
	cursor->next = 0;
	rv = blx_list_children(reader->client, cursor->dir, &reader->opts, &cursor->page, error);
	blx_list_free(last);
	return rv;
}

static int cursor_advance(struct reader *reader, struct cursor *cursor, blx_error *error)
{
	bool is_due = cursor->page == NULL ||
		      (cursor->next == blx_list_count(cursor->page) && blx_list_more(cursor->page));
	int rv = is_due ? cursor_turn(reader, cursor, error) : 0;

	cursor->entry = (blx_list_entry)BLX_LIST_ENTRY_INIT;
	if (rv != 0 || blx_list_at(cursor->page, cursor->next++, &cursor->entry) != 0) {
		return rv;
	}
	return blx__key_child("place", cursor->dir + 1, cursor->entry.name, &cursor->key, error);
}

static int fail_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "out of memory");
}

/* Gives the entry to the model, and advances. */
static int cursor_take(struct reader *reader, struct cursor *cursor, blx_error *error)
{
	const blx_list_entry *entry = &cursor->entry;

	if (entry->has_value && blx__model_take(reader->model, cursor->key.bytes, cursor->key.len,
					entry->value != NULL ? entry->value : "", entry->value_len,
					entry->revision) != 0) {
		return fail_memory(error);
	}
	return cursor_advance(reader, cursor, error);
}

static int take_dir(struct reader *reader, const char *dir, blx_error *error)
{
	struct cursor cursor = {.dir = dir};
	int rv = cursor_advance(reader, &cursor, error);

	while (rv == 0 && cursor.entry.name != NULL) {
		rv = cursor_take(reader, &cursor, error);
	}
	blx_list_free(cursor.page);
	return rv;
}

/* Compares the names in the order of a list. A key begins with its directory, without the slash. */
static bool is_before(const struct cursor *one, const struct cursor *other)
{
	size_t skip = strlen(one->dir);
	size_t other_skip = strlen(other->dir);

	return blx__key_compare(one->key.bytes + skip, one->key.len - skip,
		       other->key.bytes + other_skip, other->key.len - other_skip) < 0;
}

/* Sets reader->name. Returns false if all directories have ended. */
static bool find_next_name(struct reader *reader)
{
	const struct cursor *first = NULL;

	for (const struct cursor *at = reader->cursors; at < reader->cursors + USE_DIRS; at++) {
		if (at->entry.name != NULL && (first == NULL || is_before(at, first))) {
			first = at;
		}
	}
	if (first != NULL) {
		memcpy(reader->name, first->entry.name, strlen(first->entry.name) + 1);
	}
	return first != NULL;
}

static int take_uses(
	struct reader *reader, const struct blx__place_request *request, blx_error *error)
{
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < USE_DIRS; i++) {
		reader->cursors[i].dir = use_dirs[i];
		rv = cursor_advance(reader, &reader->cursors[i], error);
	}
	while (rv == 0 && find_next_name(reader)) {
		for (size_t i = 0; rv == 0 && i < USE_DIRS; i++) {
			const char *name = reader->cursors[i].entry.name;

			if (name != NULL && strcmp(name, reader->name) == 0) {
				rv = cursor_take(reader, &reader->cursors[i], error);
			}
		}
		if (rv == 0 && blx__model_fold(reader->model, reader->name, request) != 0) {
			rv = fail_memory(error);
		}
	}
	for (size_t i = 0; i < USE_DIRS; i++) {
		blx_list_free(reader->cursors[i].page);
	}
	return rv;
}

static int read_model(blx_client *client, const struct blx__place_request *request,
	const blx_read_opts *opts, blx_place_model **ret_model, blx_error *error)
{
	BLX__CLEANUP_FREE struct reader *reader = blx__calloc(1, sizeof *reader);
	int rv;

	if (reader == NULL || blx_place_model_create(&reader->model) != 0) {
		return fail_memory(error);
	}
	reader->client = client;
	reader->until_ns = blx__until_ns(opts->timeout_ms);
	reader->opts = (blx_list_opts)BLX_LIST_OPTS_INIT;
	BLX__READ_OPTS_COPY(&reader->opts, opts);
	reader->opts.limit = PAGE_ENTRIES;
	rv = take_dir(reader, "/:nodes", error);
	rv = rv != 0 ? rv : take_dir(reader, "/" BLX__UNITS_DIR, error);
	rv = rv != 0 ? rv : take_uses(reader, request, error);
	if (rv != 0) {
		blx_place_model_free(reader->model);
		return rv;
	}
	*ret_model = reader->model;
	return 0;
}

int blx_place_model_read_for(blx_client *client, const blx_place_request *request,
	const blx_read_opts *user_opts, blx_place_model **ret_model, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__place_ask *ask;
	blx_read_opts opts;
	int rv;

	if (client == NULL || request == NULL || ret_model == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "place: client, request and ret_model must not be NULL");
	}
	if (BLX__OPTS(&opts, user_opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = blx__place_ask_of(request, &ask, error);
	if (rv != 0) {
		return rv;
	}
	rv = read_model(client, &ask->request, &opts, ret_model, error);
	blx__free(ask);
	if (rv != 0) {
		(void)blx__error_prefix(error, BLX__TEXT_PLACEMENT_UNREADABLE);
	}
	return rv;
}
