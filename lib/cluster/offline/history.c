/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/offline/history.h"

#include "cluster/raft/raft.h"
#include "core/base/crc32c.h"
#include "core/base/mem.h"

struct blx__history_entry {
	uint64_t index;
	uint64_t term;
	uint32_t crc; /* of a command; other entries may have bytes that differ between members */
	bool has_crc;
};

static uint64_t higher(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* ---- reading -------------------------------------------------------------------- */

static void append(struct blx__history *history, struct blx__history_entry entry)
{
	uint64_t before = history->count > 0 ? history->entries[history->count - 1].index : 0;

	if (entry.index > before && entry.index <= history->last.index) {
		history->entries[history->count++] = entry;
	}
}

/* Takes the entries after the index. */
static void read_entries(
	struct blx__history *history, const struct blx__scavenged_group *log, uint64_t after)
{
	for (size_t i = 0; i < log->count; i++) {
		const struct blx__wal_entry *entry = &log->entries[i];

		if (entry->index <= after || entry->index > history->last.index) {
			continue;
		}
		append(history, (struct blx__history_entry){.index = entry->index,
					.term = entry->term,
					.crc = entry->type == BLX__RAFT_ENTRY_COMMAND
						       ? blx__crc32c(0, entry->data, entry->len)
						       : entry->type,
					.has_crc = true});
		history->commit = higher(history->commit, entry->commit);
		if (entry->index == log->commit_index && entry->term == log->commit_term) {
			history->commit = higher(history->commit, entry->index);
		}
	}
}

static void read_confs(struct blx__history *history, const struct blx__scavenged_group *log,
	const struct blx__salvage *replica)
{
	const struct blx__voters *voters = &replica->voters;

	history->voters = blx__crc32c(0, voters->ids, voters->count * sizeof voters->ids[0]);
	history->conf_index = voters->count > 0 ? replica->conf_index : 0;
	if (history->conf_index <= history->commit) {
		history->committed_conf_index = history->conf_index;
	}
	for (size_t i = 0; i < log->count && log->entries[i].index <= history->commit; i++) {
		if (log->entries[i].type == BLX__RAFT_ENTRY_CHANGE) {
			history->committed_conf_index =
				higher(history->committed_conf_index, log->entries[i].index);
		}
	}
}

int blx__history_init(struct blx__history *history, const struct blx__scavenged *log,
	unsigned group, const struct blx__salvage *replica)
{
	const struct blx__scavenged_group *own = &log->groups[group];
	const struct blx__image_meta *meta = blx__image_meta(replica->image);
	/* The log may contradict a snapshot that it has not recorded, and lack its voters. */
	bool is_recorded = replica->snapshot_index <= own->known.snapshot_index;

	*history = (struct blx__history){
		.entries = blx__calloc(own->count + 2, sizeof *history->entries),
		.last = {.term = meta->term, .index = meta->index},
		.commit = replica->snapshot_index};
	if (history->entries == NULL) {
		return BLX_ENOMEM;
	}
	if (own->count == 0 || own->entries[0].index > own->known.snapshot_index) {
		append(history, (struct blx__history_entry){.index = own->known.snapshot_index,
					.term = own->known.snapshot_term});
	}
	/* Lost records may have replaced entries before a seam. */
	read_entries(history, own,
		higher(is_recorded ? 0 : replica->snapshot_index,
			own->seam > 0 ? own->seam - 1 : 0));
	append(history, (struct blx__history_entry){.index = meta->index, .term = meta->term});
	if (is_recorded && log->is_found && log->lost == 0) {
		read_confs(history, own, replica);
	}
	return 0;
}

void blx__history_finish(struct blx__history *history)
{
	blx__free(history->entries);
	*history = (struct blx__history){0};
}

/* ---- comparing ------------------------------------------------------------------ */

bool blx__history_has_old_voters(
	const struct blx__history *history, const struct blx__history *other)
{
	return history->conf_index != 0 && history->conf_index < other->committed_conf_index &&
	       history->voters != other->voters;
}

/* at: the first entry of the history that does not come before this one. The terms of a log never
 * fall, so its neighbours judge an entry that a snapshot has replaced. */
static bool may_have(
	const struct blx__history *history, size_t at, const struct blx__history_entry *entry)
{
	if (at == history->count) {
		return false;
	}
	if (history->entries[at].index == entry->index) {
		return history->entries[at].term == entry->term;
	}
	return history->entries[at].term >= entry->term &&
	       (at == 0 || history->entries[at - 1].term <= entry->term);
}

static bool are_rivals(const struct blx__history_entry *a, const struct blx__history_entry *b)
{
	return a->index == b->index && a->term == b->term && a->has_crc && b->has_crc &&
	       a->crc != b->crc;
}

bool blx__history_lacks(const struct blx__history *history, const struct blx__history *other)
{
	size_t at = 0;

	for (size_t i = 0; i < other->count; i++) {
		const struct blx__history_entry *entry = &other->entries[i];

		while (at < history->count && history->entries[at].index < entry->index) {
			at++;
		}
		if ((entry->index <= other->commit && !may_have(history, at, entry)) ||
			(at < history->count && are_rivals(&history->entries[at], entry))) {
			return true;
		}
	}
	/* The other has committed something else in the place of this replica's configuration. */
	return blx__history_has_old_voters(history, other) ||
	       (blx__history_has_old_voters(other, history) &&
		       other->commit >= history->committed_conf_index);
}
