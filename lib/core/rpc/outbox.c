/* SPDX-License-Identifier: Apache-2.0 */
#include "core/rpc/outbox.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/mem.h"

/* A buffer that has grown larger than this is freed when it is empty. */
#define BUFFER_KEPT ((size_t)1024 * 1024)

struct blx__payload *blx__payload_create(
	struct blx__buf *buf, uint32_t crc, uint16_t kind, uint64_t id)
{
	struct blx__payload *payload = blx__buf_ok(buf) ? blx__malloc(sizeof *payload) : NULL;

	if (payload == NULL) {
		blx__buf_finish(buf);
		return NULL;
	}
	payload->refs = 1;
	PRE(buf->len >= BLX__FRAME_HEADER_SIZE);
	payload->frame = blx__buf_take(buf, &payload->len);
	payload->bytes = payload->frame + BLX__FRAME_HEADER_SIZE;
	payload->len -= BLX__FRAME_HEADER_SIZE;
	payload->crc = crc;
	blx__frame_header_make(payload->frame,
		&(struct blx__frame){.kind = kind, .id = id, .len = payload->len}, payload->crc);
	return payload;
}

void blx__payload_unref(struct blx__payload *payload)
{
	if (payload == NULL) {
		return;
	}
	PRE(payload->refs > 0);
	if (--payload->refs == 0) {
		blx__free(payload->frame);
		blx__free(payload);
	}
}

void blx__outbox_reset(struct blx__outbox *outbox)
{
	while (outbox->shares_count > 0) {
		blx__payload_unref(outbox->shares[--outbox->shares_count].payload);
	}
	blx__payload_unref(outbox->sole);
	outbox->sole = NULL;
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

/* Returns the place for len more copied bytes, behind all frames. NULL: out of memory. */
static inline uint8_t *copied_prepare(struct blx__outbox *outbox, size_t len)
{
	uint8_t *at =
		blx__buf_prepare(&outbox->copied, len + (outbox->sole != NULL ? outbox->len : 0));

	if (at == NULL) {
		outbox->copied.failed =
			false; /* its frames are whole, and there may be memory later */
	} else if (outbox->sole != NULL) {
		at = mempcpy(at, outbox->sole->frame, outbox->len);
		blx__payload_unref(outbox->sole);
		outbox->sole = NULL;
	}
	return at;
}

/* Adds a frame whose checksum is known. */
static bool add_shared(struct blx__outbox *outbox, const struct blx__frame *frame)
{
	struct blx__payload *payload = frame->shared;
	bool shares = frame->len >= BLX__OUTBOX_SHARED_MIN &&
		      outbox->shares_count < BLX__OUTBOX_SHARES_MAX;
	uint8_t header[BLX__FRAME_HEADER_SIZE];
	uint8_t *at;

	PRE(frame->payload == payload->bytes && frame->len == payload->len);

	blx__frame_header_make(header, frame, payload->crc);
	if (!shares && outbox->len == 0 && memcmp(header, payload->frame, sizeof header) == 0) {
		payload->refs++;
		outbox->sole = payload;
		return true;
	}
	at = copied_prepare(outbox, sizeof header + (shares ? 0 : frame->len));
	if (at == NULL) {
		return false;
	}
	at = mempcpy(at, header, sizeof header);
	blx__buf_commit(&outbox->copied, shares ? at : mempcpy(at, frame->payload, frame->len));
	if (shares) {
		payload->refs++;
		outbox->shares[outbox->shares_count++] =
			(struct blx__outbox_share){.at = outbox->copied.len, .payload = payload};
	}
	return true;
}

static bool add_copied(struct blx__outbox *outbox, const struct blx__frame *frame, const void *rest,
	size_t rest_len)
{
	struct blx__frame whole = {
		.kind = frame->kind, .id = frame->id, .len = frame->len + rest_len};
	uint8_t *header = copied_prepare(outbox, BLX__FRAME_HEADER_SIZE + whole.len);
	uint8_t *payload;
	uint32_t crc;

	if (header == NULL) {
		return false;
	}
	payload = header + BLX__FRAME_HEADER_SIZE;
	crc = blx__crc32c_copy(0, payload, frame->payload, frame->len);
	if (rest_len > 0) {
		crc = blx__crc32c_copy(crc, payload + frame->len, rest, rest_len);
	}
	blx__frame_header_make(header, &whole, crc);
	blx__buf_commit(&outbox->copied, payload + whole.len);
	return true;
}

bool blx__outbox_add(struct blx__outbox *outbox, const struct blx__frame *frame, const void *rest,
	size_t rest_len)
{
	PRE(frame->shared == NULL || rest_len == 0);

	if (!(frame->shared != NULL ? add_shared(outbox, frame)
				    : add_copied(outbox, frame, rest, rest_len))) {
		return false;
	}
	outbox->len += BLX__FRAME_HEADER_SIZE + frame->len + rest_len;
	POST(blx__buf_ok(&outbox->copied));
	return true;
}

const uint8_t *blx__outbox_at(const struct blx__outbox *outbox, size_t offset, size_t *ret_len)
{
	const struct blx__outbox_share *share = outbox->shares;
	const struct blx__outbox_share *end = share + outbox->shares_count;

	PRE(offset < outbox->len);

	if (outbox->sole != NULL) {
		*ret_len = outbox->len - offset;
		return outbox->sole->frame + offset;
	}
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
