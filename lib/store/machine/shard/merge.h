/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Joins the images of all groups into the image of a cluster without shards. The images must be
 * those of one cut (shard/read/cut.h). Pure; any thread.
 *
 * The result has each key from the group that holds its slot. Frozen slots count at their source
 * until they have arrived. A prepared part is applied if its home has committed it, and otherwise
 * left out. All due conditions are checked. The result has no ledger and no sessions.
 *
 * Its revision and its time are the greatest of all groups and applied parts. Its index and term
 * are those of the system group. It shares its items with the images.
 */
#ifndef BLX_MACHINE_MERGE_H
#define BLX_MACHINE_MERGE_H

#include "core/base/groups.h"
#include "core/base/hash.h"
#include "store/machine/image.h"

#include <stdatomic.h>

struct blx__merge_opts {
	/* Borrowed; by the number of the group. NULL: no such group. */
	const struct blx__image *images[BLX__GROUPS_MAX];
	struct blx__hash_key hash_key; /* for an index; the result does not depend on it */
	bool is_unsettled;             /* conditions are not checked, and due ones are forgotten */
	const atomic_bool *cancel;     /* may be NULL */
	void (*yield)(void);           /* called between items; may be NULL */
};

/* BLX_EPROTO: the images are no cut. BLX_ECANCELED, BLX_ENOMEM. */
int blx__merge(const struct blx__merge_opts *opts, struct blx__image **ret_image, blx_error *error);

#endif
