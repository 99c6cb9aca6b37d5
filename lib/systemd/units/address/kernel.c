/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/address/kernel.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <libmnl/libmnl.h>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define MESSAGE_SIZE 1024
#define ANSWER_SIZE  8192 /* the kernel needs that much for a part of a dump */

/* A worker of the kernel makes a new IPv6 address usable, also without duplicate detection. */
#define BIND_TRIES   500
#define BIND_WAIT_MS 2

static const uint8_t *bytes_of(const struct blx__ip_net *address)
{
	return address->is_v4 ? address->ip + 12 : address->ip;
}

static size_t len_of(const struct blx__ip_net *address)
{
	return address->is_v4 ? 4 : 16;
}

/* ---- netlink -------------------------------------------------------------------- */

/* on_answer gets each message of a dump; NULL: the request asks for an acknowledgement. */
static int request_send(const struct nlmsghdr *request, mnl_cb_t on_answer, void *data)
{
	struct mnl_socket *netlink = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
	_Alignas(struct nlmsghdr) char answer[ANSWER_SIZE];
	int rv;

	if (netlink == NULL) {
		return -errno;
	}
	rv = mnl_socket_sendto(netlink, request, request->nlmsg_len) >= 0 ? MNL_CB_OK
									  : MNL_CB_ERROR;
	while (rv == MNL_CB_OK) {
		ssize_t len = mnl_socket_recvfrom(netlink, answer, sizeof answer);

		rv = len >= 0 ? mnl_cb_run(answer, (size_t)len, 0, 0, on_answer, data)
			      : MNL_CB_ERROR;
	}
	rv = rv == MNL_CB_ERROR ? -errno : 0;
	(void)mnl_socket_close(netlink);
	return rv;
}

/* An interface can have an IPv4 address several times, with different prefixes. */
struct entries {
	const struct blx__ip_net *address;
	bool has_permanent;
	bool has_permanent_single; /* which a removal would hit */
};

static int on_entry(const struct nlmsghdr *message, void *data)
{
	const struct ifaddrmsg *head = mnl_nlmsg_get_payload(message);
	struct entries *entries = data;
	size_t len = len_of(entries->address);
	const struct nlattr *attribute;

	mnl_attr_for_each(attribute, message, sizeof *head)
	{
		if (mnl_attr_get_type(attribute) ==
				(entries->address->is_v4 ? IFA_LOCAL : IFA_ADDRESS) &&
			mnl_attr_get_payload_len(attribute) == len &&
			memcmp(mnl_attr_get_payload(attribute), bytes_of(entries->address), len) ==
				0 &&
			(head->ifa_flags & IFA_F_PERMANENT) != 0) {
			entries->has_permanent = true;
			entries->has_permanent_single |= head->ifa_prefixlen == 8 * len;
		}
	}
	return MNL_CB_OK;
}

/* If the kernel's list cannot be read, no entry counts as permanent: a fence must not fail. */
static struct entries entries_of(const struct blx__ip_net *address)
{
	_Alignas(struct nlmsghdr) char buffer[MESSAGE_SIZE] = {0};
	struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
	struct ifaddrmsg *head = mnl_nlmsg_put_extra_header(request, sizeof *head);
	struct entries entries = {.address = address};

	request->nlmsg_type = RTM_GETADDR;
	request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
	head->ifa_family = address->is_v4 ? AF_INET : AF_INET6;
	(void)request_send(request, on_entry, &entries);
	return entries;
}

/* ---- interfaces ----------------------------------------------------------------- */

static const uint8_t *bytes_at(const struct sockaddr *at)
{
	return at->sa_family == AF_INET
		       ? (const uint8_t *)&((const struct sockaddr_in *)(const void *)at)->sin_addr
		       : ((const struct sockaddr_in6 *)(const void *)at)->sin6_addr.s6_addr;
}

/* Returns false if the entry is no address of the same family. */
static bool net_of(
	const struct ifaddrs *at, const struct blx__ip_net *like, struct blx__ip_net *ret_net)
{
	size_t len = len_of(like);

	if (at->ifa_addr == NULL || at->ifa_netmask == NULL ||
		at->ifa_addr->sa_family != (like->is_v4 ? AF_INET : AF_INET6)) {
		return false;
	}
	*ret_net = *like;
	memcpy(ret_net->ip + 16 - len, bytes_at(at->ifa_addr), len);
	ret_net->bits = (unsigned)(16 - len) * 8;
	for (size_t i = 0; i < len; i++) {
		ret_net->bits += (unsigned)__builtin_popcount(bytes_at(at->ifa_netmask)[i]);
	}
	return true;
}

