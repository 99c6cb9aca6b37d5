/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/pair_names.h"

#include <string.h>

void blx__pair_key(const uint8_t id[BLX__CLUSTER_ID_LEN], uint8_t ret_key[BLX__PAIR_KEY_LEN + 1])
{
	memcpy(ret_key, BLX__PAIRS_DIR, sizeof BLX__PAIRS_DIR); /* the NUL separates components */
	blx__cluster_id_text(id, (char *)ret_key + sizeof BLX__PAIRS_DIR);
}

bool blx__pair_source_parse(const char *text, uint8_t ret_id[BLX__CLUSTER_ID_LEN])
{
	size_t len = strlen(BLX__PAIR_SOURCE);

	return strncmp(text, BLX__PAIR_SOURCE, len) == 0 &&
	       blx__cluster_id_parse(text + len, ret_id);
}
