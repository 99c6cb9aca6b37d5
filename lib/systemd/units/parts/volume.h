/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds a logical volume that is active although the part that is to activate it is down. udev
 * activates each volume group at boot, and no gate sees that. The kernel then keeps a mapping that
 * the owner's lvextend or pvmove outdates. Calls block on /etc, /run and /sys.
 */
#ifndef BLX_SYS_PARTS_VOLUME_H
#define BLX_SYS_PARTS_VOLUME_H

#include "systemd/units/parts/scan.h"

/* Returns whether a mount among the parts has such a volume, and writes the remedy. root precedes
 * each path, and is "" but in tests. */
bool blx__parts_have_active_volume(
	const struct blx__parts_scan *scan, const char *root, char ret_text[BLX__UNFENCEABLE_SIZE]);

#endif
