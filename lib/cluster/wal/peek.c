/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/wal/peek.h"

#include "cluster/wal/wal_impl.h"

struct blx__wal_state blx__wal_state_peek(const struct blx__wal *wal, unsigned group)
{
	const struct blx__wal_loaded *loaded = &wal->loaded[group];
	const struct blx__wal_group *known = &wal->writer.groups[group];

	return (struct blx__wal_state){.term = known->term,
		.vote = known->vote,
		.has_snapshot = known->has_snapshot,
		.snapshot_index = known->snapshot_index,
		.snapshot_term = known->snapshot_term,
		.snapshot_meta = known->meta,
		.snapshot_meta_len = known->has_snapshot ? known->meta_len : 0,
		.first_index = known->first,
		.count = loaded->count,
		.entries = loaded->count > 0 ? loaded->entries + loaded->gone : NULL};
}
