/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of an image, for image.c and machine.c. */
#ifndef BLX_MACHINE_IMAGE_IMPL_H
#define BLX_MACHINE_IMAGE_IMPL_H

#include "store/machine/image.h"
#include "store/machine/keeps.h"
#include "store/machine/session/callers.h"

struct blx__image {
	_Atomic uint32_t refs;
	struct blx__image_meta meta;
	struct blx__tree *tree; /* owned reference */
	struct blx__tree *kept; /* owned reference: the items of tree that have conditions */
	struct blx__tree *due[BLX__KEEPS_MAPS]; /* owned references: machine/keeps.h */
	struct blx__tree *ledger;               /* owned reference: machine/shard/ledger.h */
	struct blx__callers_set callers;        /* owned */
};

/* Combines the hashes of the parts into the hash of the content. */
static inline uint64_t blx__content_hash(const struct blx__tree *tree,
	const struct blx__tree *ledger, struct blx__tree *const due[BLX__KEEPS_MAPS],
	const struct blx__callers_set *callers)
{
	return blx__tree_hash(tree) + 3 * blx__tree_hash(ledger) + blx__keeps_hash(due) +
	       callers->hash + (uint64_t)callers->floor_ms * UINT64_C(0x9e3779b97f4a7c15);
}

#endif
