/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/protocol.h"

#include "core/base/assert.h"
#include "core/base/redact.h"
#include "store/kv/path.h"

#include <blixard/call.h>
#include <string.h>

bool blx__function_is_name(const char *name)
{
	return name != NULL && name[0] != '\0' && strlen(name) < BLX_CALL_NAME_SIZE;
}

/* A refusal has no body. This byte in its place says that it holds for all copies. Older members
 * and clients do not look at it, and would refuse anything new before it. */
static const uint8_t for_all_copies = 1;

void blx__call_head_put(struct blx__buf *buf, const struct blx__call_head *head)
{
	PRE((head->flags & ~BLX__CALL_FLAGS) == 0); /* the receiver would refuse others */

	blx__put_u8(buf, head->op);
	blx__put_u8(buf, head->flags);
	blx__put_u32(buf, head->timeout_ms);
	blx__put_varint(buf, head->group);
	blx__ext_put(buf, BLX__FORMAT_CALL, &head->ext);
}

int blx__call_head_get(struct blx__reader *reader, struct blx__call_head *ret_head)
{
	struct blx__call_head head = {0};
	int rv;

	head.op = blx__get_u8(reader);
	head.flags = blx__get_flags(reader, BLX__CALL_FLAGS);
	head.timeout_ms = blx__get_u32(reader);
	head.group = blx__get_varint(reader);
	rv = blx__ext_get(reader, BLX__FORMAT_CALL, &head.ext);
	if (rv == 0) {
		*ret_head = head;
	}
	return rv;
}

void blx__call_subject_put(struct blx__buf *items, const struct blx__subject *subject)
{
	struct blx__ext_item item = {.number = BLX__CALL_SUBJECT, .required = true};
	struct blx__buf bytes;

	blx__buf_init(&bytes);
	blx__subject_put(&bytes, subject);
	item.data = bytes.data;
	item.len = bytes.len;
	blx__ext_add(items, &item);
	items->failed = items->failed || !blx__buf_ok(&bytes);
	blx__buf_finish(&bytes);
}

bool blx__call_subject_get(const struct blx__ext *ext, struct blx__subject *ret_subject)
{
	struct blx__ext_item item;
	struct blx__reader reader;

	*ret_subject = (struct blx__subject){0};
	if (!blx__ext_find(ext, BLX__CALL_SUBJECT, &item)) {
		return true;
	}
	reader = blx__reader_of(item.data, item.len);
	*ret_subject = blx__subject_get(&reader);
	return blx__reader_done(&reader);
}

void blx__call_parts_put(struct blx__buf *items, uint32_t bytes)
{
	uint8_t number[sizeof bytes];
	struct blx__ext_item item = {
		.number = BLX__CALL_PARTS, .data = number, .len = sizeof number};

	blx__store_u32(number, bytes);
	blx__ext_add(items, &item);
}

uint32_t blx__call_parts_get(const struct blx__ext *ext)
{
	struct blx__ext_item item;
	struct blx__reader reader;
	uint32_t bytes;

	if (!blx__ext_find(ext, BLX__CALL_PARTS, &item)) {
		return 0;
	}
	reader = blx__reader_of(item.data, item.len);
	bytes = blx__get_u32(&reader);
	return blx__reader_done(&reader) ? bytes : 0;
}

int blx__response_outcome(const struct blx__response *response, bool sent_before)
{
	return response->outcome == BLX_OUTCOME_NOT_APPLIED && sent_before &&
			       !response->for_all_copies
		       ? BLX_OUTCOME_UNKNOWN
		       : response->outcome;
}

