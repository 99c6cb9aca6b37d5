/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Since when a replica lacks committed entries. A replica that installs a snapshot, or that gets
 * entries more slowly than they are written, hears its leader all the time. Its age must grow
 * nevertheless. Loop thread only, except for what is marked.
 */
#ifndef BLX_GROUP_BEHIND_H
#define BLX_GROUP_BEHIND_H
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* At that time, a leader said that the index is committed. */
struct blx__behind_mark {
	uint64_t commit;
	uint64_t at_ns;
};

/* Zeroed: the replica lacks nothing. */
struct blx__behind {
	_Atomic uint64_t since_ns;    /* 0: it lacks nothing; UINT64_MAX: it was never current */
	struct blx__behind_mark next; /* since_ns advances when this one is applied */
	struct blx__behind_mark latest;
};

/* Notes a mark that is awaited, or not applied yet. heard_ns: when a leader was heard before; 0:
 * never. */
void blx__behind_hear(
	struct blx__behind *behind, const struct blx__behind_mark *mark, uint64_t heard_ns);

/* Notes that the leader offers a snapshot. That says nothing of the later entries, so the replica
 * is behind until it has applied a mark that comes afterwards. */
void blx__behind_offer(struct blx__behind *behind, uint64_t heard_ns);

/* Returns whether the next mark is needed, even if it is applied. */
bool blx__behind_awaits_mark(const struct blx__behind *behind);

void blx__behind_apply(struct blx__behind *behind, uint64_t applied);

/* ANY THREAD. Returns when the replica was last current; 0: never. */
uint64_t blx__behind_current_ns(struct blx__behind *behind, uint64_t heard_ns);

#endif
