/* SPDX-License-Identifier: Apache-2.0 */
/*
 * SQL statements from clients and other members. Each runs over an image that is pinned when the
 * request is answered. A separate thread runs them one after the other, and takes the subjects in
 * turn. A statement is stopped when its request ends, or when it keeps others waiting
 * (BLX__ACCOUNT_TURN_MS). Loop thread only.
 */
#ifndef BLX_SERVE_QUERIES_H
#define BLX_SERVE_QUERIES_H

#include "core/base/list.h"
#include "store/request/request.h"

#include <stdbool.h>
#include <stdint.h>

/* Maximum number of statements, running and queued. If it is reached, a new statement displaces the
 * last one of a subject that has more statements. */
#define BLX__QUERIES_MAX 16

struct blx__queries {
	struct blx__group *group; /* borrowed */
	struct blx__list works;   /* by round; the first one runs */
	struct blx__timer turn;   /* of the running statement */
	unsigned count;
	uint64_t done; /* counter */
	/* Takes over a request whose statement reads sharded keys. The owner sets it. */
	void (*want_cut)(struct blx__queries *queries, struct blx__request *request);
};

void blx__queries_init(struct blx__queries *queries, struct blx__group *group);

/* Stops all statements. */
void blx__queries_finish(struct blx__queries *queries);
bool blx__queries_idle(const struct blx__queries *queries);

/* Takes over a BLX__OP_SQL request. Refuses it if its subject may read nothing at all. */
void blx__queries_add(struct blx__queries *queries, struct blx__request *request);

/* The same with the image of a cut, which is borrowed until return. NULL: that of the replica.
 * Queued statements with an older cut get this one instead. */
struct blx__image;
void blx__queries_add_cut(
	struct blx__queries *queries, struct blx__request *request, struct blx__image *image);

#endif
