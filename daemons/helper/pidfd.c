/* SPDX-License-Identifier: Apache-2.0 */
#include "pidfd.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int pidfd_of(pid_t pid)
{
	return (int)syscall(SYS_pidfd_open, pid, 0);
}

int pidfd_of_peer(int socket_fd)
{
	struct ucred peer;
	socklen_t len = sizeof peer;

	return getsockopt(socket_fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 ? pidfd_of(peer.pid)
										: -1;
}

bool pidfd_wait(int pidfd, int connection, int ms)
{
	struct pollfd fds[] = {
		{.fd = pidfd, .events = POLLIN}, {.fd = connection, .events = POLLRDHUP}};

	return poll(fds, 2, ms) > 0 && fds[0].revents != 0;
}
