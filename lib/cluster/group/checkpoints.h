/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets the waits of the leader go on under later leaders. The leader writes the leader time
 * (leader_time.h) that a wait has spent into a record below /:waits. Each member notes when it
 * applied that record, so the next leader knows the time before the write and the time after it.
 * The leader writes the record again now and then, only for members that restart. Nothing is
 * written while nothing waits, or below the cluster version BLX__FORMAT_LEADER_CLOCK.
 *
 * No wait ends early (docs/models/checkpoints.pml):
 *
 *   - The parts of a sum do not overlap, and each is measured by one clock. So the sum has the
 * drift of one clock.
 *   - A recorded silence bars renewals. A leader grants one only after blx__checkpoints_clear(),
 * which needs the wait to be in no committed record, and in no write that may still commit.
 *   - A leader reads the records only after it has applied all entries of earlier leaders.
 *   - A record of another era does not count, because a backup may lack the write that removed it.
 *
 * The functions take the system group. They do nothing, and find no wait, unless this member leads
 * and has read the records. Without memory, a wait is not recorded. Loop thread only.
 */
#ifndef BLX_GROUP_CHECKPOINTS_H
#define BLX_GROUP_CHECKPOINTS_H

#include "core/base/list.h"
#include "core/base/table.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* Each kind has its own keys. */
enum blx__checkpoint_kind {
	BLX__CHECKPOINT_MEMBER,   /* for a message of a member: silences.h */
	BLX__CHECKPOINT_HOST,     /* for the renewal of a host lease */
	BLX__CHECKPOINT_HALT,     /* for the hosts of a demoted cluster */
	BLX__CHECKPOINT_DECISION, /* of the leader's decisions on services */
	BLX__CHECKPOINT_COPY,     /* those of them that concern the copies of deployments */
	BLX__CHECKPOINT_LEASE     /* for the renewal of a lease of the store. The last kind */
};

/* Leases may be many, so their keys are spread over this many records. */
#define BLX__CHECKPOINTS_LEASE_PAGES 64
#define BLX__CHECKPOINTS_PAGES       (BLX__CHECKPOINT_LEASE + BLX__CHECKPOINTS_LEASE_PAGES)

/* A silence of fewer election timeouts is not worth two writes. */
#define BLX__CHECKPOINTS_PATIENCE_TIMEOUTS 2

/* All times here are leader time. */
struct blx__checkpoint {
	uint64_t since_ns;  /* 0: there is no such wait */
	uint64_t length_ns; /* after which nothing waits any more; 0: this leader has not said it */
};

/* One record, and its waits. */
struct blx__checkpoints_page {
	uint64_t revision;   /* of the record in the replica; 0: there is none */
	uint64_t applied_ns; /* when this member first saw that revision */
	/* The rest is for the leader. */
	struct blx__list entries;
	uint64_t grown_ns;   /* when it was read, or last got a wait */
	uint64_t pending_ns; /* when its last wait ends */
	uint64_t replaced;   /* the revision that the write in flight replaces */
	bool is_dirty;       /* the record may have other waits than the list */
	bool is_urgent;      /* a renewal waits for the write */
	bool is_writing;
};

struct blx__checkpoints {
	struct blx__checkpoints_page pages[BLX__CHECKPOINTS_PAGES];
	uint64_t revision; /* of the replica, when the pages were last compared with it */
	/* The revisions after the first, and up to the second, have changed only these records. */
	uint64_t run_after;
	uint64_t run_last;
	struct blx__table entries;
	uint64_t term; /* in which the entries were read, like the next; 0: none */
	uint64_t era;
	uint64_t loads; /* how often that has happened */
	bool is_writing;
	unsigned failures;    /* of writes, in a row */
	unsigned next_page;   /* where the search for due pages begins */
	uint64_t paused_ns;   /* only urgent writes begin before this time */
	uint64_t probe_index; /* the end of the log at probe_ns */
	uint64_t probe_ns;
	/* By the monotonic clock: when the last write began, and when the last one ended. */
	uint64_t began_ns;
	uint64_t ended_ns;
	uint64_t took_ns;   /* of the last write that has ended */
	bool needs_measure; /* that was too long ago */
};

void blx__checkpoints_init(struct blx__checkpoints *all);
void blx__checkpoints_finish(struct blx__checkpoints *all);

/* Call on each tick of every member, after the parts that record waits. */
void blx__checkpoints_tick(struct blx__group *system);

/* Returns a number for this cluster and epoch. */
uint64_t blx__checkpoints_era(const struct blx__group *system);

/* Returns the revision of the replica, without the writes of checkpoints at its end. A host need
 * not wait for its disk to store those. */
uint64_t blx__checkpoints_revision_before(struct blx__group *system);

/* Returns a number that changes whenever this leader has read the records. 0: it has not. */
uint64_t blx__checkpoints_loads(struct blx__group *system);

struct blx__checkpoint blx__checkpoints_get(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key);

/* A checkpoint of a silence makes the next renewal wait for a commit. Returns whether commits are
 * quick compared with the time for which the holder can still use its lease. Without a recent
 * write, the answer is false, and a write that bars nothing follows soon. */
bool blx__checkpoints_are_cheap(struct blx__group *system, uint64_t left_ns);

/* Records a wait, or changes it. Is idempotent. The write follows soon. */
void blx__checkpoints_record(struct blx__group *system, enum blx__checkpoint_kind kind,
	const char *key, struct blx__checkpoint span);

/* Ends a wait, if it is recorded. The write follows soon. */
void blx__checkpoints_end(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key);

/* Ends a wait, and writes at once. Returns whether no later leader can continue the wait, so that a
 * renewal may be granted. That holds only for a leader that has applied all entries of earlier
 * ones. */
bool blx__checkpoints_clear(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key);

/* Returns whether blx__checkpoints_clear() would return true for every key. It saves making one. */
bool blx__checkpoints_are_none(struct blx__group *system);

/* Ends each wait of the kind for which keep() returns false. keep() may set the length, and must
 * call none of these functions. */
void blx__checkpoints_retain(struct blx__group *system, enum blx__checkpoint_kind kind,
	bool (*keep)(const char *key, struct blx__checkpoint *span, void *data), void *data);

#endif
