/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives a node's host lease from one boot to another (host/run/boot.h), when the first has not said
 * that it has ended. The first boot may be running on another machine. So the leader waits as it
 * does for a failover, for the longest fence of the services that may run on the node. Pure;
 * docs/models/boot.pml.
 */
#ifndef BLX_PLAN_BOOT_H
#define BLX_PLAN_BOOT_H

#include "workload/leader/decide/hand.h"

/* Returns the only boot that may have the node's lease. 0: any. tree has the cluster version. */
int64_t blx__lease_boot_of(const struct blx__tree *tree, const struct blx__host *node);

/* Returns whether the boot in the node's record can run no exclusive service any more, except one
 * that stays. The scene must have all that earlier leaders have committed. */
bool blx__boot_is_fenced(const struct blx__scene *scene, const struct blx__scene_node *node);

/* Adds the move that writes another boot into the node's record. No renewal is granted while that
 * move is in flight. */
void blx__boot_replace(const struct blx__scene *scene, const struct blx__scene_node *node,
	int64_t boot, struct blx__moves *moves);

#endif
