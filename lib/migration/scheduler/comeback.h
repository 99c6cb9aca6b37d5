/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Brings services back to a node that a drain, a shutdown or a failover has emptied, and gives a
 * new node its share. The leader only notes where a service came from. A client plans the moves,
 * and requests them as migrations. Pure.
 */
#ifndef BLX_PLAN_COMEBACK_H
#define BLX_PLAN_COMEBACK_H

#include "workload/leader/decide/hand.h"
#include "placement/model.h"

enum blx__comeback_kind {
	BLX__COMEBACK_RESTORE, /* the services that came from the node */
	BLX__COMEBACK_FILL     /* those whose move evens out the load */
};

/* The stored record of a service. */
struct blx__comeback_record {
	const char *name;
	const void *value;
	size_t len;
};

/* why: the reason against the move; NULL: there is none. with: the earlier service of its
 * colocation whose migration takes it along; NULL: none. Returns 0 or BLX_ENOMEM. */
typedef int (*blx__comeback_cb)(
	const char *name, const char *from, const char *why, const char *with, void *data);

/* Calls cb for each move to the node, in their order, and adds them to the model. For a restore it
 * also calls cb for each service that cannot return. The node must be in the model. BLX_ENOMEM. */
int blx__comeback_plan(blx_place_model *model, const char *node, enum blx__comeback_kind kind,
	const struct blx__comeback_record *records, size_t count, blx__comeback_cb cb, void *data);

#endif
