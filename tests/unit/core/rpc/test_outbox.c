/* SPDX-License-Identifier: Apache-2.0 */
#include "core/rpc/outbox.h"

#include "core/base/crc32c.h"
#include "core/base/rng.h"
#include "support/test.h"

static struct blx__payload *payload_of(struct blx__rng *rng, size_t len)
{
	struct blx__buf buf;

	len += BLX__FRAME_HEADER_SIZE;
	blx__buf_init(&buf);
	while (buf.len < len) {
		uint64_t word = blx__rng_u64(rng);

		blx__buf_append(&buf, &word, sizeof word);
	}
	buf.len = len;
	return blx__payload_create(&buf,
		blx__crc32c(0, buf.data + BLX__FRAME_HEADER_SIZE, len - BLX__FRAME_HEADER_SIZE),
		BLX__FRAME_KIND_FIRST, 0);
}

static void add(struct blx__outbox *outbox, struct blx__payload *payload, bool shared)
{
	struct blx__frame frame = {.kind = BLX__FRAME_KIND_FIRST,
		.payload = payload->bytes,
		.len = payload->len,
		.shared = shared ? payload : NULL};

	cr_assert(blx__outbox_add(outbox, &frame, NULL, 0));
}

Test(outbox, large_payload_is_held_until_each_outbox_has_dropped_it)
{
	struct blx__outbox outboxes[2] = {{0}};
	struct blx__payload *payload;
	struct blx__rng rng;
	size_t len;

	blx__rng_init(&rng, 1);
	payload = payload_of(&rng, BLX__OUTBOX_SHARED_MIN);
	add(&outboxes[0], payload, true);
	add(&outboxes[1], payload, true);
	cr_assert_eq(blx__outbox_at(&outboxes[1], BLX__FRAME_HEADER_SIZE, &len), payload->bytes);
	cr_assert_eq(payload->refs, 3);

	blx__outbox_finish(&outboxes[0]);
	blx__outbox_finish(&outboxes[1]);
	cr_assert_eq(payload->refs, 1);
	blx__payload_unref(payload);
}

static void assert_reads_as(
	struct blx__rng *rng, const struct blx__outbox *outbox, const struct blx__buf *wanted)
{
	size_t offset = 0;
	size_t len;

	cr_assert_eq(outbox->len, wanted->len);
	while (offset < outbox->len) {
		const uint8_t *bytes = blx__outbox_at(outbox, offset, &len);

		cr_assert(len > 0 && len <= wanted->len - offset);
		cr_assert_eq(memcmp(bytes, wanted->data + offset, len), 0);
		offset += 1 + blx__rng_below(rng, len);
	}
}

Test(outbox, shared_payloads_give_the_bytes_that_copied_ones_give)
{
	struct blx__outbox sharing = {0};
	struct blx__outbox copying = {0};
	struct blx__rng rng;
	unsigned count;
	unsigned i;

	blx__rng_init(&rng, 2);
	for (count = 1; count <= 4 * BLX__OUTBOX_SHARES_MAX; count++) {
		for (i = 0; i < count; i++) {
			struct blx__payload *payload =
				payload_of(&rng, blx__rng_below(&rng, 2 * BLX__OUTBOX_SHARED_MIN));

			add(&sharing, payload, true);
			add(&copying, payload, false);
			blx__payload_unref(payload);
		}
		assert_reads_as(&rng, &sharing, &copying.copied);
		blx__outbox_reset(&sharing);
		blx__outbox_reset(&copying);
	}
	blx__outbox_finish(&sharing);
	blx__outbox_finish(&copying);
}

Test(outbox, small_shared_frame_is_copied_only_when_another_frame_follows)
{
	struct blx__outbox sharing = {0};
	struct blx__outbox copying = {0};
	struct blx__payload *payload;
	struct blx__rng rng;
	unsigned count;
	size_t len;

	blx__rng_init(&rng, 3);
	payload = payload_of(&rng, 2000);
	for (count = 1; count <= 3; count++) {
		add(&sharing, payload, count != 2);
		add(&copying, payload, false);
		cr_assert_eq(blx__outbox_at(&sharing, 0, &len) == payload->frame, count == 1);
		cr_assert_eq(len, sharing.len); /* one write sends all */
		assert_reads_as(&rng, &sharing, &copying.copied);
	}
	blx__outbox_reset(&sharing);
	add(&sharing, payload, true);
	cr_assert_eq(payload->refs, 2);
	blx__outbox_finish(&sharing);
	blx__outbox_finish(&copying);
	cr_assert_eq(payload->refs, 1);
	blx__payload_unref(payload);
}
