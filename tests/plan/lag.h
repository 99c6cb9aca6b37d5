/* SPDX-License-Identifier: Apache-2.0 */
/* Plays a member whose replicas of the groups with services lag behind that of the system group. */
#ifndef BLX_TESTS_PLAN_LAG_H
#define BLX_TESTS_PLAN_LAG_H

#include "store/machine/machine.h"

/* A name is in one of two groups, by its first letter: 1 below "m", else 2. */
static inline unsigned lag_group_of(const char *name)
{
	return name[0] < 'm' ? 1 : 2;
}

/* Pins the machine, with the services and placements of the old image. Those of one group are
 * current; 0: of none. old NULL: nothing lags. */
struct blx__image *lag_pin(
	struct blx__machine *machine, const struct blx__image *old, unsigned current);

/* Pins the machine, with the system group's records of the old image. */
struct blx__image *lag_pin_system(struct blx__machine *machine, const struct blx__image *old);

#endif
