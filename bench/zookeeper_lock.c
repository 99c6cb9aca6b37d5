/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Holds a lock of ZooKeeper, which is an ephemeral node:
 *
 *	bench-zookeeper-lock ADDRESS,... PATH
 *
 * prints a line when it has the lock, and ends with 1 when the lock is lost. Only a server can tell
 * a client that its session has expired. So the lock also counts as lost when the client has been
 * disconnected for twice the session's timeout, of which a new leader grants the second.
 */
#include "clock.h"
#include "zookeeper_session.h"

static void await_loss(zhandle_t *session)
{
	uint64_t connected_ns = bench_ns();

	while (zoo_state(session) != ZOO_EXPIRED_SESSION_STATE &&
		(bench_ns() - connected_ns) / 1000000 < UINT64_C(2) * ZOOKEEPER_SESSION_MS) {
		(void)usleep(100000);
		if (zoo_state(session) == ZOO_CONNECTED_STATE) {
			connected_ns = bench_ns();
		}
	}
}

int main(int argc, char **argv)
{
	zhandle_t *session;
	int rv;

	if (argc != 3) {
		fprintf(stderr, "usage: bench-zookeeper-lock ADDRESS,... PATH\n");
		return 2;
	}
	session = zookeeper_session_open(argv[1]);
	if (session == NULL) {
		return 1;
	}
	rv = zoo_create(session, argv[2], NULL, -1, &ZOO_OPEN_ACL_UNSAFE, ZOO_EPHEMERAL, NULL, 0);
	if (rv == ZOK) {
		(void)puts(argv[2]);
		(void)fflush(stdout);
		await_loss(session);
	}
	fprintf(stderr, "bench-zookeeper-lock: %s: %s\n", argv[2], rv == ZOK ? "lost" : zerror(rv));
	return 1;
}
