/* SPDX-License-Identifier: Apache-2.0 */
#include "mutate.h"

#include "workload/leader/decide/copies/copies.h"

#include <string.h>

enum fault {
	NO_FAULT,
	TAKES_OVER,   /* without an old copy, a missing one gets the new version */
	NO_PROMOTION, /* a version is complete as soon as no old copy is left */
	KEEPS_BROKEN, /* a scale-down keeps the new version, ready or not */
	STICKS,       /* a failing copy stays on its node */
	FIRST_NODE,   /* a version fails on the first node */
	FAULTS
};

static const struct {
	const char *name;
	const char *rule;
} faults[FAULTS] = {
	[TAKES_OVER] = {"takes-over", "a failed version gets a copy"},
	[NO_PROMOTION] = {"no-promotion", "a version is Complete without its promotion"},
	[KEEPS_BROKEN] = {"keeps-broken", "a scale-down stops a ready copy before one that is not"},
	[STICKS] = {"sticks", "a copy keeps failing on its host, although another fits"},
	[FIRST_NODE] = {"first-node", "a version fails on one node, although a second one fits"},
};

static enum fault planted;

bool mutate_plant(const char *name)
{
	for (int i = NO_FAULT + 1; i < FAULTS; i++) {
		planted = strcmp(name, faults[i].name) == 0 ? (enum fault)i : planted;
	}
	return planted != NO_FAULT;
}

bool mutate_expects(const char *rule)
{
	return planted != NO_FAULT && strcmp(rule, faults[planted].rule) == 0;
}

#define WRAP(type, function, ...)                                                                  \
	type __real_##function(__VA_ARGS__);                                                       \
	type __wrap_##function(__VA_ARGS__);                                                       \
	type __wrap_##function(__VA_ARGS__)

/* The judge must find a planted fault without the decider's own assertions. */
WRAP(void, blx__rollout_check, const struct blx__copies *copies)
{
	if (planted == NO_FAULT) {
		__real_blx__rollout_check(copies);
	}
}

WRAP(size_t, blx__rollout_roles, const struct blx__copies *copies, int *ret_roles)
{
	if (planted == TAKES_OVER && !copies->has_stable) {
		ret_roles[0] = BLX__TARGET;
		return 1;
	}
	return __real_blx__rollout_roles(copies, ret_roles);
}

WRAP(bool, blx__rollout_judge, struct blx__copies *copies)
{
	const struct blx__version *target = copies->versions[BLX__TARGET];

	if (planted == NO_PROMOTION && target->state == BLX__VERSION_PENDING &&
		copies->outdated + copies->unproven + copies->ending == 0 && copies->proven > 0) {
		return blx__version_set_state(target, BLX__VERSION_COMPLETE, NULL) == 0;
	}
	return __real_blx__rollout_judge(copies);
}

WRAP(int, blx__rollout_rank, const struct blx__copies *copies, const struct blx__copy *copy)
{
	return planted == KEEPS_BROKEN ? copy->role == BLX__TARGET
				       : __real_blx__rollout_rank(copies, copy);
}

WRAP(void, blx__failures_leave, struct blx__copies *copies)
{
	if (planted != STICKS) {
		__real_blx__failures_leave(copies);
	}
}

WRAP(bool, blx__failures_are_kept, const struct blx__copies *copies)
{
	return planted != FIRST_NODE && __real_blx__failures_are_kept(copies);
}
