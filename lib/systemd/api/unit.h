/* SPDX-License-Identifier: Apache-2.0 */
/* Operations on units, shared by unit.c and unit_wait.c. */
#ifndef BLX_EMBED_UNIT_H
#define BLX_EMBED_UNIT_H

#include "systemd/units/unit.h"

#include <blixard/unit.h>
#include <stdint.h>

/* Starts an operation. verb is an enum blx_unit_verb. setup is for transient units, and
 * NULL otherwise; its texts are borrowed until cb is called. Returns 0, or an error; cb is then
 * never called. */
int blx__unit_begin(blx_units *units, int verb, const char *unit,
	const struct blx__unit_setup *setup, uint32_t timeout_ms, blx_unit_cb cb, void *data,
	blx_error *error);

#endif
