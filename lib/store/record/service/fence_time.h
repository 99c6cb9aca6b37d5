/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The time to fence of an exclusive service. Pure.
 *
 * After the end of the lease, a unit is dead within 2 T. T is the agreed stop timeout, unless the
 * owner has promised less. The record counts the whole 2 T, as an operator does:
 *
 *	fence_timeout   what the operator asks for; 0: the default
 *	fence_agreed    what the owner has promised (workload/host/decide/fence_limit.h); 0: nothing
 *	fence_epoch     the token under which it has, so that no promise passes to another owner
 *
 * The stop timeout is thus always safe to count with, also for a member that knows none of these.
 */
#ifndef BLX_RECORD_FENCE_TIME_H
#define BLX_RECORD_FENCE_TIME_H

#include "store/record/table/structs.h"

#include <stdbool.h>
#include <stdint.h>

/* Returns the T that the leader counts with, which is half of the time to fence. */
int64_t blx__service_half_fence_ms(const struct blx__service *service);

/* Records the owner's promise of that T. The agreed stop timeout takes a promise back. */
void blx__service_promise_fence(struct blx__service *service, int64_t fence_ms);

/* Returns whether the default of failover.time applies to a service without a fence_timeout. It
 * does not where an early kill can cost more than a restart: data, a host's reset, or a guest. */
bool blx__service_takes_fence_default(const struct blx__service *service);

#endif
