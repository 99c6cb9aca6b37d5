/* SPDX-License-Identifier: Apache-2.0 */
/* Entries of format 1, with what the fixtures of tests/releases/ cannot have: retries. */
#include "core/base/codec.h"
#include "entries.h"
#include "store/machine/session/caller_v1.h"
#include "support/test.h"

#include <string.h>

static struct entries e;

static void begin(void)
{
	entries_init(&e);
}

static void end(void)
{
	entries_finish(&e);
}

/* Applies an entry with one put in session 5. Nobody waits for its reply. */
static void put_v1(uint64_t seq, uint64_t acked, const char *key, const char *value)
{
	struct blx__buf entry;
	struct blx__buf body;

	blx__buf_init(&entry);
	blx__buf_init(&body);
	entries_body(&body, BLX__TXN_PUT, key, value, strlen(value));
	blx__put_u8(&entry, 1);
	(void)blx__buf_grow(&entry, 3 * sizeof(uint64_t));
	blx__put_u64(&entry, (uint64_t)e.time_ms);
	blx__put_u32(&entry, 1);
	blx__put_u32(&entry, (uint32_t)(1 + 4 * sizeof(uint64_t) + body.len));
	blx__put_u8(&entry, BLX__COMMAND_TXN);
	blx__put_u64(&entry, 5);
	blx__put_u64(&entry, (uint64_t)ENTRIES_TIME_MS);
	blx__put_u64(&entry, seq);
	blx__put_u64(&entry, acked);
	blx__buf_append(&entry, body.data, body.len);
	blx__entry_end(&entry);
	cr_assert_eq(
		blx__machine_apply(e.machine, ++e.index, 1, entry.data, entry.len, NULL, NULL), 0);
	blx__buf_finish(&entry);
	blx__buf_finish(&body);
}

Test(machine_v1, a_retry_in_the_log_is_applied_once, .init = begin, .fini = end)
{
	put_v1(2, 1, "a", "1");
	put_v1(1, 1, "a", "1");
	cr_assert_eq(blx__machine_revision(e.machine), 2);
	put_v1(2, 1, "a", "1");
	put_v1(3, 2, "a", "1");
	put_v1(1, 1, "a", "1");
	cr_assert_eq(blx__machine_revision(e.machine), 3);
}

Test(machine_v1, a_retry_after_a_snapshot_is_applied_once, .init = begin, .fini = end)
{
	struct blx__image *image;
	struct blx__image *copy;

	put_v1(1, 1, "a", "1");
	image = blx__machine_pin(e.machine);
	copy = entries_copy_image(image);
	cr_assert_eq(blx__machine_restore(e.machine, copy), 0);
	blx__image_unref(copy);
	blx__image_unref(image);
	put_v1(1, 1, "a", "1");
	cr_assert_eq(blx__machine_revision(e.machine), 1);
}

Test(machine_v1, a_later_entry_cannot_repeat_a_write, .init = begin, .fini = end)
{
	put_v1(1, 1, "a", "1");
	cr_assert_eq(entries_write(&e, 5, 1, 1, "a")->code, BLX_ESESSION);
	cr_assert_eq(blx__machine_revision(e.machine), 1);
}

Test(machine_v1, a_session_that_is_cut_off_is_damaged)
{
	/* The head is 36 bytes, and ends with acked. The reply has a body of one byte. */
	static const uint8_t state[44] = {[28] = 1, [36] = 1, [41] = 7, [42] = 1};
	uint64_t offset = 0;
	struct blx__buf buf;
	size_t len;

	blx__buf_init(&buf);
	for (len = 0; len <= sizeof state; len++) {
		cr_assert_eq(blx__caller_convert_v1(5, state, len, &buf, &offset),
			len == 36 || len == sizeof state ? 0 : BLX_ECORRUPT, "%zu bytes", len);
	}
	blx__buf_finish(&buf);
}
