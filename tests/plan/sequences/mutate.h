/* SPDX-License-Identifier: Apache-2.0 */
/* Faults that the decider once had, to show that the search finds them. */
#ifndef BLX_SEQUENCES_MUTATE_H
#define BLX_SEQUENCES_MUTATE_H

#include <stdbool.h>

/* False: there is no fault of that name. */
bool mutate_plant(const char *name);

/* Returns whether the planted fault must break that rule of the judge. */
bool mutate_expects(const char *rule);

#endif
