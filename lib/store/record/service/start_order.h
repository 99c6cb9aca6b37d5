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
	BLX__DEPENDENCY_JOB_FAILED,
	BLX__DEPENDENCY_JOB_PENDING,
	BLX__DEPENDENCY_NOT_READY, /* also if memory is lacking */
	BLX__DEPENDENCY_READY
};

/* Returns the state of the service with that name, or the best among the copies of that deployment.
 * One whose node is not Healthy is not ready: its record may be outdated. A job is ready if its
 * latest run has succeeded; with a calendar, if any run has. */
enum blx__dependency blx__dependency_state(const struct blx__tree *tree, const char *name);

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
