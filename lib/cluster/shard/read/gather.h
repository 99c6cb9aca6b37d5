/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Merges a list from the lists of several groups, by name. Loop thread only.
 *
 * Each group pins one image for all its pages, and says what it holds in that image. The claims are
 * settled once, at the first page (machine/shard/claims.h). A later move changes no image, so the
 * list neither misses nor repeats a key. If no group claims a slot, the request is repeated.
 *
 * Between two pages, this member keeps what it has not sent yet. Each page has another cursor, so a
 * client that repeats a request begins again and skips nothing.
 */
#ifndef BLX_SHARD_GATHER_H
#define BLX_SHARD_GATHER_H

#include "cluster/shard/shards.h"
#include "store/request/list.h"

/* Takes over a request for a first page, or a get of the key of spec. */
void blx__gather_begin(struct blx__shards *shards, struct blx__request *request,
	const struct blx__list_spec *spec, const struct blx__group_set *groups);

/* Takes over a request for a later page. */
void blx__gather_continue(struct blx__shards *shards, struct blx__request *request,
	const struct blx__list_spec *spec);

/* Discards the lists whose readers have paused too long. */
void blx__gathers_tick(struct blx__shards *shards);
void blx__gathers_finish(struct blx__shards *shards);

#endif
