/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The checkpoints (checkpoints.h) as a follower's replica has them. That replica may lack the write
 * that has ended a wait. So the caller must prove by other means that the wait goes on, and must
 * never take a silence from here. Loop thread only.
 */
#ifndef BLX_GROUP_CHECKPOINTS_READ_H
#define BLX_GROUP_CHECKPOINTS_READ_H

#include "cluster/group/checkpoints.h"

/* Visits each wait of the kind, which is not that of leases. since_ns is leader time. */
void blx__checkpoints_read(struct blx__group *system, enum blx__checkpoint_kind kind,
	void (*visit)(const char *key, uint64_t since_ns, void *data), void *data);

#endif
