/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Adapts records when a cluster is promoted (machine/region/region.h). The records name nodes of
 * the cluster that wrote them, and the promoted one may have nodes of the same names. So no such
 * name may keep its meaning, except in the constraints that an operator has defined. Pure.
 *
 * The disks of a VM stay in their cluster. Its home becomes "NODE@CLUSTER", which is no node, and
 * becomes "NODE" again when that cluster is promoted.
 */
#ifndef BLX_RECORD_PROMOTE_H
#define BLX_RECORD_PROMOTE_H

#include "core/base/cluster_id.h"
#include "store/kv/path.h"
#include "store/kv/tree.h"

struct blx__promotion {
	const struct blx__tree *tree; /* before the promotion */
	const uint8_t *from;          /* the id of the cluster that wrote the records */
	const uint8_t *to;            /* that of the promoted one */
	/* No other cluster was the primary in between, so the records say where services may run.
	 */
	bool is_resumed;
	bool is_forced; /* the old primary may have done more than the records say */
};

/* Sets *ret_text to the new value of the item, to be freed with blx__free(). NULL: the item does
 * not change. Each valid service gets a value, so that all agents read it again. BLX_ENOMEM. */
int blx__record_promote(
	const struct blx__promotion *promotion, const struct blx__item *item, char **ret_text);

/* The same for the old primary's report that its hosts run nothing: no service is untraced any more
 * (service/waiver.h). */
int blx__record_halted(const struct blx__tree *tree, const struct blx__item *item, char **ret_text);

/* If the item is a migration that has reserved room on its target, returns the key of that
 * reservation. BLX_ENOENT: it is not. BLX_ENOMEM. */
int blx__record_reserved_by(const struct blx__item *item, struct blx__key *ret_key);

#endif
