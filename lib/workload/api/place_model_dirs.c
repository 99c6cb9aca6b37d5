/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/api/place_model_dirs.h"

#include "client/kit/deadline.h"
#include "core/os/cancel.h"
#include "placement/model.h"
#include "store/kv/path.h"
#include "store/record/service/use.h"

#include <stdio.h>

#define PAGE_ENTRIES 256

int blx__dir_each(blx_client *client, int consistency, uint64_t until_ns, const char *dir,
	blx__entry_cb *cb, void *data)
{
	blx_list_opts opts = {
		.size = sizeof opts, .consistency = consistency, .limit = PAGE_ENTRIES};
	char after[BLX__PATH_TEXT_SIZE];
	bool has_more = true;
	int rv = 0;

	while (rv == 0 && has_more) {
		blx_list_entry entry = BLX_LIST_ENTRY_INIT;
		blx_list *page = NULL;

		opts.timeout_ms = blx__left_ms(until_ns);
		rv = blx__cancel_keep(blx_list_children(client, dir, &opts, &page, NULL));
		for (size_t i = 0; rv == 0 && blx_list_at(page, i, &entry) == 0; i++) {
			(void)snprintf(after, sizeof after, "%s", entry.name);
			opts.after = after;
			rv = entry.has_value && entry.value != NULL ? cb(&entry, data) : 0;
		}
		has_more = rv == 0 && blx_list_more(page);
		blx_list_free(page);
	}
	return rv;
}

struct reader {
	blx_place_model *model;
	const char *dir;
};

static int on_entry(const blx_list_entry *entry, void *data)
{
	const struct reader *reader = data;
	struct blx__key key;

	return blx__key_child("a record", reader->dir + 1, entry->name, &key, NULL) == 0
		       ? blx__model_take(reader->model, key.bytes, key.len, entry->value,
				 entry->value_len, entry->revision)
		       : 0;
}

static int read_dirs(blx_client *client, int consistency, uint64_t until_ns,
	const char *const *dirs, blx_place_model *model)
{
	int rv = 0;

	for (; rv == 0 && *dirs != NULL; dirs++) {
		rv = blx__dir_each(client, consistency, until_ns, *dirs, on_entry,
			&(struct reader){model, *dirs});
	}
	return rv;
}

int blx__model_read_nodes(
	blx_client *client, int consistency, uint64_t until_ns, blx_place_model *model)
{
	static const char *const dirs[] = {"/:nodes", ("/" BLX__UNITS_DIR), NULL};

	return read_dirs(client, consistency, until_ns, dirs, model);
}

int blx__model_read_uses(
	blx_client *client, int consistency, uint64_t until_ns, blx_place_model *model)
{
	static const char *const dirs[] = {
		"/:reservations", "/:services", ("/" BLX__USES_DIR), "/:vms", NULL};

	return read_dirs(client, consistency, until_ns, dirs, model);
}
