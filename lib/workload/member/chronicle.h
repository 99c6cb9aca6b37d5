/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Logs the history of nodes, services and migrations on each member. Each change that matters
 * to an operator (decide/told.h) gets a line when it is applied. Changes applied before this
 * member caught up are history and are not logged. The number of lines per minute is limited; the
 * log says how many lines were left out. Loop thread only.
 */
#ifndef BLX_HOST_CHRONICLE_H
#define BLX_HOST_CHRONICLE_H

#include "cluster/member/audit.h"
#include "store/kv/tree.h"

#include <stdint.h>

struct blx__group;

/* Maximum number of changes that wait to be logged. */
#define BLX__CHRONICLE_MAX BLX__LOG_LIMIT_LINES

struct blx__chronicle {
	struct blx__group *group; /* borrowed */
	struct {
		/* owned references; NULL: no such item before, or after */
		struct blx__item *old_item;
		struct blx__item *new_item;
	} list[BLX__CHRONICLE_MAX];
	unsigned count;
	struct blx__log_limit changes;
};

void blx__chronicle_init(struct blx__chronicle *chronicle, struct blx__group *group);
/* Starts to observe the machine. Call before the member begins. */
void blx__chronicle_begin(struct blx__chronicle *chronicle);
/* Call after entries were applied. */
void blx__chronicle_poll(struct blx__chronicle *chronicle);
/* Call after the machine was destroyed. */
void blx__chronicle_finish(struct blx__chronicle *chronicle);

#endif
