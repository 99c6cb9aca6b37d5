/* SPDX-License-Identifier: Apache-2.0 */
/* The id of a cluster: random bytes, and the same as hexadecimal digits for files and people. */
#ifndef BLX_BASE_CLUSTER_ID_H
#define BLX_BASE_CLUSTER_ID_H

#include <stdbool.h>
#include <stdint.h>

#define BLX__CLUSTER_ID_LEN  16
#define BLX__CLUSTER_ID_TEXT (2 * BLX__CLUSTER_ID_LEN + 1)

void blx__cluster_id_text(
	const uint8_t id[BLX__CLUSTER_ID_LEN], char ret_text[BLX__CLUSTER_ID_TEXT]);

/* Returns false if the text is not an id. */
bool blx__cluster_id_parse(const char *text, uint8_t ret_id[BLX__CLUSTER_ID_LEN]);

#endif
