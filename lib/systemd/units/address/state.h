/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state of a unit's floating address on this host: the file RUN_DIR/addresses/UNIT/state. The
 * driver creates it before it starts the keeper (keeper.h), and removes it after the keeper's end.
 *
 * The keeper writes until_ns before it gives the kernel a lifetime, and clears it after the address
 * is removed. So the file is right whenever the keeper dies.
 */
#ifndef BLX_SYS_ADDRESS_STATE_H
#define BLX_SYS_ADDRESS_STATE_H

#include "core/base/error.h"
#include "store/record/table/structs.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__address_state {
	uint64_t until_ns; /* by CLOCK_MONOTONIC: the kernel may have the address until then */
	uint32_t stop_ms;  /* the stop timeout of the unit */
	char address[BLX__IP_TEXT_SIZE];
	char failure[160]; /* why the keeper has ended; may be empty */
};

/* Returns false if the unit has no such file. A file that cannot be read counts as one of an
 * address that is up. */
bool blx__address_state_read(
	const char *run_dir, const char *unit, struct blx__address_state *ret_state);
int blx__address_state_write(const char *run_dir, const char *unit,
	const struct blx__address_state *state, blx_error *error);
void blx__address_state_remove(const char *run_dir, const char *unit);

/* Returns whether the kernel may have the address now. */
bool blx__address_may_be_up(const struct blx__address_state *state);

/* Returns the longest lifetime that ends the address within limit_ns; 0: there is none. */
uint32_t blx__address_lifetime_s(uint64_t limit_ns);

/* Returns the time within which the kernel removes an address that has this lifetime. */
uint64_t blx__address_expiry_ns(uint32_t lifetime_s);

#endif
