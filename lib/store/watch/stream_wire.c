/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/stream_wire.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/kv/pattern.h"

#include <blixard/store.h>

#define FLAGS_KNOWN (BLX__WATCH_PREV | BLX__WATCH_NO_VALUES | BLX__WATCH_AUDIT | BLX__WATCH_GROUPS)

/* Length of an encoded struct blx__watch_head. */
#define HEAD_LEN 24

/* The same for a struct blx__watch_tail. */
#define TAIL_LEN (35 + BLX__GROUPS_MAX / 8)

enum event_flags {
	EVENT_DELETE = 1,
	EVENT_MORE = 2,
	EVENT_VALUE = 4,
	EVENT_PREV = 8,
	EVENT_CAUSE = 16,
	EVENT_SUBJECT = 32,
	EVENT_DENIAL = 64,
	EVENT_TIME = 128
};

int blx__watch_at_compare(const struct blx__watch_at *a, const struct blx__watch_at *b)
{
	if (a->revision != b->revision) {
		return a->revision < b->revision ? -1 : 1;
	}
	return a->skip < b->skip ? -1 : a->skip > b->skip;
}

static void at_put(struct blx__buf *buf, const struct blx__watch_at *at)
{
	blx__put_u64(buf, at->revision);
	blx__put_u32(buf, at->skip);
}

static struct blx__watch_at at_get(struct blx__reader *reader)
{
	struct blx__watch_at at = {.revision = blx__get_u64(reader)};

	at.skip = blx__get_u32(reader);
	return at;
}

void blx__watch_spec_put(struct blx__buf *buf, const struct blx__watch_spec *spec)
{
	if (spec->from.revision == 0) {
		PRE(spec->from.skip == 0);
	}

	blx__put_u8(buf, spec->flags);
	at_put(buf, &spec->from);
	blx__put_u32(buf, spec->wait_ms);
	blx__put_bytes(buf, spec->text, spec->text_len);
	if ((spec->flags & BLX__WATCH_AUDIT) != 0) {
		blx__put_u64(buf, spec->denial);
	}
	if ((spec->flags & BLX__WATCH_GROUPS) != 0) {
		blx__put_u8(buf, spec->start);
		blx__put_varint(buf, spec->move);
		blx__put_varint(buf, spec->least);
		blx__put_varint(buf, spec->rules);
	}
}

int blx__watch_spec_get(const void *data, size_t len, struct blx__watch_spec *ret_spec)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__watch_spec spec = {.flags = blx__get_u8(&reader)};

	spec.from = at_get(&reader);
	spec.wait_ms = blx__get_u32(&reader);
	spec.text = (const char *)blx__get_bytes(&reader, BLX__PATTERN_LEN_MAX, &spec.text_len);
	if ((spec.flags & BLX__WATCH_AUDIT) != 0) {
		spec.denial = blx__get_u64(&reader);
	}
	if ((spec.flags & BLX__WATCH_GROUPS) != 0) {
		spec.start = blx__get_u8(&reader);
		spec.move = blx__get_varint(&reader);
		spec.least = blx__get_varint(&reader);
		spec.rules = blx__get_varint(&reader);
	}
	if (!blx__reader_done(&reader) || (spec.flags & ~FLAGS_KNOWN) != 0 ||
		spec.start > BLX__WATCH_SEEK || (spec.from.revision == 0 && spec.from.skip != 0)) {
		return BLX_EPROTO;
	}
	*ret_spec = spec;
	return 0;
}

static void put_audit(struct blx__buf *buf, const struct blx__watch_event *event)
{
	if (event->time_ms != 0) {
		blx__put_varint(buf, (uint64_t)event->time_ms);
	}
	if (event->has_subject) {
		blx__subject_put(buf, &event->subject);
		blx__put_u64(buf, event->session);
		blx__put_varint(buf, event->seq);
	}
	if (event->denial != 0) {
		blx__put_u64(buf, event->denial);
		blx__put_bytes(buf, event->operation, event->operation_len);
		blx__put_bytes(buf, event->why, event->why_len);
	}
}

static void get_audit(struct blx__reader *reader, uint8_t flags, struct blx__watch_event *event)
{
	if ((flags & EVENT_TIME) != 0) {
		event->time_ms = (int64_t)blx__get_varint(reader);
	}
	event->has_subject = (flags & EVENT_SUBJECT) != 0;
	if (event->has_subject) {
		event->subject = blx__subject_get(reader);
		event->session = blx__get_u64(reader);
		event->seq = blx__get_varint(reader);
	}
	if ((flags & EVENT_DENIAL) != 0) {
		event->denial = blx__get_u64(reader);
		event->operation = (const char *)blx__get_bytes(
			reader, BLX__WATCH_OPERATION_SIZE - 1, &event->operation_len);
		event->why = (const char *)blx__get_bytes(
			reader, BLX_ERROR_MESSAGE_SIZE - 1, &event->why_len);
	}
}

