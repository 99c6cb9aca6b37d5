/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the target of a migration that the leader plans. Pure.
 *
 * Placement would choose the same broken target again, so the nodes that fit take turns after a
 * failure. A boot costs a guest more than a restart costs a service, so VMs have more rules:
 *
 * - A node that has failed to start the VM gets it only live. That attempt leaves the guest running
 *   if the node is still broken. If a live migration is not possible, an operator must move the VM.
 * - A guest that has KVM does not go to a node without.
 * - While a job holds its definition back, a VM moves only live.
 */
#ifndef BLX_PLAN_TARGET_H
#define BLX_PLAN_TARGET_H

#include "workload/leader/decide/scene/scene.h"

#define BLX__TARGET_HELD_BACK                                                                      \
	"a job in \"after\" holds its new definition back, which a cold migration would boot"

struct blx__target {
	char node[BLX_NAME_SIZE];
	bool copies_data; /* the migration takes local data along */
	bool is_live_only;
	/* Of a VM for which a node fits, but none without these rules: why, as a clause that
	 * follows the VM's name. Otherwise empty. */
	char caveat[BLX__DETAIL_MAX];
};

/* False: there is no target, or out of memory. Sets the caveat in either case. */
bool blx__target_choose(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__target *ret_target);

#endif
