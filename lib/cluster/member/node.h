/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member: the machine, its log, libraft behind the guard, the peers, and the requests of
 * callers. It runs on the loop of the env that it is given. The simulator runs many members
 * in one thread; the API runs one with an env of its own.
 *
 * Call in this order: blx__node_open() (blocks while it recovers the data on disk),
 * blx__node_add_module() (module.h), blx__node_begin() (listens and starts raft; before the loop
 * runs or on its thread), blx__node_shut() on the loop thread, and blx__node_free() after its
 * callback.
 */
#ifndef BLX_NODE_NODE_H
#define BLX_NODE_NODE_H

#include "cluster/net/identity.h"
#include "core/base/error.h"
#include "core/os/env.h"
#include "store/machine/machine.h"
#include "store/record/table/structs.h"
#include "store/request/request.h"
#include "store/watch/views.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__node;

struct blx__node_opts {
	struct blx__env *env; /* borrowed; outlives the node */
	const char *data_dir;
	const char *socket_path;    /* NULL: none */
	const char *watermark_path; /* group/watermark.h; NULL: none */
	const char *listen;         /* NULL: the identity's address */
	const char *zone;           /* borrowed until open returns; NULL: none */
	uint32_t join_ms;           /* as for the group; 0: the default */
	bool insecure_transport;
	struct blx__tls *tls; /* borrowed; the net of env, if it encrypts; NULL: it does not */
	const char *tls_dir;  /* borrowed; its files (os/tls/tls_files.h) */
	bool lease_reads;     /* read_lease.h */
	/* The sockets of blixard-helper. Borrowed until open returns. NULL: none. */
	const char *vm_socket;
	const char *logs_socket;
	uint32_t election_timeout_ms;
	uint32_t heartbeat_ms;
	uint64_t log_bytes;
	uint64_t snapshot_entries;
	uint64_t segment_bytes;
	/* loop thread; called when role, leader or failure changed */
	void (*on_change)(void *data);
	void *data;
};

int blx__node_open(
	const struct blx__node_opts *opts, struct blx__node **ret_node, blx_error *error);
/* Opens the desk, unless the caller has done so earlier in the same turn of the loop. */
int blx__node_begin(struct blx__node *node, blx_error *error);

/* ANY THREAD: says that blx__node_shut() will follow. Returns whether it should wait, because the
 * host shuts down and hands its services over (run/shutdown.h). Call again until it is false. */
bool blx__node_hands_over(struct blx__node *node);

/* ANY THREAD: returns whether each graceful stop must begin with blx__node_hand_over(). */
bool blx__node_stop_hands_over(struct blx__node *node);

/* Calls cb once blx__node_hands_over() is false, unless blx__node_shut() comes first. */
void blx__node_hand_over(struct blx__node *node, void (*cb)(void *data), void *data);
/* After the handover. BLX_ENOQUORUM: workloads had to end without a leader. */
int blx__node_hand_over_result(struct blx__node *node, blx_error *error);

/* Stops the member. Transfers leadership if that is possible within half of timeout_ms, ends
 * pending requests, and closes everything. Calls cb once: when the node has nothing left on
 * the loop, or when timeout_ms have passed. In the second case blx__node_left() returns an
 * error. */
void blx__node_shut(
	struct blx__node *node, uint32_t timeout_ms, void (*cb)(void *data), void *data);

/* Call after the callback of blx__node_shut(). BLX_ETIMEOUT: the shutdown did not finish in
 * time, and error names the unfinished work. The node and its env must then never be freed. */
int blx__node_left(const struct blx__node *node, blx_error *error);

/* Call after the callback of blx__node_shut(), or if blx__node_begin() was never called. */
void blx__node_free(struct blx__node *node);

/* Call after the shutdown, while the member is whole. Makes the last callbacks of the program,
 * which may wait for threads that still use the member's handle. Otherwise blx__node_free() makes
 * them. */
void blx__node_release_program(struct blx__node *node);

/* ANY THREAD: for local reads. */
struct blx__views *blx__node_views(struct blx__node *node);
struct blx__machine *blx__node_machine(struct blx__node *node);
struct blx__shards *blx__node_shards(struct blx__node *node);

/* ANY THREAD: time since the replica was last current. 0 on the leader; UINT64_MAX: never. */
uint64_t blx__node_age_ms(struct blx__node *node);

/* ANY THREAD: returns whether the replica holds all writes acknowledged up to max_age_ms ago. */
bool blx__node_current_within(struct blx__node *node, uint64_t max_age_ms);

/* ANY THREAD: returns whether the replica holds all writes acknowledged until now. That is
 * known only on a leader with a read lease (read_lease.h). */
bool blx__node_lease_holds(struct blx__node *node);

/* ANY THREAD: returns BLX_OK, or why the member has stopped by itself. */
int blx__node_failed(struct blx__node *node, blx_error *error);

/* ANY THREAD: returns why the member could take no work at its last tick, as a constant. NULL: it
 * can. */
const char *blx__node_lack(struct blx__node *node);

const struct blx__identity *blx__node_identity(const struct blx__node *node);

/* ANY THREAD: the desk that accepts requests to the member (request/request.h). */
struct blx__desk *blx__node_desk(struct blx__node *node);

struct blx__functions *blx__node_functions(struct blx__node *node);

/* ANY THREAD. */
struct blx__backup_stats *blx__node_backup_stats(struct blx__node *node);

/* ANY THREAD: returns the cluster's time as this member estimates it. That is its own wall
 * clock, or the time of the last applied entry if that is later. */
int64_t blx__node_time_ms(struct blx__node *node);

/* ANY THREAD: a copy of the state at the end of the last loop iteration. */
struct blx__node_view {
	uint64_t term;
	uint64_t commit_index;
	uint64_t applied_index;
	uint64_t leader_id;
	bool is_leader;
	bool is_caught_up;
	bool is_failed;
	bool is_removed; /* from the cluster */
	char leader[BLX__NAME_LEN_MAX + 1];
};
void blx__node_view(struct blx__node *node, struct blx__node_view *ret_view);

#endif
