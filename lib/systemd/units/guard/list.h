/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fence list: the units that the guard kills, with their stop timeouts. The driver writes it.
 * An entry is a symbolic link RUN_DIR/fence/MANAGER/UNIT whose target is the timeout in ms. tmpfs
 * keeps so short a link in the kernel's memory, so reading it needs no descriptor and no swap.
 *
 * An entry is independent of the hold, because a unit that has left the hold may still run.
 */
#ifndef BLX_SYS_GUARD_LIST_H
#define BLX_SYS_GUARD_LIST_H

#include "core/base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__unit_manager;

/* Enter a unit in the list, and remove it. Both are idempotent. They are in unit_setup.c. */
int blx__unit_fence_set(const struct blx__unit_manager *manager, const char *unit,
	uint32_t stop_timeout_ms, blx_error *error);
void blx__unit_fence_clear(const struct blx__unit_manager *manager, const char *unit);

/* Gives the directory of a manager's list. manager is as in units/unit.h, or "system". Returns
 * false if the path is too long. */
bool blx__fence_list_dir(const char *run_dir, const char *manager, char *ret_dir, size_t size);

int blx__fence_list_set(const char *dir, const char *unit, uint32_t stop_ms, blx_error *error);
void blx__fence_list_clear(const char *dir, const char *unit);

/* Returns false if the unit is not listed. Allocates nothing. */
bool blx__fence_list_get(const char *dir, const char *unit, uint64_t *ret_stop_ns);

#endif
