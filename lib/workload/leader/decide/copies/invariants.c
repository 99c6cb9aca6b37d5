/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The invariants of a rollout. Clients and earlier leaders also write the record and the copies, so
 * any state is input. Each assertion is about what one decision has done to that state.
 */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/assert.h"

#include <string.h>

/* The copies, counted again, and what the decision has done. */
struct tally {
	size_t staying[BLX__TEMPLATE_ROLES + 1]; /* by role, like the next two; without new ones */
	size_t ready[BLX__TEMPLATE_ROLES + 1];   /* among these */
	size_t stopped[BLX__TEMPLATE_ROLES + 1]; /* were staying, and are withdrawn now */
	size_t healthy;
	bool stops_ready; /* also a leaving copy */
	bool stops_ready_stable;
	bool stops_suspended;
	bool completes;
	bool fails;
};

static void count_copy(struct tally *tally, const struct blx__copy *copy)
{
	if (copy->phase == BLX__COPY_STAYING) {
		tally->staying[copy->role]++;
		tally->ready[copy->role] += copy->is_ready;
	}
	tally->healthy += blx__copy_is_active(copy) && copy->is_healthy;
	if (copy->is_chosen) {
		tally->stopped[copy->role] += copy->was_staying;
		tally->stops_ready |= copy->is_ready;
		tally->stops_ready_stable |=
			copy->was_staying && copy->is_ready && copy->role == BLX__STABLE;
		tally->stops_suspended |= copy->service->is_suspended;
	}
}

/* A decision changes only the JSON of a version. */
static bool has_entered(const struct blx__version *version, int state)
{
	const char *text = json_string_value(json_object_get(version->json, "state"));

	return version->state != state && text != NULL &&
	       strcmp(text, blx__version_states[state]) == 0;
}

static struct tally tally_of(const struct blx__copies *copies)
{
	const struct blx__version *target = copies->versions[BLX__TARGET];
	struct tally tally = {
		.completes = target != NULL && has_entered(target, BLX__VERSION_COMPLETE),
		.fails = target != NULL && has_entered(target, BLX__VERSION_FAILED)};

	for (size_t i = 0; i < copies->count; i++) {
		count_copy(&tally, &copies->list[i]);
	}
	return tally;
}

void blx__rollout_check(const struct blx__copies *copies)
{
	const struct blx__deployment *record = &copies->record;
	const size_t *created = copies->created;
	struct tally tally = tally_of(copies);
	bool is_halted = blx__rollout_is_halted(copies);
	bool is_canary = copies->state == BLX__ROLLOUT_CANARY;
	size_t stopped = tally.stopped[BLX__TARGET] + tally.stopped[BLX__STABLE] +
			 tally.stopped[BLX__TEMPLATE_ROLES];

	/* The counts on which the decision rests are true. */
	INVARIANT(copies->updated == tally.staying[BLX__TARGET] + created[BLX__TARGET]);
	INVARIANT(copies->stable == tally.staying[BLX__STABLE] + created[BLX__STABLE]);
	INVARIANT(copies->staying ==
		  copies->updated + copies->stable + tally.staying[BLX__TEMPLATE_ROLES]);
	INVARIANT(copies->healthy == tally.healthy);
	INVARIANT(copies->proven + copies->unproven <= copies->updated);

	if (copies->state == BLX__ROLLOUT_STOPPED) {
		INVARIANT(copies->staying + copies->leaving == 0);
		return;
	}

	/* A paused or failed version gets no copy, and an unpromoted one only its canaries. */
	INVARIANT(!is_halted || created[BLX__TARGET] == 0);
	INVARIANT(!is_canary || created[BLX__TARGET] <= tally.stopped[BLX__TARGET] ||
		  copies->updated <= blx__rollout_canaries(copies));
	/* At most one copy is added beyond those that were asked for. */
	INVARIANT(record->is_on_each_node ||
		  created[BLX__TARGET] + created[BLX__STABLE] <= stopped ||
		  copies->staying <= (size_t)record->copies + 1);

	/* The minimum and a maintenance hold. */
	INVARIANT(!tally.stops_ready || tally.healthy >= copies->minimum);
	INVARIANT(!tally.stops_suspended);
	/* The last ready copy of the stable version gives way to none of these three. */
	INVARIANT(!(is_halted || is_canary) || !tally.stops_ready_stable ||
		  tally.ready[BLX__STABLE] > 0);

	if (tally.completes) {
		INVARIANT(!blx__rollout_lacks_promotion(copies));
		INVARIANT(copies->outdated == 0 && copies->proven > 0);
		INVARIANT(!is_halted || copies->proven >= (size_t)record->copies);
	}
	if (tally.fails) {
		INVARIANT(copies->versions[BLX__TARGET]->state == BLX__VERSION_PENDING);
		INVARIANT(!record->paused);
	}
}
