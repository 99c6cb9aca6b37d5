/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table by which a member takes a module, such as migration or the control of services. The
 * member names no module, so it links without them. It calls the modules in the order in which they
 * were added, also to free them. Loop thread only, unless noted.
 */
#ifndef BLX_MEMBER_MODULE_H
#define BLX_MEMBER_MODULE_H

#include "core/base/metric.h"
#include "store/request/request.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__drain_calls;
struct blx__module;
struct blx__node;
struct blx__reader;
struct json_t;

/* An operation that member/dispatch.c leaves to the modules. */
struct blx__module_operation {
	unsigned op;
	/* On the leader, if the operation is the leader's. */
	void (*lead)(struct blx__module *module, struct blx__request *request);
	void (*answer)(struct blx__module *module, struct blx__request *request);
};

/* Only name and free are required. */
struct blx__module_ops {
	const char *name; /* for the status */
	/* The member runs the schedulers when it leads. See shard/scheduling.h. */
	bool has_scheduler;
	const struct blx__module_operation *operations;
	size_t operations_count;
	const struct blx__drain_calls *drain_calls; /* client/kit/leave.h */

	void (*tick)(struct blx__module *module);
	/* After entries were applied, or the leader has changed. */
	void (*poll)(struct blx__module *module);
	/* A BLX__KIND_HANDOVER frame of another member. */
	void (*inherit)(struct blx__module *module, uint64_t from, struct blx__reader *reader);
	void (*status)(struct blx__module *module, struct json_t *root);
	void (*metrics)(struct blx__module *module, struct blx__metrics *out);
	/* On the leader of a demoted cluster: whether no host runs an exclusive workload. */
	bool (*is_halted)(struct blx__module *module);
	/* Calls cb for each exclusive workload that runs on this host. */
	void (*each_running)(
		struct blx__module *module, void (*cb)(void *data, const char *name), void *data);
	/* As blx__node_lack(), on each tick. */
	const char *(*lack)(struct blx__module *module);

	/* ANY THREAD: as blx__node_stop_hands_over(). */
	bool (*stop_hands_over)(struct blx__module *module);
	/* ANY THREAD: as blx__node_hands_over(). */
	bool (*delays_stop)(struct blx__module *module, uint64_t now_ns);
	/* As blx__node_hand_over_result(). */
	int (*hand_over_result)(struct blx__module *module, blx_error *error);
	/* Starts no further work. Returns false if it has stopped at once; otherwise calls cb. */
	bool (*stop)(struct blx__module *module, void (*cb)(void *data), void *data);
	/* After stop: whether it has nothing left on the loop. */
	bool (*is_idle)(struct blx__module *module);
	/* As blx__node_release_program(). */
	void (*release_program)(struct blx__module *module);
	/* After the machine was destroyed. */
	void (*free)(struct blx__module *module);
};

/* A module has this in its own struct. */
struct blx__module {
	const struct blx__module_ops *ops;
	struct blx__module *next;
};

/* Takes ownership of the module. Call between blx__node_open() and blx__node_begin(). */
void blx__node_add_module(struct blx__node *node, struct blx__module *module);

/* Returns the module that has this table. NULL: none. */
struct blx__module *blx__node_find_module(
	struct blx__node *node, const struct blx__module_ops *ops);

/* ANY THREAD: returns the calls that drain the member's node. NULL: no module makes it a node. */
const struct blx__drain_calls *blx__node_drain_calls(struct blx__node *node);

/* Returns the system group, which has the records of nodes. */
struct blx__group *blx__node_group(struct blx__node *node);

/* Returns a number that grows when an upload of a program to this member has ended. */
uint64_t blx__node_uploads(const struct blx__node *node);

/* Returns the path of blixard-helper's socket for VMs. NULL: the options name none. */
const char *blx__node_vm_socket(const struct blx__node *node);

#endif
