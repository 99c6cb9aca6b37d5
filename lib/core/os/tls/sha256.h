/* SPDX-License-Identifier: Apache-2.0 */
/* The SHA-256 of a stream of bytes, by OpenSSL. Any thread, one at a time. */
#ifndef BLX_SYS_SHA256_H
#define BLX_SYS_SHA256_H

#include "core/base/program_dir.h"

#include <stdbool.h>
#include <stddef.h>

struct blx__sha256 {
	void *context; /* owned; NULL: out of memory */
	bool has_failed;
};

/* A failure of these two is remembered. */
void blx__sha256_init(struct blx__sha256 *hash);
void blx__sha256_add(struct blx__sha256 *hash, const void *bytes, size_t len);

/* Frees the memory, and returns the hash as hex digits. BLX_ENOMEM. */
int blx__sha256_finish(struct blx__sha256 *hash, char ret_digest[BLX__DIGEST_SIZE]);

#endif
