/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/link.h"

#include "core/os/fd.h"

#include <net/if.h>
#include <netinet/in.h>

#include <linux/ethtool.h>
#include <linux/if_bridge.h>
#include <linux/if_vlan.h>
#include <linux/sockios.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define PORTS_MAX   1024 /* of a bridge */
#define DEPTH_MAX   4    /* of bridges and VLANs on each other */

#define VLAN_DRIVER "802.1Q VLAN Support"

static bool ask(int fd, unsigned long code, const char *name, void *data)
{
	struct ifreq request = {.ifr_data = data};

	(void)snprintf(request.ifr_name, sizeof request.ifr_name, "%.15s", name);
	return ioctl(fd, code, &request) == 0;
}

/* The name of the driver is empty if the interface does not tell it. */
static struct ethtool_drvinfo driver_of(int fd, const char *name)
{
	struct ethtool_drvinfo info = {.cmd = ETHTOOL_GDRVINFO};

	(void)ask(fd, SIOCETHTOOL, name, &info);
	return info;
}

static bool begins(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

/* A veth leads to a guest, unless this host is itself a container. The runtimes of containers name
 * the inner end like a network card, or host0. */
static bool is_uplink(int fd, const char *port)
{
	static const char *const inner[] = {"dummy", "netkit", "tun", "vif"};
	struct ethtool_drvinfo info = driver_of(fd, port);

	for (size_t i = 0; i < sizeof inner / sizeof inner[0]; i++) {
		if (strcmp(info.driver, inner[i]) == 0) {
			return false;
		}
	}
	return strcmp(info.driver, "veth") != 0 || begins(port, "eth") || begins(port, "en") ||
	       strcmp(port, "host0") == 0;
}

/* A port without a carrier does not forward, and neither does one that the spanning tree blocks. */
static bool port_forwards(int fd, const char *bridge, unsigned long number)
{
	struct __port_info info = {.state = BR_STATE_FORWARDING};
	unsigned long args[] = {BRCTL_GET_PORT_INFO, (unsigned long)&info, number, 0};

	(void)ask(fd, SIOCDEVPRIVATE, bridge, args);
	return info.state == BR_STATE_FORWARDING;
}

static bool has_lost_uplinks(int fd, const char *name, unsigned depth);

/* NOLINTNEXTLINE(misc-no-recursion): depth limits it */
static bool bridge_has_lost_uplinks(int fd, const char *bridge, unsigned depth)
{
	int indexes[PORTS_MAX] = {0};
	unsigned long args[] = {BRCTL_GET_PORT_LIST, (unsigned long)indexes, PORTS_MAX, 0};
	bool has_uplink = false;

	(void)ask(fd, SIOCDEVPRIVATE, bridge, args);
	for (unsigned number = 0; number < PORTS_MAX; number++) {
		struct ifreq port = {.ifr_ifindex = indexes[number]};

		if (indexes[number] == 0 || ioctl(fd, SIOCGIFNAME, &port) != 0 ||
			!is_uplink(fd, port.ifr_name)) {
			continue;
		}
		if (port_forwards(fd, bridge, number) &&
			!has_lost_uplinks(fd, port.ifr_name, depth + 1)) {
			return false;
		}
		has_uplink = true;
	}
	return has_uplink;
}

/* NOLINTNEXTLINE(misc-no-recursion): likewise */
static bool has_lost_uplinks(int fd, const char *name, unsigned depth)
{
	struct vlan_ioctl_args vlan = {.cmd = GET_VLAN_REALDEV_NAME_CMD};
	struct ethtool_drvinfo info = driver_of(fd, name);

	if (depth == DEPTH_MAX) {
		return false;
	}
	if (strcmp(info.driver, "bridge") == 0) {
		return bridge_has_lost_uplinks(fd, name, depth);
	}
	/* An IPv4 address may have a label, such as br0.5:1. */
	(void)snprintf(vlan.device1, sizeof vlan.device1, "%.*s", (int)strcspn(name, ":"), name);
	return strcmp(info.driver, VLAN_DRIVER) == 0 && ioctl(fd, SIOCGIFVLAN, &vlan) == 0 &&
	       has_lost_uplinks(fd, vlan.u.device2, depth + 1);
}

bool blx__link_has_lost_uplinks(const char *name)
{
	int fd = blx__fd_socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC);
	bool has_lost = fd >= 0 && has_lost_uplinks(fd, name, 0);

	if (fd >= 0) {
		(void)close(fd);
	}
	return has_lost;
}
