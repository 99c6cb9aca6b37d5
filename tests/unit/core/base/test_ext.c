/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/ext.h"
#include "core/base/mem.h"
#include "core/base/rng.h"
#include "support/test.h"

#include <blixard/error.h>
#include <string.h>

static struct blx__buf items;
static struct blx__buf bytes;

static void begin(void)
{
	blx__buf_init(&items);
	blx__buf_init(&bytes);
}

static void end(void)
{
	blx__buf_finish(&items);
	blx__buf_finish(&bytes);
}

static void add(uint64_t number, bool required, const char *text)
{
	struct blx__ext_item item = {.number = number,
		.required = required,
		.data = (const uint8_t *)text,
		.len = strlen(text)};

	blx__ext_add(&items, &item);
}

/* Appends the items as bytes of an extension, without the checks of blx__ext_put(). */
static void put(void)
{
	blx__put_bytes(&bytes, items.data, items.len);
}

/* Reads from memory of exactly that length, so that the sanitizer finds reads past the end. */
static int get(size_t len, struct blx__ext *ret_ext)
{
	uint8_t *copy = blx__memdup(bytes.data, len);
	struct blx__reader reader = blx__reader_of(copy, len);
	int rv = blx__ext_get(&reader, BLX__FORMAT_COMMAND, ret_ext);

	cr_assert_eq(blx__reader_ok(&reader), rv != BLX_EPROTO);
	if (rv == 0) {
		ret_ext->data = bytes.data + (ret_ext->data - copy);
	}
	blx__free(copy);
	return rv;
}

Test(ext, without_items_takes_one_byte, .init = begin, .fini = end)
{
	struct blx__ext ext = {0};

	blx__ext_put(&bytes, BLX__FORMAT_COMMAND, &ext);
	cr_assert_eq(bytes.len, 1);
	cr_assert_eq(get(1, &ext), 0);
	cr_assert_eq(ext.len, 0);
}

Test(ext, keeps_unknown_items_unless_they_are_required, .init = begin, .fini = end)
{
	struct blx__ext_item item;
	struct blx__ext ext;
	struct blx__buf again;

	add(1, false, "one");
	add(700, false, "");
	put();
	cr_assert_eq(get(bytes.len, &ext), 0);
	cr_assert(blx__ext_find(&ext, 1, &item));
	cr_assert_eq(item.len, 3);
	cr_assert_arr_eq(item.data, "one", 3);
	cr_assert(blx__ext_find(&ext, 700, &item));
	cr_assert_eq(item.len, 0);
	cr_assert_not(blx__ext_find(&ext, 2, &item));

	blx__buf_init(&again);
	blx__ext_put(&again, BLX__FORMAT_COMMAND, &ext);
	cr_assert_eq(again.len, bytes.len);
	cr_assert_arr_eq(again.data, bytes.data, bytes.len);
	blx__buf_finish(&again);
}

Test(ext, refuses_unknown_required_items, .init = begin, .fini = end)
{
	struct blx__ext ext;

	add(1, false, "one");
	add(5, true, "five");
	put();
	cr_assert_eq(get(bytes.len, &ext), BLX_EVERSION);

	ext = (struct blx__ext){.data = items.data, .len = items.len};
	cr_assert_eq(blx__ext_check(&ext, 1u << 5), 0);
	cr_assert_eq(blx__ext_check(&ext, 1u << 1), BLX_EVERSION);
	add(64, true, "");
	ext = (struct blx__ext){.data = items.data, .len = items.len};
	cr_assert_eq(blx__ext_check(&ext, UINT64_MAX), BLX_EVERSION, "no bit stands for it");
}

Test(ext, truncated_at_any_byte_is_malformed, .init = begin, .fini = end)
{
	struct blx__ext ext;
	size_t len;

	add(1, false, "one");
	add(300, false, "another");
	put();
	for (len = 0; len < bytes.len; len++) {
		cr_assert_eq(get(len, &ext), BLX_EPROTO, "%zu bytes", len);
	}
	for (len = 1; len < items.len; len++) {
		int rv;

		blx__buf_reset(&bytes);
		blx__put_bytes(&bytes, items.data, len);
		rv = get(bytes.len, &ext);
		/* The first item ends after five bytes. */
		cr_assert_eq(rv, len == 5 ? 0 : BLX_EPROTO, "%zu bytes of items", len);
	}
}

Test(ext, items_out_of_order_are_malformed, .init = begin, .fini = end)
{
	struct blx__ext ext;

	add(2, false, "");
	add(2, false, "");
	put();
	cr_assert_eq(get(bytes.len, &ext), BLX_EPROTO);
	blx__buf_reset(&items);
	blx__buf_reset(&bytes);
	add(2, false, "");
	add(1, true, "");
	put();
	cr_assert_eq(get(bytes.len, &ext), BLX_EPROTO);
}

Test(ext, any_bytes_are_read_or_refused, .init = begin, .fini = end)
{
	struct blx__ext_item item;
	struct blx__ext ext;
	struct blx__rng rng;
	int i;

	blx__rng_init(&rng, 1);
	for (i = 0; i < 100000; i++) {
		size_t len = (size_t)blx__rng_below(&rng, 12);

		blx__buf_reset(&bytes);
		blx__put_u8(&bytes, (uint8_t)len);
		while (bytes.len < len + 1) {
			blx__put_u8(&bytes, (uint8_t)blx__rng_below(&rng, 8));
		}
		if (get(bytes.len, &ext) == 0) {
			(void)blx__ext_find(&ext, 3, &item);
		}
	}
}
