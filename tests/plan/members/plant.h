/* SPDX-License-Identifier: Apache-2.0 */
/* Planted faults. Each takes one rule of the leader's waits out, and a story must then fail. */
#ifndef BLX_TESTS_PLAN_MEMBERS_PLANT_H
#define BLX_TESTS_PLAN_MEMBERS_PLANT_H

#include <stdbool.h>

/* Returns false if there is no fault of that name. */
bool plant(const char *name);

/* No fault of the product: the leader refuses one renewal of the host, as during a short write. */
void plant_refusal(const char *host);
bool plant_has_refused(void);

#endif
