/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/carrier.h"

#include "core/os/fd.h"
#include "core/os/link.h"
#include "store/record/table/net.h"

#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define ADDRESSES_MAX 512

/* The lines of /proc/self/net/ipv6_route. */
#define ROUTE6_FLAGS_AT 132
#define ROUTE6_IS_OWN   0x80100000UL /* RTF_LOCAL or RTF_ANYCAST */

/* The interface that the keeper of the address has chosen, or would (address/kernel.c). */
struct choice {
	int fd;
	struct blx__ip_net address;
	unsigned rank; /* 0: there is none */
	unsigned flags;
	char name[IFNAMSIZ];
	bool has_address;
	bool has_network; /* some address that fits is no single one, and so brings a route */
};

static unsigned rank_of(const struct blx__ip_net *own, const struct blx__ip_net *address)
{
	if (memcmp(own->ip, address->ip, sizeof own->ip) == 0) {
		return UINT16_MAX;
	}
	if (blx__net_contains(own, address)) {
		return 2 + own->bits;
	}
	return blx__net_contains(address, own) ? 1 : 0;
}

static void consider(struct choice *choice, const char *name, const struct blx__ip_net *own)
{
	unsigned rank = rank_of(own, &choice->address);
	struct ifreq request = {.ifr_flags = 0};
	unsigned flags;

	choice->has_address |= rank == UINT16_MAX;
	(void)snprintf(request.ifr_name, sizeof request.ifr_name, "%.15s", name);
	if (rank == 0 || ioctl(choice->fd, SIOCGIFFLAGS, &request) != 0) {
		return;
	}
	flags = (unsigned short)request.ifr_flags;
	choice->has_network |= own->bits < 128 && (flags & IFF_LOOPBACK) == 0;
	rank = 2 * rank + ((flags & IFF_RUNNING) != 0);
	if (rank > choice->rank && ((flags & IFF_LOOPBACK) == 0 || rank >= 2 * UINT16_MAX)) {
		choice->rank = rank;
		choice->flags = flags;
		memcpy(choice->name, request.ifr_name, sizeof choice->name);
	}
}

/* Returns false if the addresses of the host are not known. */
static bool choose_ipv4(struct choice *choice)
{
	struct ifreq list[ADDRESSES_MAX];
	struct ifconf all = {.ifc_len = sizeof list, .ifc_req = list};

	if (ioctl(choice->fd, SIOCGIFCONF, &all) != 0 || (size_t)all.ifc_len >= sizeof list) {
		return false;
	}
	for (size_t i = 0; i < (size_t)all.ifc_len / sizeof list[0]; i++) {
		struct blx__ip_net own = choice->address;
		struct sockaddr_in at;

		memcpy(&at, &list[i].ifr_addr, sizeof at);
		memcpy(own.ip + 12, &at.sin_addr, sizeof at.sin_addr);
		if (ioctl(choice->fd, SIOCGIFNETMASK, &list[i]) == 0) {
			memcpy(&at, &list[i].ifr_netmask, sizeof at);
			own.bits = 96 + (unsigned)__builtin_popcount(at.sin_addr.s_addr);
			consider(choice, list[i].ifr_name, &own);
		}
	}
	return true;
}

/* A line has the address in 32 digits, the index, the prefix length, two more numbers, and the
 * name of the interface. */
static bool choose_ipv6(struct choice *choice)
{
	FILE *file = fopen("/proc/self/net/if_inet6", "re");
	char line[128];

	if (file == NULL) {
		return false;
	}
	while (fgets(line, sizeof line, file) != NULL && strlen(line) > 32 && line[32] == ' ') {
		struct blx__ip_net own = {.is_v4 = false};
		char *rest;

		for (size_t i = 0; i < sizeof own.ip; i++) {
			own.ip[i] = (uint8_t)strtoul(
				(char[]){line[2 * i], line[2 * i + 1], '\0'}, NULL, 16);
		}
		line[strcspn(line, "\n")] = '\0';
		(void)strtoul(line + 32, &rest, 16);
		own.bits = (unsigned)strtoul(rest, NULL, 16);
		if (own.bits <= 128) {
			consider(choice, strrchr(line, ' ') + 1, &own);
		}
	}
	(void)fclose(file);
	return true;
}

/* An IPv4 line begins with the interface. An IPv6 line begins with the destination, ends with the
 * interface, and may be for link-local or multicast addresses, or for one of the host's own. */
static bool is_route_over(const char *line, bool is_v4, const char *name)
{
	size_t len = strcspn(name, ":"); /* an IPv4 address may have a label, such as eth0:1 */
	const char *at = is_v4 ? line : strrchr(line, ' ');

	if (!is_v4) {
		if (at == NULL || at - line < ROUTE6_FLAGS_AT || strncmp(line, "fe80", 4) == 0 ||
			strncmp(line, "ff", 2) == 0 ||
			(strtoul(line + ROUTE6_FLAGS_AT, NULL, 16) & ROUTE6_IS_OWN) != 0) {
			return false;
		}
		at++;
	}
	return strcspn(at, "\t\n") == len && strncmp(at, name, len) == 0;
}

