/* SPDX-License-Identifier: Apache-2.0 */
/* The threads of the library. They block all signals, because signals belong to the host program:
 * the kernel gives a signal of the process to any thread that does not block it. */
#ifndef BLX_SYS_THREAD_H
#define BLX_SYS_THREAD_H

#include <pthread.h>
#include <signal.h>
#include <stddef.h>

/* The least stack of a thread. jansson and SQLite recurse 2,000 levels deep into JSON. */
#define BLX__THREAD_STACK_MIN ((size_t)2 << 20)

/* Starts a thread. name has at most 15 characters. Returns 0, or a positive value of errno. */
int blx__thread_start(pthread_t *thread, const char *name, void *(*run)(void *), void *data);

/* Calls run(first) on this thread and run(second) on another, and waits for both. Without a further
 * thread it calls one after the other. */
void blx__thread_run_two(void *(*run)(void *), void *first, void *second);

/* The steps of nice(2) by which blx__thread_lower_priority() lowers a thread. It then gets a third
 * of the time of another busy thread. With much less, a busy host would finish no snapshot. */
#define BLX__THREAD_NICE_STEPS 5

/* Lets other threads use processor and disk before the calling one. This cannot be undone. A
 * sandbox may kill the process for it, so call it only if the host has asked for it. */
void blx__thread_lower_priority(void);

/* For threads that another library starts during a call: they inherit what the caller blocks. */
void blx__signals_block(sigset_t *ret_before);
void blx__signals_restore(const sigset_t *before);

#endif
