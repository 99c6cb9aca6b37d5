/* SPDX-License-Identifier: Apache-2.0 */
/* A session of ZooKeeper, by its own client for C. */
#ifndef BLX_BENCH_ZOOKEEPER_SESSION_H
#define BLX_BENCH_ZOOKEEPER_SESSION_H

#define THREADED /* the header then declares the calls of libzookeeper_mt */
#include <stdio.h>
#include <unistd.h>
#include <zookeeper/zookeeper.h>

/* The client has no default. This is the default time to live of the locks of the other stores. */
#define ZOOKEEPER_SESSION_MS 10000

/* addresses: HOST:PORT, with commas between several. Returns NULL, and prints why, if it fails. */
static inline zhandle_t *zookeeper_session_open(const char *addresses)
{
	zhandle_t *session;
	unsigned ms;

	zoo_set_debug_level((ZooLogLevel)0);
	session = zookeeper_init(addresses, NULL, ZOOKEEPER_SESSION_MS, NULL, NULL, 0);
	for (ms = 0; session != NULL && ms < ZOOKEEPER_SESSION_MS; ms++) {
		if (zoo_state(session) == ZOO_CONNECTED_STATE) {
			return session;
		}
		(void)usleep(1000);
	}
	fprintf(stderr, "bench: no session of ZooKeeper at %s\n", addresses);
	if (session != NULL) {
		(void)zookeeper_close(session);
	}
	return NULL;
}

#endif
