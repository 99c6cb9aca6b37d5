/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/cluster_id.h"
#include "support/test.h"

Test(cluster_id, is_32_digits)
{
	uint8_t id[BLX__CLUSTER_ID_LEN];
	char text[BLX__CLUSTER_ID_TEXT];

	cr_assert(blx__cluster_id_parse("00112233445566778899aabbccddeeff", id));
	cr_assert_eq(id[15], 0xff);
	blx__cluster_id_text(id, text);
	cr_assert_str_eq(text, "00112233445566778899aabbccddeeff");
	cr_assert_not(blx__cluster_id_parse("00112233445566778899aabbccddeef", id));
	cr_assert_not(blx__cluster_id_parse("00112233445566778899aabbccddeeffa", id));
	cr_assert_not(blx__cluster_id_parse("00112233445566778899aabbccddeefg", id));
	cr_assert_not(blx__cluster_id_parse("", id));
}
