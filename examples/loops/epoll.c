/* SPDX-License-Identifier: Apache-2.0 */
/* Members in a loop around epoll(7). demo.h has the usage. */
#include "demo.h"

#include <stdio.h>
#include <sys/epoll.h>
#include <unistd.h>

/* Returns 1 if the member has ended just now. Its descriptor may stay readable then. */
static int process(int epoll, blx_node *node)
{
	return blx_node_process(node) != 0 &&
	       epoll_ctl(epoll, EPOLL_CTL_DEL, blx_node_fd(node), NULL) == 0;
}

/* Waits once. Returns how many members have ended. */
static int turn(int epoll, const struct demo *demo)
{
	struct epoll_event events[DEMO_MEMBERS_MAX];
	int timeout = -1;
	int ended = 0;
	int count;

	for (int i = 0; i < demo->count; i++) {
		int ms = blx_node_timeout_ms(demo->nodes[i]);

		if (ms >= 0 && (timeout < 0 || ms < timeout)) {
			timeout = ms;
		}
	}
	count = epoll_wait(epoll, events, DEMO_MEMBERS_MAX, timeout);
	for (int i = 0; i < count; i++) {
		ended += process(epoll, events[i].data.ptr);
	}
	for (int i = 0; i < demo->count; i++) {
		if (blx_node_timeout_ms(demo->nodes[i]) == 0) {
			ended += process(epoll, demo->nodes[i]);
		}
	}
	return ended;
}

int main(int argc, char **argv)
{
	int epoll = epoll_create1(EPOLL_CLOEXEC);
	struct demo demo;

	demo_start(&demo, argc, argv);
	for (int i = 0; i < demo.count; i++) {
		/* Not EPOLLET: one blx_node_process() may leave the descriptor readable. */
		struct epoll_event event = {.events = EPOLLIN, .data.ptr = demo.nodes[i]};

		if (epoll_ctl(epoll, EPOLL_CTL_ADD, blx_node_fd(demo.nodes[i]), &event) != 0) {
			perror("epoll");
			return 1;
		}
	}
	for (int running = demo.count; running > 0;) {
		running -= turn(epoll, &demo);
	}
	(void)close(epoll);
	return demo_finish(&demo);
}
