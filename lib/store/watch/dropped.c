/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/dropped.h"

#include "core/base/mem.h"

/* Each put of a full history hashes a key. Components that end after this byte are left out. */
#define HASHED_LEN_MAX 96

#define FNV_BASIS      UINT32_C(2166136261)
#define FNV_PRIME      UINT32_C(16777619)

/* Finds the hashes of the key's first component, of its first two, and so on. Returns their
 * number. A key below a directory has the hashes of that directory first. */
static inline unsigned hashes_of(
	const uint8_t *key, size_t key_len, uint32_t ret_hashes[BLX__DROPPED_DEPTHS])
{
	size_t len = key_len < HASHED_LEN_MAX ? key_len : HASHED_LEN_MAX;
	uint32_t hash = FNV_BASIS;
	unsigned count = 0;

	for (size_t i = 0; i < len; i++) {
		if (key[i] == BLX__KEY_SEPARATOR) {
			ret_hashes[count++] = hash ^ hash >> 16;
			if (count == BLX__DROPPED_DEPTHS) {
				return count;
			}
		}
		hash = (hash ^ key[i]) * FNV_PRIME;
	}
	if (key_len > 0 && key_len < HASHED_LEN_MAX) {
		ret_hashes[count++] = hash ^ hash >> 16;
	}
	return count;
}

void blx__dropped_finish(struct blx__dropped *dropped)
{
	blx__free(dropped->tables);
}

void blx__dropped_add_unknown(struct blx__dropped *dropped, uint64_t revision)
{
	dropped->unknown = revision > dropped->unknown ? revision : dropped->unknown;
}

void blx__dropped_add(
	struct blx__dropped *dropped, uint64_t revision, const uint8_t *key, size_t key_len)
{
	uint32_t hashes[BLX__DROPPED_DEPTHS];
	unsigned count = hashes_of(key, key_len, hashes);

	if (dropped->tables == NULL) {
		dropped->tables = blx__calloc(BLX__DROPPED_DEPTHS, sizeof *dropped->tables);
	}
	if (dropped->tables == NULL) {
		blx__dropped_add_unknown(dropped, revision);
		return;
	}
	for (unsigned depth = 0; depth < count; depth++) {
		struct blx__dropped_bucket *bucket =
			&dropped->tables[depth][hashes[depth] % BLX__DROPPED_BUCKETS];

		if (bucket->hash != hashes[depth]) {
			bucket->hash = hashes[depth];
			bucket->others = bucket->revision;
		}
		bucket->revision = revision;
	}
}

bool blx__dropped_may_match(
	const struct blx__dropped *dropped, const struct blx__pattern *pattern, uint64_t revision)
{
	uint32_t hashes[BLX__DROPPED_DEPTHS];
	unsigned count;
	size_t len;

	if (revision <= dropped->unknown) {
		return true;
	}
	if (dropped->tables == NULL) {
		return false;
	}
	(void)blx__pattern_dir(pattern, &len);
	count = hashes_of(pattern->key, len, hashes);
	for (unsigned depth = 0; depth < count; depth++) {
		const struct blx__dropped_bucket *bucket =
			&dropped->tables[depth][hashes[depth] % BLX__DROPPED_BUCKETS];

		if ((bucket->hash == hashes[depth] ? bucket->revision : bucket->others) <
			revision) {
			return false;
		}
	}
	return true;
}
