/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What raft carries in place of a snapshot: the name of the file, and enough to check that a
 * fetched file is the right one. The struct owns no memory.
 */
#ifndef BLX_SNAPSHOT_MANIFEST_H
#define BLX_SNAPSHOT_MANIFEST_H

#include "cluster/snapshot/dir.h"
#include "cluster/snapshot/snapshot.h"
#include "core/base/buf.h"
#include "core/base/error.h"

#include <stddef.h>
#include <stdint.h>

/* "BLXM". Must not be 04 22 4D 18, which raft takes for a compressed snapshot. */
#define BLX__MANIFEST_MAGIC 0x4d584c42u

/* Increased when an older reader can no longer understand the bytes. */
#define BLX__MANIFEST_FORMAT 1

/* The limit for the encoded length. A longer manifest is damaged. */
#define BLX__MANIFEST_LEN_MAX 512

struct blx__manifest {
	uint8_t cluster_id[16];
	uint64_t index; /* of the last entry in it */
	uint64_t term;  /* of that entry */
	uint64_t revision;
	uint64_t size;                      /* of the file in bytes */
	uint64_t hash;                      /* of the content */
	uint32_t crc;                       /* of the file */
	char name[BLX__SNAPSHOT_NAME_SIZE]; /* of the file; derived from index and term */
};

/* Fills in the manifest of a file that was just written or verified. */
void blx__manifest_init(struct blx__manifest *manifest, const struct blx__snapshot_info *info);

/* Appends a multiple of 8 bytes to buf. The caller checks blx__buf_ok(). */
void blx__manifest_encode(const struct blx__manifest *manifest, struct blx__buf *buf);

/* Fails with BLX_ECORRUPT, or BLX_EVERSION if the format is newer. */
int blx__manifest_decode(
	const void *data, size_t len, struct blx__manifest *ret_manifest, blx_error *error);

/* Checks that the file is the one in the manifest. Fails with BLX_ECORRUPT if it is not, or
 * BLX_ECLUSTER if it belongs to another cluster. info comes from blx__snapshot_load(), write or
 * verify. */
int blx__manifest_check(const struct blx__manifest *manifest, const struct blx__snapshot_info *info,
	blx_error *error);

#endif