/* Returns how well an address of an interface fits; 0: not at all. */
static unsigned rank_of(const struct blx__ip_net *own, const struct blx__ip_net *address)
{
	if (blx__net_contains(own, address)) {
		return 2 + own->bits;
	}
	return blx__net_contains(address, own) ? 1 : 0;
}

static void find_mac(const struct ifaddrs *all, struct blx__address_link *link)
{
	for (const struct ifaddrs *at = all; at != NULL; at = at->ifa_next) {
		const struct sockaddr_ll *ll = (const void *)at->ifa_addr;

		if (ll != NULL && ll->sll_family == AF_PACKET &&
			(unsigned)ll->sll_ifindex == link->index &&
			ll->sll_hatype == ARPHRD_ETHER) {
			link->is_ethernet = true;
			memcpy(link->mac, ll->sll_addr, sizeof link->mac);
		}
	}
}

int blx__address_link_find(const struct blx__ip_net *address, struct blx__address_link *ret_link)
{
	struct blx__address_link link = {0};
	const char *name = NULL;
	struct ifaddrs *all;
	struct blx__ip_net own;
	unsigned best = 0;
	unsigned rank;

	if (getifaddrs(&all) != 0) {
		return -errno;
	}
	for (const struct ifaddrs *at = all; at != NULL && !link.has_address; at = at->ifa_next) {
		if (!net_of(at, address, &own)) {
			continue;
		}
		link.has_address = memcmp(own.ip, address->ip, sizeof own.ip) == 0;
		/* Of two interfaces in one network, the one with a carrier wins. */
		rank = 2 * rank_of(&own, address);
		rank += rank != 0 && (at->ifa_flags & IFF_RUNNING) != 0;
		if (link.has_address || ((at->ifa_flags & IFF_LOOPBACK) == 0 && rank > best)) {
			best = rank;
			name = at->ifa_name;
		}
	}
	link.index = name != NULL ? if_nametoindex(name) : 0;
	link.is_permanent = link.has_address && entries_of(address).has_permanent;
	find_mac(all, &link);
	freeifaddrs(all);
	*ret_link = link;
	return 0;
}

/* ---- addresses ------------------------------------------------------------------ */

static struct nlmsghdr *request_make(
	void *buffer, uint16_t type, const struct blx__ip_net *address, unsigned index)
{
	struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
	struct ifaddrmsg *head = mnl_nlmsg_put_extra_header(request, sizeof *head);

	request->nlmsg_type = type;
	request->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
	head->ifa_family = address->is_v4 ? AF_INET : AF_INET6;
	head->ifa_prefixlen = (uint8_t)(8 * len_of(address));
	head->ifa_index = index;
	mnl_attr_put(request, IFA_LOCAL, len_of(address), bytes_of(address));
	mnl_attr_put(request, IFA_ADDRESS, len_of(address), bytes_of(address));
	return request;
}

static int bind_ipv6(int fd, const struct blx__ip_net *address, unsigned index)
{
	struct sockaddr_in6 own = {.sin6_family = AF_INET6, .sin6_scope_id = index};

	memcpy(&own.sin6_addr, address->ip, sizeof own.sin6_addr);
	return bind(fd, (const struct sockaddr *)&own, sizeof own) == 0 ? 0 : -errno;
}

static int await_ipv6(const struct blx__ip_net *address, unsigned index)
{
	int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int tries = BIND_TRIES;
	int rv;

	if (fd < 0) {
		return -errno;
	}
	while ((rv = bind_ipv6(fd, address, index)) == -EADDRNOTAVAIL && --tries > 0) {
		(void)poll(NULL, 0, BIND_WAIT_MS);
	}
	(void)close(fd);
	return rv;
}

