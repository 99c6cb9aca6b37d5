/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/watermark_file.h"

#include "core/base/codec.h"
#include "core/base/crc32c.h"

#include <string.h>

#define VOTERS_AT  BLX__WATERMARK_SIZE_V5
#define CLUSTER_AT (VOTERS_AT + BLX__GROUPS_MAX * 4)

_Static_assert(BLX__WATERMARK_SIZE_V5 == 8 + BLX__GROUPS_MAX * 16 + 4, "the first part");
_Static_assert(BLX__WATERMARK_SIZE == CLUSTER_AT + BLX__CLUSTER_ID_LEN + 4, "both parts");

static size_t seal(uint8_t *bytes, size_t len)
{
	blx__store_u32(bytes + len - 4, blx__crc32c(0, bytes, len - 4));
	return len;
}

static bool is_sealed(const uint8_t *bytes, size_t len)
{
	return blx__load_u32(bytes + len - 4) == blx__crc32c(0, bytes, len - 4);
}

size_t blx__watermark_encode(
	const struct blx__watermark_file *file, uint8_t ret_bytes[BLX__WATERMARK_SIZE])
{
	size_t len;

	blx__store_u64(ret_bytes, file->instance);
	for (size_t i = 0; i < BLX__GROUPS_MAX; i++) {
		blx__store_u64(ret_bytes + 8 + 16 * i, file->entries[i].term);
		blx__store_u64(ret_bytes + 16 + 16 * i, file->entries[i].index);
		blx__store_u32(ret_bytes + VOTERS_AT + 4 * i, file->voters[i]);
	}
	memcpy(ret_bytes + CLUSTER_AT, file->cluster_id, sizeof file->cluster_id);
	len = seal(ret_bytes, BLX__WATERMARK_SIZE_V5);
	return file->has_cluster ? seal(ret_bytes, BLX__WATERMARK_SIZE) : len;
}

bool blx__watermark_decode(const uint8_t *bytes, size_t len, struct blx__watermark_file *ret_file)
{
	if (len < BLX__WATERMARK_SIZE_V5 || !is_sealed(bytes, BLX__WATERMARK_SIZE_V5)) {
		return false;
	}
	*ret_file = (struct blx__watermark_file){.instance = blx__load_u64(bytes),
		.has_cluster = len >= BLX__WATERMARK_SIZE && is_sealed(bytes, BLX__WATERMARK_SIZE)};
	for (size_t i = 0; i < BLX__GROUPS_MAX; i++) {
		ret_file->entries[i].term = blx__load_u64(bytes + 8 + 16 * i);
		ret_file->entries[i].index = blx__load_u64(bytes + 16 + 16 * i);
		ret_file->voters[i] =
			ret_file->has_cluster ? blx__load_u32(bytes + VOTERS_AT + 4 * i) : 0;
	}
	if (ret_file->has_cluster) {
		memcpy(ret_file->cluster_id, bytes + CLUSTER_AT, sizeof ret_file->cluster_id);
	}
	return true;
}
