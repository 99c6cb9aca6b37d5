/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes lists: the request, and the pages of the answer. Pure. */
#ifndef BLX_REQUEST_LIST_H
#define BLX_REQUEST_LIST_H

#include "core/base/buf.h"
#include "core/base/fresh.h"
#include "core/base/codec.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum blx__list_flags {
	BLX__LIST_NO_VALUES = 1,
	BLX__LIST_TREE = 2,
	BLX__LIST_KEYS = 4, /* the named keys, present or not, instead of a directory */
	/* Between members: only what the group holds. Its holdings precede the first page, and
	 * empty bytes the others (shard/read/fan.h). */
	BLX__LIST_PART = 8
};

/* The lowest byte of a cursor is the group that has it, or this: the pages are merged. */
#define BLX__LIST_CURSOR_MERGED 0xff

static inline unsigned blx__list_cursor_group(uint64_t cursor)
{
	return (unsigned)(cursor & 0xff);
}

/* Never returns 0. */
static inline uint64_t blx__list_cursor_of(uint64_t random, unsigned group)
{
	return UINT64_C(1) << 63 | random << 8 | group;
}

struct blx__list_spec {
	struct blx__fresh fresh;
	uint8_t flags;
	uint32_t limit;     /* 0: all */
	uint64_t cursor;    /* 0: the first page */
	const uint8_t *key; /* of the directory, borrowed */
	size_t key_len;
	/* Start after this key, relative to the directory; borrowed. */
	const uint8_t *after;
	size_t after_len;
	/* Only with BLX__LIST_KEYS: at most BLX_GET_MANY_MAX keys, each with its length as by
	 * blx__put_bytes(); borrowed. */
	const uint8_t *keys;
	size_t keys_len;
	uint8_t parts; /* only with BLX__LIST_PART: the number of groups that share a page */
};

void blx__list_spec_put(struct blx__buf *buf, const struct blx__list_spec *spec);
int blx__list_spec_get(const void *data, size_t len, struct blx__list_spec *ret_spec);

struct blx__list_entry {
	const uint8_t *name; /* key relative to the directory, or a named key; borrowed */
	size_t name_len;
	bool has_value;
	bool has_children;
	uint64_t create_revision;
	uint64_t mod_revision;
	uint64_t version;
	const uint8_t *value; /* borrowed; NULL: not requested */
	size_t value_len;
};

/* Appends an entry. A value of NULL is not sent. */
void blx__list_entry_put(struct blx__buf *buf, const struct blx__list_entry *entry);
int blx__list_entry_get(struct blx__reader *reader, struct blx__list_entry *ret_entry);

/* Head of an answer. Encoded as u64 revision, u64 age, u8 more, u64 cursor (0: none), u32
 * count; the entries follow. */
struct blx__list_head {
	uint64_t revision;
	uint64_t age_ms;
	bool more;
	uint64_t cursor;
	uint32_t count;
};
void blx__list_head_put(struct blx__buf *buf, const struct blx__list_head *head);
int blx__list_head_get(struct blx__reader *reader, struct blx__list_head *ret_head);

/* After its entries, a merged answer has a u8 count, and for each group its u8 number and u64
 * revision. */
#define BLX__LIST_REVISION_LEN 9

/* Reads that, if anything is left. Returns the groups, borrowed. */
const uint8_t *blx__list_revisions_get(struct blx__reader *reader, size_t *ret_count);

#endif
