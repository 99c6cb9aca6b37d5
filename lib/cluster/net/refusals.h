/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Logs connections that are refused or break the protocol. Strangers choose their names and
 * how often they connect, so the limit applies to each error code, not to each text. Each
 * code gets one warning a minute, which also says how many were left out since the last. Loop
 * thread only.
 */
#ifndef BLX_NET_REFUSALS_H
#define BLX_NET_REFUSALS_H

#include <stdint.h>

#define BLX__REFUSALS_LOG_MS 60000

/* More than there are codes. All codes beyond the limit share the last place. */
#define BLX__REFUSAL_KINDS 64

/* Initialize with zeros. */
struct blx__refusals {
	struct {
		uint64_t warned_ns; /* 0: never */
		uint64_t left_out;  /* since the last warning */
	} kinds[BLX__REFUSAL_KINDS];
};

/* own: the name of this member. from: the name that the other side claims; may be empty. */
void blx__refusals_log(struct blx__refusals *refusals, uint64_t now_ns, const char *own,
	const char *from, int code, const char *text);

#endif
