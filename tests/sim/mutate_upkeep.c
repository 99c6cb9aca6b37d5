/* SPDX-License-Identifier: Apache-2.0 */
/* The planted faults of upkeep.h, trespassers.h and region_services.c; see mutate.h. */
#include "mutate.h"

#include "cluster/group/checkpoints.h"
#include "cluster/member/saves.h"
#include "cluster/offline/fold.h"
#include "core/base/fresh.h"
#include "workload/host/decide/halt.h"
#include "workload/leader/decide/scene/scene.h"
#include "store/machine/clock.h"
#include "store/request/request.h"

/* ---- clocks and leases ---- */

int64_t __real_blx__clock_believe(const struct blx__clock *clock, int64_t wall_ms, int64_t mono_ms);
int64_t __wrap_blx__clock_believe(const struct blx__clock *clock, int64_t wall_ms, int64_t mono_ms);

int64_t __wrap_blx__clock_believe(const struct blx__clock *clock, int64_t wall_ms, int64_t mono_ms)
{
	return sim_mutations.which == SIM_MUTATE_ANY_CLOCK
		       ? wall_ms
		       : __real_blx__clock_believe(clock, wall_ms, mono_ms);
}

void __real_blx__checkpoints_tick(struct blx__group *system);
void __wrap_blx__checkpoints_tick(struct blx__group *system);

void __wrap_blx__checkpoints_tick(struct blx__group *system)
{
	if (sim_mutations.which != SIM_MUTATE_NO_CHECKPOINT) {
		__real_blx__checkpoints_tick(system);
	}
}

static bool stays(enum blx__checkpoint_kind kind)
{
	return (sim_mutations.which == SIM_MUTATE_OLD_CHECKPOINT &&
		       kind == BLX__CHECKPOINT_LEASE) ||
	       (sim_mutations.which == SIM_MUTATE_OLD_SILENCE && kind == BLX__CHECKPOINT_HOST);
}

void __real_blx__checkpoints_end(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key);
void __wrap_blx__checkpoints_end(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key);

void __wrap_blx__checkpoints_end(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key)
{
	if (!stays(kind)) {
		__real_blx__checkpoints_end(system, kind, key);
	}
}

bool __real_blx__checkpoints_clear(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key);
bool __wrap_blx__checkpoints_clear(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key);

bool __wrap_blx__checkpoints_clear(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key)
{
	return stays(kind) || __real_blx__checkpoints_clear(system, kind, key);
}

/* ---- stops ---- */

void __real_blx__request_move(
	struct blx__request *request, enum blx__request_state state, struct blx__list *list);
void __wrap_blx__request_move(
	struct blx__request *request, enum blx__request_state state, struct blx__list *list);

/* A forwarded request that would wait for the next leader gets the answer of the old one. */
void __wrap_blx__request_move(
	struct blx__request *request, enum blx__request_state state, struct blx__list *list)
{
	if (sim_mutations.which == SIM_MUTATE_LOUD_STOP && state == BLX__REQUEST_WAITING &&
		request->state == BLX__REQUEST_FORWARDED) {
		blx__request_fail(request, BLX_ECANCELED, "the leader is stopping");
		return;
	}
	__real_blx__request_move(request, state, list);
}

/* ---- backups and recovery ---- */

struct blx__fresh __real_blx__saves_fresh(const struct blx__request *request);
struct blx__fresh __wrap_blx__saves_fresh(const struct blx__request *request);

struct blx__fresh __wrap_blx__saves_fresh(const struct blx__request *request)
{
	return sim_mutations.which == SIM_MUTATE_STALE_BACKUP
		       ? (struct blx__fresh){.mode = BLX__FRESH_LOCAL}
		       : __real_blx__saves_fresh(request);
}

int __real_blx__fold(const struct blx__fold_input *input, struct blx__fold_report *report,
	struct blx__image **ret_image);
int __wrap_blx__fold(const struct blx__fold_input *input, struct blx__fold_report *report,
	struct blx__image **ret_image);

/* A group is left out, and nobody is told. */
int __wrap_blx__fold(const struct blx__fold_input *input, struct blx__fold_report *report,
	struct blx__image **ret_image)
{
	struct blx__fold_input less = *input;
	int rv;

	if (sim_mutations.which != SIM_MUTATE_SHORT_FOLD) {
		return __real_blx__fold(input, report, ret_image);
	}
	less.images[1] = NULL;
	rv = __real_blx__fold(&less, report, ret_image);
	blx__buf_reset(&report->losses);
	return rv;
}

/* ---- services across a promotion ---- */

bool __real_blx__plan_is_halted(
	struct blx__halt *halt, const struct blx__tree *tree, int64_t ago_ns);
bool __wrap_blx__plan_is_halted(
	struct blx__halt *halt, const struct blx__tree *tree, int64_t ago_ns);

bool __wrap_blx__plan_is_halted(
	struct blx__halt *halt, const struct blx__tree *tree, int64_t ago_ns)
{
	return sim_mutations.which == SIM_MUTATE_EARLY_HALT ||
	       __real_blx__plan_is_halted(halt, tree, ago_ns);
}

static bool is_hasty(void)
{
	return sim_mutations.which == SIM_MUTATE_HASTY_PRIMARY ||
	       sim_mutations.which == SIM_MUTATE_HASTY_RESTORE;
}

bool __real_blx__fence_is_confirmed(const void *value, size_t len);
bool __wrap_blx__fence_is_confirmed(const void *value, size_t len);

bool __wrap_blx__fence_is_confirmed(const void *value, size_t len)
{
	return is_hasty() || __real_blx__fence_is_confirmed(value, len);
}

bool __real_blx__restore_is_waiting(const struct blx__tree *tree);
bool __wrap_blx__restore_is_waiting(const struct blx__tree *tree);

bool __wrap_blx__restore_is_waiting(const struct blx__tree *tree)
{
	return sim_mutations.which != SIM_MUTATE_HASTY_RESTORE &&
	       __real_blx__restore_is_waiting(tree);
}
