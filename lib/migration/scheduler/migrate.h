/* SPDX-License-Identifier: Apache-2.0 */
/* The times of a migration, which the leader and the hosts both keep. Pure. */
#ifndef BLX_PLAN_MIGRATE_H
#define BLX_PLAN_MIGRATE_H

#include "store/record/table/structs.h"

/* For a migration that does not set its own. */
#define BLX__MIGRATION_STATE_MS 60000
#define BLX__MIGRATION_COPY_MS  600000

/* Returns how long the state Copying may take. */
static inline int64_t blx__migration_copy_ms(const struct blx__migration *migration)
{
	return migration->copy_timeout > 0 ? migration->copy_timeout : BLX__MIGRATION_COPY_MS;
}

#endif
