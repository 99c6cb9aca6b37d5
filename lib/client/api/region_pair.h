/* SPDX-License-Identifier: Apache-2.0 */
/* Pairs the cluster of a handle with the maker of a token. Blocks. Any thread. */
#ifndef BLX_API_REGION_PAIR_H
#define BLX_API_REGION_PAIR_H

#include "store/request/pair.h"

#include <blixard/client.h>

#define BLX__PAIR_SOURCE_SIZE (sizeof BLX__PAIR_SOURCE + BLX__CLUSTER_ID_TEXT)

/* ret_source names the other cluster, for the order to follow. It is safe to repeat the call. */
int blx__region_pair(blx_client *client, const char *token, uint32_t timeout_ms,
	char ret_source[BLX__PAIR_SOURCE_SIZE], blx_error *error);

#endif
