/* SPDX-License-Identifier: Apache-2.0 */
/* What sources.c has read, for sources_fork.c and sources_plan.c. */
#ifndef BLX_OFFLINE_SOURCES_IMPL_H
#define BLX_OFFLINE_SOURCES_IMPL_H

#include "cluster/group/watermark_file.h"
#include "cluster/offline/fold.h"
#include "cluster/offline/history.h"
#include "cluster/offline/sources.h"
#include "cluster/snapshot/snapshot.h"

struct member {
	const char *path; /* borrowed */
	struct blx__identity identity;
	bool has_replica[BLX__GROUPS_MAX]; /* and it has all that it has ever acknowledged */
	struct blx__io_floor reached[BLX__GROUPS_MAX]; /* as in struct blx__salvage */
	bool has_watermark;
	bool is_old_copy; /* it lacks an entry that it had */
	struct blx__history histories[BLX__GROUPS_MAX];
	bool has_forked[BLX__GROUPS_MAX]; /* the best replica lacks what this one has committed */
};

struct watermark {
	struct watermark *next; /* owned */
	const char *path;       /* borrowed */
	struct blx__watermark_file file;
	bool is_intact;
	bool is_used; /* it is of the cluster of the directories */
};

struct group {
	struct blx__salvage best;
	const struct member *member;  /* that has it; NULL: none has a replica */
	struct blx__io_floor reached; /* the newest entry that any member has had */
	struct blx__io_floor lost;    /* the newest committed entry that is known otherwise */
	const char *watermark;        /* that names it; NULL: an old copy has noted its loss */
	const struct member *doubter; /* whose damaged log may have had more; NULL: none */
	bool has_fork;                /* see has_forked */
	bool is_set_aside;            /* best is from before a rebuild, and has no voters */
	uint64_t skipped;             /* the number of entries in the holes of best.image */

	/* The best replica among those that are not set aside. */
	const struct member *survivor; /* NULL: there is none */
	struct blx__io_floor survivor_last;
};

struct blx__sources {
	struct blx__env *env;
	const char *file;                           /* borrowed; NULL: none */
	struct blx__image *saved;                   /* owned: the content of that file */
	enum blx__snapshot_consistency consistency; /* of that file */
	struct blx__members saved_members;          /* likewise, without their pins */
	struct blx__image *image;                   /* owned */
	struct watermark *watermarks;               /* owned; the first of a list */
	bool skips_damage;
	bool has_damaged_log;
	bool is_folded;          /* the cluster had shards */
	bool is_primary;         /* it was neither demoted nor a follower */
	struct blx__buf damages; /* a line for each replica that cannot be read */
	blx_error system_error;  /* why a replica of the system group cannot be read */
	struct blx__fold_report report;
	struct group groups[BLX__GROUPS_MAX];
	size_t count;
	struct member members[];
};

/* Returns whether the log of a is newer than that of b. The id decides between logs that end with
 * the same entry, so that the order of the sources does not. */
bool blx__sources_is_better(const struct member *a, struct blx__io_floor a_last,
	const struct member *b, struct blx__io_floor b_last);

/* Takes over the replica as the group's best. */
void blx__sources_take(struct group *group, const struct member *member,
	struct blx__salvage *replica, bool is_set_aside);

/* Call when all directories are read. Replaces a best replica that has old voters, and notes forks.
 */
int blx__sources_compare(struct blx__sources *sources, unsigned number, blx_error *error);

/* Returns whether no source has an entry that a member has lost when its disk went back. */
bool blx__sources_lack_lost(const struct group *group);

/* Adds to the losses what disks that went back have caused in the group. */
void blx__sources_say_forks(struct blx__sources *sources, unsigned number);

/* Returns how many voters of the group have given a replica that is not known to be an old copy. */
unsigned blx__sources_voters_read(const struct blx__sources *sources, unsigned number);

/* Returns whether those with a watermark are a majority. */
bool blx__sources_is_vouched(const struct blx__sources *sources, unsigned number);

/* The newest log of a majority has all committed entries (dissertation 3.6.1). */
bool blx__sources_is_whole(const struct blx__sources *sources, unsigned number);

/* ---- sources_watermark.c ---- */

/* BLX_ENOENT, without an error: the path is something else. BLX_ENOMEM. */
int blx__sources_read_watermark(struct blx__sources *sources, const char *path, blx_error *error);

/* Notes that the member once had this committed entry of the group. Call after its replica was
 * read. */
void blx__sources_note_entry(struct member *member, unsigned number, struct blx__io_floor entry);

/* Call when all directories are read. */
void blx__sources_apply_watermarks(struct blx__sources *sources);

/* Says of each directory whether it is an old copy, as far as that is known. */
void blx__sources_say_watermarks(const struct blx__sources *sources, struct blx__buf *buf);
void blx__sources_free_watermarks(struct blx__sources *sources);

#endif
