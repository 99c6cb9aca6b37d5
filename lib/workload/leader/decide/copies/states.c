/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table of states in docs/design/services.md. "New" is the target's template, and "old" the
 * stable one.
 *
 *	state    a missing copy gets           replaces copies     a scale-down keeps
 *	Stopped  nothing                       no                  nothing
 *	Paused   old, if there is that         no                  old
 *	Steady   new                           all                 new
 *	Failed   old                           no                  old
 *	Canary   old, but new for a canary     up to the canaries  the canaries, then old
 *	Rolling  new, but old beyond parallel  all                 new
 *
 * While a job bars the new template, that gets no copy, and a missing copy gets the old one.
 */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/assert.h"

bool blx__rollout_lacks_promotion(const struct blx__copies *copies)
{
	return blx__rollout_is_on_trial(copies) && copies->record.update.canaries > 0 &&
	       !copies->versions[BLX__TARGET]->promoted;
}

enum blx__rollout_state blx__rollout_state_of(const struct blx__copies *copies)
{
	if (copies->versions[BLX__TARGET] == NULL) {
		return BLX__ROLLOUT_STOPPED;
	}
	if (copies->record.paused) {
		return BLX__ROLLOUT_PAUSED;
	}
	if (!blx__rollout_is_on_trial(copies)) {
		return BLX__ROLLOUT_STEADY;
	}
	if (copies->versions[BLX__TARGET]->state == BLX__VERSION_FAILED) {
		return BLX__ROLLOUT_FAILED;
	}
	return blx__rollout_lacks_promotion(copies) ? BLX__ROLLOUT_CANARY : BLX__ROLLOUT_ROLLING;
}

bool blx__rollout_is_halted(const struct blx__copies *copies)
{
	return blx__rollout_is_on_trial(copies) &&
	       (copies->state == BLX__ROLLOUT_PAUSED || copies->state == BLX__ROLLOUT_FAILED);
}

/* ---- how many copies ------------------------------------------------------------ */

size_t blx__rollout_canaries(const struct blx__copies *copies)
{
	const struct blx__deployment *record = &copies->record;

	if (!record->is_on_each_node && record->copies < record->update.canaries) {
		return (size_t)record->copies;
	}
	return (size_t)record->update.canaries;
}

/* If all copies are canaries, an old one runs beside them. */
size_t blx__rollout_size(const struct blx__copies *copies)
{
	size_t size = (size_t)copies->record.copies;
	bool has_only_canaries = blx__rollout_lacks_promotion(copies) &&
				 blx__rollout_canaries(copies) == size && copies->updated >= size;

	return has_only_canaries ? size + 1 : size;
}

/* ---- replaces copies ------------------------------------------------------------ */

size_t blx__rollout_share_left(const struct blx__copies *copies)
{
	size_t canaries = blx__rollout_canaries(copies);

	switch (copies->state) {
	case BLX__ROLLOUT_STOPPED:
	case BLX__ROLLOUT_PAUSED:
	case BLX__ROLLOUT_FAILED:
		return 0;
	case BLX__ROLLOUT_CANARY:
		return canaries > copies->updated ? canaries - copies->updated : 0;
	case BLX__ROLLOUT_STEADY:
	case BLX__ROLLOUT_ROLLING:
		return SIZE_MAX;
	}
	IMPOSSIBLE("a state of a rollout");
}

bool blx__rollout_is_on(const struct blx__copies *copies)
{
	if (copies->state == BLX__ROLLOUT_CANARY) {
		return copies->outdated > 0 && copies->proven < blx__rollout_canaries(copies);
	}
	return copies->outdated > 0 && blx__rollout_share_left(copies) > 0;
}

/* ---- a missing copy gets -------------------------------------------------------- */

/* An operator who has stopped the old copies for a job does not want them back while it runs. */
static bool old_may_pass_bar(const struct blx__copies *copies)
{
	for (size_t i = 0; i < copies->count; i++) {
		if (copies->list[i].role == BLX__STABLE && !copies->list[i].service->is_withdrawn) {
			return true;
		}
	}
	return copies->bar == BLX__JOB_BAR_STANDING;
}

size_t blx__rollout_roles(const struct blx__copies *copies, int ret_roles[BLX__TEMPLATE_ROLES])
{
	bool has_turn = copies->unproven < (size_t)copies->record.update.parallel;
	bool may_be_new = false;
	bool may_be_old = false;
	bool prefers_old = false;
	size_t count = 0;

	switch (copies->state) {
	case BLX__ROLLOUT_STOPPED:
		break;
	case BLX__ROLLOUT_PAUSED:
	case BLX__ROLLOUT_STEADY:
	case BLX__ROLLOUT_FAILED:
		may_be_old = blx__rollout_is_on_trial(copies);
		may_be_new = !may_be_old;
		break;
	case BLX__ROLLOUT_CANARY:
		may_be_new = has_turn && blx__rollout_share_left(copies) > 0;
		may_be_old = true;
		prefers_old = copies->stable == 0;
		break;
	case BLX__ROLLOUT_ROLLING:
		/* After a stop, all copies start with the new template. On each node, the rollout
		 * may have removed an old copy on purpose. */
		may_be_new = has_turn || (!copies->has_stable && copies->late == 0);
		may_be_old =
			copies->late > 0 || (copies->has_stable && !copies->record.is_on_each_node);
		break;
	}
	if (copies->bar != BLX__JOB_BAR_NONE && !blx__rollout_is_halted(copies)) {
		may_be_new = false;
		may_be_old = old_may_pass_bar(copies);
	}
	if (may_be_old && prefers_old) {
		ret_roles[count++] = BLX__STABLE;
	}
	if (may_be_new) {
		ret_roles[count++] = BLX__TARGET;
	}
	if (may_be_old && !prefers_old) {
		ret_roles[count++] = BLX__STABLE;
	}
	return count;
}

/* ---- a scale-down keeps --------------------------------------------------------- */

static int kept_role(const struct blx__copies *copies)
{
	switch (copies->state) {
	case BLX__ROLLOUT_STOPPED:
	case BLX__ROLLOUT_PAUSED:
	case BLX__ROLLOUT_FAILED:
		return BLX__STABLE;
	case BLX__ROLLOUT_CANARY:
		return copies->updated > blx__rollout_canaries(copies) ? BLX__STABLE : BLX__TARGET;
	case BLX__ROLLOUT_STEADY:
	case BLX__ROLLOUT_ROLLING:
		return BLX__TARGET;
	}
	IMPOSSIBLE("a state of a rollout");
}

int blx__rollout_rank(const struct blx__copies *copies, const struct blx__copy *copy)
{
	enum { OF_NO_VERSION, NOT_KEPT, KEPT, PLACES };
	int place = copy->role == kept_role(copies) ? KEPT : NOT_KEPT;

	if (copy->is_failing) {
		return -1;
	}
	if (copy->role == BLX__TEMPLATE_ROLES) {
		place = OF_NO_VERSION;
	}
	return copy->is_ready ? PLACES + place : place;
}
