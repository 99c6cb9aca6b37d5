/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/slots.h"

#include "support/test.h"

#include <string.h>

#define KEY(text) (const uint8_t *)(text), sizeof(text) - 1

static const struct blx__prefix acct = {.slots = 256, .len = 6, .key = "x\0acct"};

/* Stored data depends on these numbers. They were computed apart from the library. */
Test(slots, the_hash_never_changes)
{
	struct blx__prefix thousand = acct;

	thousand.slots = 1000;

	cr_assert_eq(blx__shard_hash(KEY("")), UINT64_C(0xf52a15e9a9b5e89b));
	cr_assert_eq(blx__shard_hash(KEY("a")), UINT64_C(0x02c0bdbf481420f8));
	cr_assert_eq(blx__shard_hash(KEY("alice")), UINT64_C(0xc5d1556d66774a5c));
	cr_assert_eq(blx__shard_hash(KEY("\xff\x80")), UINT64_C(0xce476189e98c0818));
	cr_assert_eq(blx__shard_hash(KEY("account-0000000042")), UINT64_C(0x5348607388204cb9));
	cr_assert_eq(blx__prefix_slot(&acct, KEY("x\0acct\0alice")), 92);
	cr_assert_eq(blx__prefix_slot(&acct, KEY("x\0acct\0alice\0deep\0er")), 92);
	cr_assert_eq(blx__prefix_slot(&thousand, KEY("x\0acct\0alice")), 572);
}

Test(slots, only_keys_below_the_prefix_have_a_shard_key)
{
	cr_assert_eq(blx__prefix_shard_len(&acct, KEY("x\0acct\0a")), 8);
	cr_assert_eq(blx__prefix_shard_len(&acct, KEY("x\0acct\0ab\0c")), 9);
	cr_assert_eq(blx__prefix_shard_len(&acct, KEY("x\0acct")), 0);
	cr_assert_eq(blx__prefix_shard_len(&acct, KEY("x\0accts\0a")), 0);
	cr_assert_eq(blx__prefix_shard_len(&acct, KEY("y\0acct\0a")), 0);
	cr_assert_eq(blx__prefix_shard_len(&acct, KEY("")), 0);
}

Test(slots, prefixes_overlap_by_whole_components)
{
	const struct blx__prefix above = {.slots = 1, .len = 1, .key = "x"};
	const struct blx__prefix beside = {.slots = 256, .len = 5, .key = "x\0acc"};

	cr_assert(blx__prefix_is_within(&acct, KEY("")));
	cr_assert(blx__prefix_is_within(&acct, KEY("x\0acct")));
	cr_assert_not(blx__prefix_is_within(&acct, KEY("x\0acct\0a")));
	cr_assert(blx__prefix_overlaps(&acct, &above));
	cr_assert(blx__prefix_overlaps(&above, &acct));
	cr_assert_not(blx__prefix_overlaps(&acct, &beside));
	cr_assert_not(blx__prefix_overlaps(&beside, &acct));
}

static bool slice_reads(const struct blx__buf *buf, size_t len, struct blx__slice *ret_slice)
{
	struct blx__reader reader = blx__reader_of(buf->data, len);

	blx__slice_get(&reader, ret_slice);
	return blx__reader_done(&reader);
}

Test(slots, a_slice_of_any_size_is_read_back_and_no_part_of_it)
{
	static const uint16_t sizes[] = {1, 7, 8, 9, 1023, BLX__SLOTS_MAX};
	struct blx__buf buf = {0};
	size_t i;

	for (i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
		struct blx__slice slice = {.prefix = acct};
		struct blx__slice back;
		size_t len;

		slice.prefix.slots = sizes[i];
		slice.slots = blx__slots_all(&slice.prefix);
		blx__buf_reset(&buf);
		blx__slice_put(&buf, &slice);

		cr_assert(slice_reads(&buf, buf.len, &back));
		cr_assert(blx__prefix_equal(&back.prefix, &slice.prefix));
		cr_assert_eq(blx__slots_count(&back.slots), sizes[i]);
		for (len = 0; len < buf.len; len++) {
			cr_assert_not(slice_reads(&buf, len, &back));
		}
	}
	blx__buf_finish(&buf);
}

Test(slots, a_slot_beyond_the_last_and_a_prefix_of_the_system_are_refused)
{
	struct blx__slice beyond = {.prefix = {.slots = 7, .len = 1, .key = "a"}};
	struct blx__slice system = {.prefix = {.slots = 7, .len = 4, .key = ":vms"}};
	struct blx__buf buf = {0};
	struct blx__slice back;

	blx__slots_add(&beyond.slots, 7);
	blx__slice_put(&buf, &beyond);
	cr_assert_not(slice_reads(&buf, buf.len, &back));

	blx__buf_reset(&buf);
	blx__slice_put(&buf, &system);
	cr_assert_not(slice_reads(&buf, buf.len, &back));
	blx__buf_finish(&buf);
}

static const struct blx__prefix services = {.slots = 1000, .len = 9, .key = ":services"};

/* Stored data depends on this, too: 0x66774a5c are the low bits of the hash of "alice". */
Test(slots, all_records_of_a_service_have_one_slot_and_one_lock)
{
	char id[] = "0123456789abcdef";

	blx__migration_id_mark(id, "alice");

	cr_assert_str_eq(id, "0123456766774a5c");
	cr_assert_eq(blx__prefix_slot(&services, KEY(":services\0alice")), 0x66774a5c % 1000);
	cr_assert_eq(blx__prefix_lock(&services, KEY(":placement\0alice")), 0x66774a5c);
	cr_assert_eq(blx__prefix_lock(&services, KEY(":vms\0alice\0below")), 0x66774a5c);
	cr_assert_eq(blx__prefix_lock(&services, KEY(":migrations\0x-66774a5c")), 0x66774a5c);
	cr_assert_eq(blx__prefix_lock(&services, KEY(":migrations\0alice")), 0x66774a5c);
	cr_assert_neq(blx__prefix_lock(&services, KEY(":services\0x-66774a5c")), 0x66774a5c);
	cr_assert_eq(blx__service_hash("%61lice"), 0x66774a5c);
}

Test(slots, the_other_records_of_the_system_are_in_no_slot)
{
	cr_assert_eq(blx__prefix_shard_len(&services, KEY(":reservations\0alice")), 0);
	cr_assert_eq(blx__prefix_shard_len(&services, KEY(":migrated\0alice")), 0);
	cr_assert_eq(blx__prefix_shard_len(&services, KEY(":vms")), 0);
	cr_assert(blx__prefix_is_within(&services, KEY(":vms")));
	cr_assert_not(blx__prefix_is_within(&services, KEY(":nodes")));
	cr_assert(blx__prefix_key_valid(KEY(":services")));
	cr_assert_not(blx__prefix_key_valid(KEY(":vms")));
	cr_assert_not(blx__prefix_key_valid(KEY(":services\0alice")));
}
