/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Creates each thread of the library, such that it keeps no capabilities that the host gives up.
 *
 * setuid() acts on all threads, but PR_SET_KEEPCAPS and capset() act on the caller alone, and a new
 * thread inherits both. So a new thread clears that flag, and loses all capabilities with root. If
 * the host has left root already, the thread drops those that are permitted but not effective,
 * except under a filter of system calls, which may end the process for capset().
 *
 * The effective capabilities stay: the host's callbacks may need them, and the C library aborts if
 * setuid() fails in only some threads.
 */
#ifndef BLX_BASE_THREAD_CREATE_H
#define BLX_BASE_THREAD_CREATE_H

#include <pthread.h>

/* Like pthread_create(). The capabilities are settled when it returns. */
int blx__thread_create(
	pthread_t *ret_thread, const pthread_attr_t *attr, void *(*run)(void *), void *data);

#endif
