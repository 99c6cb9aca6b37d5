/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/emptied.h"

#include "core/base/groups.h"

struct blx__io_floor blx__emptied_last(const struct blx__wal_state *state)
{
	const struct blx__wal_entry *last =
		state->count > 0 ? &state->entries[state->count - 1] : NULL;

	return last != NULL && last->index > state->snapshot_index
		       ? (struct blx__io_floor){.term = last->term, .index = last->index}
		       : (struct blx__io_floor){
				 .term = state->snapshot_term, .index = state->snapshot_index};
}

int blx__emptied_write(
	struct blx__wal *wal, unsigned group, struct blx__io_floor floor, blx_error *error)
{
	struct blx__wal_snapshot record = {.keep_from = 1};
	struct blx__buf bytes;
	int rv;

	blx__buf_init(&bytes);
	blx__io_snapshot_meta_put(&bytes, &(struct blx__io_snapshot_meta){.floor = floor});
	record.meta = bytes.data;
	record.meta_len = bytes.len;
	rv = blx__buf_ok(&bytes)
		     ? blx__wal_snapshot_sync(wal, group, &record, error)
		     : blx__error_set(error, BLX_ENOMEM, "write the log: out of memory");
	blx__buf_finish(&bytes);
	return rv;
}

int blx__emptied_load(struct blx__wal *wal, struct blx__wal_state *state,
	struct blx__io_floor *ret_floor, blx_error *error)
{
	struct blx__wal_state empty = {.term = state->term, .vote = state->vote, .first_index = 1};
	struct blx__io_floor last = blx__emptied_last(state);
	struct blx__io_snapshot_meta meta;

	if (!state->has_snapshot || blx__io_snapshot_meta_get(state->snapshot_meta,
					    state->snapshot_meta_len, &meta) != 0) {
		return 0; /* loading the snapshot reports a malformed record */
	}
	*ret_floor = meta.floor;
	state->has_snapshot = state->snapshot_index != 0 || meta.floor.index == 0;
	if (last.index == 0 || !blx__io_floor_is_above(meta.floor, last.term, last.index)) {
		return 0;
	}
	blx__wal_state_finish(state);
	*state = empty;
	return blx__emptied_write(wal, BLX__SYSTEM_GROUP, *ret_floor, error);
}
