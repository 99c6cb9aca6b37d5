/* SPDX-License-Identifier: Apache-2.0 */
/* The sizes of a watermark file (cluster/group/watermark.h), by which the command knows one too. */
#ifndef BLX_BASE_WATERMARK_SIZE_H
#define BLX_BASE_WATERMARK_SIZE_H

#include <stdbool.h>
#include <stdint.h>

#define BLX__WATERMARK_SIZE_V5 2060
#define BLX__WATERMARK_SIZE    2592

static inline bool blx__watermark_is_size(uint64_t size)
{
	return size == BLX__WATERMARK_SIZE || size == BLX__WATERMARK_SIZE_V5;
}

#endif
