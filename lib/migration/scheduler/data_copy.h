/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a migration that takes a service's local data along. Pure. */
#ifndef BLX_PLAN_DATA_COPY_H
#define BLX_PLAN_DATA_COPY_H

#include "migration/scheduler/migrate_step.h"

static inline bool blx__migration_copies_data(const struct blx__migration_step *step)
{
	return step->seen->record.copy_disks && step->service->has_data;
}

/* Returns whether only the data is to move, because the service runs nowhere. */
static inline bool blx__data_copy_is_at_rest(const struct blx__migration_step *step)
{
	const struct blx__scene_service *service = step->service;

	return blx__migration_copies_data(step) && service->owner[0] == '\0' &&
	       service->state != BLX_SERVICE_MIGRATING && blx__scene_has_ended(service);
}

/* Takes the next step in Preparing, Copying or Stopping. */
void blx__data_copy_step(struct blx__migration_step *step);

/* From Starting on: returns whether the target may have run the service. The source's copy is then
 * outdated for good. */
bool blx__data_copy_is_final(const struct blx__migration_step *step);

/* Ends a begun step, and the migration, with the service and its data on the target. */
void blx__data_copy_stay(struct blx__migration_step *step);

/* Makes the source's copy the current one again, in the begun step that gives it the service. */
void blx__data_copy_undo(struct blx__migration_step *step);

#endif
