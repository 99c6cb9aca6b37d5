/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Commands whose data is only on disk (raft/shed.h): when they are shed, and how they are read
 * again, to be applied at the start or to be sent to a follower that lags.
 */
#include "cluster/group/io/io_impl.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"

/* ---- shedding -------------------------------------------------------------------- */

void blx__io_shed(struct blx__io *io)
{
	struct blx__group *group = io->group;

	blx__shed_run(&io->shed, blx__raft_inner(group->info.raft), blx__disk_memory(&group->disk));
}

void blx__io_applies(struct blx__io *io, const struct raft_buffer *buf)
{
	blx__io_shed(io);
	blx__shed_count(&io->shed, buf);
}

/* ---- for the machine ------------------------------------------------------------- */

/* Returns the entry, borrowed until the next call. Blocks, so only the start may call it. */
static int replay_read(struct blx__io *io, uint64_t index, const struct blx__wal_entry **ret_entry,
	blx_error *error)
{
	struct blx__group *group = io->group;
	struct blx__wal_read *read = &io->replay;
	int rv = 0;

	if (index < read->first || index - read->first >= read->count) {
		read->is_cached = true;
		rv = blx__wal_read_plan(
			group->info.wal, group->info.number, index, UINT64_MAX, read);
		rv = rv == 0 ? blx__wal_read_run(read, error)
			     : blx__error_set(error, rv, "read entry %llu from the log in %s: %s",
				       (unsigned long long)index, group->info.data_dir,
				       blx_strerror(rv));
	}
	if (rv != 0) {
		blx__wal_read_finish(read);
		return rv;
	}
	*ret_entry = &read->entries[index - read->first];
	return 0;
}

int blx__io_load_uncommitted(struct blx__io *io, struct blx__wal_state *state)
{
	size_t i;

	io->known_commit = state->has_snapshot ? state->snapshot_index : 0;
	for (i = 0; i < state->count; i++) {
		if (state->entries[i].commit > io->known_commit) {
			io->known_commit = state->entries[i].commit;
		}
	}
	for (i = 0; i < state->count; i++) {
		struct blx__wal_entry *entry = &state->entries[i];
		const struct blx__wal_entry *read;
		int rv;

		if (entry->data != NULL || entry->index <= io->known_commit) {
			continue;
		}
		rv = replay_read(io, entry->index, &read, &io->load_error);
		if (rv != 0) {
			return rv;
		}
		entry->data = blx__memdup(read->data, read->len);
		if (entry->data == NULL) {
			return BLX_ENOMEM;
		}
	}
	return 0;
}

uint64_t blx__io_known_commit(const struct blx__io *io)
{
	return io->known_commit;
}

int blx__io_command(struct blx__io *io, uint64_t index, const struct raft_buffer *buf,
	struct raft_buffer *ret_command, blx_error *error)
{
	const struct blx__wal_entry *entry;
	int rv;

	if (buf->len != BLX__SHED_LEN || buf->base != NULL) {
		*ret_command = *buf;
		return 0;
	}
	INVARIANT(index <= io->known_commit); /* or the loop would wait for the disk */
	rv = replay_read(io, index, &entry, error);
	if (rv != 0) {
		blx__error_copy(&io->load_error, error);
		return rv;
	}
	INVARIANT(entry->term == blx__guard_term_of(io->group->guard, index));
	*ret_command =
		(struct raft_buffer){.base = (void *)(uintptr_t)entry->data, .len = entry->len};
	return 0;
}

void blx__io_replayed(struct blx__io *io)
{
	blx__wal_read_finish(&io->replay);
}

/* ---- for followers --------------------------------------------------------------- */

/* It runs on the log's thread, because other workers may be busy for seconds. */
struct blx__reread {
	struct blx__work work;
	struct blx__io *io; /* borrowed; NULL: it was destroyed meanwhile */
	raft_term term;     /* of the leader that wanted it */
	blx__io_reread_cb cb;
	struct blx__wal_read read;
	int code;
	blx_error error;
};

