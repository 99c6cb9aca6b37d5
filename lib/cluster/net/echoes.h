/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures the round trip to each other member, and how far its clock is ahead (Cristian, 1989).
 * Each scrape asks, and shows the answers to earlier ones. So members that nobody looks at send
 * nothing. An unanswered question is repeated after a second at the earliest. Loop thread only.
 */
#ifndef BLX_NET_ECHOES_H
#define BLX_NET_ECHOES_H

#include "core/base/metric.h"
#include "core/rpc/frame.h"

struct blx__peers;
struct peer;

/* Of one member. All zero: nothing is known. */
struct blx__echo {
	uint64_t asked_ns;
	bool is_awaited;
	bool is_known;
	bool has_returned; /* over the present connection */
	int64_t offset_ms;
	int64_t clock_ms; /* its time minus our monotonic clock, by its hello or a later echo */
	uint64_t trip_ns; /* of that measurement */
	struct blx__histogram trips;
};

/* Handles BLX__KIND_ECHO and BLX__KIND_ECHO_REPLY. */
void blx__echo_on_frame(struct peer *peer, const struct blx__frame *frame);

/* Returns the present time by the clock of a connected member. False: it is not connected. */
bool blx__echoes_time(const struct blx__peers *peers, uint64_t id, int64_t *ret_time_ms);

/* Returns whether the member has answered over its present connection, and asks it otherwise. Until
 * then, it may have given up that connection before it used an earlier one of this member, so the
 * frames of the two are in no order. */
bool blx__echoes_confirm_link(struct blx__peers *peers, uint64_t id);

void blx__echoes_ask(struct blx__peers *peers);
void blx__echoes_metrics(const struct blx__peers *peers, struct blx__metrics *out);

#endif
