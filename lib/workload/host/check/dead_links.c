/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/check/dead_links.h"

#include "core/os/fd.h"
#include "core/os/link.h"

#include <net/if.h>
#include <string.h>

/* One read serves all probes of this time. */
#define READ_EVERY_MS 250

/* getifaddrs() fails in a unit that forbids netlink. */
static void dead_links_read(struct blx__dead_links *links, int64_t now_ms)
{
	BLX__RESERVE_STDIO;

	blx__dead_links_finish(links);
	if (getifaddrs(&links->all) != 0) {
		links->all = NULL;
	}
	links->due_ms = now_ms + READ_EVERY_MS;
}

static bool interface_has(const struct ifaddrs *interface, const union blx__endpoint *address)
{
	union blx__endpoint own;

	if (interface->ifa_addr == NULL ||
		interface->ifa_addr->sa_family != address->any.sa_family) {
		return false;
	}
	memcpy(&own, interface->ifa_addr, blx__endpoint_len(address));
	return blx__endpoint_is_same(&own, address);
}

/* Asks about the uplinks only for an interface that a probe needs, and keeps the result. */
static bool interface_works(struct blx__dead_links *links, struct ifaddrs *interface)
{
	if ((interface->ifa_flags & (IFF_RUNNING | IFF_LOOPBACK)) == IFF_RUNNING &&
		interface != links->working) {
		if (blx__link_has_lost_uplinks(interface->ifa_name)) {
			interface->ifa_flags &= ~(unsigned)IFF_RUNNING;
		} else {
			links->working = interface;
		}
	}
	return (interface->ifa_flags & IFF_RUNNING) != 0;
}

const char *blx__dead_links_find(
	struct blx__dead_links *links, const union blx__endpoint *address, int64_t now_ms)
{
	const char *name = NULL;

	if (now_ms >= links->due_ms) {
		dead_links_read(links, now_ms);
	}
	for (struct ifaddrs *at = links->all; at != NULL; at = at->ifa_next) {
		if (!interface_has(at, address)) {
			continue;
		}
		if (interface_works(links, at)) {
			return NULL;
		}
		name = at->ifa_name;
	}
	return name;
}

void blx__dead_links_finish(struct blx__dead_links *links)
{
	if (links->all != NULL) {
		freeifaddrs(links->all);
	}
	*links = (struct blx__dead_links){.all = NULL};
}
