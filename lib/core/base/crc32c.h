/* SPDX-License-Identifier: Apache-2.0 */
/* CRC-32C (Castagnoli, RFC 3720 B.4). Uses the processor's instruction if available. */
#ifndef BLX_BASE_CRC32C_H
#define BLX_BASE_CRC32C_H

#include <stddef.h>
#include <stdint.h>

/* Continues from crc (0 to begin): crc32c(crc32c(0, a), b) is the checksum of a followed by
 * b. */
uint32_t blx__crc32c(uint32_t crc, const void *data, size_t len);

/* Also copies the data, in the same pass over it. The two ranges must not overlap. */
uint32_t blx__crc32c_copy(uint32_t crc, void *to, const void *data, size_t len);

/* blx__crc32c() without the instruction, for the test that compares both. */
uint32_t blx__crc32c_portable(uint32_t crc, const void *data, size_t len);

#endif
