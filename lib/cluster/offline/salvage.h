/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Recovers the content of a stopped member from its data directory, and builds the first
 * state of a new cluster from it. Offline and blocking.
 *
 * The content of a group is its newest intact snapshot and the log entries after it, up to the
 * first one that is lost. The directory does not show which of the last entries a majority had, so
 * all are applied. The result may include writes that were never acknowledged. If the directory is
 * intact, it includes every acknowledged write that this member had. Nothing is written to it.
 */
#ifndef BLX_OFFLINE_SALVAGE_H
#define BLX_OFFLINE_SALVAGE_H

#include "cluster/group/io/io_meta.h"
#include "cluster/net/identity.h"
#include "cluster/raft/members.h"
#include "cluster/raft/voters.h"
#include "cluster/wal/scavenge.h"
#include "core/base/error.h"
#include "core/os/env.h"
#include "store/machine/image.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__salvage_dir {
	struct blx__env *env;          /* borrowed */
	const char *path;              /* borrowed */
	struct blx__identity identity; /* of the stopped member */
	bool lacks_identity;        /* member.json is lost, so only the ids in identity are real */
	struct blx__file *lock;     /* owned; NULL: the directory has no lock file */
	struct blx__scavenged *log; /* owned */
	bool skips_damage;          /* the caller may set it: see with_holes */
};

/* Locks the directory, and reads its log. BLX_EINUSE: the member is running. BLX_ENOENT: there is
 * no member. BLX_ECORRUPT: neither its identity nor its log can be read. */
int blx__salvage_open(
	struct blx__env *env, const char *path, struct blx__salvage_dir *ret_dir, blx_error *error);
/* The same for a caller that has read the identity, and holds the member's lock. */
int blx__salvage_open_locked(struct blx__env *env, const char *path,
	const struct blx__identity *identity, struct blx__salvage_dir *ret_dir, blx_error *error);
void blx__salvage_close(struct blx__salvage_dir *dir);

/* What a member has of one group. */
struct blx__salvage {
	struct blx__image *image; /* owned; NULL: the member has no replica */
	/* With skips_damage and after_hole: the result of all readable entries. No member has ever
	 * had this state. Owned; otherwise NULL. */
	struct blx__image *with_holes;
	struct blx__voters voters;    /* of the last configuration in the log */
	struct blx__members *members; /* owned; likewise, of the system group; NULL: unknown */
	uint64_t conf_index;          /* of that configuration */
	/* The newest entry that the member has had, even in a replica that it has dropped. */
	struct blx__io_floor reached;
	uint64_t snapshot_index; /* 0: no snapshot */
	uint64_t last_index;     /* last index of the log */
	/* If the newest snapshot is damaged or missing, its index; snapshot_index is then
	 * that of an older one. 0: the newest is intact. */
	uint64_t damaged_index;
	bool is_altered; /* the snapshot has the recorded content, but other bytes */
	/* The image ends here. Less than last_index if the next entry is lost. */
	uint64_t upto_index;
	uint64_t after_hole; /* the number of readable entries after that one */
	bool is_in_doubt;    /* lost records of the log may have been further entries */
};

/* BLX_ECORRUPT: no snapshot is intact, and the log lacks its beginning. Sets ret_salvage->reached
 * even if it fails. */
int blx__salvage_group(const struct blx__salvage_dir *dir, unsigned group,
	struct blx__salvage *ret_salvage, blx_error *error);
void blx__salvage_finish(struct blx__salvage *salvage);

/* Returns false if the image of the system group is that of a demoted cluster or a follower. */
bool blx__salvage_is_of_primary(const struct blx__image *image);

/* The key where the new cluster records its origin, as JSON. */
#define BLX__SALVAGE_KEY "/:config/recovered"

/* The old cluster may have continued after the recovered state, for an unknown number of
 * transactions. Storage and programs may still hold its revisions, epochs and fencing tokens,
 * which derive from revisions. The new cluster therefore starts beyond all of them. In
 * records these numbers end at 2^53. */
#define BLX__RECOVERY_STEP         (UINT64_C(1) << 32)
#define BLX__RECOVERY_REVISION_MAX ((UINT64_C(1) << 53) - 2 * BLX__RECOVERY_STEP)

/* What sets a new cluster apart from the old one. */
struct blx__salvage_start {
	uint64_t salt;      /* of its id */
	uint64_t revision;  /* its first */
	bool is_restore;    /* the source is a backup, so it may be of any age */
	const char *former; /* borrowed; the list of former members (group/ancestry.h), or NULL */
};

/* Returns a start that depends only on the old content, for initial members that must agree. */
struct blx__salvage_start blx__salvage_start_of(const struct blx__image *image);

/* Returns a start that also lies beyond the clusters that were recovered from the same cluster
 * before. Nothing else may be left of those, so the wall clock stands in for their revisions. */
struct blx__salvage_start blx__salvage_start_at(
	const struct blx__image_meta *old, int64_t wall_ms, uint64_t random);

/*
 * Builds the first state of the cluster with that id from the old content, which has no
 * ledger (offline/fold.h). The result is the same on every host with the same image and start.
 * Differences from the old content:
 *
 *   - The sessions of the old clients are gone, and so are the tokens for joins.
 *   - Index and term are one higher, and the revision is that of the start.
 *     The revisions between count as compacted.
 *   - The time of the cluster is 0.
 *   - BLX__SALVAGE_KEY records the origin, and BLX__FORMER_KEY the former members.
 *   - Values keep their conditions, and the new cluster checks all of them again.
 *   - No node owns a service. An exclusive service does not start until hosts of the
 *     old cluster must have stopped it (cluster/recover.h).
 */
int blx__salvage_rebase(const struct blx__image *image, const uint8_t cluster_id[16],
	struct blx__salvage_start start, struct blx__image **ret_image, blx_error *error);

/* Returns whether blx__salvage_rebase() made the image and nothing was written since.
 * *ret_salt is the salt of its cluster's id. */
bool blx__salvage_is_rebased(const struct blx__image *image, uint64_t *ret_salt);

#endif
