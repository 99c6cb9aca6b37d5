/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internals of blx_node, shared by node.c and node_life.c.
 *
 * The phases are created, running, stopping, and stopped or left. A member that failed to
 * start is broken and can only be stopped. A member is left if it did not stop in time. Its
 * blocked parts may resume at any time, so its memory is never freed.
 *
 * With BLX_NODE_NO_WAIT, the phase is that of the loop. The member opens and begins while it is
 * running, and may reach the later phases without either.
 */
#ifndef BLX_EMBED_NODE_H
#define BLX_EMBED_NODE_H

#include "client/handle/client.h"
#include "cluster/embed/opener.h"
#include "cluster/embed/root_drop.h"
#include "cluster/member/node.h"
#include "core/os/tls/tls.h"

#include <blixard/node.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum blx__phase {
	BLX__PHASE_CREATED = 0,
	BLX__PHASE_BROKEN, /* starting it failed */
	BLX__PHASE_RUNNING,
	BLX__PHASE_STOPPING,
	BLX__PHASE_STOPPED,
	BLX__PHASE_LEFT
};

struct blx_node {
	struct blx__env *env;   /* owned */
	struct blx__tls *tls;   /* owned */
	char *tls_dir;          /* owned; its files */
	struct blx__node *node; /* owned */
	blx_client *client;     /* owned */
	/* Until this is true, only the thread that opens the member may use node and client. */
	atomic_bool is_open;
	atomic_bool has_begun;             /* blx__node_begin() has succeeded */
	const struct blx__node_kind *kind; /* static */
	struct blx__opener *opener;        /* owned; NULL: without BLX_NODE_NO_WAIT */
	bool host_loop;
	bool lowers_priority; /* BLX_NODE_LOW_PRIORITY_SNAPSHOTS */
	atomic_bool has_left; /* blx_node_leave() has succeeded; the member learns that later */
	struct blx__root_drop root_drop;
	/* value of blx__forks() at creation; if it has changed, the node is unusable */
	unsigned forks;

	pthread_mutex_t lock; /* for the fields below; never held while the loop runs */
	pthread_cond_t moved; /* signaled when one of them has changed; uses the monotonic clock */
	_Atomic enum blx__phase phase; /* blx__api_node_runs() reads it without the lock */
	bool hands_over; /* its stop begins with a handover; set before stop_post is posted */
	bool looping;    /* a thread is running the host's loop */
	bool has_thread; /* the node has its own thread, which must be joined */
	bool shut;       /* the member has finished its shutdown, or abandoned it */
	bool told;       /* a blx_node_stop() has returned the result */
	blx_error left_why;
	pthread_t thread;

	_Atomic uintptr_t loop_thread; /* the thread that runs the loop, or will run it; 0: none */
	struct blx__post stop_post;
	uint32_t stop_timeout_ms; /* set before stop_post is posted */
	blx_async_cb stop_cb;     /* likewise; may be NULL */
	void *stop_data;
	struct blx__timer tasks_timer; /* after the shutdown: polls the functions of blx_async() */
	uint64_t tasks_until_ns;
	blx_error stop_result; /* written by the loop before shut is set */
	blx_node *left_next;   /* list in node_life.c */
	void (*on_change)(blx_node *node, void *data);
	void *data;
};

/* Which modules a new member gets. */
struct blx__node_kind {
	/* The last step of the creation. opts is complete, and has absolute paths. NULL: none. */
	int (*add_modules)(const blx_node_opts *opts, blx_node *node, blx_error *error);
	bool has_services;
};

int blx__api_node_create(const struct blx__node_kind *kind, const blx_node_opts *user_opts,
	blx_node **ret_node, blx_error *error);

void blx__api_node_init(blx_node *node);

/* Lets the open member listen and take part. Call before the loop runs, or on its thread. */
int blx__api_node_begin(blx_node *node, blx_error *error);

/* Frees a node that has nothing running. */
void blx__api_node_release(blx_node *node);

/* Returns whether the member was started, and its stop has not begun. */
bool blx__api_node_runs(const blx_node *node);

bool blx__api_node_forked(const blx_node *node);

/* Returns 0, BLX_EINVAL if node is NULL, or BLX_EFORK. what starts the error message. */
int blx__api_node_usable(const blx_node *node, const char *what, blx_error *error);

/* The same for calls that need the member's state. Also BLX_EUNAVAILABLE: it has not opened. */
int blx__api_node_open_check(const blx_node *node, const char *what, blx_error *error);

/* Returns whether this thread runs the loop and must not block. data is the blx_node. */
bool blx__api_node_on_loop(void *data);

#endif
