/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The format of a watermark (group/watermark.h): u64 instance of the data directory, u64 term and
 * u64 index for each group, and u32 CRC-32C of all that. From cluster version 6, a u32 digest of
 * the voters follows for each group, then the id of the cluster, and another CRC-32C of all before
 * it. Pure.
 */
#ifndef BLX_GROUP_WATERMARK_FILE_H
#define BLX_GROUP_WATERMARK_FILE_H

#include "cluster/group/io/io_meta.h"
#include "core/base/cluster_id.h"
#include "core/base/groups.h"
#include "core/base/watermark_size.h"

struct blx__watermark_file {
	uint64_t instance;
	struct blx__io_floor entries[BLX__GROUPS_MAX];
	bool has_cluster; /* false: the following are zeros */
	uint32_t voters[BLX__GROUPS_MAX];
	uint8_t cluster_id[BLX__CLUSTER_ID_LEN];
};

/* Returns the length. */
size_t blx__watermark_encode(
	const struct blx__watermark_file *file, uint8_t ret_bytes[BLX__WATERMARK_SIZE]);

/* Returns false unless the first part is intact. Ignores a damaged second part. */
bool blx__watermark_decode(const uint8_t *bytes, size_t len, struct blx__watermark_file *ret_file);

#endif
