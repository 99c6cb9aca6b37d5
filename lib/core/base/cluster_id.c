/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/cluster_id.h"

#include "core/base/hex.h"

#include <string.h>

void blx__cluster_id_text(
	const uint8_t id[BLX__CLUSTER_ID_LEN], char ret_text[BLX__CLUSTER_ID_TEXT])
{
	blx__hex_encode(id, BLX__CLUSTER_ID_LEN, ret_text);
}

bool blx__cluster_id_parse(const char *text, uint8_t ret_id[BLX__CLUSTER_ID_LEN])
{
	return strlen(text) == 2 * BLX__CLUSTER_ID_LEN &&
	       blx__hex_decode(text, ret_id, BLX__CLUSTER_ID_LEN);
}
