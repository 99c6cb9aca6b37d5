/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Forwards requests to the leader, or to another member. A request waits here for its answer.
 * If the leader is lost or stops meanwhile, the request is forwarded to the next one.
 */
#ifndef BLX_SERVE_FORWARD_H
#define BLX_SERVE_FORWARD_H

#include "store/request/request.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;
struct blx__group_report;

/* Forwards the request. Its state is then FORWARDED, or WAITING if the leader is not
 * connected. */
void blx__forward_begin(struct blx__group *group, struct blx__request *request, uint64_t leader);

/* Call when there is a new leader, and regularly if requests go to other groups. Requests that a
 * former leader has not answered are WAITING again, writes only if it is silent. A retry is safe
 * for the same reason as after a lost connection. reports has the leader of each other group, by
 * its number. */
void blx__forward_take_back(struct blx__group *group, const struct blx__group_report *reports);

/*
 * Forwards a request that a certain member must answer. Returns false if this is that member.
 * Returns true if the request was forwarded, or has failed because the member does not exist
 * or is not connected.
 */
bool blx__forward_to(struct blx__group *group, struct blx__request *request, const char *name);

/* A read round outlasts the leadership in which it began: the next leader confirms it. Returns
 * whether that has left this member with a request that only the leader can answer. */
bool blx__forward_is_for_next_leader(
	const struct blx__group *group, const struct blx__request *request);

/* Lets such a request wait to be dispatched again. Refuses a forwarded one, whose sender finds the
 * next leader itself. */
void blx__forward_to_next_leader(struct blx__group *group, struct blx__request *request);

#endif
