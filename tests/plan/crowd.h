/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A fleet (fleet.h) of many hosts with many services. Units start and stop at once. Unlike in
 * cluster.h, a unit takes 16 bytes, and nothing here takes longer with more units, so the processor
 * time is that of the library. Hosts and services have numbers.
 */
#ifndef BLX_PLAN_CROWD_H
#define BLX_PLAN_CROWD_H
#include <stdbool.h>
#include <stdint.h>

#define CROWD_GROUPS_MAX 16
#define CROWD_S          UINT64_C(1000000000)

/* The processor time of some calls. */
struct crowd_cost {
	uint64_t calls;
	uint64_t sum_ns;
	uint64_t max_ns;
};

struct crowd_costs {
	struct crowd_cost define;
	struct crowd_cost leader; /* a turn of its loop that pins the store */
	struct crowd_cost agent;  /* a look */
	uint64_t conflicts;       /* among the writes */
	struct crowd_cost apply;  /* a write of the leader or of an agent */
};

/* Ends the program unless it holds. */
void crowd_check(bool holds, const char *what);

/* The hosts have room for the services, also if one is lost, but not for many more. groups:
 * among which services are sharded, each with a leader of its own; 0: they are not. */
void crowd_init(unsigned services, unsigned hosts, unsigned groups);
void crowd_finish(void);

/* Writes the service as a client does. Each fourth one is shared. unit NULL: one of its own. */
int crowd_define(unsigned service, const char *unit);
/* Lets a second pass. The leader has a turn each 20 ms, and each agent has one look. Checks all the
 * time that no exclusive service runs twice, and that no host is overloaded. */
void crowd_second(void);
/* Nothing gets from or to the host any more. */
void crowd_cut(unsigned host);
/* The leader begins again, and has decoded nothing. */
void crowd_elect(void);

/* Counts the services that run on a host which is not cut off. */
unsigned crowd_running(void);
unsigned crowd_running_on(unsigned host);
/* Counts the writes of the leader and the agents. */
uint64_t crowd_writes(void);
/* Returns the costs since the last call. */
struct crowd_costs crowd_take_costs(void);

#endif
