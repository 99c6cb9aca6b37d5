/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/wal/loaded.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

/* Frees the data of entries in the array, from begin to end. */
static void data_free(const struct blx__wal_entry *entries, size_t begin, size_t end)
{
	size_t i;

	for (i = begin; i < end; i++) {
		blx__free((void *)(uintptr_t)entries[i].data);
	}
}

void blx__wal_loaded_restart(struct blx__wal_loaded *loaded, uint64_t index)
{
	data_free(loaded->entries, loaded->gone, loaded->gone + loaded->count);
	loaded->gone = 0;
	loaded->count = 0;
	loaded->first = index;
}

int blx__wal_loaded_append(struct blx__wal_loaded *loaded, const struct blx__wal_entry *entry)
{
	size_t at = loaded->gone + loaded->count;
	struct blx__wal_entry copy = *entry;

	PRE(entry->index == loaded->first + loaded->count);
	INVARIANT(at <= loaded->cap);

	if (!BLX__ARRAY_RESERVE(loaded->entries, at, loaded->cap, 256)) {
		return BLX_ENOMEM;
	}
	copy.data = entry->data != NULL ? blx__memdup(entry->data, entry->len) : NULL;
	if (copy.data == NULL && entry->data != NULL) {
		return BLX_ENOMEM;
	}
	loaded->entries[at] = copy;
	loaded->count++;
	return 0;
}

void blx__wal_loaded_truncate(struct blx__wal_loaded *loaded, uint64_t index)
{
	if (index <= loaded->first) {
		blx__wal_loaded_restart(loaded, index);
	} else if (index - loaded->first < loaded->count) {
		size_t kept = (size_t)(index - loaded->first);

		data_free(loaded->entries, loaded->gone + kept, loaded->gone + loaded->count);
		loaded->count = kept;
	}
}

void blx__wal_loaded_drop_before(struct blx__wal_loaded *loaded, uint64_t index)
{
	size_t drop;

	INVARIANT(loaded->gone + loaded->count <= loaded->cap);

	if (index <= loaded->first) {
		return;
	}
	if (index - loaded->first >= loaded->count) {
		blx__wal_loaded_restart(loaded, loaded->first + loaded->count);
		return;
	}
	drop = (size_t)(index - loaded->first);
	data_free(loaded->entries, loaded->gone, loaded->gone + drop);
	loaded->gone += drop;
	loaded->count -= drop;
	loaded->first = index;
}

void blx__wal_loaded_commit(struct blx__wal_loaded *loaded, uint64_t index, uint64_t term)
{
	if (index >= loaded->first && index - loaded->first < loaded->count) {
		struct blx__wal_entry *entry =
			&loaded->entries[loaded->gone + (index - loaded->first)];

		entry->commit = entry->term == term ? index : entry->commit;
	}
}

void blx__wal_loaded_finish(struct blx__wal_loaded *loaded)
{
	data_free(loaded->entries, loaded->gone, loaded->gone + loaded->count);
	blx__free(loaded->entries);
	*loaded = (struct blx__wal_loaded){0};
}

int blx__wal_loaded_take(struct blx__wal_loaded *loaded, const struct blx__wal_group *group,
	struct blx__wal_state *ret_state)
{
	void *meta = NULL;

	if (loaded->count > 0) {
		PRE(loaded->first == group->first);
		PRE(loaded->entries[loaded->gone].index == loaded->first);
	}

	if (group->has_snapshot) {
		meta = blx__memdup(group->meta, group->meta_len);
		if (meta == NULL) {
			return BLX_ENOMEM;
		}
	}
	if (loaded->count > 0) {
		memmove(loaded->entries, loaded->entries + loaded->gone,
			loaded->count * sizeof *loaded->entries);
	}
	*ret_state = (struct blx__wal_state){.term = group->term,
		.vote = group->vote,
		.has_snapshot = group->has_snapshot,
		.snapshot_index = group->snapshot_index,
		.snapshot_term = group->snapshot_term,
		.snapshot_meta = meta,
		.snapshot_meta_len = group->has_snapshot ? group->meta_len : 0,
		.first_index = group->first,
		.count = loaded->count,
		.entries = loaded->entries};
	*loaded = (struct blx__wal_loaded){0};
	return 0;
}

void blx__wal_state_finish(struct blx__wal_state *state)
{
	data_free(state->entries, 0, state->count);
	blx__free(state->entries);
	blx__free(state->snapshot_meta);
	*state = (struct blx__wal_state){0};
}
