/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a leader tells its successor, so that the wait for a silent host goes on: for how long each
 * host has not renewed its lease, and has not been heard. A checkpoint cannot say that of a
 * short silence, or while older members vote. Pure; docs/models/checkpoints.pml.
 *
 * The successor may count a silence from an earlier time than its election only if no leader has
 * granted a renewal that arrived after that time. That holds because:
 *
 *   - The sender no longer leads, so it grants no further renewal in its term.
 *   - Its own silences begin at its election, or come from its predecessor in the same way.
 *   - Only the leader of the very next term uses them, so no other leader was in between.
 *   - They are durations. The receiver adds only the time after it has got them, so a late message
 *     makes the wait longer, and a lost one makes it begin again. Each part of the sum is measured
 *     by one clock, so the sum has the drift of one clock.
 */
#ifndef BLX_LEADER_HANDOVER_H
#define BLX_LEADER_HANDOVER_H

#include "core/base/buf.h"
#include "core/base/codec.h"

#include <blixard/client.h>
#include <stdint.h>

struct blx__handover_silence {
	char name[BLX_NAME_SIZE]; /* of a member */
	uint64_t unrenewed_ns;
	uint64_t unheard_ns;
};

/* A promotion of the cluster counts like an election. */
struct blx__leadership {
	uint64_t term; /* 0: none */
	uint64_t epoch;
};

struct blx__handover {
	struct blx__leadership ended; /* that of the sender */
	uint64_t received_ns;         /* in leader time */
	unsigned count;
	struct blx__handover_silence list[];
};

/* The payload of a BLX__KIND_HANDOVER frame is a head, and then any number of silences. */
void blx__handover_encode_head(struct blx__buf *buf, struct blx__leadership ended);
void blx__handover_encode_silence(
	struct blx__buf *buf, const struct blx__handover_silence *silence);

/* The caller frees the result. NULL: malformed, or out of memory. */
struct blx__handover *blx__handover_decode(struct blx__reader *reader, uint64_t now_ns);

/* Returns the silence of that member before received_ns, for this leadership. NULL: none is known.
 * handover may be NULL. */
const struct blx__handover_silence *blx__handover_find(
	const struct blx__handover *handover, struct blx__leadership leadership, const char *name);

#endif
