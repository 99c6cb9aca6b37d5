/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/views_wire.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "store/kv/path.h"

#include <blixard/store.h>

void blx__views_spec_put(struct blx__buf *buf, const struct blx__views_spec *spec)
{
	blx__fresh_put(buf, &spec->fresh);
	blx__put_u8(buf, spec->flags);
	blx__put_u32(buf, spec->limit);
	blx__put_bytes(buf, spec->name, spec->name_len);
	blx__put_bytes(buf, spec->group, spec->group_len);
	blx__put_u8(buf, spec->after != NULL);
	blx__put_bytes(buf, spec->after, spec->after_len);
}

int blx__views_spec_get(const void *data, size_t len, struct blx__views_spec *ret_spec)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__views_spec spec = {.fresh = blx__fresh_get(&reader)};
	bool has_after;

	spec.flags = blx__get_u8(&reader);
	spec.limit = blx__get_u32(&reader);
	spec.name = blx__get_bytes(&reader, BLX__KEY_LEN_MAX, &spec.name_len);
	spec.group = blx__get_bytes(&reader, BLX__KEY_LEN_MAX, &spec.group_len);
	has_after = blx__get_bool(&reader);
	spec.after = blx__get_bytes(&reader, BLX__KEY_LEN_MAX, &spec.after_len);
	if (!blx__reader_done(&reader) ||
		(spec.flags & ~(BLX__VIEWS_GROUP | BLX__VIEWS_NO_VALUES | BLX__VIEWS_PART)) != 0) {
		return BLX_EPROTO;
	}
	if (!has_after) {
		spec.after = NULL;
		spec.after_len = 0;
	}
	*ret_spec = spec;
	return 0;
}

void blx__views_head_put(struct blx__buf *buf, const struct blx__views_head *head)
{
	unsigned i;

	PRE(head->sums_count <= BLX_VIEW_SUMS_MAX);

	blx__put_u64(buf, head->revision);
	blx__put_u64(buf, head->age_ms);
	blx__put_u64(buf, head->total);
	blx__put_u8(buf, head->sums_count);
	for (i = 0; i < head->sums_count; i++) {
		blx__put_u64(buf, (uint64_t)head->sums[i]);
	}
	blx__put_u8(buf, head->more);
	blx__put_u32(buf, head->count);
}

int blx__views_head_get(struct blx__reader *reader, struct blx__views_head *ret_head)
{
	struct blx__views_head head = {.revision = blx__get_u64(reader)};
	unsigned i;

	head.age_ms = blx__get_u64(reader);
	head.total = blx__get_u64(reader);
	head.sums_count = blx__get_u8(reader);
	if (head.sums_count > BLX_VIEW_SUMS_MAX) {
		return BLX_EPROTO;
	}
	for (i = 0; i < head.sums_count; i++) {
		head.sums[i] = (int64_t)blx__get_u64(reader);
	}
	head.more = blx__get_bool(reader);
	head.count = blx__get_u32(reader);
	if (!blx__reader_ok(reader)) {
		return BLX_EPROTO;
	}
	*ret_head = head;
	return 0;
}

void blx__views_entry_put(struct blx__buf *buf, const struct blx__views_head *head, bool of_group,
	const struct blx__views_entry *entry)
{
	unsigned i;

	PRE(head->sums_count <= BLX_VIEW_SUMS_MAX);

	blx__put_bytes(buf, entry->name, entry->name_len);
	if (!of_group) {
		blx__put_varint(buf, entry->totals.count);
		for (i = 0; i < head->sums_count; i++) {
			blx__put_u64(buf, (uint64_t)entry->totals.sums[i]);
		}
		return;
	}
	blx__put_varint(buf, entry->mod_revision);
	blx__put_varint(buf, entry->create_revision);
	blx__put_varint(buf, entry->version);
	blx__put_u8(buf, entry->value != NULL);
	if (entry->value != NULL) {
		blx__put_bytes(buf, entry->value, entry->value_len);
	}
}

int blx__views_entry_get(struct blx__reader *reader, const struct blx__views_head *head,
	bool of_group, struct blx__views_entry *ret_entry)
{
	struct blx__views_entry entry = {0};
	unsigned i;

	entry.name = blx__get_bytes(reader, BLX__KEY_LEN_MAX, &entry.name_len);
	if (of_group) {
		entry.totals.count = 1;
		entry.mod_revision = blx__get_varint(reader);
		entry.create_revision = blx__get_varint(reader);
		entry.version = blx__get_varint(reader);
		if (blx__get_bool(reader)) {
			entry.value = blx__get_bytes(reader, BLX_VALUE_LEN_MAX, &entry.value_len);
		}
	} else {
		entry.totals.count = blx__get_varint(reader);
		for (i = 0; i < head->sums_count; i++) {
			entry.totals.sums[i] = (int64_t)blx__get_u64(reader);
		}
	}
	if (!blx__reader_ok(reader) || (of_group && !blx__key_valid(entry.name, entry.name_len))) {
		return BLX_EPROTO;
	}
	*ret_entry = entry;
	return 0;
}
