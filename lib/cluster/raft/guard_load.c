/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Passes the state on disk to raft.
 *
 * Entries that share memory (in every version; found by simulation). All entries of a load are
 * parts of one allocation, a batch. When libraft releases one of them, it frees the batch if no
 * other entry in its log belongs to it. It does not consider entries that a snapshot has
 * removed from the log but that are still being sent. Their memory is freed while in use, and
 * again after the send. Invariant: memory in use is not freed. Entries from messages are
 * already copied one by one; the guard copies loaded entries in the same way.
 */
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"

#include <string.h>

static void loaded_free(const struct blx__guard_loaded *loaded)
{
	size_t i;

	for (i = 0; i < loaded->n; i++) {
		if (loaded->entries[i].batch == NULL) {
			raft_free(loaded->entries[i].buf.base);
		} else if (i == 0 || loaded->entries[i].batch != loaded->entries[i - 1].batch) {
			raft_free(loaded->entries[i].batch);
		}
	}
	raft_free(loaded->entries);
	if (loaded->snapshot != NULL) {
		raft_configuration_close(&loaded->snapshot->configuration);
		for (i = 0; i < loaded->snapshot->n_bufs; i++) {
			raft_free(loaded->snapshot->bufs[i].base);
		}
		raft_free(loaded->snapshot->bufs);
		raft_free(loaded->snapshot);
	}
}

/* Gives each entry from begin to end, which share one batch, memory of its own. On RAFT_NOMEM
 * the remaining entries still belong to the batch. */
static int batch_part(struct raft_entry *entries, size_t begin, size_t end)
{
	void *batch = entries[begin].batch;
	size_t i;

	PRE(begin < end);
	PRE(batch != NULL); /* freed below, once every entry has a copy */

	for (i = begin; i < end; i++) {
		void *copy = raft_malloc(entries[i].buf.len);

		if (copy == NULL) {
			break;
		}
		memcpy(copy, entries[i].buf.base, entries[i].buf.len);
		entries[i].buf.base = copy;
		entries[i].batch = NULL;
	}
	if (i == end) {
		raft_free(batch);
		return 0;
	}
	return RAFT_NOMEM;
}

static int entries_part(struct raft_entry *entries, size_t n)
{
	size_t begin = 0;
	size_t end;
	int rv = 0;

	while (begin < n && rv == 0) {
		for (end = begin + 1; end < n && entries[end].batch == entries[begin].batch;
			end++) {
		}
		if (entries[begin].batch != NULL) {
			rv = batch_part(entries, begin, end);
		}
		begin = end;
	}
	return rv;
}

int blx__guard_load(struct raft_io *io, raft_term *term, raft_id *vote,
	struct raft_snapshot **snapshot, raft_index *start_index, struct raft_entry *entries[],
	size_t *n)
{
	struct blx__guard *guard = blx__guard_of(io);
	struct blx__guard_loaded loaded = {.term = term, .vote = vote};
	int rv;

	PRE(!guard->started);

	rv = guard->inner->load(guard->inner, term, vote, snapshot, start_index, entries, n);
	if (rv != 0) {
		memcpy(io->errmsg, guard->inner->errmsg, sizeof io->errmsg);
		return rv;
	}
	loaded.snapshot = *snapshot;
	loaded.start_index = *start_index;
	loaded.entries = *entries;
	loaded.n = *n;
	if (blx__guard_cures(guard, BLX__CURE_CHECK)) {
		rv = blx__guard_check_loaded(&loaded);
	}
	if (rv == 0 && blx__guard_cures(guard, BLX__CURE_BATCH)) {
		rv = entries_part(loaded.entries, loaded.n);
	}
	if (rv == 0) {
		rv = blx__guard_conf_load(guard, &loaded);
	}
	if (rv != 0) {
		loaded_free(&loaded);
		return rv;
	}
	guard->next_index = *start_index + *n;
	guard->last_term = *n > 0              ? (*entries)[*n - 1].term
			   : *snapshot != NULL ? (*snapshot)->term
					       : 0;
	guard->seen_term = *term;
	blx__inner_loaded(guard->raft);
	return 0;
}
