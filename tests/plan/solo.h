/* SPDX-License-Identifier: Apache-2.0 */
/* The schedulers over a store, without hosts. The test writes all other records itself. */
#ifndef BLX_PLAN_SOLO_H
#define BLX_PLAN_SOLO_H

#include "workload/leader/decide/hand.h"

#define SOLO_NODES_MAX 100

/* Nodes are called n0, n1 and so on. */
struct solo {
	struct blx__scene scene;
	struct blx__waits waits;
	struct blx__moves moves;           /* of the last pass */
	int64_t silent_ns[SOLO_NODES_MAX]; /* since the last renewal of each lease */
};

extern struct solo solo;

void solo_init(unsigned nodes);
void solo_finish(void);

/* Writes /:DIR/NAME. The value may have ' in place of ". "" deletes the record. */
__attribute__((format(printf, 3, 4))) void solo_put(
	const char *dir, const char *name, const char *format, ...);
/* Sets some fields of a record, and creates it if necessary. */
void solo_patch(const char *dir, const char *name, const char *fields);

void solo_put_node(unsigned node);
/* These two write a service and its placement so that nothing is left to decide. */
void solo_put_running(const char *name, unsigned node);
void solo_put_stopped(const char *name);

/* Makes a pass, a second after the last one. solo_end_pass() must follow. */
void solo_pass(void);
/* Returns the number of moves. */
size_t solo_end_pass(bool applies);

#endif
