/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps raft's entries, term and vote in the log, and loads them. */
#include "cluster/group/io/io_impl.h"

#include "cluster/group/emptied.h"
#include "cluster/group/impl.h"
#include "cluster/group/version.h"
#include "cluster/raft/heap.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/log_event.h"
#include "core/base/mem.h"

#include <string.h>

static int raft_status(int code)
{
	switch (code) {
	case 0:
		return 0;
	case BLX_ENOMEM:
		return RAFT_NOMEM;
	case BLX_ENOSPC:
		return RAFT_NOSPACE;
	case BLX_ECANCELED:
		return RAFT_CANCELED;
	case BLX_ECORRUPT:
		return RAFT_CORRUPT;
	default:
		return RAFT_IOERR;
	}
}

/* ---- entries ------------------------------------------------------------ */

struct append {
	struct blx__wal_req req;
	struct blx__io *io;
	struct raft_io_append *outer;
	uint64_t first; /* index */
	uint64_t last;
};

static void on_appended(struct blx__wal_req *req, int status)
{
	struct append *append = req->data;
	struct blx__io *io = append->io;
	struct raft_io_append *outer = append->outer;

	if (status == 0) {
		blx__group_trace(io->group, BLX__TRACE_STORED, io->group->info.identity->id,
			append->first, append->last);
	}
	blx__free(append);
	if (blx__group_system(io->group)->disk.is_watched) {
		blx__disk_watch(
			&io->group->disk); /* the report precedes the answer to the leader */
	}
	outer->cb(outer, raft_status(status));
	blx__disk_monitor_poll(io->group);
	blx__io_pace_go(io);
	blx__group_changed(io->group);
}

/* Returns up to which index the log on disk is committed, once it has this last entry. The guard
 * may have held the entry back while raft replaced it, and then raft knows nothing about that log.
 * Otherwise both logs are the same up to the entry (dissertation, figure 3.2). */
static uint64_t commit_with(const struct blx__io *io, uint64_t index, uint64_t term)
{
	struct blx__group *group = io->group;
	uint64_t commit = blx__raft_committed(group->info.raft);

	if (blx__guard_term_of(group->guard, index) != term ||
		blx__group_version(group) < BLX__FORMAT_COMMIT) {
		return 0;
	}
	/* Up to an entry of a leader's term, this log is that leader's (Raft 5.3). */
	if (term == io->heard_term && io->heard_commit > commit) {
		commit = io->heard_commit;
	}
	return commit < index ? commit : index;
}

int blx__io_append(struct raft_io *raft_io, struct raft_io_append *req,
	const struct raft_entry entries[], unsigned n, raft_io_append_cb cb)
{
	struct blx__io *io = raft_io->impl;
	struct append *append = blx__malloc(sizeof *append);
	struct blx__wal_entry few[16];
	struct blx__wal_entry *records = few;
	unsigned i;

	PRE(io->next_index > io->snapshot.index);

	if (n > sizeof few / sizeof few[0]) {
		records = blx__calloc(n, sizeof *records);
	}
	if (append == NULL || records == NULL) {
		blx__free(append);
		return RAFT_NOMEM;
	}
	for (i = 0; i < n; i++) {
		records[i] = (struct blx__wal_entry){.index = io->next_index + i,
			.term = entries[i].term,
			.type = (uint8_t)entries[i].type,
			.data = entries[i].buf.base,
			.len = entries[i].buf.len};
	}
	records[n - 1].commit = commit_with(io, records[n - 1].index, records[n - 1].term);
	*append = (struct append){
		.io = io, .outer = req, .first = io->next_index, .last = io->next_index + n - 1};
	append->req.cb = on_appended;
	append->req.data = append;
	req->cb = cb;
	io->next_index += n;
	blx__wal_append(io->group->info.wal, &append->req, io->group->info.number, records, n);
	if (records != few) {
		blx__free(records);
	}
	return 0;
}

static void on_plain_done(struct blx__wal_req *req, int status)
{
	(void)status; /* the log reports its failure to the node itself */
	blx__free(req);
}

int blx__io_truncate(struct raft_io *raft_io, raft_index index)
{
	struct blx__io *io = raft_io->impl;
	struct blx__wal_req *req = blx__calloc(1, sizeof *req);

	PRE(index > io->snapshot.index); /* a snapshot holds only what is committed */

	if (req == NULL) {
		return RAFT_NOMEM;
	}
	req->cb = on_plain_done;
	blx__group_log_cut(io->group, index);
	io->next_index = index;
	blx__wal_truncate(io->group->info.wal, req, io->group->info.number, index);
	return 0;
}

/* ---- term and vote ------------------------------------------------------- */

struct hard_state {
	struct blx__wal_req req;
	struct blx__io *io;
};

static void on_hard_state(struct blx__wal_req *req, int status)
{
	struct hard_state *state = req->data;
	struct blx__io *io = state->io;

	blx__free(state);
	INVARIANT(io->hard_states > 0);
	/* After a failed write the count stays, and so does the hold. */
	if (status == 0 && --io->hard_states == 0) {
		blx__io_held_release(io, !io->closed);
	}
}

/* Holds back the frames of the group until the record is durable. */
static int hard_state_submit(struct blx__io *io)
{
	struct hard_state *state = blx__calloc(1, sizeof *state);

	if (state == NULL) {
		return RAFT_NOMEM;
	}
	state->io = io;
	state->req.cb = on_hard_state;
	state->req.data = state;
	io->hard_states++;
	blx__wal_set_hard_state(
		io->group->info.wal, &state->req, io->group->info.number, io->term, io->vote);
	return 0;
}

