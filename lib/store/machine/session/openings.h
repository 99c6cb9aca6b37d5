/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits the rate at which each subject opens sessions. All subjects share the table of sessions,
 * and a new session may evict one of another subject. The leader therefore refuses new sessions of
 * a subject that opens too many (blx__machine_may()). The limit does not affect apply, and is not
 * part of the replicated state. Pure.
 */
#ifndef BLX_MACHINE_OPENINGS_H
#define BLX_MACHINE_OPENINGS_H

#include <stdbool.h>
#include <stdint.h>

/* On average one session in OPENING_MS, and OPENINGS_BURST at once. One subject then needs ten
 * minutes to replace all sessions. */
#define BLX__OPENING_MS     6
#define BLX__OPENINGS_BURST 10000

/* All zero is empty. Subjects share a slot if their numbers are equal modulo the number of
 * slots. */
struct blx__openings {
	int64_t paid_ms[1024]; /* cluster time up to which its sessions are paid */
};

/* Counts a session that began at this cluster time. */
void blx__openings_add(struct blx__openings *openings, uint64_t subject, int64_t time_ms);

/* Returns whether the subject may begin another one. */
bool blx__openings_allow(const struct blx__openings *openings, uint64_t subject, int64_t time_ms);

#endif
