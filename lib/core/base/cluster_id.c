/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/cluster_id.h"

#include <stddef.h>
#include <string.h>

void blx__cluster_id_text(
	const uint8_t id[BLX__CLUSTER_ID_LEN], char ret_text[BLX__CLUSTER_ID_TEXT])
{
	static const char digits[] = "0123456789abcdef";
	size_t i;

	for (i = 0; i < BLX__CLUSTER_ID_LEN; i++) {
		ret_text[2 * i] = digits[id[i] >> 4];
		ret_text[2 * i + 1] = digits[id[i] & 15];
	}
	ret_text[2 * BLX__CLUSTER_ID_LEN] = '\0';
}

static int hex_digit(char c)
{
	if (c >= '0' && c <= '9') {
		return c - '0';
	}
	return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

bool blx__cluster_id_parse(const char *text, uint8_t ret_id[BLX__CLUSTER_ID_LEN])
{
	size_t i;

	if (strlen(text) != 2 * BLX__CLUSTER_ID_LEN) {
		return false;
	}
	for (i = 0; i < BLX__CLUSTER_ID_LEN; i++) {
		int high = hex_digit(text[2 * i]);
		int low = hex_digit(text[2 * i + 1]);

		if (high < 0 || low < 0) {
			return false;
		}
		ret_id[i] = (uint8_t)(high * 16 + low);
	}
	return true;
}