/* Writes term and vote. A member that starts waits for that, so that a broken disk fails its start.
 * A full log does not: only a running member frees space. Its entries wait behind the record. */
static int hard_state_write(struct blx__io *io)
{
	struct blx__wal *wal = io->group->info.wal;
	blx_error error = BLX_ERROR_INIT;
	int rv;

	if (io->vote != 0) {
		PRE(io->term != 0); /* no election has term 0 */
	}

	/* The other groups start while the log is busy. */
	if (io->started || io->group->info.system != NULL || io->hard_states > 0) {
		return hard_state_submit(io);
	}
	rv = blx__wal_find_block_sync(wal, &error);
	if (rv == BLX_ENOSPC) {
		return hard_state_submit(io);
	}
	if (rv == 0) {
		rv = blx__wal_write_hard_state_sync(
			wal, io->group->info.number, io->term, io->vote, &error);
	}
	if (rv != 0) {
		io->load_error = error;
	}
	return raft_status(rv);
}

int blx__io_set_term(struct raft_io *raft_io, raft_term term)
{
	struct blx__io *io = raft_io->impl;

	INVARIANT(term >= io->term);
	io->term = term;
	io->vote = 0;
	return hard_state_write(io);
}

/* raft is in the middle of a step, so the name comes from the members as they were last read. */
static void log_vote(const struct blx__group *group, uint64_t term, raft_id vote)
{
	const struct blx__member *member = blx__members_find(&group->members, vote);
	const char *own = group->info.identity->name;
	const char *name = vote == group->info.identity->id ? own
			   : member != NULL                 ? member->name
							    : NULL;

	if (group->info.system != NULL) {
		return; /* the log names the leaders of the other groups only */
	}
	blx__log_event(BLX__LOGGED(VOTE, own, .peer = name, .term = term),
		"%s: term %llu: votes for %s", own, (unsigned long long)term,
		name != NULL ? name : "a new member");
}

int blx__io_set_vote(struct raft_io *raft_io, raft_id vote)
{
	struct blx__io *io = raft_io->impl;

	INVARIANT(io->vote == 0 || io->vote == vote);
	if (io->vote == 0 && vote == io->group->info.identity->id) {
		blx__measures_stand(&io->group->measures, io->term);
	}
	if (io->vote != vote) {
		log_vote(io->group, io->term, vote);
	}
	io->vote = vote;
	return hard_state_write(io);
}

/* ---- loading ------------------------------------------------------------- */

static void entries_free(struct raft_entry *entries, size_t count)
{
	while (count > 0) {
		raft_free(entries[--count].buf.base);
	}
	raft_free(entries);
}

/* Gives the entries to raft, with their data, one at a time: a large log is never in memory twice.
 * Commands that recovery has left on disk are shed (raft/shed.h). */
static int entries_to_raft(const struct blx__wal_state *state, struct raft_entry **ret_entries)
{
	struct raft_entry *entries = raft_calloc(state->count, sizeof *entries);
	size_t i;

	PRE(state->count > 0);

	if (entries == NULL) {
		return RAFT_NOMEM;
	}
	for (i = 0; i < state->count; i++) {
		struct blx__wal_entry *record = &state->entries[i];
		void *data = (void *)(uintptr_t)record->data;

		if (data != NULL && (data = blx__raft_heap_adopt(data, record->len)) == NULL) {
			entries_free(entries, i);
			return RAFT_NOMEM;
		}
		entries[i] = (struct raft_entry){.term = record->term,
			.type = record->type,
			.buf = {.base = data, .len = record->len}};
		if (record->data == NULL) {
			entries[i].buf.len = BLX__SHED_LEN;
			POST(blx__entry_is_shed(&entries[i]));
		}
		record->data = NULL;
	}
	*ret_entries = entries;
	return 0;
}

static int load_state(struct blx__io *io, struct blx__wal_state *state,
	struct raft_snapshot **snapshot, struct raft_entry *entries[])
{
	int rv = 0;

	*snapshot = NULL;
	*entries = NULL;
	io->term = state->term;
	io->vote = state->vote;
	io->next_index = state->first_index + state->count;
	if (state->has_snapshot) {
		rv = blx__io_snapshot_restore_meta(io, state);
		if (rv == 0) {
			rv = blx__io_snapshot_to_raft(io, snapshot);
		}
	}
	if (rv == 0) {
		rv = raft_status(blx__io_load_uncommitted(io, state));
	}
	return rv == 0 && state->count > 0 ? entries_to_raft(state, entries) : rv;
}

int blx__io_load(struct raft_io *raft_io, raft_term *term, raft_id *vote,
	struct raft_snapshot **snapshot, raft_index *start_index, struct raft_entry *entries[],
	size_t *n)
{
	struct blx__io *io = raft_io->impl;
	struct blx__wal_state state;
	int rv = 0;

	if (io->group->stored != NULL) {
		state = *io->group->stored;
		*io->group->stored = (struct blx__wal_state){0};
	} else {
		rv = blx__wal_state_take(io->group->info.wal, io->group->info.number, &state);
	}
	if (rv != 0) {
		return raft_status(rv);
	}
	if (io->group->info.system == NULL) {
		rv = raft_status(blx__emptied_load(
			io->group->info.wal, &state, &io->group->floor, &io->load_error));
	}
	rv = rv != 0 ? rv : load_state(io, &state, snapshot, entries);
	*term = state.term;
	*vote = state.vote;
	*start_index = state.first_index;
	*n = state.count;
	blx__wal_state_finish(&state);
	return rv;
}
