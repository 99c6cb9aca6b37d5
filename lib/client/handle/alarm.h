/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Timers that fire also while the client's loop is blocked, or after it has ended. One thread
 * serves all alarms of a client. It starts with the first alarm, and ends with the client. All
 * functions are for any thread.
 */
#ifndef BLX_CLIENT_ALARM_H
#define BLX_CLIENT_ALARM_H

#include "client/handle/client.h"
#include "core/base/heap.h"

/* Zeroed memory with a cb is an alarm that was not added. */
struct blx__alarm {
	struct blx__heap_item item;
	/* Runs on the thread of the alarms. It fires again only after blx__alarm_advance(). */
	void (*cb)(struct blx__alarm *alarm);
};

/* at_ns is a time of blx__client_now_ns(). Does nothing if the alarm was added before. BLX_ENOMEM.
 * BLX_EBUSY: the system has no more threads. */
int blx__alarm_add(blx_client *client, struct blx__alarm *alarm, uint64_t at_ns);

/* Lets the alarm fire at that time at the latest. Does nothing unless the alarm was added. */
void blx__alarm_advance(blx_client *client, struct blx__alarm *alarm, uint64_t at_ns);

/* Waits until cb has returned, unless cb is the caller. */
void blx__alarm_remove(blx_client *client, struct blx__alarm *alarm);

/* Ends the thread. NULL is allowed. */
void blx__alarms_destroy(struct blx__alarms *alarms);

#endif
