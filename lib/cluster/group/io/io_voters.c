/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/io/io_voters.h"

#include "cluster/raft/raft.h"

uint64_t blx__io_log_voters(const struct blx__wal_entry *entries, size_t count,
	const struct blx__io_snapshot_meta *meta, struct blx__voters *voters)
{
	size_t i = count;

	while (i > 0 && entries[i - 1].type != BLX__RAFT_ENTRY_CHANGE) {
		i--;
	}
	if (i > 0 && entries[i - 1].index >= meta->conf_index) {
		(void)blx__voters_decode(entries[i - 1].data, entries[i - 1].len, voters);
		return entries[i - 1].index;
	}
	if (meta->conf_len == 0) {
		return 0;
	}
	(void)blx__voters_decode(meta->conf, meta->conf_len, voters);
	return meta->conf_index;
}
