/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Answers read requests from this member's replica: values, views, and its progress. The
 * caller ensures that the replica is as current as the request demands. Loop thread only.
 */
#ifndef BLX_SERVE_ANSWER_H
#define BLX_SERVE_ANSWER_H

#include "cluster/group/group.h"
#include "store/watch/views.h"

/* Each function finishes the request. */
void blx__answer_get(struct blx__group *group, struct blx__request *request,
	const struct blx__get *get, uint64_t age_ms);
void blx__answer_barrier(struct blx__group *group, struct blx__request *request);
void blx__answer_read_index(struct blx__group *group, struct blx__request *request);
void blx__answer_view(
	struct blx__group *group, struct blx__views *views, struct blx__request *request);

#endif
