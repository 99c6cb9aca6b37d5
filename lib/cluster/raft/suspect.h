/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Detects raft messages that no correct member of this version sends. libraft believes every
 * message, and stores a new term at once, so messages are checked before libraft sees them. The
 * caller closes the connection that delivered a suspect message, and this member continues.
 * Pure.
 */
#ifndef BLX_RAFT_SUSPECT_H
#define BLX_RAFT_SUSPECT_H

#include "cluster/raft/libraft.h"

#include <stdint.h>

/* A term grows by one with each election. A term this far ahead is damaged or forged, and would
 * use up the numbers that later elections need. */
#define BLX__TERM_AHEAD_MAX (UINT64_C(1) << 32)

/* Returns NULL if the message is plausible, else the reason: a static text that continues "its
 * message ...". */
const char *blx__suspect(const struct raft *raft, const struct raft_message *message);

#endif
