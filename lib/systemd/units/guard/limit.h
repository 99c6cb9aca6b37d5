/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The limit of a unit: a time that replaces its stop timeout in the fence list (guard/list.h), and
 * in its note. A hold sets it. It is kept beside the list, so that it outlasts the hold and the
 * member, and no later entry of the unit is longer. A countdown reads the list at each scan, so a
 * running guard needs to be told nothing. dir is that of a manager's list. Times are in ms.
 */
#ifndef BLX_SYS_GUARD_LIMIT_H
#define BLX_SYS_GUARD_LIMIT_H

#include "core/base/error.h"

#include <stdint.h>

/* The interval of a countdown's scans. */
#define BLX__LIMIT_MIN_MS 10

struct blx__hold_unit;
struct blx__unit_bus;
struct blx__unit_manager;

/* For the driver, which knows dir. They are in unit_setup.c. */
uint32_t blx__unit_limit_get(
	const struct blx__unit_manager *manager, const char *unit, uint32_t *ret_floor_ms);
int blx__unit_limit_set(
	const struct blx__unit_bus *bus, const struct blx__hold_unit *held, blx_error *error);
uint32_t blx__unit_limit_cut(
	const struct blx__unit_manager *manager, const char *unit, uint32_t stop_ms);
void blx__unit_limit_clear(const struct blx__unit_manager *manager, const char *unit);

/* Returns 0 if the unit has none. */
uint32_t blx__limit_get(const char *dir, const char *unit);

/* Returns stop_ms, or the unit's limit if that is shorter. */
uint32_t blx__limit_cut(const char *dir, const char *unit, uint32_t stop_ms);

/* Sets the limit, and those entries that exist of the unit, its note and the parts in that.
 * notes_run_dir NULL: the manager has no notes. Idempotent. */
int blx__limit_set(const char *dir, const char *notes_run_dir, const char *unit, uint32_t limit_ms,
	blx_error *error);

/* Call only for a unit that is down, and that no hold has. */
void blx__limit_clear(const char *dir, const char *unit);

/* A guard of the system's manager says which limit it can keep. One of an earlier release says
 * nothing, which reads as 0: it may have a slow watchdog, and it removes no address. */
void blx__limit_floor_set(const char *dir, uint32_t floor_ms);
uint32_t blx__limit_floor_get(const char *dir);

#endif
