/* SPDX-License-Identifier: Apache-2.0 */
/* The internals of a plan, shared by the code that makes plans and the code that explains them.
 * Pure. */
#ifndef BLX_PLAN_PLACE_H
#define BLX_PLAN_PLACE_H

#include "placement/model.h"
#include "store/record/table/structs.h"

/* Reasons against a node, as bit numbers. Each constraint of the request has a bit of its own,
 * from BLX__REASON_CONSTRAINT on. */
enum blx__plan_reason {
	BLX__REASON_STATUS = 0,
	BLX__REASON_HEALTH = 1,
	BLX__REASON_CPU = 2,
	BLX__REASON_MEMORY = 3,
	BLX__REASON_TAINT = 4,
	BLX__REASON_UNMANNED = 5,
	BLX__REASON_UNIT = 6,
	BLX__REASON_PORT = 7,
	BLX__REASON_DATA = 8,
	BLX__REASON_PROGRAM = 9,
	BLX__REASON_CONSTRAINT = 10 /* of the first constraint */
};

/* A constraint of the request, whose texts are words. */
struct blx__plan_asked {
	int kind;
	blx__word key;
	size_t values_count;
	blx__word values[BLX__VALUES_MAX];
	int64_t limit;
	uint32_t *counts; /* owned; SPREAD: uses of the group for each value of the label */
	size_t counts_count;
	int64_t emptiest; /* the smallest of counts */
};

/* A request for a place, as blx_place_request. */
struct blx__place_request {
	const char *name;   /* NULL: none */
	const char *group;  /* NULL: none */
	const char *driver; /* that the node must have; "": it must run units; NULL: neither */
	int64_t cpu;
	int64_t memory;
	int strategy;
	const struct blx__constraint *constraints;
	size_t constraints_count;
	const struct blx__failed_node *failed; /* service/failed_nodes.h */
	size_t failed_count;
	bool is_failing; /* its last run has ended with a failure of that list */
	struct blx__host_ports ports;
	struct blx__data_tie data; /* zeroed: any node, as for a migration that copies the data */
	char program[BLX__PROGRAM_ID_SIZE]; /* that the node must have; empty: none */
	struct blx__vm_needs vm;
	/* The hosts' reports on their units and hypervisors do not count. They may be some seconds
	 * old, so a caller that asks the host itself sets this. */
	bool ignores_units;
	bool ignores_takers; /* likewise, only the ports that other servers have */
};

struct blx_place_plan {
	const blx_place_model *model;      /* borrowed */
	struct blx__place_request request; /* its pointers point to the plan's own copies */
	blx__word name;
	blx__word group;
	blx__word driver;
	char driver_name[BLX_DRIVER_NAME_SIZE];  /* request.driver points here, unless it is NULL */
	char service[BLX_NAME_SIZE];             /* to look up in the hosts' reports; empty: none */
	struct blx__plan_asked *asked;           /* owned */
	struct blx__constraint *constraints;     /* owned */
	blx__word failed[BLX__FAILED_NODES_MAX]; /* the nodes of request.failed, which is NULL */
	blx__word chosen;                        /* the name of a node; 0: none */
	int64_t nearest;                         /* as blx_place_plan_nearest() */
};

/* Chooses a node, as blx_place(). */
int blx__place(const blx_place_model *model, const struct blx__place_request *request,
	blx_place_plan **ret_plan, blx_error *error);

/* Returns the reasons against one node. All bits are set if there is no such node, the request is
 * invalid, or memory runs out. */
uint64_t blx__place_reasons(
	const blx_place_model *model, const struct blx__place_request *request, const char *name);

/* Returns the request for a place for the service. It borrows from name and service. */
struct blx__place_request blx__place_request_of(
	const char *name, const struct blx__service *service);

/* Adds what the request takes to the node, as blx__model_add_use(). */
int blx__model_add_request(
	blx_place_model *model, const char *node, const struct blx__place_request *request);

/* Returns the reasons against a node of the plan's model, as it is now. */
uint64_t blx__plan_reasons(const blx_place_plan *plan, const struct blx__plan_node *node);
/* Returns whether one of the reasons is that the request names other nodes. */
bool blx__plan_is_pinned_elsewhere(const blx_place_plan *plan, uint64_t reasons);
/* Describes the reason with that bit number. */
void blx__plan_reason_text(const blx_place_plan *plan, const struct blx__plan_node *node,
	unsigned number, char ret_text[BLX_PLACE_REASON_SIZE]);
/* Higher is better. */
int64_t blx__plan_score(const blx_place_plan *plan, const struct blx__plan_node *node);
/* Returns why the node cannot run the unit of the request: enum blx__unit_fault. */
int blx__plan_unit_fault(const blx_place_plan *plan, const struct blx__plan_node *node);
/* Returns another use that has a port of the request at the node's address; NULL: there is none. */
const struct blx__plan_ask *blx__plan_port_holder(
	const blx_place_plan *plan, const struct blx__plan_node *node);
/* Returns what the score loses if another use has a port of the request, and one of the two has a
 * floating address. They can then share the node, but only if neither binds the wildcard address.
 */
int64_t blx__plan_port_penalty(const blx_place_plan *plan, const struct blx__plan_node *node);
/* Returns what the score loses if the request has failed on the node: more than all else can give,
 * and the more the later that was. */
int64_t blx__plan_failure_penalty(const blx_place_plan *plan, const struct blx__plan_node *node);
/* Returns the value of the label, or 0 if the node does not have it. */
blx__word blx__plan_label_of(const struct blx__plan_node *node, blx__word key);
/* True if a constraint of the request tolerates the taint. */
bool blx__plan_is_tolerated(const blx_place_plan *plan, blx__word taint);
/* Returns what the node has left for the request. What the requested use already takes there
 * counts as free. */
void blx__plan_left_for(const blx_place_plan *plan, const struct blx__plan_node *node,
	int64_t *ret_cpu, int64_t *ret_memory);

#endif
