/* SPDX-License-Identifier: Apache-2.0 */
/* Questions about the raft_io, for all parts of the group. */
#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "cluster/snapshot/dir.h"
#include "core/base/mem.h"

/* Returns whether a log that ends with this entry lacks entries that this member once had. */
static bool is_below_floors(const struct blx__group *group, uint64_t term, uint64_t index)
{
	return blx__io_floor_is_above(group->floor, term, index) ||
	       blx__io_floor_is_above(group->rollback.lost, term, index);
}

bool blx__io_is_below_floor(const struct blx__io *io)
{
	struct blx__group *group = io->group;
	uint64_t last;

	if (group->floor.index == 0 && group->rollback.lost.index == 0) {
		return false;
	}
	last = blx__raft_last(group->info.raft);
	return is_below_floors(group, last != 0 ? blx__guard_term_of(group->guard, last) : 0, last);
}

/* Below its floor, a replica votes as if it still had the entries, and does not stand. */
bool blx__io_floor_bars(const struct blx__io *io, const struct raft_message *message, uint64_t from)
{
	if (message->type == RAFT_IO_REQUEST_VOTE) {
		uint64_t term = message->request_vote.last_log_term;
		uint64_t index = message->request_vote.last_log_index;

		return blx__io_is_below_floor(io) &&
		       (from == io->group->floor.other_voter
				       ? blx__io_floor_is_above(
						 io->group->rollback.lost, term, index)
				       : is_below_floors(io->group, term, index));
	}
	return message->type == RAFT_IO_TIMEOUT_NOW && blx__io_is_below_floor(io);
}

void blx__io_hard_state(const struct blx__io *io, uint64_t *ret_term, uint64_t *ret_vote)
{
	*ret_term = io->term;
	*ret_vote = io->vote;
}

bool blx__io_idle(const struct blx__io *io)
{
	return io->works == 0;
}

uint64_t blx__io_snapshot_index(const struct blx__io *io)
{
	return io->snapshot.index;
}

/* Returns the index in the name of the newest durable snapshot's file. It is that of the last
 * entry applied by the machine. The snapshot's own index may be higher, because raft has
 * entries of its own. */
/* Returns false if the log continues from no snapshot. */
static bool decode_recorded(const struct blx__io *io, struct blx__manifest *ret_manifest)
{
	const struct blx__io_snapshot *snapshot = &io->snapshot;

	return snapshot->index != 0 && blx__manifest_decode(snapshot->manifest,
					       snapshot->manifest_len, ret_manifest, NULL) == 0;
}

uint64_t blx__io_recorded_file(const struct blx__io *io)
{
	struct blx__manifest manifest;

	return decode_recorded(io, &manifest) ? manifest.index : 0;
}

uint64_t blx__io_recorded_size(const struct blx__io *io)
{
	struct blx__manifest manifest;

	return decode_recorded(io, &manifest) ? manifest.size : 0;
}

char *blx__group_snapshots(const struct blx__group *group)
{
	return blx__snapshot_dir_path(group->info.data_dir, group->info.number);
}

char *blx__io_snapshot_file(const struct blx__io *io, const char *name)
{
	BLX__CLEANUP_FREE char *dir = blx__group_snapshots(io->group);

	if (dir == NULL || name == NULL) {
		return NULL;
	}
	return blx__strjoin(dir, "/", name);
}

char *blx__group_snapshot_path(const struct blx__group *group)
{
	struct blx__manifest manifest;

	return decode_recorded(group->io, &manifest)
		       ? blx__io_snapshot_file(group->io, manifest.name)
		       : NULL;
}
