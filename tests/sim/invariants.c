/* SPDX-License-Identifier: Apache-2.0 */
#include "invariants.h"

#include "mutate.h"
#include "store/record/rule/invariants.h"

static bool decode(const struct blx__record *of, const struct blx__item *item, void *ret_record)
{
	return item != NULL && blx__record_decode(of, blx__item_value(item), item->value_len,
				       ret_record, NULL) == 0;
}

static const char *judge_service(const struct blx__item *old_item, const struct blx__item *new_item)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);
	static struct blx__service before;
	static struct blx__service after;

	if (!decode(of, new_item, &after)) {
		return "the record of a service is valid";
	}
	return blx__service_broken_invariant(
		decode(of, old_item, &before) ? &before : NULL, &after);
}

static const char *judge_job(const struct blx__item *old_item, const struct blx__item *new_item)
{
	static struct blx__job before;
	static struct blx__job after;

	if (!decode(&blx__job_record, new_item, &after) || blx__job_check(&after, NULL) != 0) {
		return "the record of a job is valid";
	}
	return blx__job_broken_invariant(
		decode(&blx__job_record, old_item, &before) ? &before : NULL, &after);
}

void sim_invariants_see(struct sim_cluster *cluster, const struct blx__change *change)
{
	/* A follower cluster may skip changes, and a promotion goes back behind some. */
	const struct blx__item *old_item = cluster->regions == NULL ? change->old_item : NULL;
	const struct blx__item *item = change->new_item;
	const char *broken = NULL;

	/* A planted fault has a judge of its own. */
	if (item == NULL || sim_mutations.which != SIM_MUTATE_NONE) {
		return;
	}
	if (blx__item_begins(item, ":services", sizeof ":services")) {
		broken = judge_service(old_item, item);
	} else if (blx__item_begins(item, BLX__JOBS_DIR, sizeof BLX__JOBS_DIR)) {
		broken = judge_job(old_item, item);
	}
	if (broken != NULL) {
		sim_fail(cluster->world, "invariant: \"%s\" is broken by %.*s", broken,
			(int)item->value_len, (const char *)blx__item_value(item));
	}
}
