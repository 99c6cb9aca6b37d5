/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/shed.h"

#include "cluster/raft/inner.h"
#include "core/base/assert.h"

/* Returns NULL if the log does not have the entry. */
static struct raft_entry *entry_at(const struct blx__inner_log *log, raft_index index)
{
	if (index < log->first || index - log->first >= log->count) {
		return NULL;
	}
	return &log->entries[(log->front + (size_t)(index - log->first)) % log->size];
}

const struct raft_entry *blx__shed_entry(const struct raft *raft, raft_index index)
{
	struct blx__inner_log log;

	blx__inner_log(raft, &log);
	return entry_at(&log, index);
}

static void count_again(struct blx__shed *shed, const struct blx__inner_log *log, raft_index last)
{
	const struct raft_entry *entry;
	raft_index index;

	*shed = (struct blx__shed){.next = log->first};
	for (index = log->first; index <= last && (entry = entry_at(log, index)) != NULL; index++) {
		shed->bytes += entry->type == RAFT_COMMAND ? entry->buf.len : 0;
	}
}

static void entry_shed(struct blx__shed *shed, struct raft_entry *entry)
{
	if (entry->type != RAFT_COMMAND) {
		return;
	}
	INVARIANT(entry->buf.len <= shed->bytes);
	shed->bytes -= entry->buf.len;
	if (entry->batch == NULL) { /* or others share its memory */
		raft_free(entry->buf.base);
		entry->buf = (struct raft_buffer){.base = NULL, .len = BLX__SHED_LEN};
	}
}

void blx__shed_run(struct blx__shed *shed, struct raft *raft, uint64_t bytes_max)
{
	struct blx__inner_log log;

	if (shed->bytes <= bytes_max) {
		return;
	}
	blx__inner_log(raft, &log);
	if (shed->next < log.first) {
		count_again(shed, &log, raft->last_applied);
	}
	while (shed->bytes > bytes_max && shed->next <= raft->last_applied &&
		shed->next <= raft->last_stored) {
		struct raft_entry *entry = entry_at(&log, shed->next);

		if (entry == NULL || blx__inner_is_lent(raft, shed->next)) {
			return;
		}
		entry_shed(shed, entry);
		shed->next++;
	}
}
