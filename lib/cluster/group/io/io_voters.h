/* SPDX-License-Identifier: Apache-2.0 */
/* The voters of a log that no raft has loaded. */
#ifndef BLX_GROUP_IO_VOTERS_H
#define BLX_GROUP_IO_VOTERS_H

#include "cluster/group/io/io_meta.h"
#include "cluster/raft/voters.h"
#include "cluster/wal/wal.h"

/* An encoded configuration. */
struct blx__io_conf {
	uint64_t index;   /* 0: there is none */
	const void *data; /* borrowed */
	size_t len;
};

/* Returns the newest configuration of a log or its snapshot. */
struct blx__io_conf blx__io_log_conf(const struct blx__wal_entry *entries, size_t count,
	const struct blx__io_snapshot_meta *meta);

/* Decodes that configuration, and returns its index. Leaves the voters as they are unless it is
 * valid. */
uint64_t blx__io_log_voters(const struct blx__wal_entry *entries, size_t count,
	const struct blx__io_snapshot_meta *meta, struct blx__voters *voters);

#endif
