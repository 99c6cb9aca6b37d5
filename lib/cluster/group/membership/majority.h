/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Refuses a demotion or removal after which no majority of the remaining voters could commit.
 * Raft uses a configuration as soon as it is in the log, so the leader could neither commit nor
 * undo such a change, and the cluster would stop until a missing voter returns. Loop thread only.
 */
#ifndef BLX_GROUP_MAJORITY_H
#define BLX_GROUP_MAJORITY_H

#include "store/request/request.h"

struct blx__group;

enum blx__majority_verdict {
	BLX__MAJORITY_ADMITS,
	BLX__MAJORITY_WAITS,  /* the request waits for the voters to answer */
	BLX__MAJORITY_REFUSES /* the request has failed */
};

/* Other operations and forced changes are always admitted. Leader only. */
enum blx__majority_verdict blx__majority_check(
	struct blx__group *group, struct blx__request *request);

#endif
