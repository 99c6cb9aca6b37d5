/* SPDX-License-Identifier: Apache-2.0 */
/* What stories say of the leader's waits. The first argument is a service. */
#ifndef BLX_TESTS_PLAN_WAITS_H
#define BLX_TESTS_PLAN_WAITS_H

#include <stdbool.h>

bool wait_is_none(char **args);
/* Then the name of the wait. */
bool wait_has_no_deadline(char **args);
/* Then the name of the wait, and the least and the most seconds that are left. */
bool wait_has_left(char **args);

#endif
