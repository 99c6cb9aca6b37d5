/* SPDX-License-Identifier: Apache-2.0 */
/*
 * answer PORT [FILE]: a service for the observer. It returns each UDP datagram with the random name
 * of this copy. With FILE, it first writes the datagram there and syncs it. It ignores SIGTERM, so
 * it answers for as long as the cluster lets it.
 */
#include <err.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

static void answer(int server, int file, unsigned copy)
{
	char probe[32];
	char reply[64];
	struct sockaddr_in peer;
	socklen_t peer_size = sizeof(peer);
	ssize_t size =
		recvfrom(server, probe, sizeof(probe), 0, (struct sockaddr *)&peer, &peer_size);
	if (size <= 0) {
		return;
	}
	if (file >= 0 && (pwrite(file, probe, (size_t)size, 0) != size || fdatasync(file) < 0)) {
		err(1, "cannot write the file");
	}
	int length = snprintf(reply, sizeof(reply), "%.*s %08x", (int)size, probe, copy);
	(void)sendto(server, reply, (size_t)length, 0, (struct sockaddr *)&peer, peer_size);
}

int main(int argc, char **argv)
{
	unsigned copy;
	if (argc < 2) {
		errx(2, "usage: answer PORT [FILE]");
	}
	if (getrandom(&copy, sizeof(copy), 0) < 0) {
		err(1, "getrandom");
	}
	int file = argc > 2 ? open(argv[2], O_WRONLY | O_CREAT | O_CLOEXEC, 0644) : -1;
	if (argc > 2 && file < 0) {
		err(1, "cannot open %s", argv[2]);
	}
	const struct sockaddr_in address = {
		.sin_family = AF_INET, .sin_port = htons((uint16_t)strtoul(argv[1], NULL, 10))};
	int server = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (server < 0 || bind(server, (const struct sockaddr *)&address, sizeof(address)) < 0) {
		err(1, "cannot bind port %s", argv[1]);
	}
	(void)signal(SIGTERM, SIG_IGN);
	for (;;) {
		answer(server, file, copy);
	}
}
