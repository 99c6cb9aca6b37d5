/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/snapshot/db.h"

#include "support/test.h"

#include <string.h>

#define LEN 27 /* three words and a rest */

Test(db, one_byte_that_is_nul_or_not_ascii_makes_a_value_binary)
{
	uint8_t value[LEN];
	unsigned byte;
	unsigned at;

	for (at = 0; at < LEN; at++) {
		for (byte = 0; byte < 256; byte++) {
			memset(value, 1, LEN);
			value[at] = (uint8_t)byte;

			cr_assert_eq(blx__db_is_text(value, LEN), byte > 0 && byte < 0x80,
				"%#x at %u", byte, at);
		}
	}
}

Test(db, a_character_of_several_bytes_is_text_at_any_place_unless_it_is_cut_off)
{
	uint8_t value[LEN];
	unsigned at;

	for (at = 0; at + 3 <= LEN; at++) {
		memset(value, 'a', LEN);
		memcpy(value + at, "\xe2\x82\xac", 3);

		cr_assert(blx__db_is_text(value, LEN), "at %u", at);
		cr_assert_not(blx__db_is_text(value, at + 2), "at %u", at);
	}
}