void blx__response_put(struct blx__buf *buf, const struct blx__response *response)
{
	enum { OUTCOME_AT = 4, REVISION_AT = 5, MESSAGE_AT = 13 };
	bool is_marked = response->code != 0 && response->for_all_copies;
	const uint8_t *body = is_marked ? &for_all_copies : response->body;
	size_t body_len = is_marked ? sizeof for_all_copies : response->body_len;
	uint8_t *at = blx__buf_prepare(
		buf, MESSAGE_AT + 2 * BLX__VARINT_LEN_MAX + response->message_len + body_len);

	PRE(response->code <= 0);
	PRE(response->outcome >= BLX_OUTCOME_NONE);
	PRE(response->outcome <= BLX_OUTCOME_UNKNOWN);

	if (at == NULL) {
		return;
	}
	blx__store_u32(at, (uint32_t)-response->code);
	at[OUTCOME_AT] = (uint8_t)response->outcome;
	blx__store_u64(at + REVISION_AT, response->revision);
	at = blx__store_bytes(at + MESSAGE_AT, response->message, response->message_len);
	blx__buf_commit(buf, blx__store_bytes(at, body, body_len));
}

int blx__response_get(const void *data, size_t len, struct blx__response *ret_response)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__response response = {0};
	uint32_t code = blx__get_u32(&reader);

	response.outcome = blx__get_u8(&reader);
	response.revision = blx__get_u64(&reader);
	response.message = (const char *)blx__get_bytes(
		&reader, BLX_ERROR_MESSAGE_SIZE - 1, &response.message_len);
	response.body = blx__get_bytes(&reader, len, &response.body_len);
	if (!blx__reader_done(&reader) || code > 1000 || response.outcome > BLX_OUTCOME_UNKNOWN) {
		return BLX_EPROTO;
	}
	response.code = -(int)code;
	if (code != 0 && response.body_len == sizeof for_all_copies &&
		response.body[0] == for_all_copies) {
		response.for_all_copies = true;
		response.body_len = 0;
	}
	*ret_response = response;
	return 0;
}

int blx__response_error(const struct blx__response *response, blx_error *error)
{
	PRE(response->code < 0);

	if (error != NULL) {
		size_t len = response->message_len;

		if (len > sizeof error->message - 1) {
			len = sizeof error->message - 1;
		}
		error->code = response->code;
		error->outcome = response->outcome;
		error->revision = response->revision;
		if (len > 0) {
			memcpy(error->message, response->message, len);
		}
		error->message[len] = '\0';
		blx__redact_tokens(error->message);
	}
	return response->code;
}

void blx__get_put(struct blx__buf *buf, const struct blx__get *get)
{
	PRE(get->key_len <= BLX__KEY_LEN_MAX);

	blx__fresh_put(buf, &get->fresh);
	blx__put_bytes(buf, get->key, get->key_len);
}

int blx__get_get(const void *data, size_t len, struct blx__get *ret_get)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__fresh fresh = blx__fresh_get(&reader);
	size_t key_len;
	const uint8_t *key = blx__get_bytes(&reader, BLX__KEY_LEN_MAX, &key_len);

	if (!blx__reader_done(&reader)) {
		return BLX_EPROTO;
	}
	*ret_get = (struct blx__get){.fresh = fresh, .key = key, .key_len = key_len};
	return 0;
}

/* Five numbers, and the length of the value. */
#define GOT_HEAD_MAX (5 * 8 + 10)

void blx__got_put(struct blx__buf *buf, const struct blx__got *got)
{
	PRE(got->create_revision <= got->mod_revision);
	PRE(got->mod_revision <= got->revision); /* value and revision are of one state */

	(void)blx__buf_reserve(buf, GOT_HEAD_MAX + got->value_len); /* or it would grow twice */
	blx__put_u64(buf, got->revision);
	blx__put_u64(buf, got->age_ms);
	blx__put_u64(buf, got->create_revision);
	blx__put_u64(buf, got->mod_revision);
	blx__put_u64(buf, got->version);
	blx__put_bytes(buf, got->value, got->value_len);
}

int blx__got_get(const void *data, size_t len, struct blx__got *ret_got)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__got got = {0};

	got.revision = blx__get_u64(&reader);
	got.age_ms = blx__get_u64(&reader);
	got.create_revision = blx__get_u64(&reader);
	got.mod_revision = blx__get_u64(&reader);
	got.version = blx__get_u64(&reader);
	got.value = blx__get_bytes(&reader, len, &got.value_len);
	if (!blx__reader_done(&reader)) {
		return BLX_EPROTO;
	}
	*ret_got = got;
	return 0;
}