/* Floating addresses bring no route. So a link that has lost the host's own address, as with a DHCP
 * lease, may still have them, and cannot answer. A host whose own address is a single one has a
 * route by other means, or has that address on a dummy link. */
static bool is_stranded(const struct choice *choice)
{
	bool is_v4 = choice->address.is_v4;
	bool has_route = false;
	char line[256];
	FILE *file;

	if (choice->has_network ||
		(choice->flags & (IFF_RUNNING | IFF_LOOPBACK | IFF_NOARP)) != IFF_RUNNING) {
		return false;
	}
	file = fopen(is_v4 ? "/proc/self/net/route" : "/proc/self/net/ipv6_route", "re");
	if (file == NULL) {
		return false;
	}
	while (!has_route && fgets(line, sizeof line, file) != NULL) {
		has_route = is_route_over(line, is_v4, choice->name);
	}
	(void)fclose(file);
	return !has_route;
}

/* Leaves the results as they are if the answer is not known, as without a free descriptor. */
static void examine(struct blx__carrier *carrier)
{
	BLX__RESERVE_STDIO;
	const char *address = carrier->address;
	char *lack = carrier->lack;
	struct choice choice = {.fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};

	if (choice.fd < 0) {
		return;
	}
	if (blx__net_parse(address, &choice.address) &&
		(choice.address.is_v4 ? choose_ipv4(&choice) : choose_ipv6(&choice))) {
		carrier->lacks_address = !choice.has_address;
		memset(lack, 0, BLX__UNIT_LACK_TEXT_SIZE);
		if (choice.rank == 0 || is_stranded(&choice)) {
			(void)snprintf(lack, BLX__UNIT_LACK_TEXT_SIZE,
				"there is no interface in the network of %.60s", address);
		} else if ((choice.flags & IFF_RUNNING) == 0) {
			(void)snprintf(lack, BLX__UNIT_LACK_TEXT_SIZE, "%s, the link for %.60s, %s",
				choice.name, address,
				(choice.flags & IFF_UP) == 0 ? "is down" : "has no carrier");
		} else if (blx__link_has_lost_uplinks(choice.name)) {
			(void)snprintf(lack, BLX__UNIT_LACK_TEXT_SIZE,
				"%s, the link for %.60s, has no carrier on any uplink", choice.name,
				address);
		}
	}
	(void)close(choice.fd);
}

static void on_poll(struct blx__timer *timer)
{
	struct blx__carrier *carrier = timer->data;
	bool lacked_address = carrier->lacks_address;
	char before[sizeof carrier->lack];

	memcpy(before, carrier->lack, sizeof before);
	examine(carrier);
	(void)blx__timer_start_ms(carrier->env, &carrier->poll, BLX__CARRIER_POLL_MS);
	if (strcmp(before, carrier->lack) != 0 || lacked_address != carrier->lacks_address) {
		carrier->changed(carrier->data); /* may end it */
	}
}

void blx__carrier_begin(struct blx__carrier *carrier, struct blx__env *env, const char *address,
	void (*changed)(void *data), void *data)
{
	*carrier = (struct blx__carrier){
		.env = env, .address = address, .changed = changed, .data = data};
	if (address != NULL) {
		examine(carrier);
		blx__timer_init(&carrier->poll, on_poll, carrier);
		(void)blx__timer_start_ms(env, &carrier->poll, BLX__CARRIER_POLL_MS);
	}
}

void blx__carrier_end(struct blx__carrier *carrier)
{
	if (carrier->address != NULL) {
		blx__timer_stop(carrier->env, &carrier->poll);
		carrier->address = NULL;
	}
}

void blx__carrier_refresh(struct blx__carrier *carrier, const blx_unit_status *status)
{
	if (carrier->address != NULL && carrier->lacks_address &&
		(status->active == BLX_UNIT_ACTIVE || status->active == BLX_UNIT_RELOADING)) {
		examine(carrier);
	}
}

void blx__carrier_tell(
	const struct blx__carrier *carrier, unsigned *lacks, char text[BLX__UNIT_LACK_TEXT_SIZE])
{
	bool is_lacking = carrier->lack[0] != '\0';

	if ((*lacks & (BLX__UNIT_LACKS_CARRIER - 1)) == 0 &&
		(is_lacking || (*lacks & BLX__UNIT_LACKS_CARRIER) != 0)) {
		memcpy(text, carrier->lack, sizeof carrier->lack);
	}
	*lacks = (*lacks & ~(BLX__UNIT_LACKS_CARRIER | BLX__UNIT_LACKS_ADDRESS)) |
		 (is_lacking ? BLX__UNIT_LACKS_CARRIER : 0U) |
		 (carrier->lacks_address ? BLX__UNIT_LACKS_ADDRESS : 0U);
}
