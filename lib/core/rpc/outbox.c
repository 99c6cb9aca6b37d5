/* SPDX-License-Identifier: Apache-2.0 */
#include "core/rpc/outbox.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/mem.h"

/* A buffer that has grown larger than this is freed when it is empty. */
#define BUFFER_KEPT ((size_t)1024 * 1024)

struct blx__payload *blx__payload_create(struct blx__buf *buf)
{
	struct blx__payload *payload = blx__buf_ok(buf) ? blx__malloc(sizeof *payload) : NULL;

	if (payload == NULL) {
		blx__buf_finish(buf);
		return NULL;
	}
	payload->refs = 1;
	payload->bytes = blx__buf_take(buf, &payload->len);
	payload->crc = blx__crc32c(0, payload->bytes, payload->len);
	return payload;
}

void blx__payload_unref(struct blx__payload *payload)
{
	if (payload == NULL) {
		return;
	}
	PRE(payload->refs > 0);
	if (--payload->refs == 0) {
		blx__free(payload->bytes);
		blx__free(payload);
	}
}

void blx__outbox_reset(struct blx__outbox *outbox)
{
	while (outbox->shares_count > 0) {
		blx__payload_unref(outbox->shares[--outbox->shares_count].payload);
	}
	outbox->len = 0;
	if (outbox->copied.cap > BUFFER_KEPT) {
		blx__buf_finish(&outbox->copied);
	}
	blx__buf_reset(&outbox->copied);
}

void blx__outbox_finish(struct blx__outbox *outbox)
{
	blx__outbox_reset(outbox);
	blx__buf_finish(&outbox->copied);
}

static uint32_t crc_of(const struct blx__frame *frame, const void *rest, size_t rest_len)
{
	if (frame->shared == NULL) {
		uint32_t crc = blx__crc32c(0, frame->payload, frame->len);

		return rest_len > 0 ? blx__crc32c(crc, rest, rest_len) : crc;
	}
	PRE(frame->payload == frame->shared->bytes && frame->len == frame->shared->len);
	PRE(rest_len == 0);
	return frame->shared->crc;
}

bool blx__outbox_add(struct blx__outbox *outbox, const struct blx__frame *frame, const void *rest,
	size_t rest_len)
{
	struct blx__frame whole = {
		.kind = frame->kind, .id = frame->id, .len = frame->len + rest_len};
	bool shares = frame->shared != NULL && frame->len >= BLX__OUTBOX_SHARED_MIN &&
		      outbox->shares_count < BLX__OUTBOX_SHARES_MAX;
	struct blx__buf *copied = &outbox->copied;
	uint8_t header[BLX__FRAME_HEADER_SIZE];

	if (!blx__buf_reserve(copied, sizeof header + (shares ? 0 : whole.len))) {
		copied->failed = false; /* its frames are whole, and there may be memory later */
		return false;
	}
	blx__frame_header_make(header, &whole, crc_of(frame, rest, rest_len));
	blx__buf_append(copied, header, sizeof header);
	if (shares) {
		frame->shared->refs++;
		outbox->shares[outbox->shares_count++] =
			(struct blx__outbox_share){.at = copied->len, .payload = frame->shared};
	} else {
		blx__buf_append(copied, frame->payload, frame->len);
		blx__buf_append(copied, rest, rest_len);
	}
	outbox->len += sizeof header + whole.len;
	POST(blx__buf_ok(copied));
	return true;
}

const uint8_t *blx__outbox_at(const struct blx__outbox *outbox, size_t offset, size_t *ret_len)
{
	const struct blx__outbox_share *share = outbox->shares;
	const struct blx__outbox_share *end = share + outbox->shares_count;

	PRE(offset < outbox->len);

	for (; share < end && offset >= share->at; share++) {
		if (offset - share->at < share->payload->len) {
			*ret_len = share->payload->len - (offset - share->at);
			return share->payload->bytes + (offset - share->at);
		}
		offset -= share->payload->len;
	}
	INVARIANT(offset < outbox->copied.len);
	*ret_len = (share < end ? share->at : outbox->copied.len) - offset;
	return outbox->copied.data + offset;
}
