/* SPDX-License-Identifier: Apache-2.0 */
/* What stories do with packages, and say of the way in which units are to stop. */
#ifndef BLX_TESTS_PLAN_STOPS_H
#define BLX_TESTS_PLAN_STOPS_H

#include <stdbool.h>

/* The first argument is a host. */
void upgrade_begin(char **args);
void upgrade_end(char **args);
void agentd_set_age(char **args); /* then "old" or "new" */

/* The first argument is a service, and the last one a host. */
void stop_by_hand(char **args);
void fail_with_result(char **args); /* systemd ends the unit, with the second argument */
void upgrade_replace(char **args);
bool stop_precedes(char **args);
bool stop_precedes_nothing(char **args);
bool stop_has_timeout(char **args);

#endif
