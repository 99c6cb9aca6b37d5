/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A long link between two network namespaces, for kernels without netem. It makes the TUN device
 * far0 in each namespace, and carries IP packets between them, in order.
 *
 *   link run SOCKET NAMESPACE NAMESPACE [SETTING...]   runs until it is killed
 *   link set SOCKET [SETTING...]                       changes a running link, prints its counts
 *
 *   rtt=MS       the round trip; each direction takes half
 *   loss=PERCENT of the packets, in each direction
 *   rate=MBIT    a second, in each direction, behind a buffer of one round trip; 0: no limit
 *   cut=N        0: nothing; 1: drop what the first namespace sends; 2: the second; 3: both
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif

#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define PACKET_MAX    1500
#define PACKETS_MAX   65536 /* under way in one direction: 1.5 GB/s at a round trip of 120 ms */
#define BUFFER_NS_MIN 20e6
#define NAP_NS_MIN    200000 /* packets leave in small bursts, which saves wake-ups */

struct packet {
	int64_t due_ns;
	size_t len;
	char bytes[PACKET_MAX];
};

struct direction {
	int from;
	int to;
	struct packet *ring; /* owned */
	size_t first;
	size_t count;
	int64_t busy_until_ns; /* when the rate lets the next packet start */
	unsigned long long carried_bytes;
	unsigned long long dropped;
};

struct settings {
	double rtt_ms;
	double loss_percent;
	double rate_mbit;
	double cut;
};

