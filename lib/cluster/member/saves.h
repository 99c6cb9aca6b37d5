/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the image of a backup (BLX__OP_SNAP_MAKE), and what its file says about itself.
 * serve/images.h writes the file. Loop thread only.
 *
 *	            without shards             with shards
 *	confirmed   the confirmed replica      a consistent cut (shard/read/cut.h)
 *	stale       the replica as it is       the local replicas, folded (offline/fold.h)
 *
 * The replica is confirmed before the choice, because one that lags may not know of the shards.
 */
#ifndef BLX_NODE_SAVES_H
#define BLX_NODE_SAVES_H

#include "core/base/fresh.h"

struct blx__image;
struct blx__node;
struct blx__request;

/* Returns how current the replica must be. It is confirmed unless the request asks otherwise. */
struct blx__fresh blx__saves_fresh(const struct blx__request *request);

/* Takes over a request for which the replica is current enough. */
void blx__saves_answer(struct blx__node *node, struct blx__request *request);

/* Takes back a request with its cut. The image is borrowed until return. */
void blx__saves_answer_cut(
	struct blx__node *node, struct blx__request *request, struct blx__image *image);

#endif
