/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A read of a unit that probably does not exist, as that of a command before its start, or on a
 * host that does not run it. A read of all properties has some 400 values. Two small queries can
 * prove that systemd neither has the unit in memory nor finds a file for it, so that all are the
 * defaults.
 */
#ifndef BLX_SYS_UNIT_ABSENT_H
#define BLX_SYS_UNIT_ABSENT_H

#include "systemd/units/unit_impl.h"

/* Has the result of blx__unit_read_begin(), also if the unit exists. */
void blx__unit_read_begin_absent(struct blx__unit_read *read, sd_bus *bus, const char *unit);

/* In unit_read.c. Ends a read whose status and facts are complete. */
void blx__unit_read_end(struct blx__unit_read *read, bool ok);

#endif
