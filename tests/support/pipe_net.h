/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One host of the simulator's network (sim/world/net.h), which has every address, on a manual loop.
 * Bytes move when the test runs it, in pieces of any size. The network has a clock of its own, so
 * for the code under test that takes no time. Streams that the test opens through the table itself
 * play a peer.
 */
#ifndef BLX_TESTS_PIPE_NET_H
#define BLX_TESTS_PIPE_NET_H

#include "sim/world/net.h"
#include "support/manual_loop.h"

#include <stdbool.h>
#include <stdint.h>

struct pipe_net {
	struct blx__env env; /* what is tested gets this */
	struct blx__net net;
	struct manual_loop loop;
	struct blx__net_ops ops;
	struct sim_world world;
	struct sim_net sim;
	struct sim_host host;
	struct blx__list pending; /* writes that the network has not taken in full */
	bool writes_next;         /* writes and the network's events take turns */

	size_t piece_max; /* 0: as much as there is; else pieces of 1 to so many bytes */
	bool cut;         /* nothing arrives */
	bool stalled;     /* what is written is not taken */
	uint32_t uid;     /* at the other end of unix streams */
	const char *from; /* the address at the other end of TCP streams; NULL: unknown */
	unsigned writes;  /* that were asked for */
	/* Sees all bytes on their way, and may change them. NULL: nobody does. */
	void (*tap)(uint8_t *bytes, size_t len, void *data);
	void *tap_data;
	unsigned steps_max; /* of one pipe_net_run(); 0: as many as it takes */
};

void pipe_net_init(struct pipe_net *net, uint64_t seed);

/* Fails the test if a stream, a listener, a timer or a post is left. */
void pipe_net_finish(struct pipe_net *net);

/* Until nothing moves any more; time stands still. */
void pipe_net_run(struct pipe_net *net);

/* Runs, with so much time passing. */
void pipe_net_pass(struct pipe_net *net, uint64_t ms);

/* Counts the open ends of all connections. */
unsigned pipe_net_streams(const struct pipe_net *net);

/* All connections that stand break. */
void pipe_net_break(struct pipe_net *net);

#endif
