/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a floating address has a link with a carrier on this host. It polls by ioctl(), which
 * also works in a sandbox without netlink. blixard-agentd has no network, and cannot tell. Loop
 * thread only.
 */
#ifndef BLX_SYS_CARRIER_H
#define BLX_SYS_CARRIER_H

#include "core/os/env.h"
#include "systemd/units/unit.h"

#define BLX__CARRIER_POLL_MS 500

/* Zeroed: it follows no address. */
struct blx__carrier {
	struct blx__env *env; /* borrowed, like the next */
	const char *address;
	struct blx__timer poll;
	char lack[BLX__UNIT_LACK_TEXT_SIZE]; /* why there is none; empty: there may be one */
	void (*changed)(void *data);
	void *data;
};

/* Sets lack at once, and calls changed after each later change. address NULL: does nothing. */
void blx__carrier_begin(struct blx__carrier *carrier, struct blx__env *env, const char *address,
	void (*changed)(void *data), void *data);
void blx__carrier_end(struct blx__carrier *carrier);

/* Sets or clears BLX__UNIT_LACKS_CARRIER in the results of the watch. */
void blx__carrier_tell(
	const struct blx__carrier *carrier, unsigned *lacks, char text[BLX__UNIT_LACK_TEXT_SIZE]);

#endif
