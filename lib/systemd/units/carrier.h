/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether this host has a floating address, and a link with a carrier for it. It polls by ioctl(),
 * which also works in a sandbox without netlink. blixard-agentd has no network, and cannot tell.
 * Loop thread only.
 */
#ifndef BLX_SYS_CARRIER_H
#define BLX_SYS_CARRIER_H

#include "core/os/env.h"
#include "systemd/units/unit.h"

#define BLX__CARRIER_POLL_MS 500

/* A further bit in the lacks of a watch: the kernel does not have the address. It is no enum
 * blx__unit_lack, because it keeps no service from a host, and never leaves the member. */
#define BLX__UNIT_LACKS_ADDRESS (BLX__UNIT_LACKS_ALL + 1U)

/* Zeroed: it follows no address. */
struct blx__carrier {
	struct blx__env *env; /* borrowed, like the next */
	const char *address;
	struct blx__timer poll;
	char lack[BLX__UNIT_LACK_TEXT_SIZE]; /* why there is none; empty: there may be one */
	bool lacks_address;
	void (*changed)(void *data);
	void *data;
};

/* Sets lack at once, and calls changed after each later change. address NULL: does nothing. */
void blx__carrier_begin(struct blx__carrier *carrier, struct blx__env *env, const char *address,
	void (*changed)(void *data), void *data);
void blx__carrier_end(struct blx__carrier *carrier);

/* Call before reporting a status. A start adds the address, and readiness must not wait for the
 * next poll. It does not call changed. */
void blx__carrier_refresh(struct blx__carrier *carrier, const blx_unit_status *status);

/* Sets or clears BLX__UNIT_LACKS_CARRIER and BLX__UNIT_LACKS_ADDRESS in the results of a watch. */
void blx__carrier_tell(
	const struct blx__carrier *carrier, unsigned *lacks, char text[BLX__UNIT_LACK_TEXT_SIZE]);

#endif
