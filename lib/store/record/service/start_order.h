/* SPDX-License-Identifier: Apache-2.0 */
/* The field "after" of a service: the services and deployments that must be ready before it starts.
 * Pure. */
#ifndef BLX_RECORD_START_ORDER_H
#define BLX_RECORD_START_ORDER_H

#include "core/base/error.h"
#include "store/kv/tree.h"
#include "store/kv/txn.h"

#include <stdbool.h>

/* What the leader follows for one transaction. */
#define BLX__START_ORDER_DEPTH_MAX 64
#define BLX__START_ORDER_NAMES_MAX 2048

/* In the order of their nearness to a start. */
enum blx__dependency {
	BLX__DEPENDENCY_ABSENT,
	BLX__DEPENDENCY_STOPPED,
	BLX__DEPENDENCY_JOB_FAILED,   /* of a job without a calendar, like the next three */
	BLX__DEPENDENCY_JOB_OUTDATED, /* only other definitions of it have run */
	BLX__DEPENDENCY_JOB_IDLE,     /* it has never run, and no run is queued */
	BLX__DEPENDENCY_JOB_PENDING,
	BLX__DEPENDENCY_CALENDAR_FAILED, /* of a job with a calendar, like the next */
	BLX__DEPENDENCY_CALENDAR_PENDING,
	BLX__DEPENDENCY_NOT_READY, /* also if memory is lacking */
	BLX__DEPENDENCY_STARTING,  /* not ready, but no fault is known */
	BLX__DEPENDENCY_READY,
	BLX__DEPENDENCY_JOB_SUCCEEDED /* of a job without a calendar */
};

static inline bool blx__dependency_is_met(enum blx__dependency state)
{
	return state >= BLX__DEPENDENCY_READY;
}

/* Returns whether it is a job that holds back the definitions without a clearance (clearance.h). */
static inline bool blx__dependency_is_barring(enum blx__dependency state)
{
	return state >= BLX__DEPENDENCY_JOB_FAILED && state <= BLX__DEPENDENCY_JOB_PENDING;
}

/* Returns whether it is such a job, whose last run has ended without letting the definition start.
 */
static inline bool blx__dependency_is_hopeless(enum blx__dependency state)
{
	return state == BLX__DEPENDENCY_JOB_FAILED || state == BLX__DEPENDENCY_JOB_OUTDATED;
}

/* Returns whether a wait for it is part of a normal start. */
static inline bool blx__dependency_is_coming(enum blx__dependency state)
{
	return state == BLX__DEPENDENCY_JOB_PENDING || state == BLX__DEPENDENCY_STARTING;
}

/* Returns the state of the service with that name, or the best among the copies of that deployment.
 * One whose node is not Healthy is not ready: its record may be outdated. A job is ready if the
 * latest run of its present definition has succeeded; with a calendar, if any run has. */
enum blx__dependency blx__dependency_state(const struct blx__tree *tree, const char *name);

/* Likewise for a job whose records the caller has. service is the job's; NULL: it is not known. */
struct blx__job;
struct blx__service;
enum blx__dependency blx__dependency_of_job(
	const struct blx__job *job, const struct blx__service *service);

/* Says why a start waits for that name, which is not ready. */
void blx__dependency_explain(const char *name, enum blx__dependency state, char *text, size_t size);

/* Returns whether the line may set an "after". */
bool blx__start_order_concerns(const struct blx__txn_line *line);

/* For the leader, with a transaction that has passed blx__txn_check(). Two transactions in flight
 * may still close a cycle; its services then wait, and say for what. BLX_EINVAL: a changed "after"
 * has an impossible name, or leads into a cycle. BLX_ENOMEM. */
int blx__start_order_check(
	const void *txn, size_t len, const struct blx__tree *tree, blx_error *error);

#endif
