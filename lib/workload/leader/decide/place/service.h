/* SPDX-License-Identifier: Apache-2.0 */
/* Takes the actions that the table of services names (service/table.h). Pure. */
#ifndef BLX_PLAN_SERVICE_H
#define BLX_PLAN_SERVICE_H

#include "workload/leader/decide/hand.h"

/* A service whose rule asks for a migration. */
struct blx__leaver {
	const struct blx__scene_service *service;
	enum blx__act act;
};

/* Requests the migrations of these services, as far as their limits allow. The list is sorted by
 * name. */
void blx__plan_leavers(struct blx__scene *scene, const struct blx__leaver *leavers, size_t count,
	struct blx__moves *moves);

#endif
