/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets a descriptor cancel a blocking call, and thus a signal handler. The library waits on
 * condition variables, which no signal handler may touch. So a thread polls the descriptor for the
 * time of the call, and then ends all its waits (os/cancel.h).
 */
#ifndef BLX_KIT_STOP_H
#define BLX_KIT_STOP_H

#include "core/os/cancel.h"

struct blx__stop {
	int fd;      /* borrowed; 0 or less: there is none, and no other field is used */
	int quit_fd; /* owned; ends the thread */
	pthread_t thread;
	atomic_bool is_due;
	const atomic_bool *outer;   /* borrowed; the stop flag that the calling thread had */
	struct blx__cancel *cancel; /* borrowed; that of blx_async(), or own */
	struct blx__cancel own;
};

/* After success, the same thread must call blx__stop_end(). BLX_ECANCELED: fd is already readable.
 * BLX_EINVAL: it is not open. BLX_EBUSY: out of descriptors or threads. */
int blx__stop_begin(struct blx__stop *stop, int fd, blx_error *error);
void blx__stop_end(struct blx__stop *stop);

/* Returns whether the descriptor is or was readable, even if the thread has not noticed yet. */
bool blx__stop_is_due(const struct blx__stop *stop);

#endif
