/* SPDX-License-Identifier: Apache-2.0 */
/* What handles need of the process that they are in: its forks, and its clock. Safe from
 * any thread. */
#ifndef BLX_CLIENT_PROCESS_H
#define BLX_CLIENT_PROCESS_H

#include <pthread.h>
#include <stdint.h>
#include <time.h>

/* Returns how many forks lie between this process and the process that loaded the library. A
 * handle whose value differs belongs to the parent, and so do its loop and threads. */
unsigned blx__forks(void);

/* Returns the time of the monotonic clock. A jump of the wall clock thus affects no timeout. */
uint64_t blx__client_now_ns(void);

/* Converts a time of blx__client_now_ns() to a deadline for conditions of blx__cond_init(). */
struct timespec blx__deadline(uint64_t at_ns);
/* Returns the deadline that is so far from now. */
struct timespec blx__deadline_in(uint64_t ms);
void blx__cond_init(pthread_cond_t *cond);

#endif
