/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All that one environment of node has: its handles, its calls in progress, and its threads. When
 * the environment ends, in whatever way, its owner cancels the calls and frees the handles.
 *
 * JavaScript frees a handle only after its calls and its children (handle.js). Only the end of the
 * environment frees one otherwise, and no JavaScript runs then.
 */
#ifndef BLX_NODE_OWNER_H
#define BLX_NODE_OWNER_H

#include "js.h"
#include "library.h"

#include <pthread.h>
#include <stdatomic.h>

/* In the order in which the end frees them. */
enum handle_kind { HANDLE_LOCK, HANDLE_WATCH, HANDLE_CLIENT, HANDLE_KINDS };

struct handle {
	struct handle *next;
	struct handle **link; /* what points to this one */
	enum handle_kind kind;
	void *pointer; /* owned */
};

struct call;

struct owner {
	atomic_uint references; /* the environment, each call and each thread */
	struct library blx;
	int epoll_fd; /* owned; -1: poller.c has not started */
	int end_fd;   /* owned; readable when the environment has ended */

	pthread_mutex_t mutex; /* guards the following fields, and some of each call */
	pthread_cond_t changed;
	bool has_ended;                       /* only the environment's thread sets it */
	bool is_freed;                        /* all handles are */
	napi_threadsafe_function on_call;     /* not valid after the end */
	napi_threadsafe_function on_readable; /* likewise */
	struct handle *handles[HANDLE_KINDS];
	struct call *calls; /* in progress */
};

/* Returns the owner with the environment's reference; NULL: out of memory or of descriptors. */
struct owner *owner_create(void);
void owner_ref(struct owner *owner);
void owner_unref(struct owner *owner);
void owner_lock(struct owner *owner);
void owner_unlock(struct owner *owner);

/* Starts a detached thread that takes no signals. Returns whether that has succeeded. */
bool thread_start(void *(*run)(void *data), void *data);

/* Takes the pointer over, from any thread but the library's. Returns NULL, and frees the pointer,
 * if memory lacks or the environment has ended. */
struct handle *owner_adopt(struct owner *owner, enum handle_kind kind, void *pointer);
/* Takes the handle back, so that handle_free() may follow. */
void owner_disown(struct owner *owner, struct handle *handle);
/* Blocks while a lock is released. */
void handle_free(struct owner *owner, struct handle *handle);

#endif
