/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the examples of this directory share: a cluster whose members all run in the caller's
 * thread. It writes and reads, stops its leader, writes and reads again, and stops.
 *
 *	PROGRAM DIR ADDRESS ADDRESS ADDRESS...
 *
 * DIR must exist. Each address, such as 127.0.0.1:7431, makes one member.
 */
#ifndef BLX_LOOPS_DEMO_H
#define BLX_LOOPS_DEMO_H
#include <blixard/blixard.h>

#include <time.h>

#define DEMO_MEMBERS_MAX 7

struct demo {
	blx_node *nodes[DEMO_MEMBERS_MAX];
	int count;

	/* The rest is for demo.c. */
	int writer; /* the member that writes; the next one reads */
	int gone;   /* the leader that was stopped; -1: none yet */
	time_t until;
	int failed;
};

/* Starts the members and the first write. Ends the program if that fails. The caller then runs each
 * member until blx_node_process() returns BLX_NODE_ENDED. */
void demo_start(struct demo *demo, int argc, char **argv);

/* Frees the members. Returns the exit status of the program. */
int demo_finish(struct demo *demo);

#endif
