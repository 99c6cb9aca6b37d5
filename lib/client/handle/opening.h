/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The wait for the first connection of a handle. The loop ends the wait, with a connection or with
 * the reason of the failure. A cancel and the timeout end it, too.
 */
#ifndef BLX_CLIENT_OPENING_H
#define BLX_CLIENT_OPENING_H

#include "core/os/cancel.h"
#include "core/base/error.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

struct blx__opening {
	pthread_mutex_t lock; /* for all fields */
	pthread_cond_t ended;
	bool has_ended;
	bool is_canceled;
	blx_error why; /* code 0: there is a connection */
	struct blx__wait wait;
};

void blx__opening_init(struct blx__opening *opening);
void blx__opening_finish(struct blx__opening *opening);

/* Ends the wait. Only the first call counts. */
void blx__opening_end(struct blx__opening *opening, const blx_error *why);

/* Waits. address is for messages. Returns the code of why; BLX_ETIMEOUT, BLX_ECANCELED. */
int blx__opening_wait(
	struct blx__opening *opening, const char *address, uint32_t timeout_ms, blx_error *error);

#endif