static int64_t now_ns(void)
{
	struct timespec now;
	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

static bool parse(struct settings *settings, const char *word)
{
	return strchr(word, '-') == NULL &&
	       (sscanf(word, "rtt=%lf", &settings->rtt_ms) == 1 ||
		       sscanf(word, "loss=%lf", &settings->loss_percent) == 1 ||
		       sscanf(word, "rate=%lf", &settings->rate_mbit) == 1 ||
		       sscanf(word, "cut=%lf", &settings->cut) == 1);
}

/* Leaves the process in that namespace. The device goes away with the process. */
static int open_device(const char *namespace)
{
	char path[256];
	(void)snprintf(path, sizeof path, "/run/netns/%s", namespace);
	int fd = open(path, O_RDONLY);
	if (fd < 0 || setns(fd, CLONE_NEWNET) != 0) {
		err(1, "enter %s", path);
	}
	(void)close(fd);

	struct ifreq request = {.ifr_name = "far0", .ifr_flags = IFF_TUN | IFF_NO_PI};
	fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
	if (fd < 0 || ioctl(fd, TUNSETIFF, &request) != 0) {
		err(1, "make far0 in %s", namespace);
	}
	return fd;
}

/* Sets when the packet arrives. Returns false if it is lost. */
static bool schedule(struct direction *way, const struct settings *settings, struct packet *packet)
{
	int64_t start_ns = now_ns();
	if (drand48() * 100 < settings->loss_percent) {
		return false;
	}
	if (settings->rate_mbit > 0) {
		double waits_ns = (double)(way->busy_until_ns - start_ns);
		if (waits_ns > settings->rtt_ms * 1e6 && waits_ns > BUFFER_NS_MIN) {
			return false;
		}
		start_ns = waits_ns > 0 ? way->busy_until_ns : start_ns;
		start_ns += (int64_t)((double)packet->len * 8000 / settings->rate_mbit);
		way->busy_until_ns = start_ns;
	}
	packet->due_ns = start_ns + (int64_t)(settings->rtt_ms * 1e6 / 2);
	return true;
}

static void take(struct direction *way, const struct settings *settings, bool is_cut)
{
	/* Not all that waits: the other direction has packets that are due. */
	for (int i = 0; i < 256; i++) {
		struct packet *packet = &way->ring[(way->first + way->count) % PACKETS_MAX];
		ssize_t len = read(way->from, packet->bytes, sizeof packet->bytes);
		if (len <= 0) {
			return;
		}
		packet->len = (size_t)len;
		if (!is_cut && way->count < PACKETS_MAX - 1 && schedule(way, settings, packet)) {
			way->count++;
		} else {
			way->dropped++;
		}
	}
}

/* Delivers what is due. Returns how long the next packet still takes. */
static int64_t deliver(struct direction *way)
{
	int64_t now = now_ns();
	for (; way->count > 0; way->count--, way->first = (way->first + 1) % PACKETS_MAX) {
		const struct packet *packet = &way->ring[way->first];
		if (packet->due_ns > now) {
			return packet->due_ns - now;
		}
		if (write(way->to, packet->bytes, packet->len) > 0) {
			way->carried_bytes += packet->len;
		}
	}
	way->first = 0; /* so that a quiet link touches few pages */
	return 999999999;
}

static void obey(int listener, struct settings *settings, const struct direction ways[2])
{
	int fd = accept(listener, NULL, NULL);
	if (fd < 0) {
		return;
	}
	char text[256] = "";
	if (recv(fd, text, sizeof text - 1, 0) > 0) {
		for (char *word = strtok(text, " "); word != NULL; word = strtok(NULL, " ")) {
			(void)parse(settings, word); /* the sender has checked it */
		}
	}
	int len = snprintf(text, sizeof text, "bytes %llu %llu dropped %llu %llu\n",
		ways[0].carried_bytes, ways[1].carried_bytes, ways[0].dropped, ways[1].dropped);
	(void)send(fd, text, (size_t)len, MSG_NOSIGNAL);
	(void)close(fd);
}

static _Noreturn void run(
	const struct sockaddr_un *address, char *const namespaces[2], struct settings *settings)
{
	int ends[2] = {open_device(namespaces[0]), open_device(namespaces[1])};
	struct direction ways[2];
	for (int i = 0; i < 2; i++) {
		ways[i] = (struct direction){.from = ends[i], .to = ends[1 - i]};
		ways[i].ring = calloc(PACKETS_MAX, sizeof(struct packet));
		if (ways[i].ring == NULL) {
			err(1, "allocate the packets");
		}
	}
	int listener = socket(AF_UNIX, SOCK_SEQPACKET, 0);
	if (bind(listener, (const struct sockaddr *)address, sizeof *address) != 0 ||
		listen(listener, 8) != 0) {
		err(1, "listen on %s", address->sun_path);
	}

	struct pollfd fds[3] = {{ends[0], POLLIN, 0}, {ends[1], POLLIN, 0}, {listener, POLLIN, 0}};
	for (;;) {
		int64_t there_ns = deliver(&ways[0]);
		int64_t back_ns = deliver(&ways[1]);
		int64_t nap_ns = there_ns < back_ns ? there_ns : back_ns;
		struct timespec nap = {.tv_nsec = nap_ns > NAP_NS_MIN ? nap_ns : NAP_NS_MIN};
		(void)ppoll(fds, 3, &nap, NULL);
		for (int i = 0; i < 2; i++) {
			if (fds[i].revents & POLLERR) {
				errx(1, "far0 in %s is gone", namespaces[i]);
			}
			if (fds[i].revents & POLLIN) {
				take(&ways[i], settings, ((int)settings->cut & (1 << i)) != 0);
			}
		}
		if (fds[2].revents & POLLIN) {
			obey(listener, settings, ways);
		}
	}
}

static int set(const struct sockaddr_un *address, char *const *words)
{
	char text[256] = " ";
	for (; *words != NULL; words++) {
		size_t len = strlen(text);
		(void)snprintf(text + len, sizeof text - len, "%s ", *words);
	}
	int fd = socket(AF_UNIX, SOCK_SEQPACKET, 0);
	ssize_t len = 0;
	if (connect(fd, (const struct sockaddr *)address, sizeof *address) != 0 ||
		send(fd, text, strlen(text), 0) < 0 ||
		(len = recv(fd, text, sizeof text, 0)) <= 0) {
		err(1, "reach the link at %s", address->sun_path);
	}
	printf("%.*s", (int)len, text);
	return 0;
}

int main(int argc, char **argv)
{
	bool is_run = argc >= 5 && strcmp(argv[1], "run") == 0;
	if (!is_run && (argc < 3 || strcmp(argv[1], "set") != 0)) {
		errx(2, "usage: link run SOCKET NAMESPACE NAMESPACE [SETTING...] | set SOCKET ...");
	}
	struct settings settings = {0};
	for (int i = is_run ? 5 : 3; i < argc; i++) {
		if (!parse(&settings, argv[i])) {
			errx(2, "\"%s\" is none of rtt=MS loss=PERCENT rate=MBIT cut=N", argv[i]);
		}
	}
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	(void)snprintf(address.sun_path, sizeof address.sun_path, "%s", argv[2]);
	if (is_run) {
		run(&address, &argv[3], &settings);
	}
	return set(&address, &argv[3]);
}
