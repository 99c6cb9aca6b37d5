/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The starts, restarts and stops of a service or a VM, and how they have ended. Pure.
 *
 * A client numbers its request in the write that makes it. A request is open until an outcome has
 * its number. From BLX__FORMAT_OUTCOMES on, the member whose write ends it adds that outcome in the
 * same write, and no later state changes it. Open requests for the same state end together.
 *
 *	request          done                        failed              overruled
 *	start, restart   its owner sees it ready     an attempt fails,   by a stop
 *	                                             or no node fits
 *	stop             it has left its last node   never               by a start
 */
#ifndef BLX_RECORD_OUTCOME_H
#define BLX_RECORD_OUTCOME_H

#include "store/record/table/structs.h"

#include <stdbool.h>

/* Numbers a request for that state, Running or Stopped. Returns the number. */
int64_t blx__requests_add(struct blx__requests *requests, int wanted);

/* Returns the number of the last request; 0: none. */
int64_t blx__requests_last(const struct blx__requests *requests);

/* Returns the number of the last request if it is open and asks for that state. Otherwise 0. */
int64_t blx__requests_open(const struct blx__requests *requests, int wanted);

/* Returns the outcome of a request; NULL: it is open. A request that later outcomes have pushed out
 * of the list counts as overruled. */
const struct blx__outcome *blx__requests_find(const struct blx__requests *requests, int64_t number);

/* Ends the open requests that a request for the other state has followed. False: there are none. */
bool blx__requests_overrule(struct blx__requests *requests);

/* Returns whether the service runs on no host, not even on one of a former cluster. */
bool blx__service_is_stopped(const struct blx__service *service);

/* Each sets the outcome that the record gives an open request for that state, without its numbers.
 * The result may be Pending. has_proof: what the record says of the unit is known to be current.
 * For the stop of a VM, the proof is that its service is stopped. */
void blx__service_judge(const struct blx__service *service, int wanted, bool has_proof,
	struct blx__outcome *ret_outcome);
void blx__vm_judge(
	const struct blx__vm *vm, int wanted, bool has_proof, struct blx__outcome *ret_outcome);

/* Each adds the outcomes of the requests that have ended. */
void blx__service_end_requests(struct blx__service *service, bool has_proof);
void blx__vm_end_requests(struct blx__vm *vm, bool has_proof);

/* Fails the open start or restart, although the service may run on. */
void blx__service_fail_start(struct blx__service *service, int reason, const char *cause);
void blx__vm_fail_start(struct blx__vm *vm, int reason, const char *cause);

/* Returns whether blx__service_end_requests() would add an outcome. */
bool blx__service_has_outcome_due(const struct blx__service *service, bool has_proof);

#endif
