/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the reading of views: the request, and the answer with its entries. Pure. */
#ifndef BLX_WATCH_VIEWS_WIRE_H
#define BLX_WATCH_VIEWS_WIRE_H

#include "core/base/buf.h"
#include "core/base/fresh.h"
#include "core/base/codec.h"

#include <blixard/view.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The totals of a group. */
struct blx__view_totals {
	uint64_t count;
	int64_t sums[BLX_VIEW_SUMS_MAX];
};

enum blx__views_flags {
	BLX__VIEWS_GROUP = 1, /* return the values of a group, not the groups */
	BLX__VIEWS_NO_VALUES = 2,
	/* Between members: the view of what one raft group holds. Its holdings and the u64 revision
	 * of the declaration precede the answer. A merged answer ends as a merged list does. */
	BLX__VIEWS_PART = 4
};

/* A request, the body of BLX__OP_VIEW. All borrowed. */
struct blx__views_spec {
	struct blx__fresh fresh;
	uint8_t flags;  /* enum blx__views_flags */
	uint32_t limit; /* 0: no limit */
	const uint8_t *name;
	size_t name_len;
	const uint8_t *group;
	size_t group_len;
	const uint8_t *after; /* the name of a group, or a key */
	size_t after_len;
};
void blx__views_spec_put(struct blx__buf *buf, const struct blx__views_spec *spec);
int blx__views_spec_get(const void *data, size_t len, struct blx__views_spec *ret_spec);

/* The head of an answer; count entries follow. */
struct blx__views_head {
	uint64_t revision;
	uint64_t age_ms; /* set by the caller */
	uint64_t total;
	int64_t sums[BLX_VIEW_SUMS_MAX];
	uint8_t sums_count;
	bool more;
	uint32_t count;
};
void blx__views_head_put(struct blx__buf *buf, const struct blx__views_head *head);
int blx__views_head_get(struct blx__reader *reader, struct blx__views_head *ret_head);

struct blx__views_entry {
	const uint8_t *name; /* the name of a group, or a key; borrowed */
	size_t name_len;
	struct blx__view_totals totals; /* of a group */
	const uint8_t *value;           /* borrowed; NULL: not requested */
	size_t value_len;
	uint64_t mod_revision;
	uint64_t create_revision;
	uint64_t version;
};
/* of_group: the entry is a value of a group, not a group. */
void blx__views_entry_put(struct blx__buf *buf, const struct blx__views_head *head, bool of_group,
	const struct blx__views_entry *entry);
int blx__views_entry_get(struct blx__reader *reader, const struct blx__views_head *head,
	bool of_group, struct blx__views_entry *ret_entry);

#endif
