/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A floating address in the kernel. It is added as a single address (/32 or /128), so it changes no
 * route, and its removal takes no other address with it. The functions block, and return 0 or a
 * negative errno.
 */
#ifndef BLX_SYS_ADDRESS_KERNEL_H
#define BLX_SYS_ADDRESS_KERNEL_H

#include "store/record/table/net.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__address_link {
	unsigned index; /* of the interface; 0: none has the address or is in its network */
	bool has_address;
	bool is_permanent; /* it has no lifetime, so no keeper has added it */
	bool is_ethernet;
	uint8_t mac[6];
};

/* Finds the interface that has the address, or else the best one in its network. ENOSYS: the build
 * lacks libmnl. */
int blx__address_link_find(const struct blx__ip_net *address, struct blx__address_link *ret_link);

/* Adds the address or renews its lifetime, and returns when a socket can be bound to it. Needs
 * CAP_NET_ADMIN. */
int blx__address_add(const struct blx__ip_net *address, unsigned index, uint32_t lifetime_s);

/* Leaves a permanent address. Also succeeds if the address or the interface is gone. */
int blx__address_remove(const struct blx__ip_net *address, unsigned index);

/* Updates the caches of the neighbours. Needs CAP_NET_RAW. */
int blx__address_announce(const struct blx__ip_net *address, const struct blx__address_link *link);

#endif
