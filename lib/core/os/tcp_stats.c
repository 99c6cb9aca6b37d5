/* SPDX-License-Identifier: Apache-2.0 */
/* Apart from libuv, for the reason in tcp_far.c. tcp_get_info() in Linux's net/ipv4/tcp.c shows
 * where each field comes from. */
#include "core/os/tcp_stats.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <stddef.h>
#include <sys/socket.h>

#define IPV4_HEADER_BYTES 20
#define IPV6_HEADER_BYTES 40
#define TCP_HEADER_BYTES  20
#define TIMESTAMPS_BYTES  12

/* An IPv6 socket with a mapped address sends IPv4 packets. */
static bool sends_ipv6(int fd)
{
	struct sockaddr_in6 peer = {0};
	socklen_t len = sizeof peer;

	return getpeername(fd, (struct sockaddr *)&peer, &len) == 0 &&
	       peer.sin6_family == AF_INET6 && !IN6_IS_ADDR_V4MAPPED(&peer.sin6_addr);
}

bool blx__tcp_stats(int fd, struct blx__stream_stats *ret_stats)
{
	struct tcp_info info = {0};
	socklen_t len = sizeof info;
	bool is_ipv6;

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 ||
		len < offsetof(struct tcp_info, tcpi_dsack_dups) + sizeof info.tcpi_dsack_dups) {
		return false;
	}
	is_ipv6 = sends_ipv6(fd);
	*ret_stats = (struct blx__stream_stats){.sent = info.tcpi_data_segs_out,
		.retransmitted = info.tcpi_total_retrans,
		.duplicates = info.tcpi_dsack_dups,
		.segment_bytes = info.tcpi_snd_mss,
		.header_bytes =
			(is_ipv6 ? IPV6_HEADER_BYTES : IPV4_HEADER_BYTES) + TCP_HEADER_BYTES +
			((info.tcpi_options & TCPI_OPT_TIMESTAMPS) != 0 ? TIMESTAMPS_BYTES : 0),
		.is_ipv6 = is_ipv6,
		.is_pending = info.tcpi_unacked > 0 || info.tcpi_notsent_bytes > 0,
		.is_stalled = info.tcpi_retransmits > 0};
	return true;
}
