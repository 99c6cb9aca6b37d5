/* SPDX-License-Identifier: Apache-2.0 */
/* Takes the actions that the table of services names (service/table.h). Pure. */
#ifndef BLX_PLAN_SERVICE_H
#define BLX_PLAN_SERVICE_H

#include "workload/leader/decide/hand.h"

/* A service whose rule asks for a migration. */
struct blx__relocation {
	const struct blx__scene_service *service;
	enum blx__act act;
};

/* The services that a pass leaves to blx__plan_relocations(), sorted by name. */
struct blx__relocations {
	struct blx__relocation *list; /* owned */
	size_t count;
};

#endif
