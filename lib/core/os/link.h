/* SPDX-License-Identifier: Apache-2.0 */
/* Network interfaces of this host. Any thread. */
#ifndef BLX_OS_LINK_H
#define BLX_OS_LINK_H

#include <stdbool.h>

/*
 * A bridge has a carrier while any of its ports has one, and the port of a guest is enough. Returns
 * whether the interface is a bridge, or a VLAN on a bridge, that has ports to other hosts of which
 * none works. False if that cannot be told. It uses ioctl(), and needs no privilege.
 */
bool blx__link_has_lost_uplinks(const char *name);

#endif
