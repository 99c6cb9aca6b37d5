/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/io/io_voters.h"

#include "cluster/raft/raft.h"

struct blx__io_conf blx__io_log_conf(const struct blx__wal_entry *entries, size_t count,
	const struct blx__io_snapshot_meta *meta)
{
	size_t i = count;

	while (i > 0 && entries[i - 1].type != BLX__RAFT_ENTRY_CHANGE) {
		i--;
	}
	if (i > 0 && entries[i - 1].index >= meta->conf_index) {
		return (struct blx__io_conf){
			entries[i - 1].index, entries[i - 1].data, entries[i - 1].len};
	}
	return (struct blx__io_conf){
		meta->conf_len > 0 ? meta->conf_index : 0, meta->conf, meta->conf_len};
}

uint64_t blx__io_log_voters(const struct blx__wal_entry *entries, size_t count,
	const struct blx__io_snapshot_meta *meta, struct blx__voters *voters)
{
	struct blx__io_conf conf = blx__io_log_conf(entries, count, meta);

	if (conf.len > 0) {
		(void)blx__voters_decode(conf.data, conf.len, voters);
	}
	return conf.index;
}
