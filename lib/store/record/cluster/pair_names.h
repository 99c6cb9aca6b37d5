/* SPDX-License-Identifier: Apache-2.0 */
/* How the store and an order to follow name a paired cluster (request/pair.h). Pure. */
#ifndef BLX_RECORD_PAIR_NAMES_H
#define BLX_RECORD_PAIR_NAMES_H

#include "core/base/cluster_id.h"

#define BLX__PAIRS_DIR ":pairs"

/* This and the id of a paired cluster stand for the addresses of its voters. */
#define BLX__PAIR_SOURCE  "cluster:"

#define BLX__PAIR_KEY_LEN (sizeof BLX__PAIRS_DIR + 2 * BLX__CLUSTER_ID_LEN)

/* Writes the key in the store, and a NUL behind it. */
void blx__pair_key(const uint8_t id[BLX__CLUSTER_ID_LEN], uint8_t ret_key[BLX__PAIR_KEY_LEN + 1]);

/* Reads "cluster:ID". Returns false for any other text. */
bool blx__pair_source_parse(const char *text, uint8_t ret_id[BLX__CLUSTER_ID_LEN]);

#endif
