/* SPDX-License-Identifier: Apache-2.0 */
/* An open image as the blocks of request/disk_copy.h. Functions return false with errno. */
#ifndef BLX_HELPER_BLOCKS_H
#define BLX_HELPER_BLOCKS_H

#include "store/request/disk_copy.h"

struct blocks {
	int fd;
	uint64_t size;
	uint8_t bytes[BLX__COPY_BLOCK_LEN]; /* of one block */
};

/* Reads the block into bytes. */
bool blocks_read(struct blocks *blocks, uint64_t block);

/* Writes bytes as the block. Pages of zeros become holes. */
bool blocks_write(struct blocks *blocks, uint64_t block);

/* Overwrites bytes. Does not read holes. */
bool blocks_sum(struct blocks *blocks, uint64_t block, uint8_t ret_sum[BLX__COPY_SUM_LEN]);

#endif
