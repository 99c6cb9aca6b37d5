/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libraft's header, with the same names for each version that this library supports: 0.15
 * (Debian 12) and 0.22 (Debian 13, Ubuntu 24.04). Include this header, not <raft.h>.
 *
 * The versions also differ in struct raft (raft/inner.h) and in their faults (raft/guard.h).
 */
#ifndef BLX_RAFT_LIBRAFT_H
#define BLX_RAFT_LIBRAFT_H

#include <raft.h>

#ifdef RAFT_VERSION_NUMBER /* 0.22, which renamed the types of messages */
#define RAFT_IO_APPEND_ENTRIES        RAFT_APPEND_ENTRIES
#define RAFT_IO_APPEND_ENTRIES_RESULT RAFT_APPEND_ENTRIES_RESULT
#define RAFT_IO_REQUEST_VOTE          RAFT_REQUEST_VOTE
#define RAFT_IO_REQUEST_VOTE_RESULT   RAFT_REQUEST_VOTE_RESULT
#define RAFT_IO_INSTALL_SNAPSHOT      RAFT_INSTALL_SNAPSHOT
#define RAFT_IO_TIMEOUT_NOW           RAFT_TIMEOUT_NOW
#endif

#endif
