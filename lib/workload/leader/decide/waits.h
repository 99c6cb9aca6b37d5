/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table of the leader's waits. A wait has a kind, the name of a record, and a cause. It begins
 * when a decider first asks for it, and begins again when its cause changes. The loop owns the
 * table, and sets the one time that all waits read. Pure.
 */
#ifndef BLX_PLAN_WAITS_H
#define BLX_PLAN_WAITS_H

#include "core/base/table.h"

#include <blixard/record.h>
#include <stdbool.h>

/* Unless a kind says otherwise, its cause is the revision of the record. */
enum blx__wait_kind {
	BLX__WAIT_FAILURE_SHOWN, /* a service's failure stays in its record before it moves */
	BLX__WAIT_GATES,         /* hosts confirm the gates for a service's first start */
	BLX__WAIT_DATA_REPORTS,  /* hosts report a service's data */
	BLX__WAIT_COPY,          /* a copy keeps its state */
	BLX__WAIT_ROLLOUT,    /* a rollout makes no progress; cause: what restarts its deadline */
	BLX__WAIT_RECHECK,    /* a deployment rests between two decisions */
	BLX__WAIT_KEEP_RETRY, /* a deployment pauses its tries to keep contents */
	BLX__WAIT_PREPARING,  /* the target of a migration answers */
	BLX__WAIT_MIGRATE_AGAIN, /* a failed migration delays the next one */
	BLX__WAIT_FENCE_ORDER,   /* a node's fence agent answers; cause: the order */
	BLX__WAIT_FIRST_RENEWAL, /* a node's host renews its lease */
	BLX__WAIT_RETURN, /* it does so after a lapse; cause: the count of lapses, like the next */
	BLX__WAIT_STABLE, /* it keeps its lease from then on (probation.h) */
	BLX__WAIT_KINDS
};

struct blx__leader_wait {
	struct blx__table_link link;
	enum blx__wait_kind kind;
	char name[BLX_NAME_SIZE];
	uint64_t cause;
	uint64_t progress; /* the most that blx__waits_note_progress() has been told */
	int64_t since_ns;  /* at most now_ns */
	int64_t length_ns; /* the most that blx__waits_is_over() has been asked for */
};

/* A zeroed table is empty. */
struct blx__waits {
	int64_t now_ns;          /* leader time, set by the owner; never decreases */
	struct blx__table table; /* owns its waits */
	size_t pruned_count;     /* the waits that the last pruning has left */
	uint64_t changes;        /* counts those of the waits that have a length */
};

/* Ends all waits. The table remains usable, and keeps its time. */
void blx__waits_finish(struct blx__waits *waits);

/* Returns for how long the wait has lasted, and begins it if necessary. Without memory, a wait does
 * not begin, so it only lasts longer. */
int64_t blx__waits_elapsed(
	struct blx__waits *waits, enum blx__wait_kind kind, const char *name, uint64_t cause);

/* Returns whether the wait has lasted for that long, likewise. Only a wait with a length can go on
 * under the next leader (loop/long_waits.h). */
bool blx__waits_is_over(struct blx__waits *waits, enum blx__wait_kind kind, const char *name,
	uint64_t cause, int64_t length_ns);

/* Returns whether the cause of its waits is the revision of their records. */
bool blx__wait_kind_has_revision(enum blx__wait_kind kind);

/* Returns the word for the kind in a checkpoint. NULL: its waits are too short to need any. */
const char *blx__wait_kind_word(enum blx__wait_kind kind);

/* Begins the wait as if it had lasted for elapsed_ns. NULL: out of memory. */
struct blx__leader_wait *blx__waits_begin(struct blx__waits *waits, enum blx__wait_kind kind,
	const char *name, uint64_t cause, int64_t elapsed_ns);

/* Begins the wait again if progress is greater than at any time since its cause arose. */
void blx__waits_note_progress(struct blx__waits *waits, enum blx__wait_kind kind, const char *name,
	uint64_t cause, uint64_t progress);

/* NULL: there is no such wait. */
struct blx__leader_wait *blx__waits_find(
	const struct blx__waits *waits, enum blx__wait_kind kind, const char *name);

/* Ends the wait, if there is one. */
void blx__waits_end(struct blx__waits *waits, enum blx__wait_kind kind, const char *name);

/* Returns the wait that follows `after`, or the first one for NULL. NULL: there is no further one.
 * No wait may begin during a round. */
struct blx__leader_wait *blx__waits_next(
	const struct blx__waits *waits, const struct blx__leader_wait *after, size_t *bucket);

/* Ends each wait for which is_over() returns true. */
void blx__waits_end_if(struct blx__waits *waits,
	bool (*is_over)(const struct blx__leader_wait *wait, const void *data), const void *data);

struct blx__scene;

/* Returns whether the record of the wait is gone or has changed. */
bool blx__wait_has_lost_record(const struct blx__leader_wait *wait, const struct blx__scene *scene);

/* Ends the waits whose records are gone or have changed, once the table has doubled in size. No
 * decision depends on when that happens. */
void blx__waits_prune(struct blx__waits *waits, const struct blx__scene *scene);

#endif
