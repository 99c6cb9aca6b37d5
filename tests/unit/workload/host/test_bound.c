/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/check/bound.h"

#include "support/test.h"
#include "workload/host/check/endpoint.h"

#include <unistd.h>

/* Returns a socket on loopback, at a port that the kernel has chosen. */
static int open_bound(int type, union blx__endpoint *ret_at)
{
	int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
	socklen_t len = sizeof *ret_at;

	cr_assert(blx__endpoint_parse("127.0.0.1", ret_at));
	cr_assert_eq(bind(fd, &ret_at->any, blx__endpoint_len(ret_at)), 0);
	cr_assert_eq(getsockname(fd, &ret_at->any, &len), 0);
	return fd;
}

Test(bound, a_listener_a_connection_and_a_udp_socket_each_have_their_port)
{
	union blx__endpoint at[3];
	int fds[] = {open_bound(SOCK_STREAM, &at[0]), open_bound(SOCK_STREAM, &at[1]),
		open_bound(SOCK_DGRAM, &at[2])};

	cr_assert_eq(listen(fds[0], 1), 0);
	cr_assert_eq(connect(fds[1], &at[0].any, blx__endpoint_len(&at[0])), 0);
	for (size_t i = 0; i < 3; i++) {
		cr_assert(blx__port_is_bound(blx__endpoint_port(&at[i])), "%zu", i);
	}
	for (size_t i = 0; i < 3; i++) {
		(void)close(fds[i]);
	}
}