static void reread_free(struct blx__reread *reread)
{
	if (reread != NULL) {
		blx__wal_read_finish(&reread->read);
	}
	blx__free(reread);
}

static void reread_run(struct blx__work *work)
{
	struct blx__reread *reread = work->data;

	reread->code = blx__wal_read_run(&reread->read, &reread->error);
}

static bool leads(const struct blx__io *io)
{
	return !io->closed && !blx__group_is_ending(io->group) && blx__group_is_leader(io->group);
}

/* Returns the entries as raft would have them, with borrowed data. NULL: out of memory. */
static struct raft_entry *entries_of(const struct blx__io *io, const struct blx__wal_read *read)
{
	struct raft_entry *entries = blx__calloc(read->count, sizeof *entries);
	size_t i;

	for (i = 0; entries != NULL && i < read->count; i++) {
		const struct blx__wal_entry *entry = &read->entries[i];

		INVARIANT(entry->term == blx__guard_term_of(io->group->guard, entry->index));
		entries[i] = (struct raft_entry){.term = entry->term,
			.type = RAFT_COMMAND,
			.buf = {.base = (void *)(uintptr_t)entry->data, .len = entry->len}};
	}
	return entries;
}

/* Returns the entries that were read. NULL: they cannot be sent. Only damage ends the member, as
 * raft offers the entries again. */
static struct raft_entry *reread_take(struct blx__io *io, const struct blx__reread *reread)
{
	struct blx__group *group = io->group;

	if (reread->term != blx__group_term(group) ||
		!blx__wal_has(group->info.wal, group->info.number, reread->read.first)) {
		return NULL;
	}
	if (reread->code == BLX_EBUSY || reread->code == BLX_ENOMEM) {
		blx__log(BLX__LOG_WARN, "node", "%s: a follower waits for entries: %s",
			group->info.identity->name, reread->error.message);
	} else if (reread->code != 0) {
		blx__group_fail(group, &reread->error);
	}
	return reread->code == 0 ? entries_of(io, &reread->read) : NULL;
}

static void on_reread(struct blx__work *work)
{
	struct blx__reread *reread = work->data;
	struct blx__io *io = reread->io;

	if (io != NULL) {
		io->reread = NULL;
	}
	if (io != NULL && leads(io)) {
		BLX__CLEANUP_FREE struct raft_entry *entries = reread_take(io, reread);

		reread->cb(io, reread->read.first, entries, (unsigned)reread->read.count);
		blx__io_reread_next(io, reread->cb);
	}
	reread_free(reread);
}

static void reread_begin(struct blx__io *io, struct blx__flow *flow, blx__io_reread_cb cb)
{
	struct blx__group *group = io->group;
	struct blx__reread *reread = blx__calloc(1, sizeof *reread);

	if (reread == NULL || blx__wal_read_plan(group->info.wal, group->info.number, flow->wanted,
				      flow->wanted_last, &reread->read) != 0) {
		reread_free(reread);
		flow->wanted = 0; /* raft offers them again, or its snapshot */
		return;
	}
	reread->io = io;
	reread->cb = cb;
	reread->term = flow->term;
	blx_error_init(&reread->error);
	reread->work = (struct blx__work){.run = reread_run, .done = on_reread, .data = reread};
	blx__list_init(&reread->work.link);
	io->reread = reread;
	blx__env_submit(group->info.env, BLX__QUEUE_DISK, &reread->work);
}

void blx__io_reread_next(struct blx__io *io, blx__io_reread_cb cb)
{
	size_t i;

	for (i = 0; i < BLX__MEMBERS_MAX && io->reread == NULL && leads(io); i++) {
		struct blx__flow *flow = &io->told[io->reread_turn++ % BLX__MEMBERS_MAX].flow;

		if (flow->wanted != 0 && flow->term == blx__group_term(io->group)) {
			reread_begin(io, flow, cb);
		}
	}
}

void blx__io_reread_finish(struct blx__io *io)
{
	if (io->reread != NULL) {
		io->reread->io = NULL;
	}
	blx__wal_read_finish(&io->replay);
}
