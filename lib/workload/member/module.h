/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Migration as a module of a member: the host leases and the schedulers for when it leads, and the
 * agent if it is a node. Loop thread only, or before the member begins.
 */
#ifndef BLX_MIGRATION_MODULE_H
#define BLX_MIGRATION_MODULE_H

#include "cluster/member/module.h"
#include "workload/member/chronicle.h"
#include "workload/member/fencer.h"
#include "workload/leader/loop/hosts.h"
#include "workload/member/overseer.h"
#include "workload/host/run/steward.h"

struct blx__migration_module {
	struct blx__module module;
	struct blx__hosts hosts;
	struct blx__steward steward;
	struct blx__overseer overseer;
	struct blx__fencer fencer;
	struct blx__chronicle chronicle;
};

/* Returns the member's module, and adds it if it has none. NULL: out of memory. */
struct blx__migration_module *blx__migration_add(struct blx__node *node);

/* Makes the member a node with the resources of this machine, unless it is one. zone may be NULL.
 * BLX_ENOMEM. */
int blx__migration_detect_host(struct blx__migration_module *migration, const char *zone);

#endif
