/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The digest of the secrets and files that a service starts with. Its host stores it in the record
 * as inputs_digest, and "apply" compares it, so the formula is part of the format. Add the secrets
 * first and then the files, each in the order of their names. Pure.
 */
#ifndef BLX_BASE_SOURCE_DIGEST_H
#define BLX_BASE_SOURCE_DIGEST_H

#include "core/base/crc32c.h"

/* Zeroed: no source yet. */
struct blx__source_digest {
	uint32_t crc;
};

static inline void blx__source_digest_add_secret(
	struct blx__source_digest *digest, int64_t version, int64_t updated_at_ns)
{
	digest->crc = blx__crc32c(digest->crc, &version, sizeof version);
	digest->crc = blx__crc32c(digest->crc, &updated_at_ns, sizeof updated_at_ns);
}

static inline void blx__source_digest_add_file(
	struct blx__source_digest *digest, const void *content, size_t len)
{
	uint64_t wide = len;

	digest->crc = blx__crc32c(digest->crc, &wide, sizeof wide);
	digest->crc = blx__crc32c(digest->crc, content, len);
}

/* Never 0, which stands for an unknown digest. */
static inline int64_t blx__source_digest_value(const struct blx__source_digest *digest)
{
	return (int64_t)digest->crc + 1;
}

#endif
