/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A three-way comparison of a cluster's data with a staged image: which writes of the cluster the
 * image lacks, and whether the source has changed these keys, too. Pure.
 *
 * The third side is the state at which the histories parted. It is known from the merge base in the
 * image (machine/region/region_base.h), or else as one revision of a history without shards. A
 * source whose disk went back has parted from its own history (machine/region/region_timeline.h).
 *
 * Where the comparison cannot tell which side has changed a key, it says so and does not guess.
 */
#ifndef BLX_MACHINE_REGION_FORK_H
#define BLX_MACHINE_REGION_FORK_H

#include "store/machine/region/region_base.h"

enum blx__fork_kind {
	BLX__FORK_BEHIND = 0, /* the source has had all that the cluster has */
	BLX__FORK_FOREIGN,    /* the two have no common past */
	BLX__FORK_REVISION,
	BLX__FORK_BASE,
	BLX__FORK_UNKNOWN
};

struct blx__fork {
	enum blx__fork_kind kind;
	/* The cluster has had all of the common state. Otherwise a key that it lacks may just not
	 * have arrived. */
	bool is_ahead;
	uint64_t shared; /* the greatest revision of the common state */
	uint64_t since;  /* the first revision that only the source has; 0: unknown */
	uint64_t seen;   /* no key of the source that the cluster has had was created later */
	struct blx__base base;
};

enum blx__fate {
	BLX__FATE_NONE = 0, /* the cluster has not changed the key */
	BLX__FATE_KEPT,     /* it has, and the image has the same value */
	BLX__FATE_LOST,
	BLX__FATE_SUPERSEDED, /* both have changed it */
	BLX__FATE_UNKNOWN     /* they differ, and either may have changed it */
};

/* The staged image must be complete. The fork borrows it. own_revision: that of own. */
void blx__fork_init(struct blx__fork *fork, const struct blx__region *region,
	const struct blx__tree *own, uint64_t own_revision, const struct blx__tree *staged);

/* Returns whether no key can have the fate BLX__FATE_UNKNOWN, and the two have a common past. */
bool blx__fork_is_exact(const struct blx__fork *fork);

/* Returns whether the item describes a history, and is no write of a user. */
bool blx__fork_is_lineage(const struct blx__item *item);

/* items: the own one, and that of the image. One may be NULL. */
enum blx__fate blx__fork_fate(const struct blx__fork *fork, const struct blx__item *const items[2]);

/* Returns whether the image may drop a write. */
bool blx__fork_has_loss(const struct blx__region *region, const struct blx__tree *own,
	uint64_t own_revision, const struct blx__tree *staged);

#endif
