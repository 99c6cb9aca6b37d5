/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A simulated cluster without raft: one state machine, the agent of each host, and the loops of the
 * leaders, on a clock that the test advances. Each write is applied at once. The test supplies the
 * units of the hosts. One fleet at a time.
 */
#ifndef BLX_TESTS_FLEET_H
#define BLX_TESTS_FLEET_H

#include "workload/host/run/agent.h"
#include "workload/host/decide/lease_fault.h"
#include "workload/leader/loop/reconcile.h"
#include "unit/store/watch/feed.h"

#define FLEET_S          UINT64_C(1000000000)
#define FLEET_GROUPS_MAX 16

struct fleet_host {
	struct blx__units units; /* first */
	struct blx__agent agent;
	char name[BLX_NAME_SIZE];
	uint64_t member;                   /* 0: removed */
	struct blx__image *image;          /* owned; its replica while it is cut off, else NULL */
	uint64_t heard_ns;                 /* when the leader heard it */
	uint64_t kept_ns;                  /* when the leader renewed its lease */
	char fault[BLX__LEASE_FAULT_SIZE]; /* while agent.lacks_lease */
	bool lacks_node;                   /* its member is new, so it gets no lease yet */
	bool cannot_hold;                  /* fleet_hold() fails */
	uint64_t hold_until_ns;            /* of the last fleet_hold() */
	struct blx__buf reports; /* the results of its writes, until fleet_host_step() ends */
};

extern struct fleet {
	struct feed feed;
	uint64_t now_ns;
	uint64_t lease_ns; /* of a host */
	uint64_t term;
	/* The first one leads the system group. The data of its operations is the leader. */
	struct blx__reconcile leaders[FLEET_GROUPS_MAX];
	unsigned submitted;

	/* A test may replace any of these. The data of an agent's operations is its host. */
	struct blx__agent_ops agent_ops;
	struct blx__reconcile_ops leader_ops; /* pin and share are left to the test */
	int (*apply)(const struct blx__txn *txn);
	struct fleet_host *(*find)(const char *name); /* for the leaders; NULL: no such host */
} fleet;

void fleet_init(uint64_t lease_ns);
void fleet_finish(void);

/* Starts the agent of a host, or starts it again. */
void fleet_host_init(struct fleet_host *host, const struct blx__units_ops *ops);
/* Call blx__agent_end() first, and then end the calls of the agent's units. */
void fleet_host_finish(struct fleet_host *host);

/* Renews the lease if the host reaches a primary, and lets the agent act once. */
void fleet_host_step(struct fleet_host *host);

/* Operations of units that have no gates, and that no earlier agent has left behind. */
int fleet_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error);
int fleet_found(struct blx__units *units, blx__units_found cb, void *data);

/* Lets the leader of a group act once. is_stirred: the store has changed. */
void fleet_lead(unsigned group, bool is_stirred);
/* Replaces all leaders by ones that have read nothing. */
void fleet_restart_leaders(void);

#endif
