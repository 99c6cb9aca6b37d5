/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/io/io_meta.h"

#include "cluster/raft/conf.h"
#include "cluster/snapshot/manifest.h"
#include "core/base/assert.h"
#include "core/base/codec.h"

#include <blixard/error.h>

#define META_VERSION 1

/* Upper bound for the configuration in a record: the maximum number of servers, each with id,
 * role and address. */
#define CONF_LEN_MAX (16 + BLX__MEMBERS_MAX * (BLX__CONF_ADDRESS_LEN_MAX + 16))

void blx__io_snapshot_meta_put(struct blx__buf *buf, const struct blx__io_snapshot_meta *meta)
{
	/* Beyond these, the next start could not read the record. */
	PRE(meta->conf_len <= CONF_LEN_MAX);
	PRE(meta->manifest_len <= BLX__MANIFEST_LEN_MAX);
	PRE(meta->floor.index != 0 || meta->floor.other_voter == 0);

	blx__put_u8(buf, META_VERSION);
	blx__put_u64(buf, meta->conf_index);
	blx__put_bytes(buf, meta->conf, meta->conf_len);
	blx__put_bytes(buf, meta->manifest, meta->manifest_len);
	if (meta->floor.index != 0) {
		blx__put_u64(buf, meta->floor.term);
		blx__put_u64(buf, meta->floor.index);
	}
	if (meta->floor.other_voter != 0) {
		blx__put_u64(buf, meta->floor.other_voter);
	}
}

int blx__io_snapshot_meta_get(const void *data, size_t len, struct blx__io_snapshot_meta *ret_meta)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__io_snapshot_meta meta = {0};
	uint8_t version = blx__get_u8(&reader);

	if (version > META_VERSION) {
		return BLX_EVERSION;
	}
	meta.conf_index = blx__get_u64(&reader);
	meta.conf = blx__get_bytes(&reader, CONF_LEN_MAX, &meta.conf_len);
	meta.manifest = blx__get_bytes(&reader, BLX__MANIFEST_LEN_MAX, &meta.manifest_len);
	if (blx__reader_left(&reader) > 0) {
		meta.floor.term = blx__get_u64(&reader);
		meta.floor.index = blx__get_u64(&reader);
	}
	if (meta.floor.index != 0 && blx__reader_left(&reader) > 0) {
		meta.floor.other_voter = blx__get_u64(&reader);
	}
	if (!blx__reader_done(&reader) || version != META_VERSION) {
		return BLX_ECORRUPT;
	}
	*ret_meta = meta;
	return 0;
}

int blx__io_snapshot_meta_newer(const char *dir, blx_error *error)
{
	return blx__error_set(error, BLX_EVERSION,
		"open %s: the log's record of a snapshot was written by a newer version: upgrade "
		"this program",
		dir);
}
