/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/movable.h"

#include "store/record/deployment/copy.h"
#include "store/record/service/waiver.h"

#include <string.h>

unsigned blx__service_obstacles(const struct blx__service *service)
{
	bool is_placed = service->wanted == BLX_SERVICE_RUNNING && service->owner[0] != '\0';

	return (blx__service_is_job(service) ? BLX__OBSTACLE_JOB : 0) |
	       (blx__service_is_copy(service) ? BLX__OBSTACLE_COPY : 0) |
	       (blx__service_is_suspended(service) ? BLX__OBSTACLE_MAINTENANCE : 0) |
	       (service->migration[0] != '\0' ? BLX__OBSTACLE_MIGRATION : 0) |
	       (is_placed ? 0 : BLX__OBSTACLE_UNPLACED) |
	       (service->state == BLX_SERVICE_RUNNING ? 0 : BLX__OBSTACLE_DOWN);
}

bool blx__migration_is_planned(const struct blx__migration *migration)
{
	return strcmp(migration->reason, "drain") == 0 ||
	       strcmp(migration->reason, "no carrier") == 0 ||
	       strcmp(migration->reason, "rebalance") == 0;
}

const char *blx__move_refusal(unsigned obstacles, enum blx__move_kind kind)
{
	static const char *const texts[] = {"the run of a job stays on its node",
		"a copy stays on its node", "it is in maintenance", "it is being migrated",
		"it is not running", "it is not running"};

	obstacles &= (unsigned)kind;
	return obstacles != 0 ? texts[__builtin_ctz(obstacles)] : NULL;
}
