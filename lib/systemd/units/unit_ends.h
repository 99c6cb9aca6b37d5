/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remembers how services have ended, for jobs and for a program without a cluster. systemd unloads
 * a unit right after its end, and a query then finds one that never ran. But before that, systemd
 * sends the last state in a PropertiesChanged signal. A reference to the unit (RefUnit) would keep
 * that state too, but needs privileges and a message bus, and keeps the name of a transient unit
 * taken.
 */
#ifndef BLX_SYS_UNIT_ENDS_H
#define BLX_SYS_UNIT_ENDS_H

#include "systemd/units/unit_impl.h"

/* As in blixard/unit.h. */
#define BLX__UNIT_ENDS_MAX 1024

/* NULL: out of memory. */
struct blx__unit_ends *blx__unit_ends_create(void);
/* ends may be NULL. */
void blx__unit_ends_destroy(struct blx__unit_ends *ends);
/* Call when signals may have been missed. */
void blx__unit_ends_clear(struct blx__unit_ends *ends);
/* Takes a PropertiesChanged of any object. */
void blx__unit_ends_take(struct blx__unit_ends *ends, sd_bus_message *signal);

/* Returns what a read of the unit consults. NULL: it is a service of a cluster, whose end is a
 * failure in any case. */
const struct blx__unit_ends *blx__unit_ends_for(
	const struct blx__unit_manager *manager, const char *unit);

/* Replaces the facts about the last run of an unloaded unit by those that were signalled. If there
 * are none, facts->result becomes empty. */
void blx__unit_ends_recall(
	const struct blx__unit_ends *ends, const char *unit, struct blx__unit_facts *facts);

#endif
