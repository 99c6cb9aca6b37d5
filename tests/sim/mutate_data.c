/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults for the rules of datasets.h; see mutate.h. That of the reset is in guard.c. */
#include "mutate.h"

#include "migration/scheduler/data_copy.h"
#include "store/record/service/data_move.h"
#include "workload/host/decide/data_steps.h"

#include <stdio.h>

/* Changes the two so that the judge misses what the planted fault is blind to. */
static void blind(struct blx__data_claim *claim, struct blx__data_dir *dir)
{
	bool ignores_serial =
		sim_mutations.which == SIM_MUTATE_OLD_DATA ||
		(sim_mutations.which == SIM_MUTATE_SENT_DATA && dir->file.state == BLX__STAMP_SENT);

	if (sim_mutations.which == SIM_MUTATE_EMPTY_DATA && dir->is_empty) {
		(void)snprintf(claim->stamp.identity, sizeof claim->stamp.identity, "empty:0:0");
		dir->file = (struct blx__stamp_file){.state = BLX__STAMP_ABSENT};
	} else if (ignores_serial && dir->file.serial < claim->stamp.serial) {
		dir->file.serial = claim->stamp.serial;
	}
}

__typeof__(blx__data_judge) __real_blx__data_judge;
__typeof__(blx__data_judge) __wrap_blx__data_judge;

enum blx__data_refusal __wrap_blx__data_judge(
	const struct blx__data_claim *claim, const struct blx__data_dir *dir)
{
	struct blx__data_claim own_claim = *claim;
	struct blx__data_dir own_dir = *dir;

	blind(&own_claim, &own_dir);
	return __real_blx__data_judge(&own_claim, &own_dir);
}

__typeof__(blx__data_next_stamp) __real_blx__data_next_stamp;
__typeof__(blx__data_next_stamp) __wrap_blx__data_next_stamp;

void __wrap_blx__data_next_stamp(const struct blx__data_claim *claim,
	const struct blx__data_dir *dir, uint64_t fresh_id, struct blx__data_stamp *ret_stamp,
	struct blx__stamp_file *ret_file)
{
	struct blx__data_claim own_claim = *claim;
	struct blx__data_dir own_dir = *dir;

	blind(&own_claim, &own_dir);
	__real_blx__data_next_stamp(&own_claim, &own_dir, fresh_id, ret_stamp, ret_file);
}

__typeof__(blx__data_fate_of) __real_blx__data_fate_of;
__typeof__(blx__data_fate_of) __wrap_blx__data_fate_of;

enum blx__data_fate __wrap_blx__data_fate_of(
	const struct blx__data_written *written, const struct blx__data_wish *wish)
{
	enum blx__data_fate fate = __real_blx__data_fate_of(written, wish);

	return sim_mutations.which == SIM_MUTATE_NO_COMMIT && written->is_for_start &&
			       fate == BLX__STAMP_IS_DUE
		       ? BLX__STAMP_IS_RECORDED
		       : fate;
}

__typeof__(blx__data_copy_is_final) __real_blx__data_copy_is_final;
__typeof__(blx__data_copy_is_final) __wrap_blx__data_copy_is_final;

bool __wrap_blx__data_copy_is_final(const struct blx__migration_step *step)
{
	return sim_mutations.which != SIM_MUTATE_SENT_DATA && __real_blx__data_copy_is_final(step);
}

__typeof__(blx__data_copy_undo) __real_blx__data_copy_undo;
__typeof__(blx__data_copy_undo) __wrap_blx__data_copy_undo;

/* The source would still refuse its copy by the target's serial, so blind() hides that too. */
void __wrap_blx__data_copy_undo(struct blx__migration_step *step)
{
	struct blx__service *service = step->hand.service;

	if (sim_mutations.which == SIM_MUTATE_SENT_DATA && blx__migration_copies_data(step)) {
		blx__data_move(service, step->record->from);
	} else {
		__real_blx__data_copy_undo(step);
	}
}
