/* SPDX-License-Identifier: Apache-2.0 */
/* A file of its own, because only the kernel's header has all of struct tcp_info, and that header
 * conflicts with that of libc, which libuv includes. */
#include "core/os/tcp_far.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

/* At 80 ms and 0.1 % loss, CUBIC and Reno carry about 1 MB/s (Mathis and others, 1997). */
#define CONGESTION "bbr"

uint64_t blx__tcp_trip_ns(int fd)
{
	struct tcp_info info = {0};
	socklen_t len = sizeof info;

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 ||
		info.tcpi_min_rtt == UINT32_MAX) {
		return 0;
	}
	return (uint64_t)info.tcpi_min_rtt * 1000;
}

void blx__tcp_tune_far(int fd)
{
	/* If this fails, the host's own choice stays. */
	(void)setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, CONGESTION, sizeof CONGESTION - 1);
}
