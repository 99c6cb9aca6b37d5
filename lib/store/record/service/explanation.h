/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Why a service is not in its wanted state. Its host and the leader each have a reason and a detail
 * of their own in the record. The fields "reason" and "detail" are the first of these that is set:
 *
 *	1. the leader's, if it holds up the service, such as NoPlace or NodeSilent
 *	2. the host's
 *	3. the leader's, if it says why the service was taken from its last node
 *
 * So neither can undo what the other has written. Pure.
 */
#ifndef BLX_RECORD_EXPLANATION_H
#define BLX_RECORD_EXPLANATION_H

#include "store/record/table/structs.h"

#include <stdbool.h>

struct blx__explanation {
	int reason;         /* enum blx_reason */
	const char *detail; /* borrowed from the record */
};

struct blx__explanation blx__explanation_of_host(const struct blx__service *service);

/* Each sets the writer's own explanation, and derives "reason" and "detail". The second returns
 * whether one of these two has changed. text may be too long, or be a part of the record. */
void blx__explanation_set_host(struct blx__service *service, int reason, const char *text);
bool blx__explanation_set_leader(struct blx__service *service, int reason, const char *text);

/* Clears both explanations, between two runs. */
void blx__explanations_clear(struct blx__service *service);

/* ---- explanation_v5.c: records that have only "reason" and "detail" ---- */

/* Returns whether these two are the host's, and not the leader's. */
bool blx__explanation_is_hosts_v5(const struct blx__service *service);

/* Takes back a step's changes of the fields that the cluster version lacks. Returns false if the
 * step has changed nothing else, so that there is nothing to write. */
bool blx__explanations_strip_v5(const struct blx__service *before, struct blx__service *after);

#endif