/* An IPv6 address is deprecated, so that the host does not choose it for its own connections. */
int blx__address_add(const struct blx__ip_net *address, unsigned index, uint32_t lifetime_s)
{
	_Alignas(struct nlmsghdr) char buffer[MESSAGE_SIZE] = {0};
	struct nlmsghdr *request = request_make(buffer, RTM_NEWADDR, address, index);
	struct ifa_cacheinfo times = {
		.ifa_valid = lifetime_s, .ifa_prefered = address->is_v4 ? lifetime_s : 0};
	int rv;

	request->nlmsg_flags |= NLM_F_CREATE | NLM_F_REPLACE;
	mnl_attr_put(request, IFA_CACHEINFO, sizeof times, &times);
	if (!address->is_v4) {
		mnl_attr_put_u32(request, IFA_FLAGS, IFA_F_NODAD | IFA_F_NOPREFIXROUTE);
	}
	rv = request_send(request, NULL, NULL);
	return rv != 0 || address->is_v4 ? rv : await_ipv6(address, index);
}

int blx__address_remove(const struct blx__ip_net *address, unsigned index)
{
	_Alignas(struct nlmsghdr) char buffer[MESSAGE_SIZE] = {0};
	int rv = entries_of(address).has_permanent_single
			 ? 0
			 : request_send(
				   request_make(buffer, RTM_DELADDR, address, index), NULL, NULL);

	return rv == -EADDRNOTAVAIL || rv == -ENODEV || rv == -ENXIO ? 0 : rv;
}

/* ---- announcements -------------------------------------------------------------- */

/* An ARP request for the address itself: RFC 5227, section 2.3. */
static int announce_ipv4(
	int fd, const struct blx__ip_net *address, const struct blx__address_link *link)
{
	struct sockaddr_ll all = {.sll_family = AF_PACKET,
		.sll_protocol = htons(ETHERTYPE_ARP),
		.sll_ifindex = (int)link->index,
		.sll_halen = ETH_ALEN};
	struct ether_arp arp = {.ea_hdr = {.ar_hrd = htons(ARPHRD_ETHER),
					.ar_pro = htons(ETHERTYPE_IP),
					.ar_hln = ETH_ALEN,
					.ar_pln = sizeof arp.arp_spa,
					.ar_op = htons(ARPOP_REQUEST)}};

	memset(all.sll_addr, 0xff, ETH_ALEN);
	memcpy(arp.arp_sha, link->mac, ETH_ALEN);
	memcpy(arp.arp_spa, bytes_of(address), sizeof arp.arp_spa);
	memcpy(arp.arp_tpa, bytes_of(address), sizeof arp.arp_tpa);
	return sendto(fd, &arp, sizeof arp, MSG_DONTWAIT, (struct sockaddr *)&all, sizeof all) >= 0
		       ? 0
		       : -errno;
}

/* An unsolicited neighbour advertisement to all nodes: RFC 4861, section 7.2.6. The kernel adds the
 * checksum. */
static int announce_ipv6(
	int fd, const struct blx__ip_net *address, const struct blx__address_link *link)
{
	static const int hops = 255;
	struct sockaddr_in6 all = {.sin6_family = AF_INET6,
		.sin6_addr = {.s6_addr = {0xff, 0x02, [15] = 1}},
		.sin6_scope_id = link->index};
	struct {
		struct nd_neighbor_advert head;
		struct nd_opt_hdr option;
		uint8_t mac[ETH_ALEN];
	} advert = {.option = {.nd_opt_type = ND_OPT_TARGET_LINKADDR, .nd_opt_len = 1}};

	advert.head.nd_na_type = ND_NEIGHBOR_ADVERT;
	advert.head.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE;
	memcpy(&advert.head.nd_na_target, address->ip, sizeof address->ip);
	memcpy(advert.mac, link->mac, sizeof advert.mac);
	if (bind_ipv6(fd, address, link->index) != 0 ||
		setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof hops) != 0 ||
		sendto(fd, &advert, sizeof advert, MSG_DONTWAIT, (struct sockaddr *)&all,
			sizeof all) < 0) {
		return -errno;
	}
	return 0;
}

int blx__address_announce(const struct blx__ip_net *address, const struct blx__address_link *link)
{
	int fd;
	int rv;

	if (!link->is_ethernet) {
		return 0;
	}
	fd = address->is_v4 ? socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0)
			    : socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
	if (fd < 0) {
		return -errno;
	}
	rv = (address->is_v4 ? announce_ipv4 : announce_ipv6)(fd, address, link);
	(void)close(fd);
	return rv;
}
