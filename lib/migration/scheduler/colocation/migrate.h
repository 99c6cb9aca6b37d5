/* SPDX-License-Identifier: Apache-2.0 */
/* Migrates the services of a colocation as one. Pure. */
#ifndef BLX_PLAN_COLOCATION_MIGRATE_H
#define BLX_PLAN_COLOCATION_MIGRATE_H

#include "migration/scheduler/migrate_step.h"

/* Advances a migration of a member that its target has accepted, or one that has "services". The
 * step must not have begun. */
void blx__colocation_migrate(const struct blx__migration_step *step);

#endif
