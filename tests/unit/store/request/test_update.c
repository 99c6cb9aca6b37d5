/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "core/base/codec.h"
#include "store/request/update.h"

#include <blixard/error.h>
#include <string.h>

static struct blx__update both(void)
{
	struct blx__update update = {.name = "n1", .address = "h:1", .pins = {.count = 2}};

	memset(update.pins.list[0].bytes, 1, BLX__PIN_LEN);
	memset(update.pins.list[1].bytes, 2, BLX__PIN_LEN);
	return update;
}

Test(update, what_is_read_is_what_was_written)
{
	struct blx__update update = both();
	struct blx__update got;
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__update_put(&buf, &update);
	cr_assert_eq(blx__update_get(buf.data, buf.len, &got), 0);
	cr_assert_str_eq(got.name, "n1");
	cr_assert_str_eq(got.address, "h:1");
	cr_assert(blx__pins_equal(&got.pins, &update.pins));
	blx__buf_finish(&buf);
}

Test(update, what_is_cut_off_or_too_long_is_refused)
{
	struct blx__update update = both();
	struct blx__update got;
	struct blx__buf buf;
	size_t len;

	blx__buf_init(&buf);
	blx__update_put(&buf, &update);
	for (len = 0; len < buf.len; len++) {
		cr_assert_eq(blx__update_get(buf.data, len, &got), BLX_EPROTO, "%zu bytes", len);
	}
	blx__put_u8(&buf, 0);
	cr_assert_eq(blx__update_get(buf.data, buf.len, &got), BLX_EPROTO);
	blx__buf_finish(&buf);
}

Test(update, a_member_has_no_third_key)
{
	struct blx__update update = {.name = "n1"};
	struct blx__update got;
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__update_put(&buf, &update);
	buf.data[buf.len - 1] = BLX__PINS_MAX + 1;
	(void)blx__buf_grow(&buf, (BLX__PINS_MAX + 1) * BLX__PIN_LEN);
	cr_assert_eq(blx__update_get(buf.data, buf.len, &got), BLX_EPROTO);
	blx__buf_finish(&buf);
}
