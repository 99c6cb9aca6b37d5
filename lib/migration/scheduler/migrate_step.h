/* SPDX-License-Identifier: Apache-2.0 */
/* A step on the record of a migration (scheduler/migrate.c). Pure. */
#ifndef BLX_PLAN_MIGRATE_STEP_H
#define BLX_PLAN_MIGRATE_STEP_H

#include "workload/leader/decide/hand.h"

/* One step of a migration, with its service. */
struct blx__migration_step {
	const struct blx__scene *scene;
	const struct blx__scene_migration *seen;
	const struct blx__scene_service *service; /* as the scene has it */
	struct blx__moves *moves;
	struct blx__hand hand;
	struct blx__migration *record; /* owned; the record to change */
	uint64_t revision;
};

/* A migration must not give a node to a service whose colocation it does not move: the other
 * services of that colocation may run elsewhere. The migration then fails with this text. */
#define BLX__COLOCATION_CHANGED "its colocation has changed meanwhile"

/* False: out of memory, or a record is gone. Otherwise drop or finish the step. */
bool blx__migration_begin(struct blx__migration_step *step);
void blx__migration_drop(struct blx__migration_step *step);
/* from is as for blx__hand_end(). */
void blx__migration_finish(struct blx__migration_step *step, const char *from);

void blx__migration_enter(struct blx__migration_step *step, int state);
/* Moves the record to the migrations that have ended. */
void blx__migration_end(struct blx__migration_step *step);
__attribute__((format(printf, 3, 4))) void blx__migration_set_error(
	struct blx__migration_step *step, int reason, const char *format, ...);

/* Reserves room on the target for the service, under the service's name. That replaces the
 * reservation that a VM has at the source. */
bool blx__migration_reserve(struct blx__hand *hand, const char *to);

/* The next two need no begun step. grace_ms is that of the health check. */
bool blx__migration_is_late(const struct blx__migration_step *step, int64_t grace_ms);
/* Ends the migration and leaves the service as it is. */
void blx__migration_give_up(
	struct blx__migration_step *step, int reason, const char *why, const char *detail);

/* True if a later request for a node or for the service ends the migration. That is so while the
 * end costs no more than going on. Needs no begun step. */
bool blx__migration_is_overruled(const struct blx__migration_step *step, struct blx__why *ret_why);

/* True if only the next pass can decide about the target's capacity. fits: by the model. A lack may
 * come from an earlier move of this pass, which can still fail. */
bool blx__migration_awaits_pass(const struct blx__migration_step *step, bool fits);

#endif
