/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Services and VMs as a module of a member: it gives the agent of the migration module this host's
 * units and its connection to blixard-helper. Call before the member begins.
 */
#ifndef BLX_SERVICE_MODULE_H
#define BLX_SERVICE_MODULE_H

#include "systemd/member/data_socket.h"
#include "systemd/member/programs/store.h"
#include "workload/member/module.h"
#include "vm/host/vm_engines.h"
#include "vm/host/vmm_socket.h"

struct blx__service_module {
	struct blx__module module;
	struct blx__node *node;                  /* borrowed */
	struct blx__migration_module *migration; /* borrowed */
	struct blx__vmm_socket helper;
	struct blx__vm_engines engines;
	struct blx__data_socket data_helper;
	struct blx__host_programs programs;
	struct blx__vmm_ports migration_ports; /* set them before the units */
	struct blx__units *owned_units;        /* destroyed with the module; NULL: none */
};

/* Adds the module to the member, and the migration module before it. NULL: out of memory. */
struct blx__service_module *blx__service_add(struct blx__node *node);

/* Makes the member a host that runs services. Borrows the units, which its shutdown closes. */
void blx__service_use_units(struct blx__service_module *service, struct blx__units *units);

/* Lets that host keep delivered programs, by blixard-helper. */
void blx__service_use_programs(struct blx__service_module *service);

#endif
