/* SPDX-License-Identifier: Apache-2.0 */
/* Stands in for kernel.c in a build without libmnl. */
#include "systemd/units/address/kernel.h"

#include <errno.h>

int blx__address_link_find(const struct blx__ip_net *address, struct blx__address_link *ret_link)
{
	return -ENOSYS;
}

int blx__address_add(const struct blx__ip_net *address, unsigned index, uint32_t lifetime_s)
{
	return -ENOSYS;
}

int blx__address_remove(const struct blx__ip_net *address, unsigned index)
{
	return -ENOSYS;
}

int blx__address_announce(const struct blx__ip_net *address, const struct blx__address_link *link)
{
	return -ENOSYS;
}
