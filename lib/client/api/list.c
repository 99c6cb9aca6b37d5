/* SPDX-License-Identifier: Apache-2.0 */
#include "client/api/list.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/request/list.h"

#include <string.h>

/* Expected length of a name, to reserve memory for all of them at once. */
#define NAME_GUESS 32

void blx_list_opts_init(blx_list_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_list_opts)BLX_LIST_OPTS_INIT;
	}
}

void blx_list_entry_init(blx_list_entry *entry)
{
	if (entry != NULL) {
		*entry = (blx_list_entry)BLX_LIST_ENTRY_INIT;
	}
}

blx_list *blx__list_create(void)
{
	blx_list *list = blx__calloc(1, sizeof *list);

	if (list != NULL) {
		blx__buf_init(&list->bytes);
		blx__buf_init(&list->names);
		blx__buf_init(&list->revisions);
	}
	return list;
}

void blx_list_free(blx_list *list)
{
	if (list != NULL) {
		blx__buf_finish(&list->bytes);
		blx__buf_finish(&list->names);
		blx__buf_finish(&list->revisions);
		blx__free(list->at);
		blx__free(list->entry_sums);
		blx__free(list);
	}
}

int blx__list_reserve(blx_list *list, bool is_groups)
{
	size_t count = list->encoded;

	PRE(list->at == NULL && list->count == 0);

	list->at = blx__calloc(count > 0 ? count : 1, sizeof *list->at);
	if (is_groups) {
		/* One more, so that groups without sums differ from values, which have none. */
		list->entry_sums =
			blx__calloc(count * list->sums_count + 1, sizeof *list->entry_sums);
	}
	if (list->at == NULL || (is_groups && list->entry_sums == NULL)) {
		return BLX_ENOMEM;
	}
	return blx__buf_reserve(&list->names, count * NAME_GUESS) ? 0 : BLX_ENOMEM;
}

int blx__list_take_end(blx_list *list, struct blx__reader *reader)
{
	size_t count;
	const uint8_t *revisions = blx__list_revisions_get(reader, &count);

	if (!blx__reader_done(reader)) {
		return BLX_EPROTO;
	}
	blx__buf_reset(&list->revisions);
	blx__buf_append(&list->revisions, revisions, count * BLX__LIST_REVISION_LEN);
	return blx__buf_ok(&list->revisions) ? 0 : BLX_ENOMEM;
}

void blx__list_add(blx_list *list, const blx_list_entry *entry, const void *name, size_t name_len)
{
	size_t i = list->count++;

	PRE(i < list->encoded);

	list->at[i].entry = *entry;
	list->at[i].name = list->names.len;
	blx__buf_append(&list->names, name, name_len);
	blx__put_u8(&list->names, 0);
	if (list->entry_sums != NULL) {
		int64_t *sums = list->entry_sums + i * list->sums_count;

		memcpy(sums, entry->sums, list->sums_count * sizeof *sums);
		list->at[i].entry.sums = sums;
		list->at[i].entry.sums_count = list->sums_count;
	}
}

size_t blx_list_count(const blx_list *list)
{
	return list != NULL ? list->count : 0;
}

int blx_list_at(const blx_list *list, size_t i, blx_list_entry *ret_entry)
{
	blx_list_entry entry;

	if (list == NULL || ret_entry == NULL || i >= list->count ||
		BLX__OUT_CHECK(ret_entry, BLX_LIST_ENTRY_INIT, NULL) != 0) {
		return BLX_EINVAL;
	}
	entry = list->at[i].entry;
	entry.name = (const char *)list->names.data + list->at[i].name;
	BLX__OUT(ret_entry, &entry);
	return 0;
}

int blx_list_more(const blx_list *list)
{
	return list != NULL ? list->more : 0;
}

uint64_t blx_list_revision(const blx_list *list)
{
	return list != NULL ? list->revision : 0;
}

size_t blx_list_revisions_count(const blx_list *list)
{
	return list != NULL ? list->revisions.len / BLX__LIST_REVISION_LEN : 0;
}

int blx_list_revision_at(const blx_list *list, size_t i, size_t *ret_group, uint64_t *ret_revision)
{
	const uint8_t *at;

	if (i >= blx_list_revisions_count(list) || ret_group == NULL || ret_revision == NULL) {
		return BLX_EINVAL;
	}
	at = list->revisions.data + i * BLX__LIST_REVISION_LEN;
	*ret_group = at[0];
	*ret_revision = blx__load_u64(at + 1);
	return 0;
}

uint64_t blx_list_age_ms(const blx_list *list)
{
	return list != NULL ? list->age_ms : 0;
}

uint64_t blx_list_total(const blx_list *list)
{
	return list != NULL ? list->total : 0;
}

int64_t blx_list_sum(const blx_list *list, size_t i)
{
	return list != NULL && i < list->sums_count ? list->sums[i] : 0;
}