void blx__watch_event_put(struct blx__buf *buf, const struct blx__watch_event *event)
{
	uint8_t flags = 0;

	PRE(event->revision > 0);
	if (event->is_delete) {
		PRE(event->value == NULL);
	}

	flags |= event->is_delete ? EVENT_DELETE : 0;
	flags |= event->more ? EVENT_MORE : 0;
	flags |= event->value != NULL ? EVENT_VALUE : 0;
	flags |= event->prev != NULL ? EVENT_PREV : 0;
	flags |= event->cause != NULL ? EVENT_CAUSE : 0;
	flags |= event->has_subject ? EVENT_SUBJECT : 0;
	flags |= event->denial != 0 ? EVENT_DENIAL : 0;
	flags |= event->time_ms != 0 ? EVENT_TIME : 0;
	blx__put_u8(buf, flags);
	blx__put_varint(buf, event->revision);
	blx__put_varint(buf, event->create_revision);
	blx__put_varint(buf, event->version);
	blx__put_varint(buf, event->prev_revision);
	blx__put_bytes(buf, event->key, event->key_len);
	if (event->value != NULL) {
		blx__put_bytes(buf, event->value, event->value_len);
	}
	if (event->prev != NULL) {
		blx__put_bytes(buf, event->prev, event->prev_len);
	}
	if (event->cause != NULL) {
		blx__put_bytes(buf, event->cause, event->cause_len);
	}
	put_audit(buf, event);
}

int blx__watch_event_get(struct blx__reader *reader, struct blx__watch_event *ret_event)
{
	struct blx__watch_event event = {0};
	uint8_t flags = blx__get_u8(reader);

	event.is_delete = (flags & EVENT_DELETE) != 0;
	event.more = (flags & EVENT_MORE) != 0;
	event.revision = blx__get_varint(reader);
	event.create_revision = blx__get_varint(reader);
	event.version = blx__get_varint(reader);
	event.prev_revision = blx__get_varint(reader);
	event.key = blx__get_bytes(reader, BLX__KEY_LEN_MAX, &event.key_len);
	if ((flags & EVENT_VALUE) != 0) {
		event.value = blx__get_bytes(reader, BLX_VALUE_LEN_MAX, &event.value_len);
	}
	if ((flags & EVENT_PREV) != 0) {
		event.prev = blx__get_bytes(reader, BLX_VALUE_LEN_MAX, &event.prev_len);
	}
	if ((flags & EVENT_CAUSE) != 0) {
		event.cause = blx__get_bytes(reader, BLX__KEY_LEN_MAX, &event.cause_len);
	}
	get_audit(reader, flags, &event);
	if (!blx__reader_ok(reader) || event.revision == 0 || event.time_ms < 0 ||
		event.time_ms > BLX__TIME_MAX_MS || !blx__key_valid(event.key, event.key_len) ||
		(event.is_delete && event.value != NULL) ||
		(event.cause != NULL && !blx__key_valid(event.cause, event.cause_len))) {
		return BLX_EPROTO;
	}
	*ret_event = event;
	return 0;
}

void blx__watch_head_put(struct blx__buf *buf, const struct blx__watch_head *head)
{
	PRE(head->next.revision > 0); /* 0 would start the watch again, with a gap */

	at_put(buf, &head->next);
	blx__put_u64(buf, head->revision);
	blx__put_u32(buf, head->count);
}

void blx__watch_head_begin(struct blx__buf *buf)
{
	blx__buf_reset(buf);
	(void)blx__buf_grow(buf, HEAD_LEN);
}

void blx__watch_head_set(struct blx__buf *buf, const struct blx__watch_head *head)
{
	size_t len = buf->len;

	PRE(len >= HEAD_LEN);

	buf->len = 0;
	blx__watch_head_put(buf, head);
	INVARIANT(buf->len == HEAD_LEN); /* or it would cover the first event */
	buf->len = len;
}

int blx__watch_head_get(struct blx__reader *reader, struct blx__watch_head *ret_head)
{
	struct blx__watch_head head = {.next = at_get(reader)};

	head.revision = blx__get_u64(reader);
	head.count = blx__get_u32(reader);
	if (!blx__reader_ok(reader) || head.next.revision == 0) {
		return BLX_EPROTO;
	}
	*ret_head = head;
	return 0;
}

void blx__watch_tail_put(struct blx__buf *buf, const struct blx__watch_tail *tail)
{
	blx__put_u8(buf, tail->turn);
	blx__put_u8(buf, tail->is_wide);
	blx__put_u8(buf, tail->group);
	blx__put_u64(buf, tail->move);
	blx__put_u64(buf, tail->other);
	blx__put_u64(buf, tail->done);
	blx__put_u64(buf, tail->rules);
	blx__buf_append(buf, tail->founded, sizeof tail->founded);
}

int blx__watch_tail_take(struct blx__reader *reader, struct blx__watch_tail *ret_tail)
{
	struct blx__watch_tail tail;
	struct blx__reader end;
	size_t i;

	if (blx__reader_left(reader) < TAIL_LEN) {
		return BLX_EPROTO;
	}
	reader->len -= TAIL_LEN;
	end = blx__reader_of(reader->data + reader->len, TAIL_LEN);
	tail.turn = blx__get_u8(&end);
	tail.is_wide = blx__get_bool(&end);
	tail.group = blx__get_u8(&end);
	tail.move = blx__get_u64(&end);
	tail.other = blx__get_u64(&end);
	tail.done = blx__get_u64(&end);
	tail.rules = blx__get_u64(&end);
	for (i = 0; i < sizeof tail.founded; i++) {
		tail.founded[i] = blx__get_u8(&end);
	}
	if (!blx__reader_done(&end) || tail.turn > BLX__TURN_EARLIER ||
		tail.group >= BLX__GROUPS_MAX || tail.other == UINT64_MAX) {
		return BLX_EPROTO;
	}
	*ret_tail = tail;
	return 0;
}
