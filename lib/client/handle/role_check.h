/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Holds the linearizable reads of a handle with two clusters until its cluster has answered that it
 * is the primary. A demoted cluster answers such reads too, with what it had at its demotion.
 *
 * A read is sent after a check that began after the read did. So the cluster was the primary at a
 * moment within the call, and its answer is not older than that moment. One check is in flight at a
 * time, for all reads that waited when it began. Loop thread only.
 */
#ifndef BLX_CLIENT_ROLE_CHECK_H
#define BLX_CLIENT_ROLE_CHECK_H

#include "store/request/request.h"

#include <stdatomic.h>

struct blx__role_check {
	atomic_bool is_on;      /* otherwise the handle has one cluster, and holds nothing */
	struct blx__desk *desk; /* borrowed */
	struct blx__request request;
	bool is_in_flight;
	struct blx__list covered; /* reads that began before the request */
	struct blx__list later;
};

/* ANY THREAD, before the handle has a request of a caller. */
void blx__role_check_init(struct blx__role_check *check, struct blx__desk *desk);

/* Returns whether it has taken the request. It moves it to the desk's list "waiting" later, or ends
 * it. Closing the desk ends it, too. */
bool blx__role_check_takes(struct blx__role_check *check, struct blx__request *request);

#endif
