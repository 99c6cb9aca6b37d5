/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the package of a program from a path, as a stream of bytes. Blocks. */
#ifndef BLX_API_PROGRAM_PACK_H
#define BLX_API_PROGRAM_PACK_H

#include "core/base/error.h"

#include <stddef.h>
#include <stdint.h>

/* Takes the next bytes, at most BLX__CHANNEL_PIECE_MAX. An error ends the package. */
typedef int (*blx__pack_cb)(const uint8_t *bytes, size_t len, void *data, blx_error *error);

/* Passes the package to take(). With NULL it only computes the size, and reads no file. Fails as
 * blx_program_digest() does. */
int blx__program_pack(
	const char *path, blx__pack_cb take, void *data, uint64_t *ret_size, blx_error *error);

#endif
