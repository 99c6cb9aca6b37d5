/* SPDX-License-Identifier: Apache-2.0 */
/* Which data and parts a service may declare, and what a new declaration does to the state of its
 * data (service/data.h). Pure. */
#ifndef BLX_RECORD_DATA_DEFINE_H
#define BLX_RECORD_DATA_DEFINE_H

#include "store/record/service/data.h"

/* Checks the declaration by itself. Returns false and writes the cause if it is invalid. */
bool blx__data_is_valid(
	const char *name, const struct blx__service *service, char ret_why[BLX__DETAIL_MAX]);

/* Returns whether the two declare the same data and parts. */
bool blx__data_is_unchanged(const struct blx__service *before, const struct blx__service *after);

/* Returns whether the change must wait until the service is at rest. A running service may only
 * declare its directory, or that it has none. */
bool blx__data_needs_stop(const struct blx__service *before, const struct blx__service *after);

/*
 * Adapts the state of the data in after, which is still that of before, to its new declaration. The
 * stamp outlasts a change of the path or the kind: a mistyped path then does not pass for a first
 * start. Only a service without a directory loses it.
 */
void blx__data_carry_over(const struct blx__service *before, struct blx__service *after);

/* For a record that a recovery or a promotion takes from another cluster. That one may have used up
 * an acceptance, or outdated any replica. The operator must name a current one again. */
void blx__data_lose_trace(struct blx__service *service);

/* The same for a recovery, whose hosts may be those of the old cluster. It also forgets the node of
 * local data: a copy that was given up after the backup would still pass the check. */
void blx__data_recover(struct blx__service *service);

/* Forgets the copy and the acceptance on a node that gets another host. The check of a directory
 * would not notice each such change. Returns whether the record has changed. */
bool blx__data_forget_node(struct blx__service *service, const char *node);

/* Returns whether the data is local, and has no node, but a stamp against which its host can check
 * a copy that an operator calls current. */
bool blx__data_lacks_node(const struct blx__service *service);

/* Returns what both services claim on a node that both may get; NULL: nothing. The result is
 * borrowed from b. */
const char *blx__data_clash(const struct blx__service *a, const struct blx__service *b);

#endif
