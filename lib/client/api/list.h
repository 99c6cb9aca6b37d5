/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Builds a blx_list: a directory, several values, or a part of a view. Its reader first puts
 * all encoded entries into bytes, and then adds each of them. Their values point into bytes.
 */
#ifndef BLX_API_LIST_H
#define BLX_API_LIST_H

#include "core/base/buf.h"
#include "core/base/codec.h"

#include <blixard/store.h>
#include <blixard/view.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx_list {
	uint64_t revision;
	uint64_t age_ms;
	bool more;
	struct blx__buf revisions; /* of the groups that it is merged from (request/list.h) */
	/* Of a view: the totals over all entries, also those that the list does not have. */
	uint64_t total;
	int64_t sums[BLX_VIEW_SUMS_MAX];
	size_t sums_count;

	struct blx__buf bytes;
	size_t encoded;        /* number of entries in bytes */
	struct blx__buf names; /* NUL-terminated texts */
	struct {
		blx_list_entry entry; /* without its name */
		size_t name;          /* offset in names */
	} * at;                       /* owned */
	int64_t *entry_sums;          /* owned; sums_count for each entry; NULL: no groups */
	size_t count;                 /* number of entries added */
};

/* Returns NULL when out of memory. Free the list with blx_list_free(). */
blx_list *blx__list_create(void);

/* Makes room for the encoded entries. is_groups: each has as many sums as the list.
 * BLX_ENOMEM. */
int blx__list_reserve(blx_list *list, bool is_groups);

/* Takes what follows the entries of an answer. BLX_EPROTO, BLX_ENOMEM. */
int blx__list_take_end(blx_list *list, struct blx__reader *reader);

/* Adds an entry. The name and the sums are copied. */
void blx__list_add(blx_list *list, const blx_list_entry *entry, const void *name, size_t name_len);

#endif
