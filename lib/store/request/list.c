/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/list.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "store/kv/path.h"

#include <blixard/store.h>

enum entry_flags { ENTRY_HAS_VALUE = 1, ENTRY_HAS_CHILDREN = 2, ENTRY_CARRIES_VALUE = 4 };

void blx__list_spec_put(struct blx__buf *buf, const struct blx__list_spec *spec)
{
	blx__fresh_put(buf, &spec->fresh);
	blx__put_u8(buf, spec->flags);
	blx__put_u32(buf, spec->limit);
	blx__put_u64(buf, spec->cursor);
	blx__put_bytes(buf, spec->key, spec->key_len);
	blx__put_bytes(buf, spec->after, spec->after_len);
	if ((spec->flags & BLX__LIST_KEYS) != 0) {
		blx__put_bytes(buf, spec->keys, spec->keys_len);
	}
	if ((spec->flags & BLX__LIST_PART) != 0) {
		blx__put_u8(buf, spec->parts);
	}
}

static bool keys_are_valid(const struct blx__list_spec *spec)
{
	struct blx__reader reader = blx__reader_of(spec->keys, spec->keys_len);
	size_t count = 0;

	while (blx__reader_left(&reader) > 0) {
		size_t len;
		const uint8_t *key = blx__get_bytes(&reader, BLX__KEY_LEN_MAX, &len);

		if (!blx__reader_ok(&reader) || !blx__key_valid(key, len) ||
			++count > BLX_GET_MANY_MAX) {
			return false;
		}
	}
	return true;
}

int blx__list_spec_get(const void *data, size_t len, struct blx__list_spec *ret_spec)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__list_spec spec = {.fresh = blx__fresh_get(&reader)};

	spec.flags = blx__get_flags(
		&reader, BLX__LIST_NO_VALUES | BLX__LIST_TREE | BLX__LIST_KEYS | BLX__LIST_PART);
	spec.limit = blx__get_u32(&reader);
	spec.cursor = blx__get_u64(&reader);
	spec.key = blx__get_bytes(&reader, BLX__KEY_LEN_MAX, &spec.key_len);
	spec.after = blx__get_bytes(&reader, BLX__KEY_LEN_MAX, &spec.after_len);
	if ((spec.flags & BLX__LIST_KEYS) != 0) {
		spec.keys = blx__get_bytes(&reader, len, &spec.keys_len);
	}
	if ((spec.flags & BLX__LIST_PART) != 0) {
		spec.parts = blx__get_u8(&reader);
	}
	if (!blx__reader_done(&reader) || !blx__key_valid(spec.key, spec.key_len) ||
		!blx__key_valid(spec.after, spec.after_len) || !keys_are_valid(&spec)) {
		return BLX_EPROTO;
	}
	*ret_spec = spec;
	return 0;
}

void blx__list_entry_put(struct blx__buf *buf, const struct blx__list_entry *entry)
{
	uint8_t flags = 0;

	if (entry->value != NULL) {
		PRE(entry->has_value); /* blx__list_entry_get() refuses the opposite */
	}

	if (entry->has_value) {
		flags |= ENTRY_HAS_VALUE;
	}
	if (entry->has_children) {
		flags |= ENTRY_HAS_CHILDREN;
	}
	if (entry->value != NULL) {
		flags |= ENTRY_CARRIES_VALUE;
	}
	blx__put_u8(buf, flags);
	blx__put_bytes(buf, entry->name, entry->name_len);
	if (entry->has_value) {
		blx__put_varint(buf, entry->create_revision);
		blx__put_varint(buf, entry->mod_revision);
		blx__put_varint(buf, entry->version);
	}
	if (entry->value != NULL) {
		blx__put_bytes(buf, entry->value, entry->value_len);
	}
}

int blx__list_entry_get(struct blx__reader *reader, struct blx__list_entry *ret_entry)
{
	struct blx__list_entry entry = {0};
	uint8_t flags =
		blx__get_flags(reader, ENTRY_HAS_VALUE | ENTRY_HAS_CHILDREN | ENTRY_CARRIES_VALUE);

	entry.has_value = (flags & ENTRY_HAS_VALUE) != 0;
	entry.has_children = (flags & ENTRY_HAS_CHILDREN) != 0;
	entry.name = blx__get_bytes(reader, BLX__KEY_LEN_MAX, &entry.name_len);
	if (entry.has_value) {
		entry.create_revision = blx__get_varint(reader);
		entry.mod_revision = blx__get_varint(reader);
		entry.version = blx__get_varint(reader);
	}
	if ((flags & ENTRY_CARRIES_VALUE) != 0) {
		entry.value = blx__get_bytes(reader, BLX_VALUE_LEN_MAX, &entry.value_len);
	}
	if (!blx__reader_ok(reader) || !blx__key_valid(entry.name, entry.name_len) ||
		(entry.value != NULL && !entry.has_value)) {
		return BLX_EPROTO;
	}
	*ret_entry = entry;
	return 0;
}

void blx__list_head_put(struct blx__buf *buf, const struct blx__list_head *head)
{
	blx__put_u64(buf, head->revision);
	blx__put_u64(buf, head->age_ms);
	blx__put_u8(buf, head->more);
	blx__put_u64(buf, head->cursor);
	blx__put_u32(buf, head->count);
}

int blx__list_head_get(struct blx__reader *reader, struct blx__list_head *ret_head)
{
	struct blx__list_head head = {0};

	head.revision = blx__get_u64(reader);
	head.age_ms = blx__get_u64(reader);
	head.more = blx__get_bool(reader);
	head.cursor = blx__get_u64(reader);
	head.count = blx__get_u32(reader);
	if (!blx__reader_ok(reader)) {
		return BLX_EPROTO;
	}
	*ret_head = head;
	return 0;
}

const uint8_t *blx__list_revisions_get(struct blx__reader *reader, size_t *ret_count)
{
	*ret_count = 0;
	if (blx__reader_left(reader) <= BLX__LIST_REVISION_LEN) {
		return NULL;
	}
	*ret_count = blx__get_u8(reader);
	return blx__get_raw(reader, *ret_count * BLX__LIST_REVISION_LEN);
}
