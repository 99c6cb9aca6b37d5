/* SPDX-License-Identifier: Apache-2.0 */
/*
 * BLX__UNIT_PREPARE_STOP: what systemd must know about a running unit before its next stop.
 *
 * systemd orders the stops of a shutdown only by the dependencies of units, and a dependency cannot
 * be added to a unit that runs without a reload. So a transient unit that runs nothing stands
 * between a unit and those that must outlast it. Only a shutdown stops that order unit with them,
 * so it never delays a fence.
 *
 * A raised stop timeout is a drop-in below /run, which sorts after that of the gate.
 */
#ifndef BLX_SYS_UNIT_PREPARE_STOP_H
#define BLX_SYS_UNIT_PREPARE_STOP_H

#include "systemd/units/unit_impl.h"

#define BLX__ORDER_UNITS "blixard-order-" /* how their names begin */

/* Returns the timeout in that drop-in. 0: the unit has none. */
uint32_t blx__unit_raised_timeout_ms(const struct blx__unit_manager *manager, const char *unit);

/* Removes the drop-in, and returns whether it existed. It is for one run, whose end the member
 * may have missed. */
bool blx__unit_raised_timeout_clear(const struct blx__unit_manager *manager, const char *unit);

/* In unit_setup.c. later ends with NULL. NULL: out of memory. */
sd_bus_message *blx__unit_order_message(struct blx__unit_manager *manager, sd_bus *bus,
	const char *name, const char *unit, const char *const *later);

#endif
