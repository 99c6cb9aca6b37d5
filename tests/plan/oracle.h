/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BLX_PLAN_ORACLE_H
#define BLX_PLAN_ORACLE_H

#include <stdbool.h>

/* Set while faults are planted, which other checks must find. */
extern bool oracle_is_off;

#endif
