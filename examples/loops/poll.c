/* SPDX-License-Identifier: Apache-2.0 */
/* Members in a loop around poll(2). demo.h has the usage. */
#include "demo.h"

#include <poll.h>

/* Returns the shortest timeout. A member that has ended has none. */
static int timeout_ms(const struct demo *demo)
{
	int shortest = -1;

	for (int i = 0; i < demo->count; i++) {
		int ms = blx_node_timeout_ms(demo->nodes[i]);

		if (ms >= 0 && (shortest < 0 || ms < shortest)) {
			shortest = ms;
		}
	}
	return shortest;
}

int main(int argc, char **argv)
{
	struct pollfd fds[DEMO_MEMBERS_MAX];
	struct demo demo;
	int running;

	demo_start(&demo, argc, argv);
	for (int i = 0; i < demo.count; i++) {
		fds[i] = (struct pollfd){.fd = blx_node_fd(demo.nodes[i]), .events = POLLIN};
	}
	for (running = demo.count; running > 0;) {
		(void)poll(fds, (nfds_t)demo.count, timeout_ms(&demo));
		/* It is cheap to process a member that has nothing to do. */
		for (int i = 0; i < demo.count; i++) {
			if (fds[i].fd >= 0 && blx_node_process(demo.nodes[i]) != 0) {
				fds[i].fd = -1;
				running--;
			}
		}
	}
	return demo_finish(&demo);
}
