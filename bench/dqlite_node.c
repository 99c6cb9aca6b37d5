/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node of dqlite on loopback, with its default settings. It runs until it is killed.
 *
 *	bench-dqlite ID 127.0.0.1:PORT DATA_DIR
 *
 * Node 1 bootstraps the cluster. The others wait until a client adds them.
 */
#include "loopback.h"

#include <dqlite.h>
#include <signal.h>
#include <stdio.h>

/* dqlite's own function leaves Nagle's algorithm on, which delays raft's messages. */
static int connect_peer(void *data, const char *address, int *ret_fd)
{
	*ret_fd = bench_connect_loopback(address);
	return *ret_fd < 0;
}

int main(int argc, char **argv)
{
	dqlite_node *node = NULL;

	if (argc != 4) {
		(void)fprintf(stderr, "usage: bench-dqlite ID 127.0.0.1:PORT DATA_DIR\n");
		return 2;
	}
	(void)signal(SIGPIPE, SIG_IGN);
	if (dqlite_node_create(strtoull(argv[1], NULL, 10), argv[2], argv[3], &node) != 0) {
		(void)fprintf(stderr, "bench-dqlite: cannot create a node in %s\n", argv[3]);
		return 1;
	}
	if (dqlite_node_set_bind_address(node, argv[2]) != 0 ||
		dqlite_node_set_connect_func(node, connect_peer, NULL) != 0 ||
		dqlite_node_start(node) != 0) {
		(void)fprintf(stderr, "bench-dqlite: start at %s: %s\n", argv[2],
			dqlite_node_errmsg(node));
		return 1;
	}
	for (;;) {
		(void)pause();
	}
}
